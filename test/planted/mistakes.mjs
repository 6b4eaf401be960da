import { absence } from './mistakes/absence.mjs';
import { agreement } from './mistakes/agreement.mjs';
import { asking } from './mistakes/asking.mjs';
import { askingClients } from './mistakes/asking-clients.mjs';
import { bounds } from './mistakes/bounds.mjs';
import { certificates } from './mistakes/certificates.mjs';
import { closing } from './mistakes/closing.mjs';
import { decisions } from './mistakes/decisions.mjs';
import { disclosure } from './mistakes/disclosure.mjs';
import { drafts } from './mistakes/drafts.mjs';
import { evidence } from './mistakes/evidence.mjs';
import { guessing } from './mistakes/guessing.mjs';
import { inclusion } from './mistakes/inclusion.mjs';
import { linear } from './mistakes/linear.mjs';
import { overrides } from './mistakes/overrides.mjs';
import { pbft } from './mistakes/pbft.mjs';
import { privacy } from './mistakes/privacy.mjs';
import { proofs } from './mistakes/proofs.mjs';
import { replication } from './mistakes/replication.mjs';
import { schedule } from './mistakes/schedule.mjs';
import { signer } from './mistakes/signer.mjs';
import { slices } from './mistakes/slices.mjs';
import { tagHost } from './mistakes/tag-host.mjs';
import { tagKey } from './mistakes/tag-key.mjs';
import { totals } from './mistakes/totals.mjs';
import { views } from './mistakes/views.mjs';
import { votes } from './mistakes/votes.mjs';
import { witnesses } from './mistakes/witnesses.mjs';

/**
 * The deliberate mistakes. Each has a name; what it `does`; what it `breaks`; `edits`, each of which replaces one place of a
 * source; the `campaign` that shall find it, `engine`, `decisions`, `epochs` or `replication`, with the `settings` of its scenarios; and the alarm of
 * the oracle that `rings`.
 */
export const mistakes = [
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
];
