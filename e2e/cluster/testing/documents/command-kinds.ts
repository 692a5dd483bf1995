/** Returns true if the command is read-only and works on a healthy cluster. */
export const isReadOnly = (command: string): boolean =>
  /^(curl|kubectl (auth|describe|exec|explain|get|logs|port-forward)) /.test(command) &&
  !/ job\/| --namespace default /.test(command);

/** Returns true if the command already ran when the shell was opened. */
export const isDone = (command: string): boolean => command.includes('set-context');

/** The commands that `runChangingCommands` runs. It prepares the cluster for each kind. */
export const changingCommands = {
  comparisonLog: /^kubectl logs .* compare$/,
  jobLog: /^kubectl logs .*job\//,
  deleteNode: /^kubectl delete node /,
  deletePod: /^kubectl delete pod /,
  deleteGroup: /^kubectl delete tmg /,
  patchGroup: /^kubectl patch tmg /,
  restartOrScale: /^kubectl (rollout restart|scale) /,
  rollback: /^helm rollback /,
  uninstall: /^helm uninstall /,
} as const;
