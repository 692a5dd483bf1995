/** A payload with more JSON values or CSV lines is refused. Real ones have a few thousand. */
export const MAX_VALUES = 200_000;

/** Longer strings in a body are cut to this many bytes while it is parsed. */
export const MAX_STRING_BYTES = 262_144;

/** Real payloads have two or three levels. */
export const MAX_NESTING = 64;

/** A machine has a handful of interfaces; a container host has one per container. */
export const MAX_INTERFACES = 2048;
