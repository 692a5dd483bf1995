const { timeOrigin } = performance;

/** ms since 1970 by the system clock at the start of the process plus the time since then: never jumps. */
export const monotonicNow = (): number => timeOrigin + performance.now();
