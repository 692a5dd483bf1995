/**
 * `spawnMonitor` loads this into each monitor (`--import`). When the parent process ends, even by SIGKILL, the
 * channel between them closes, and the monitor ends too.
 */
process.on('disconnect', () => process.exit(1));
// The channel alone must not keep the monitor alive.
process.channel?.unref();
