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
import { claimant, keyLister, keySplitter, lateClaimant, twoNewViews } from './data/claims.js';
import { copycat } from './data/copycat.js';
import { feignedLack } from './data/disclosure.js';
import { disputeStorm } from './data/dispute-storm.js';
import { censor, lateInclusion, reticent } from './data/inclusion.js';
import { collude, falseAttestation, falsify, garbageSketch, lyingLeader } from './data/lies.js';
import { falseRowCommitment, forgeProof, withholdProof } from './data/proofs.js';
import { badShares, corruptSlices, evidenceBomb, splitSlices } from './data/slices.js';
import { forgeStats } from './data/statistics.js';
import { falseAbridgement } from './leaders/false-abridgement.js';
import { forkSchedule } from './leaders/fork-schedule.js';
import { greedyLeader } from './leaders/greedy-leader.js';
import { grindSchedule } from './leaders/schedule.js';
import { slowLeader } from './leaders/slow-leader.js';
import { staleCertificate } from './leaders/stale-certificate.js';
import { swapJustification } from './leaders/swap-justification.js';
import { forgeVrf } from './leaders/vrf.js';
import { amnesia } from './memory/amnesia.js';
import { falseHistory } from './memory/false-history.js';
import { splitBrain } from './memory/split-brain.js';
import { twoFaced } from './memory/two-faced.js';
import { badEncoding } from './messages/bad-encoding.js';
import { confide, doubleVote, equivocate, replay } from './messages/equivocation.js';
import { beggar, earlySlicesFlood } from './messages/exhaustion.js';
import { flood } from './messages/flood.js';
import { crash, delay, drip, silent, withholdSlices } from './messages/omission.js';
import { selectiveSend } from './messages/selective-send.js';
import { certificateEcho, privateVote, splitVote } from './messages/votes.js';
import { heavyProof, heavySlices, longSketch, paddedInclusionRequest, straggler } from './messages/weight.js';
import { badServer } from './oprf/bad-server.js';
import { budgetThief } from './oprf/budget-thief.js';
import { falseOprfElement, oldKey } from './oprf/false-tags.js';
import { greedyGuesser, guessedRecords } from './oprf/guessers.js';
import type { Adversary, AdversaryError } from './strategy/adversary.js';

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
