import { decodePeerFrame, frameLogMessage } from '../../../src/extensions/replication/core/log/messages.js';
import { censor, impostor } from '../../../src/extensions/replication/sim/log/adversary.js';
import { Random } from '../../../src/virtual/random.js';
import type { OutboundMessage } from './campaign-attacker.js';
import type { CampaignAdversary } from './scenario.js';
import { deposer, slowLeader } from './service-adversaries.js';

/**
 * Runs two honest replicas under one key, each connected to a changing subset of the nodes (Bano et al.,
 * "Twins", 2020). They equivocate and forget in whatever protocol they run. All twins of a run split the
 * nodes alike, and follow the partition while there is one.
 */
const twins: CampaignAdversary = ({ scenario, now }) => {
  const { seed, replicas, pace, partitions } = scenario;
  const common = new Random(seed).fork('twins');
  const periodMs = common.pick([3000, 20_000, 1e9]) * pace;
  const sides = Array.from({ length: replicas }, (_, i) => (i % 2) as 0 | 1);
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
const mute: CampaignAdversary = ({ scenario, random, now }) => {
  const fromMs = random.pick([0, random.int(scenario.healsAtMs + 1)]);
  return { send: (outbound) => (now() < fromMs ? [outbound] : []), ignores: () => now() >= fromMs };
};

/** Sends nothing to some nodes, and drops a share of the messages to the others. */
const selective: CampaignAdversary = ({ scenario, random }) => {
  const dark = Array.from({ length: scenario.replicas }, () => random.chance(0.35));
  const loss = random.pick([0, 0.1, 0.4]);
  return { send: (outbound) => (dark[outbound.to] || random.chance(loss) ? [] : [outbound]) };
};

/** Delays messages for about as long as the timeouts. */
const slow: CampaignAdversary = ({ scenario, random }) => {
  const mostMs = Math.ceil(random.pick([1000, 4000, 12_000]) * scenario.pace);
  return { send: (outbound) => [{ ...outbound, afterMs: random.int(mostMs) }] };
};

/** Sends corrupted, truncated or random messages, before the real ones or instead of them. */
const garbage: CampaignAdversary = ({ random }) => ({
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
const replay: CampaignAdversary = ({ scenario: { replicas }, random }) => {
  const kept: Uint8Array[] = [];
  const again = (bytes: Uint8Array): OutboundMessage[] => {
    kept[kept.length < 200 ? kept.length : random.int(200)] = bytes;
    if (!random.chance(0.15)) return [];
    return [{ to: random.int(replicas), bytes: random.pick([bytes, random.pick(kept)]) }];
  };
  return { onMessage: (_, bytes) => again(bytes), send: (outbound) => [outbound, ...again(outbound.bytes)] };
};

/** Serves corrupted parts in state transfers. */
const falseState: CampaignAdversary = ({ random }) => ({
  send(outbound) {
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
export const GENERIC_ADVERSARIES: Readonly<Record<string, CampaignAdversary>> = {
  twins,
  censor,
  impostor,
  deposer,
  'slow-leader': slowLeader,
  'false-state': falseState,
  replay,
  garbage,
  slow,
  selective,
  mute,
};
