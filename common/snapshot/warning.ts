import type { ProfileName } from '../ids.ts';

/** A warning about a snapshot. In one about a profile, `text` is all that follows the profile's name. */
export type Warning = string | { readonly profile: ProfileName; readonly text: string };

export const inProfile = (profile: ProfileName, problem: string): Warning => ({
  profile,
  text: `: ${problem}`,
});

export const warningText = (warning: Warning): string =>
  typeof warning === 'string' ? warning : `profile "${warning.profile}"${warning.text}`;
