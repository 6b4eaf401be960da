/**
 * Naive broadcast, the baseline against which the protocol's traffic is compared. It runs on the same
 * simulated network as the protocol.
 */

import { expectTolerance, quorum } from '../../consortium/manifest/quorum.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Dataset, Entry } from '../../data/records/dataset.js';
import type { NetworkModel } from '../../virtual/network.js';
import type { Random } from '../../virtual/random.js';
import type { TraceEvent } from '../../virtual/trace.js';
import type { Traffic } from '../../virtual/traffic.js';
import {
  NO_EFFECTS,
  type NodeEffects,
  SILENT_NODE,
  type SimNode,
  type StopReason,
  World,
} from '../../virtual/world.js';
import { NaiveMessages } from './naive-messages.js';
import { NaiveUnion, type UnionResult } from './naive-union.js';

/** An attack on naive broadcast, named as in {@link NaiveOptions}. */
export type NaiveAttack = 'silent' | 'equivocating' | 'falsifying';

/** The strategies that naive broadcast models, and the attack that each makes on it. */
export const NAIVE_ATTACKS: ReadonlyMap<string, NaiveAttack> = new Map([
  ['silent', 'silent'],
  ['equivocate', 'equivocating'],
  ['falsify', 'falsifying'],
  ['collude', 'falsifying'],
  ['dispute-storm', 'falsifying'],
]);

/** The options of {@link runNaive}. */
export interface NaiveOptions {
  /** The dataset of each bank. All have the same schema. */
  readonly datasets: readonly Dataset[];
  /** The number of tolerated faults, f. */
  readonly faults: number;
  readonly network: NetworkModel;
  /** The source of the network's random delays and faults. */
  readonly random: Random;
  /** The indices of the Byzantine banks that stay silent, which is the cheapest fault for the others. */
  readonly silent?: readonly number[];
  /** The indices of the Byzantine banks that send each bank a different table: a copy of that bank's own. */
  readonly equivocating?: readonly number[];
  /**
   * The indices of the Byzantine banks that follow the protocol with false records. Agreement does not cover
   * them.
   */
  readonly falsifying?: readonly number[];
  /** Transforms an encoded message of records for the wire. By default it is sent unchanged. */
  readonly pack?: (message: Uint8Array) => Uint8Array;
  /** Called for every event. */
  readonly onTrace?: (event: TraceEvent) => void;
}

/** The outcome and the cost of a naive broadcast. */
export interface NaiveResult {
  /** Whether all honest banks hold the same digest, and each knows that a quorum holds it. */
  readonly agreed: boolean;
  /** The 32-byte digest of the agreed union, or null without agreement. */
  readonly digest: Uint8Array | null;
  /** The union that each bank computed last, or null if it computed none. */
  readonly unions: readonly (UnionResult | null)[];
  /** The agreed union in order of key digest. It is empty without agreement. */
  readonly records: readonly Entry[];
  readonly messages: number;
  readonly bytes: number;
  /** The size of the largest message that arrived. */
  readonly largestBytes: number;
  /** The bytes with which every bank that is not silent would send its dataset only once, as to a hub. */
  readonly uploadBytes: number;
  /** The traffic by message type (`records`, `digest`) and by bank. */
  readonly traffic: Traffic;
  /** The longest chain of message delays: 2, or more if datasets arrived late. */
  readonly rounds: number;
  /** The simulated time of the last event, in milliseconds. */
  readonly timeMs: number;
  /** `quiet` if the simulation ended by itself, or `events` if it reached the event limit. */
  readonly end: StopReason;
}

/** The event limit, far above what the largest consortium needs. */
const MAX_EVENTS = 50_000_000;

/**
 * Simulates naive broadcast. Every bank sends its whole dataset to every other bank, computes the union, and
 * broadcasts the union's digest until it has matching digests from a quorum.
 *
 * Nothing is signed and the result comes with no proof, so a real implementation would cost more. A bank that
 * sends different tables to different banks breaks agreement if it can tip the vote on any key.
 *
 * @throws `QuorumError` `TOO_MANY_FAULTS`, `NetworkError`
 */
export function runNaive(options: NaiveOptions): NaiveResult {
  const { datasets, faults, network, random, equivocating = [], falsifying = [] } = options;
  expectTolerance(datasets.length, faults);
  const silent = new Set(options.silent ?? []);
  const messages = new NaiveMessages(options.pack);
  const sharedUnion = new NaiveUnion(datasets);
  const unionAt = (self: number): NaiveUnion => {
    if (equivocating.length === 0) return sharedUnion;
    return new NaiveUnion(
      datasets.map((dataset, bank) => (equivocating.includes(bank) ? datasets[self]! : dataset)),
    );
  };
  const nodes = datasets.map(
    (_, self) =>
      new NaiveBank({
        datasets,
        self,
        quorum: quorum(datasets.length, faults),
        network,
        messages,
        union: unionAt(self),
      }),
  );
  let largestBytes = 0;
  const world = new World({
    nodes: nodes.map((node, i) =>
      silent.has(i) ? SILENT_NODE : equivocating.includes(i) ? ECHOING_NODE : node,
    ),
    network,
    random,
    label: (bytes) => messages.read(bytes).type,
    onTrace: (event) => {
      if (event.kind === 'deliver') largestBytes = Math.max(largestBytes, event.bytes.length);
      options.onTrace?.(event);
    },
  });
  const end = world.run({ maxTimeMs: Number.MAX_SAFE_INTEGER, maxEvents: MAX_EVENTS });
  const byzantine = new Set([...silent, ...equivocating, ...falsifying]);
  const honest = nodes.filter((_, i) => !byzantine.has(i));
  const digest = honest[0]?.agreedDigest ?? null;
  const holdsDigest = ({ agreedDigest }: NaiveBank) => agreedDigest && equalBytes(agreedDigest, digest!);
  const agreed = end === 'quiet' && digest !== null && honest.every(holdsDigest);
  const uploads = datasets.flatMap((dataset, i) => (silent.has(i) ? [] : messages.recordMessages(dataset)));
  const { traffic } = world;
  return {
    agreed,
    digest: agreed ? digest : null,
    unions: nodes.map(({ digest, records }) => digest && { digest, records }),
    records: agreed ? honest[0]!.records : [],
    ...traffic.total,
    largestBytes,
    uploadBytes: uploads.reduce((sum, { length }) => sum + length, 0),
    traffic,
    rounds: Math.max(0, ...nodes.map((_, i) => world.depthOf(i))),
    timeMs: world.now,
    end,
  };
}

/**
 * A Byzantine bank that returns every message to its sender, and so confirms each bank's own table and
 * digest.
 */
const ECHOING_NODE: SimNode = {
  ...SILENT_NODE,
  message: (from, bytes) => ({ send: [{ to: from, bytes }], timers: [] }),
};

interface NaiveBankOptions {
  readonly datasets: readonly Dataset[];
  readonly self: number;
  readonly quorum: number;
  readonly network: NetworkModel;
  readonly messages: NaiveMessages;
  readonly union: NaiveUnion;
}

const PATIENCE_TIMER = 'patience';

class NaiveBank implements SimNode {
  /** The chunks of each bank's dataset that have arrived. */
  readonly #chunks: readonly Set<number>[];
  readonly #complete: boolean[];
  /** The latest digest of each bank. */
  readonly #digests: ({ readonly round: number; readonly digest: Uint8Array } | undefined)[];
  /** The union that this bank computed last. */
  records: readonly Entry[] = [];

  constructor(private readonly options: NaiveBankOptions) {
    const { datasets, self } = options;
    this.#chunks = datasets.map(() => new Set());
    this.#complete = datasets.map((_, bank) => bank === self);
    this.#digests = datasets.map(() => undefined);
  }

  /** The digest that this bank published last, or null. */
  get digest(): Uint8Array | null {
    return this.#digests[this.options.self]?.digest ?? null;
  }

  /** This bank's digest if a quorum shares it, otherwise null. */
  get agreedDigest(): Uint8Array | null {
    const own = this.digest;
    if (!own) return null;
    const holders = this.#digests.filter((held) => held && equalBytes(held.digest, own)).length;
    return holders >= this.options.quorum ? own : null;
  }

  start(): NodeEffects {
    const { datasets, self, messages } = this.options;
    const chunks = messages.recordMessages(datasets[self]!);
    const { send, timers } = this.#proceed();
    return { send: [...chunks.flatMap((chunk) => this.#toAll(chunk)), ...send], timers };
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    const message = this.options.messages.read(bytes);
    if (message.type === 'digest') {
      // The network may deliver a bank's earlier digest after its final one.
      if (message.round > (this.#digests[from]?.round ?? 0)) this.#digests[from] = message;
      return NO_EFFECTS;
    }
    const arrived = this.#chunks[from]!.add(message.chunk);
    if (this.#complete[from] || arrived.size < message.chunks) return NO_EFFECTS;
    this.#complete[from] = true;
    return this.#proceed();
  }

  timer(): NodeEffects {
    const inputs = this.#complete.filter((complete) => complete).length;
    return { send: inputs >= this.options.quorum ? this.#publish() : [], timers: [] };
  }

  /** Publishes the digest if all datasets have arrived. Otherwise restarts the timeout. */
  #proceed(): NodeEffects {
    if (this.#complete.every((complete) => complete)) {
      return { send: this.#publish(), timers: [{ id: PATIENCE_TIMER, after: null }] };
    }
    return { send: [], timers: [{ id: PATIENCE_TIMER, after: this.#patienceMs() }] };
  }

  #publish(): NodeEffects['send'] {
    const { self, messages, union } = this.options;
    const { digest, records } = union.of(this.#complete);
    const round = (this.#digests[self]?.round ?? 0) + 1;
    this.#digests[self] = { round, digest };
    this.records = records;
    return this.#toAll(messages.digestMessage(round, digest));
  }

  /** Returns the timeout: 2Δ, plus the time to upload a dataset of this bank's size to all others. */
  #patienceMs(): number {
    const { datasets, self, network, messages } = this.options;
    const size = messages.recordMessages(datasets[self]!).reduce((sum, chunk) => sum + chunk.length, 0);
    const upload = Math.ceil((size * (datasets.length - 1)) / network.bandwidthBytesPerMs);
    return 2 * network.deltaMs + upload;
  }

  #toAll(bytes: Uint8Array): { to: number; bytes: Uint8Array }[] {
    const { datasets, self } = this.options;
    return datasets.flatMap((_, to) => (to === self ? [] : [{ to, bytes }]));
  }
}
