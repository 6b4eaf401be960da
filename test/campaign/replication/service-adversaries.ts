// Adversaries that break no rule of ordering, and attack the log's service and resources instead.
import {
  frameEngineMessage,
  frameLogMessage,
} from '../../../src/extensions/replication/core/log/messages.js';
import { decodeEntry, encodeEntry } from '../../../src/extensions/replication/core/operations/entry.js';
import {
  BATCH_WINDOW,
  batchId,
  type SignedBatch,
  signBatch,
} from '../../../src/extensions/replication/core/operations/operation.js';
import { HEADER_POSITION } from '../../../src/extensions/replication/core/state/snapshot.js';
import { tally } from '../../../src/extensions/replication/sim/log/payments.js';
import type { CampaignBehavior, OutboundMessage } from './campaign-attacker.js';
import type { CampaignAdversary, CampaignContext } from './scenario.js';
import { timeoutOf } from './service-checker.js';

/** Returns a batch of the adversary's own bank that increments one counter `count` times. */
function batchOf({ index, keys }: CampaignContext, number: number, count = 1, name = 'junk'): SignedBatch {
  const operations = Array.from({ length: count }, () => tally(name));
  return signBatch(
    { bank: index, number, incarnation: 0, atomic: false, operations, keys: [] },
    keys.get(index)!,
  );
}

const relay = (to: number, batch: SignedBatch, afterMs: number): OutboundMessage => ({
  to,
  bytes: frameLogMessage({ type: 'relay', batch }),
  afterMs,
});

const honestOf = ({ scenario, keys }: CampaignContext): number[] =>
  [...Array(scenario.replicas).keys()].filter((replica) => !keys.has(replica));

/** Returns a behavior that sends these messages, each after its delay, once the replica has heard from a peer. */
function scheduled(messages: OutboundMessage[]): CampaignBehavior {
  return { onMessage: () => messages.splice(0) };
}

/**
 * Tries to have the first honest leader replaced, with nothing but batches that its own bank may sign. It gives
 * the followers a batch to wait for, the bait, and makes it hard for the leader to order that batch. The seed
 * selects the tactic.
 */
export const deposer: CampaignAdversary = (context) => {
  const { scenario } = context;
  const [leader, ...followers] = honestOf(context) as [number, ...number[]];
  const stepMs = 15 * (scenario.latencyMs + scenario.taskMs);
  const toLeader = (numbers: number[], atMs: number, count = 1): OutboundMessage[] =>
    numbers.map((number) => relay(leader, batchOf(context, number, count), atMs));
  const bait = (number: number, atMs: number): OutboundMessage[] =>
    followers.map((to) => relay(to, batchOf(context, number, 1, `bait-${to % 2}`), atMs));
  const upTo = (last: number): number[] => Array.from({ length: last }, (_, i) => i + 1);
  const jumps = (): OutboundMessage[] => upTo(3).flatMap((i) => toLeader([i * BATCH_WINDOW], i * stepMs));
  const tactics = [
    // Numbers that the window has passed fill the leader's pool just before the bait is forwarded.
    () => {
      const unused = upTo(3 * BATCH_WINDOW).filter((number) => number % BATCH_WINDOW !== 0);
      const fill = toLeader(unused.slice(1, 1 + 2 * BATCH_WINDOW), 4 * stepMs + 1);
      return [...jumps(), ...bait(1, 4 * stepMs), ...fill];
    },
    // The bait waits behind a queue of batches that each need an entry of their own.
    () => [...toLeader(upTo(BATCH_WINDOW - 1), 1, 51), ...bait(BATCH_WINDOW, 1)],
    // The window jumps while the bait is on its way, so that the leader finds it expired.
    () => [...jumps(), ...upTo(30).flatMap((i) => bait(i, 2 * stepMs + (i * stepMs) / 30))],
    // The leader has another body under the bait's number.
    () => [...toLeader([1], 1), ...bait(1, 1)],
  ];
  return scheduled(tactics[scenario.seed % tactics.length]!());
};

/** As a leader, proposes one batch at a time, each in time to restart the timers of its followers. */
export const slowLeader: CampaignAdversary = ({ scenario, now }) => {
  const queue: SignedBatch[] = [];
  const seen = new Set<string>();
  let nextMs = 0;
  return {
    propose(payload) {
      for (const signed of decodeEntry(payload)) {
        if (!seen.has(batchId(signed.batch))) queue.push(signed);
        seen.add(batchId(signed.batch));
      }
      return null;
    },
    proposeLater() {
      if (queue.length === 0 || now() < nextMs) return null;
      nextMs = now() + 0.4 * timeoutOf(scenario);
      return encodeEntry([queue.shift()!]);
    },
  };
};

/** The number of requests in a flood. */
const FLOOD = 1000;

/**
 * Floods a follower with small messages that ask for large answers, and keeps asking it for old checkpoints.
 * @param request returns a message that asks the engine for all that a new replica lacks
 */
export const amplifier =
  (request: (replicas: number) => Uint8Array): CampaignAdversary =>
  (context) => {
    const { scenario, random } = context;
    const to = honestOf(context).at(-1)!;
    const timeoutMs = timeoutOf(scenario);
    const afterMs = 1 + random.int(scenario.healsAtMs + 2000);
    const flood = (bytes: Uint8Array): OutboundMessage[] => new Array(FLOOD).fill({ to, bytes, afterMs });
    const ask = (index: number): Uint8Array =>
      frameLogMessage({ type: 'ask', requestId: 1, index, positions: [HEADER_POSITION, '', '0', '1', '2'] });
    const early = Array.from({ length: 10 }, (_, index) => ask(index));
    const tactics = [
      () => flood(frameEngineMessage(request(scenario.replicas))),
      () => early.flatMap((bytes) => flood(bytes).slice(FLOOD / 2)),
      () => {
        const name = { ...batchOf(context, 1, 0), signature: new Uint8Array(64) };
        return [relay(to, batchOf(context, 1, 100), afterMs), ...flood(relay(to, name, 0).bytes)];
      },
      () =>
        Array.from({ length: 100 }, (_, i) =>
          early.map((bytes) => ({ to, bytes, afterMs: 1 + (i * timeoutMs) / 2 })),
        ).flat(),
    ];
    return scheduled(tactics[scenario.seed % tactics.length]!());
  };
