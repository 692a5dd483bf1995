/** The Git revisions of all releases, oldest first. After adding one, run `npm run generate`. */
export const releases: readonly string[] = ['b073774', '686c391', 'b1db5f38', '352a3896', '184df024'];
