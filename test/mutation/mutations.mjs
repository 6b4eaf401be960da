import { absence } from './mutations/absence.mjs';
import { agreement } from './mutations/agreement.mjs';
import { asking } from './mutations/asking.mjs';
import { askingClients } from './mutations/asking-clients.mjs';
import { bounds } from './mutations/bounds.mjs';
import { certificates } from './mutations/certificates.mjs';
import { closing } from './mutations/closing.mjs';
import { decisions } from './mutations/decisions.mjs';
import { disclosure } from './mutations/disclosure.mjs';
import { drafts } from './mutations/drafts.mjs';
import { evidence } from './mutations/evidence.mjs';
import { guessing } from './mutations/guessing.mjs';
import { inclusion } from './mutations/inclusion.mjs';
import { linear } from './mutations/linear.mjs';
import { overrides } from './mutations/overrides.mjs';
import { pbft } from './mutations/pbft.mjs';
import { privacy } from './mutations/privacy.mjs';
import { proofs } from './mutations/proofs.mjs';
import { replication } from './mutations/replication.mjs';
import { schedule } from './mutations/schedule.mjs';
import { signer } from './mutations/signer.mjs';
import { slices } from './mutations/slices.mjs';
import { tagHost } from './mutations/tag-host.mjs';
import { tagKey } from './mutations/tag-key.mjs';
import { totals } from './mutations/totals.mjs';
import { views } from './mutations/views.mjs';
import { votes } from './mutations/votes.mjs';
import { witnesses } from './mutations/witnesses.mjs';

const CAMPAIGNS = {
  engine: 'consensus',
  witnesses: 'oprf-epoch',
  'tag-host': 'oprf-node',
  'tag-key': 'dkg',
  asking: 'oprf-protocol',
};
const SETTINGS = { liars: 'strategies', misses: 'missedEpochs', loses: 'diskLostAtStep' };
const settingsOf = (settings) =>
  Object.fromEntries(Object.entries(settings).map(([key, value]) => [SETTINGS[key] ?? key, value]));

/**
 * The deliberate mistakes. Each has a name; what it `does`; what it `breaks`; `edits`, each of which replaces one place of a
 * source; the `campaign` that shall find it, `engine`, `decisions`, `epochs` or `replication`, with the `settings` of its scenarios; and the alarm of
 * the oracle that `rings`.
 */
export const mutations = [
  ...agreement,
  ...certificates,
  ...inclusion,
  ...drafts,
  ...slices,
  ...disclosure,
  ...privacy,
  ...closing,
  ...witnesses,
  ...evidence,
  ...absence,
  ...schedule,
  ...bounds,
  ...views,
  ...votes,
  ...totals,
  ...signer,
  ...tagHost,
  ...tagKey,
  ...overrides,
  ...decisions,
  ...proofs,
  ...guessing,
  ...asking,
  ...askingClients,
  ...linear,
  ...pbft,
  ...replication,
].map(({ campaign, does, breaks, rings, rehearsal, settings, ...rest }) => ({
  ...rest,
  campaign: CAMPAIGNS[campaign] ?? campaign,
  fault: does,
  guarantee: breaks,
  alarm: rings,
  ...(settings.attack ? { attack: settings.attack } : { settings: settingsOf(settings) }),
  ...(rehearsal && { warmUp: settingsOf(rehearsal) }),
}));
