import { Random } from '../../protocol/local/random.js';
import {
  decodePeerFrame,
  decodeReply,
  encodeReply,
  frameLogMessage,
} from '../../replication/log/messages.js';
import { decodeEntry, encodeEntry } from '../../replication/operations/entry.js';
import { signBatch } from '../../replication/operations/operation.js';
import { encodeOutcomes } from '../../replication/operations/outcome.js';
import type { OutboundMessage, ReplicaAdversary } from './adversary.js';
import { tally } from './payments.js';

/**
 * Runs two honest replicas under one key, each connected to a changing subset of the nodes (Bano et al.,
 * "Twins", 2020). They equivocate and forget in whatever protocol they run. All twins of a run split the
 * nodes alike, and follow the partition while there is one.
 */
const twins: ReplicaAdversary = ({ scenario, now }) => {
  const { seed, replicas, clients, pace, partitions } = scenario;
  const common = new Random(seed).fork('twins');
  const periodMs = common.pick([3000, 20_000, 1e9]) * pace;
  const sides = Array.from({ length: replicas + clients }, (_, i) => (i % 2) as 0 | 1);
  const splits = Array.from({ length: 8 }, () => common.shuffle(sides));
  return {
    twin(node) {
      const groups = partitions.find(({ fromMs, untilMs }) => fromMs <= now() && now() < untilMs)?.groups;
      const group = groups?.findIndex((members) => members.includes(node));
      return group === 0 || group === 1
        ? group
        : splits[Math.floor(now() / periodMs) % splits.length]![node]!;
    },
  };
};

/** Falls silent, at the start or at a random time. */
const mute: ReplicaAdversary = ({ scenario, random, now }) => {
  const fromMs = random.pick([0, random.int(scenario.healsAtMs + 1)]);
  return { send: (outbound) => (now() < fromMs ? [outbound] : []), ignores: () => now() >= fromMs };
};

/** Sends nothing to some nodes, and drops a share of the messages to the others. */
const selective: ReplicaAdversary = ({ scenario, random }) => {
  const dark = Array.from({ length: scenario.replicas + scenario.clients }, () => random.chance(0.35));
  const loss = random.pick([0, 0.1, 0.4]);
  return { send: (outbound) => (dark[outbound.to] || random.chance(loss) ? [] : [outbound]) };
};

/** Delays messages for about as long as the timeouts. */
const slow: ReplicaAdversary = ({ scenario, random }) => {
  const mostMs = Math.ceil(random.pick([1000, 4000, 12_000]) * scenario.pace);
  return { send: (outbound) => [{ ...outbound, afterMs: random.int(mostMs) }] };
};

/** Sends corrupted, truncated or random messages, before the real ones or instead of them. */
const garbage: ReplicaAdversary = ({ random }) => ({
  send(outbound) {
    if (!random.chance(0.25)) return [outbound];
    const at = random.int(outbound.bytes.length);
    const bytes = random.chance(0.8)
      ? outbound.bytes.with(at, outbound.bytes[at]! ^ (1 << random.int(8)))
      : random.pick([outbound.bytes.slice(0, at), random.bytes(random.int(100))]);
    return [{ ...outbound, bytes }, ...(random.chance(0.5) ? [outbound] : [])];
  },
});

/** Replays its own and others' messages, later and to other receivers. */
const replay: ReplicaAdversary = ({ scenario: { replicas }, random }) => {
  const kept: Uint8Array[] = [];
  const again = (node: number, bytes: Uint8Array): OutboundMessage[] => {
    if (node >= replicas) return [];
    kept[kept.length < 200 ? kept.length : random.int(200)] = bytes;
    if (!random.chance(0.15)) return [];
    return [{ to: random.int(replicas), bytes: random.pick([bytes, random.pick(kept)]) }];
  };
  return { onMessage: again, send: (outbound) => [outbound, ...again(outbound.to, outbound.bytes)] };
};

/** Leaves one bank's batches out of its proposals. */
const censor: ReplicaAdversary = ({ scenario, random }) => {
  const victim = random.int(scenario.clients);
  return {
    propose(payload) {
      const batches = decodeEntry(payload);
      const served = batches.filter(({ batch }) => batch.bank !== victim);
      if (served.length === batches.length) return payload;
      return served.length > 0 ? encodeEntry(served) : null;
    },
  };
};

/** Proposes an operation in the name of a bank that has not signed it. */
const impostor: ReplicaAdversary = ({ scenario, index, keys, random }) => ({
  propose(payload) {
    if (random.chance(0.5)) return payload;
    const batch = {
      bank: (index + 1) % scenario.replicas,
      number: 63,
      atomic: false,
      operations: [tally('forged')],
    };
    return encodeEntry([signBatch(batch, keys.get(index)!)]);
  },
});

/** Tells clients that their operations failed, and that this replica leads. */
const falseReplies: ReplicaAdversary = ({ scenario, index }) => ({
  send(outbound) {
    if (outbound.to < scenario.replicas) return [outbound];
    const reply = decodeReply(outbound.bytes);
    if (reply.answer.type !== 'executed') return [outbound];
    const outcomes = encodeOutcomes([{ type: 'failed', code: 'never-happened' }]);
    return [
      { ...outbound, bytes: encodeReply({ ...reply, leader: index, answer: { ...reply.answer, outcomes } }) },
    ];
  },
});

/** Serves corrupted parts in state transfers. */
const falseState: ReplicaAdversary = ({ scenario, random }) => ({
  send(outbound) {
    if (outbound.to >= scenario.replicas) return [outbound];
    const message = decodePeerFrame(outbound.bytes);
    if (message instanceof Uint8Array || message.type !== 'parts' || !message.parts) return [outbound];
    const parts = message.parts.map((part) => part.with(random.int(part.length), random.int(256)));
    return [{ ...outbound, bytes: frameLogMessage({ ...message, parts }) }];
  },
});

/**
 * The adversaries that work against any engine. If a replica has several, they apply in this order and after
 * the engine's own, so that none has to parse what another has garbled.
 */
export const GENERIC_ADVERSARIES: Readonly<Record<string, ReplicaAdversary>> = {
  twins,
  censor,
  impostor,
  'false-replies': falseReplies,
  'false-state': falseState,
  replay,
  garbage,
  slow,
  selective,
  mute,
};
