/** A response may be this old when it is read. A larger difference between two clocks is corrected. */
const MAX_DELAY_MS = 3000;

/**
 * Returns what moves the end times in another monitor's response to this monitor's clock. It errs on the short side,
 * so that monitors cannot prolong a stay or a hold for ever by passing it back and forth.
 */
export function clockShiftMs(senderMs: number, nowMs: number): number {
  const skewMs = nowMs - senderMs;
  return Math.abs(skewMs) > MAX_DELAY_MS ? skewMs - MAX_DELAY_MS : 0;
}
