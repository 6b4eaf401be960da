import { maxFaults } from '../../../../src/consortium/manifest/quorum.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import { digestOf } from '../../../../src/extensions/replication/core/linear/block.js';
import { isCertified } from '../../../../src/extensions/replication/core/linear/checkpoints.js';
import { votersOf } from '../../../../src/extensions/replication/core/linear/context.js';
import { verifyLinearProof } from '../../../../src/extensions/replication/core/linear/evidence.js';
import { linear } from '../../../../src/extensions/replication/core/linear/linear.js';
import type { LinearMessage } from '../../../../src/extensions/replication/core/linear/messages.js';
import type { CampaignEngine } from '../scenario.js';
import type { CastVote } from '../vote-checker.js';
import { LINEAR_ADVERSARIES } from './adversaries.js';
import { wireOf } from './forger.js';
import { simulatedKeys, simulatedVote } from './keys.js';

/** The linear engine as campaigns configure it. For one seed in five, votes go to all replicas. */
export const LINEAR: CampaignEngine = {
  create: ({ seed, replicas, manifest, kept, pace, window }, _, authenticator) =>
    linear({
      ...simulatedKeys(replicas, manifest),
      sign: (digest) => simulatedVote(authenticator, digest),
      timeout: 5000 * pace,
      heartbeat: Math.max(400, 2000 * pace),
      votes: seed % 5 === 0 ? 'all' : 'leader',
      payloads: Math.min(window, 32),
      kept,
    }),
  maxByzantine: maxFaults,
  adversaries: LINEAR_ADVERSARIES,
  votes: (message, _, { replicas }) => votesIn(decode(wireOf(replicas), message)),
  convicts: (proof, { replicas, manifest }) => verifyLinearProof(simulatedKeys(replicas, manifest), proof),
  isProven(checkpoint, { replicas, manifest }) {
    const keys = simulatedKeys(replicas, manifest);
    return isCertified(votersOf(keys.manifest), keys.bls, checkpoint);
  },
};

/**
 * Extracts the votes in a message. A timeout counts as a promise of no commit vote in the rounds after its
 * lock, on which safety across rounds rests.
 */
function votesIn(message: LinearMessage): CastVote[] {
  switch (message.type) {
    case 'proposal':
      return [{ slot: `prepare/${message.height}/${message.round}`, value: toHex(digestOf(message.block)) }];
    case 'vote':
      return [{ slot: `${message.phase}/${message.height}/${message.round}`, value: toHex(message.value) }];
    case 'checkpoint':
      return [{ slot: `checkpoint/${message.index}`, value: toHex(message.root) }];
    case 'timeout': {
      const from = (message.lock?.certificate.slot.view ?? -1) + 1;
      return Array.from({ length: Math.min(message.round - from, 100) }, (_, i) => ({
        slot: `commit/${message.height}/${from + i}`,
        value: 'none',
      }));
    }
    default:
      return [];
  }
}
