/**
 * The built-in Byzantine strategies.
 *
 * An adversary controls one bank and alters its records, its inputs, its outgoing messages or its whole core.
 * `adversary.ts` defines that interface, and `combine.ts` composes adversaries. `strategies/` has one file
 * for each part of the protocol under attack, and `toolkit/` has the building blocks that several strategies
 * share. To add a strategy, define it in the matching file under `strategies/` and append it to the list
 * below. Campaigns draw from this list by position, so its order determines their scenarios.
 */

import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Adversary, AdversaryError } from './adversary.js';
import {
  beggar,
  certificateEcho,
  evidenceBomb,
  heavyProof,
  heavySlices,
  longSketch,
  paddedInclusionRequest,
  straggler,
} from './strategies/amplification.js';
import { privateVote, slowLeader, staleCertificate } from './strategies/consensus.js';
import {
  claimant,
  copycat,
  feignedLack,
  greedyLeader,
  keyLister,
  keySplitter,
  lateClaimant,
  twoNewViews,
} from './strategies/disclosure.js';
import { badShares, corruptSlices, splitSlices, withholdSlices } from './strategies/dispersal.js';
import {
  amnesia,
  confide,
  doubleVote,
  equivocate,
  splitBrain,
  splitVote,
} from './strategies/equivocation.js';
import { collude, disputeStorm, falseAttestation, falsify, garbageSketch } from './strategies/false-data.js';
import { falseAbridgement, lyingLeader } from './strategies/false-drafts.js';
import { badEncoding, earlySlicesFlood, flood, replay } from './strategies/flooding.js';
import { greedyGuesser, guessedRecords } from './strategies/guessing.js';
import { censor, lateInclusion, reticent, twoFaced } from './strategies/inclusion.js';
import { forgeVrf, forkSchedule, grindSchedule, swapJustification } from './strategies/leader-election.js';
import { crash, delay, selectiveSend, silent } from './strategies/omission.js';
import { badServer, budgetThief, falseOprfElement, oldKey } from './strategies/oprf.js';
import { staleRun } from './strategies/runs.js';
import { falseRowCommitment, forgeProof, forgeStats, withholdProof } from './strategies/statistics.js';
import { drip, falseHistory } from './strategies/sync.js';

const OPRF_ADVERSARIES = [greedyGuesser, guessedRecords, badServer, budgetThief, oldKey, falseOprfElement];

/** The names of the strategies that act only under the private profile. */
export const OPRF_STRATEGIES: readonly string[] = OPRF_ADVERSARIES.map(({ name }) => name);

/** The built-in strategies by name. */
export const adversaries: Readonly<Record<string, Adversary>> = Object.freeze(
  Object.fromEntries(
    [
      silent,
      crash,
      falsify,
      collude,
      equivocate,
      doubleVote,
      delay,
      replay,
      lyingLeader,
      garbageSketch,
      withholdSlices,
      corruptSlices,
      splitSlices,
      badShares,
      falseAttestation,
      censor,
      twoFaced,
      lateInclusion,
      copycat,
      feignedLack,
      forgeStats,
      amnesia,
      splitBrain,
      selectiveSend,
      flood,
      badEncoding,
      forgeVrf,
      grindSchedule,
      staleCertificate,
      forkSchedule,
      disputeStorm,
      falseHistory,
      greedyLeader,
      slowLeader,
      earlySlicesFlood,
      evidenceBomb,
      beggar,
      claimant,
      lateClaimant,
      twoNewViews,
      keyLister,
      keySplitter,
      reticent,
      drip,
      confide,
      heavyProof,
      heavySlices,
      paddedInclusionRequest,
      longSketch,
      straggler,
      swapJustification,
      splitVote,
      privateVote,
      certificateEcho,
      falseAbridgement,
      forgeProof,
      falseRowCommitment,
      withholdProof,
      ...OPRF_ADVERSARIES,
      staleRun,
    ].map((adversary) => [adversary.name, adversary]),
  ),
);

/**
 * Looks up a built-in strategy by name. An `Adversary` object is returned unchanged.
 * @throws {@link AdversaryError} `ADVERSARY_UNKNOWN`, with the list of known names
 */
export function resolveAdversary(adversary: string | Adversary): Adversary {
  if (typeof adversary !== 'string') return adversary;
  const known = Object.keys(adversaries);
  const found = Object.hasOwn(adversaries, adversary) ? adversaries[adversary] : undefined;
  if (!found)
    throw new ConcordatError<AdversaryError>(
      { code: 'ADVERSARY_UNKNOWN', name: adversary, known },
      `unknown adversary "${adversary}"; the known ones are ${known.join(', ')}`,
    );
  return found;
}
