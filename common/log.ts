/** A logger. A message states what failed, on which object, what is kept and what to do. */
export interface Log {
  error(message: string): void;
  warning(message: string): void;
  info(message: string): void;
  debug(message: string): void;
}
