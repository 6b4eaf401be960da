import { type QuorumCertificate, VOTE_PHASES } from '../../../../src/consortium/consensus/certificate.js';
import { certificateCodec as signersCodec } from '../../../../src/crypto/bls/certificate.js';
import { encode } from '../../../../src/crypto/encoding/encoding.js';
import { digestOf } from '../../../../src/extensions/replication/core/linear/block.js';
import { checkpointDigest } from '../../../../src/extensions/replication/core/linear/checkpoints.js';
import { equivocationCodec } from '../../../../src/extensions/replication/core/linear/evidence.js';
import type { CampaignAdversary } from '../scenario.js';
import { amplifier } from '../service-adversaries.js';
import { linearAdversary, wireOf } from './forger.js';

/**
 * Proposes two blocks in one round: to different replicas, or in turn to the same one, which may have
 * restarted in between.
 */
const equivocate = linearAdversary((forger, { random }) => {
  const misled = forger.all.map(() => random.chance(0.4));
  const wavers = random.chance(0.5);
  return {
    send(message, to) {
      if (message.type !== 'proposal' || !(wavers ? random.chance(0.5) : misled[to])) return null;
      return [forger.propose({ ...message, block: forger.rivalOf(message.block) })];
    },
  };
});

/**
 * Also votes for another value, or sends an invalid signature that spoils every aggregate that includes it.
 */
const falseVotes = linearAdversary((forger, { random }) => ({
  send(message) {
    if (!('signature' in message) || random.chance(0.3)) return null;
    if (message.type === 'vote' && random.chance(0.3))
      return [forger.vote(message.phase, message, random.bytes(32)), message];
    return [{ ...message, signature: random.bytes(96) }];
  },
}));

/**
 * Leads until a block is decided, and hides that decision. It then helps the next leader decide its own
 * proposal at the same height, and shows the first decision to one replica.
 */
const secretDecision = linearAdversary((forger, { random, index, keys }) => {
  let secret: QuorumCertificate | null = null;
  return {
    send(message) {
      if (message.type === 'certificate' && message.certificate.phase === 'commit')
        secret ??= message.certificate;
      return secret && message.type !== 'status' ? [] : null;
    },
    onMessage(message, from) {
      if (message.type === 'status' && secret && message.height > secret.epoch) secret = null;
      if (message.type !== 'proposal' || message.height !== secret?.epoch) return [];
      const victim = random.pick(
        forger.all.filter((each) => each !== index && each !== from && !keys.has(each)),
      );
      return [
        ...forger.frame([victim], { type: 'certificate', certificate: secret }),
        ...VOTE_PHASES.flatMap((phase) =>
          forger.frame([from], forger.vote(phase, message, digestOf(message.block))),
        ),
      ];
    },
  };
});

/**
 * Proposes its own block as a new leader, instead of the locked one, with the real justification or one
 * stripped of the lock.
 */
const usurper = linearAdversary((forger, { random }) => {
  const strips = random.chance(0.6);
  let view = 0;
  return {
    send(message) {
      if (message.type === 'status') view = message.wish;
      if (message.type !== 'proposal' || !message.justification?.certificate) return null;
      const shown = message.justification;
      const justification = strips
        ? { ...shown, certificate: null, highSlots: shown.highSlots.map(() => null) }
        : shown;
      return [
        forger.propose({ ...message, justification, block: { ...forger.rivalOf(message.block), view } }),
      ];
    },
  };
});

/** Reports to the next leader no lock, an uncertified one, or a real one with another block. */
const falseLock = linearAdversary((forger, { random }) => ({
  send(message) {
    if (message.type !== 'timeout') return null;
    const block = forger.rivalOf(message.lock?.block ?? { view: 0, first: 1, payloads: [] });
    const forged = {
      ...forger.certificate('prepare', { ...message, round: message.round - 1 }, digestOf(block)),
      signers: forger.all,
    };
    const certificate = random.pick([null, forged, message.lock?.certificate ?? forged]);
    return [forger.timeout(message, certificate && { block, certificate })];
  },
}));

/** Sends a replica a rival block, with certificates that only Byzantine replicas have signed. */
const falseCertificate = linearAdversary((forger, { random }) => ({
  send(message) {
    if (message.type !== 'proposal' || random.chance(0.7)) return null;
    const block = forger.rivalOf(message.block);
    const claimed = random.chance(0.5) && { signers: forger.all };
    const forged = VOTE_PHASES.map((phase) => ({
      ...forger.certificate(phase, message, digestOf(block)),
      ...claimed,
    }));
    return [
      forger.propose({ ...message, block }),
      ...forged.map((certificate) => ({ type: 'certificate', certificate }) as const),
    ];
  },
}));

/** Proposes blocks that leave a gap in the order, or name a distant view that it would lead. */
const misplaced = linearAdversary((forger, { random }) => {
  const [gap, leap] = random.pick([
    [1, 0],
    [0, 2 ** 33 * forger.all.length],
  ] as const);
  return {
    send(message) {
      if (message.type !== 'proposal') return null;
      const { block } = message;
      return [
        forger.propose({
          ...message,
          block: { ...block, first: block.first + gap, view: block.view + leap },
        }),
      ];
    },
  };
});

/** Keeps proposing blocks without operations, for as long as it stays leader. */
const filibuster = linearAdversary((forger, { index, scenario, now }) => {
  let dueMs = 0;
  return {
    send: (message) => (message.type === 'proposal' && message.round === 0 ? [] : null),
    onMessage(message) {
      if (message.type !== 'status' || message.view % scenario.replicas !== index || now() < dueMs) return [];
      dueMs = now() + 1000 * scenario.pace;
      const block = forger.rivalOf({ view: message.view, first: message.committed + 1, payloads: [] });
      return forger.frame(
        forger.all,
        forger.propose({ height: message.height, round: 0, block, justification: null }),
      );
    },
  };
});

/** Answers lagging replicas with other blocks, under the real certificates or forged ones. */
const falseHistory = linearAdversary((forger, { random }) => ({
  send(message) {
    if (message.type !== 'blocks') return null;
    const blocks = message.blocks.map(({ block, certificate }) => ({
      block: forger.rivalOf(block),
      certificate: random.chance(0.5)
        ? certificate
        : {
            ...forger.certificate(
              'commit',
              { height: certificate.epoch, round: 0 },
              digestOf(forger.rivalOf(block)),
            ),
            signers: forger.all,
          },
    }));
    return [{ type: 'blocks', blocks }];
  },
}));

/**
 * Signs false states and calls them stable. It withholds real checkpoints, or claims that the blocks before
 * them are pruned.
 */
const falseCheckpoint = linearAdversary((forger, { random }) => ({
  send(message) {
    if (message.type === 'stable') return random.chance(0.7) ? [] : [{ ...message, gone: true }];
    if (message.type !== 'checkpoint') return null;
    const state = { index: message.index + random.pick([0, 0, 1000]), root: random.bytes(32) };
    const digest = checkpointDigest(forger.voters, state);
    const proof = encode(signersCodec(forger.all.length), forger.signAll(digest));
    return [
      { type: 'checkpoint', ...state, signature: forger.sign(digest) },
      { type: 'stable', checkpoint: { ...state, proof }, gone: true },
    ];
  },
}));

/** Wishes for the next or a distant view, requests the whole history, and votes at future heights. */
const restless = linearAdversary((forger, { random }) => {
  const leap = random.pick([1, 1, 2 ** 40]);
  const told = forger.all.map(() => random.chance(0.7));
  return {
    send(message, to) {
      if (message.type !== 'status' || !told[to]) return null;
      const wish = message.view + leap;
      if (random.chance(0.9)) return [{ ...message, wish }];
      const place = { height: message.height + random.int(3), round: random.int(3) };
      return [{ ...message, wish, committed: 0, asks: true }, forger.vote('commit', place, random.bytes(32))];
    },
  };
});

/**
 * Accuses honest replicas with two real certificates from different rounds, or with a real and an altered
 * one.
 */
const slander = linearAdversary((forger, { random }) => {
  let before: QuorumCertificate | undefined;
  return {
    onMessage(message) {
      if (message.type !== 'certificate' || message.certificate.signers.length === 0 || random.chance(0.5))
        return [];
      const one = message.certificate;
      const other = random.pick([before ?? one, { ...one, value: random.bytes(32) }]);
      before = one;
      const proof = encode(equivocationCodec(forger.all.length), {
        replica: random.pick(one.signers),
        one,
        other,
      });
      return forger.frame([random.pick(forger.all)], { type: 'proof', proof });
    },
  };
});

/** The adversaries that are specific to the linear engine. */
export const LINEAR_ADVERSARIES: Readonly<Record<string, CampaignAdversary>> = {
  amplifier: amplifier((replicas) =>
    encode(wireOf(replicas), {
      type: 'status',
      view: 0,
      wish: 0,
      height: 1,
      committed: 0,
      stable: 0,
      asks: true,
      abstains: false,
    }),
  ),
  filibuster,
  'secret-decision': secretDecision,
  usurper,
  equivocate,
  misplaced,
  'false-certificate': falseCertificate,
  'false-lock': falseLock,
  'false-votes': falseVotes,
  'false-history': falseHistory,
  'false-checkpoint': falseCheckpoint,
  restless,
  slander,
};
