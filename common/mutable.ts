/** For the one module that may change an object which it hands out as read-only. */
export type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };
