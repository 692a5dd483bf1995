/** Node.js appends this hint to certificate errors. It does not help our users. */
const NODE_OPTION = /; if the root CA is installed locally, try running Node\.js with --use-system-ca/;

/** Returns the message of a thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message.replace(NODE_OPTION, '') : String(error);
}

/** Returns the message and stack trace, for unexpected errors. */
export function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
