import { defineAdversary } from '../strategy/adversary.js';
import { copyHonestVersion } from '../strategy/copied-draft.js';
import { forgeDrafts } from '../strategy/forged-leading.js';

/** Makes keys disputed that are not, so that versions are opened which few banks hold. */
export const copycat = defineAdversary({
  name: 'copycat',
  description:
    "as leader lists an honest bank's version under the liars' names, so that it must be opened; its likes attest it",
  attack: forgeDrafts(copyHonestVersion),
});
