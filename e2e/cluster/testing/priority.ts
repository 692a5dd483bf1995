import { spawnSync } from 'node:child_process';
import fs from 'node:fs';

/**
 * Gives this process real-time priority if permitted. It simulates all caches, so they all go silent while it
 * waits for a CPU. Children keep the normal priority, or Helm would starve the monitors.
 */
export function goFirst(): void {
  // Without the program or without root, it keeps the normal priority.
  spawnSync('chrt', ['--all-tasks', '--rr', '--reset-on-fork', '--pid', '1', `${process.pid}`]);
}

/**
 * Gives a detached process the CPU share of a node's pods. It simulates another machine, and would otherwise
 * starve while pods start.
 */
export function goBesidePods(pid: number): void {
  try {
    fs.writeFileSync(`/proc/${pid}/autogroup`, '-10');
  } catch {
    // No root rights, or the kernel schedules by process.
  }
}
