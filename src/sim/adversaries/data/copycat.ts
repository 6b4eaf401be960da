import { defineAdversary } from '../strategy/adversary.js';
import { copyHonestVersion } from '../strategy/copied-draft.js';
import { forgeDrafts } from '../strategy/forged-leading.js';

/**
 * Inflates the number of holders of a rare version, so that its key appears disputed and the version is
 * opened.
 */
export const copycat = defineAdversary({
  name: 'copycat',
  description:
    "as leader, lists an honest bank's version for the Byzantine banks too, to force it to be opened",
  attack: forgeDrafts(copyHonestVersion),
});
