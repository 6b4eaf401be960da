import { DAY_MS } from '../../consortium/manifest/oprf-terms.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decodeScalar, type Ristretto } from '../../crypto/oprf/ristretto.js';
import { OprfElementCache } from '../../data/oprf/element-cache.js';
import type { LearnedElement } from '../../data/outcome/outcome.js';
import { Dataset } from '../../data/records/dataset.js';
import { DIGEST } from '../../data/records/record-store.js';
import type { Consortium } from '../../protocol/local/consortium.js';
import type { OprfRecord } from '../../protocol/local/epoch-record.js';
import type { Random } from '../../protocol/local/random.js';
import type { OprfFault } from '../../protocol/oprf/evidence.js';
import { OPRF_BATCH_SIZE, OPRF_WINDOW, signOprfMessage } from '../../protocol/oprf/messages.js';
import { type OprfParty, oprfTermsOf } from '../../protocol/oprf/oprf.js';
import { split32 } from '../../protocol/oprf/participant.js';
import { healedAtMs } from '../../virtual/network.js';
import type { OprfProcessOptions, OprfStorage } from '../../virtual/oprf-process.js';
import type { TraceEvent } from '../../virtual/trace.js';
import { type NodeEffects, observeNode, SILENT_NODE, World } from '../../virtual/world.js';
import type { OprfAttackContext } from '../adversaries/adversary.js';
import { OprfChecker } from '../invariants/oprf.js';
import { oprfBodyOf } from '../network/message-reader.js';
import { CheckedOprfProcess, type OprfScenario } from './checked-oprf-process.js';
import type { SimulatedConsortiumOptions } from './consortium-options.js';

/** The options of {@link OprfRounds}. */
export interface OprfRoundsOptions
  extends Pick<SimulatedConsortiumOptions, 'oprf' | 'adversaries' | 'network' | 'suite'> {
  /** A consortium with an OPRF key. */
  readonly consortium: Consortium;
  readonly random: Random;
  /** The first epoch. */
  readonly epoch: number;
  /** The rounds under the previous manifest, from which the banks keep their storage. */
  readonly previous: OprfRounds | null;
  /** The list to which violations are appended. */
  readonly violations: string[];
  readonly onTrace: (event: TraceEvent) => void;
}

/** The number of recent honest messages that the Byzantine banks keep. */
const MAX_INTERCEPTED = 1024;
/** The limit on events in one round, for each pair of banks. */
const MAX_EVENTS_PER_PAIR = 200_000;
/** The days in which an empty bucket fills. An epoch waits no longer without any new OPRF output. */
const REFILL_DAYS = 4;

/** Returns the records for which the cache has both OPRF elements, as a dataset with OPRF outputs. */
function recordsWithOprfOutputs(dataset: Dataset, cache: OprfElementCache): Dataset {
  if (cache.missing(dataset).total === 0) return cache.withOprfOutputs(dataset);
  const covered = dataset.entries.filter(
    ({ keyDigest, digest }) => cache.get(keyDigest) && cache.get(digest),
  );
  // A Byzantine bank's digests need not be those of its values, so they must not be computed again.
  return cache.withOprfOutputs(Dataset.unchecked(dataset.schema, covered));
}

/**
 * Runs the OPRF protocol before each epoch. In one round all banks request the outputs that they lack, and
 * further rounds follow on later days while too many banks still lack some. Each round has its own
 * clock that starts at 0, so the network model's partitions and instability recur in every round, and their
 * timing in the epochs is unchanged.
 */
export class OprfRounds {
  readonly #group: Ristretto;
  readonly #batchSize: number;
  readonly #checker: OprfChecker;
  readonly #storages: OprfStorage[];
  readonly #former: OprfAttackContext['former'][] = [];
  readonly #intercepted: Uint8Array[];
  readonly #memory = new Map<string, unknown>();
  readonly #proven = new Map<number, OprfFault['fault']>();
  #epoch: number;
  #round = 0;
  /** The current day, from 0, and the epochs that were begun on it. */
  #today: { readonly day: number; epochs: number };

  constructor(private readonly options: OprfRoundsOptions) {
    const { consortium, oprf, adversaries, previous, epoch } = options;
    const { manifest, shares = [] } = consortium;
    this.#epoch = epoch;
    this.#today = previous ? { ...previous.#today } : { day: 0, epochs: 0 };
    this.#group = options.suite.ristretto;
    this.#batchSize = oprf?.batchSize ?? OPRF_BATCH_SIZE;
    this.#intercepted = previous ? [...previous.#intercepted] : [];
    const honest = [...manifest.banks.keys()].filter((bank) => !adversaries.has(bank));
    const facts = { manifest, shares, honest, group: this.#group, batchSize: this.#batchSize };
    this.#checker = new OprfChecker(facts, this.#alarm, previous ? previous.#checker : undefined);
    this.#storages = manifest.banks.map(({ id }, bank): OprfStorage => {
      const place = previous?.options.consortium.manifest.banks.findIndex((each) => each.id === id) ?? -1;
      if (!previous || place < 0) return this.#emptyStorage(null);
      const old = previous.#storages[place]!;
      this.#former[bank] = { share: previous.options.consortium.shares![place]!, cache: old.cache };
      const isSameKey = equalBytes(old.cache.publicKey, oprfTermsOf(manifest).commitments[0]!);
      return isSameKey ? { ...old } : this.#emptyStorage(old.counts);
    });
  }

  /**
   * Runs one round each day until the epoch can start. Byzantine banks take part with the
   * records for which they have outputs.
   * @param plainDatasets the dataset of each bank. One that already has OPRF outputs is left unchanged.
   * @param isAway returns whether a bank is down throughout
   * @param maxSittingOut the number of honest banks that may sit the epoch out
   * @returns the datasets with OPRF outputs, and the figures for the report. A bank that is down or sits out
   * never receives its dataset.
   */
  run(
    epoch: number,
    plainDatasets: readonly Dataset[],
    isAway: (bank: number) => boolean,
    maxSittingOut = 0,
  ): { datasets: Dataset[]; record: OprfRecord } {
    const { adversaries, oprf } = this.options;
    this.#epoch = epoch;
    if (this.#today.epochs >= (oprf?.epochsPerDay ?? 1)) this.#nextDay();
    const lacking = () =>
      plainDatasets.map((dataset, bank) => {
        if (isAway(bank)) return null;
        return dataset.oprf ? new Uint8Array(0) : this.#storages[bank]!.cache.missing(dataset).digests;
      });
    const count = (digests: Uint8Array | null | undefined) => (digests?.length ?? 0) / DIGEST;
    const forged = plainDatasets.map(() => this.#emptyCache());
    const volume = { messages: 0, bytes: 0 };
    let wanted = lacking();
    const asked = wanted.map(count);
    let crashes = 0;
    let daysWaited = 0;
    let stalledDays = 0;
    // If requests overtake each other, servers may spend a whole bucket on different batches of the client's window.
    const { loss, reorder, partitions, unstable } = this.options.network;
    const keepsOrder = loss === 0 && reorder === 0 && partitions.length === 0 && !unstable;
    const maxStalledDays = REFILL_DAYS * (keepsOrder ? 1 : OPRF_WINDOW);
    let short: number[];
    for (;;) {
      this.#checker.beginRound(wanted, this.#today.day);
      const { nodes, traffic } = this.#exchange(plainDatasets, wanted, forged);
      volume.messages += traffic.total.messages;
      volume.bytes += traffic.total.bytes;
      for (const [bank, digests] of wanted.entries()) this.#checkElements(bank, digests);
      const left = lacking();
      const got = left.map((digests, bank) => count(wanted[bank]) - count(digests));
      const honest = [...nodes.keys()].filter((bank) => nodes[bank] && !adversaries.has(bank));
      for (const bank of honest) {
        crashes += nodes[bank]!.crashes;
        this.#checker.checkBank(
          bank,
          got[bank]!,
          nodes[bank]!.participant.usage.map(({ total }) => total),
        );
      }
      this.#checker.checkGuessBound();
      wanted = left;
      short = honest.filter((bank) => count(left[bank]) > 0);
      stalledDays = honest.some((bank) => got[bank]! > 0) ? 0 : stalledDays + 1;
      if (short.length <= maxSittingOut || stalledDays > maxStalledDays) break;
      this.#nextDay();
      daysWaited++;
    }
    if (short.length > maxSittingOut)
      this.#alarm('termination', 'banks wait for OPRF outputs that no refill provides');
    this.#today.epochs++;
    const datasets = plainDatasets.map((dataset, bank) => {
      if (dataset.oprf) return dataset;
      const { cache } = this.#storages[bank]!;
      const forgedCache = forged[bank]!;
      if (forgedCache.size > 0) forgedCache.load(cache.toBytes());
      const withOutputs = recordsWithOprfOutputs(dataset, forgedCache.size > 0 ? forgedCache : cache);
      if (!adversaries.has(bank)) this.#checker.checkDataset(bank, withOutputs);
      return withOutputs;
    });
    const got = asked.map((total, bank) => total - count(wanted[bank]));
    const { guesses, confirmedGuesses, days } = this.#checker;
    const proven = new Map(this.#proven);
    return {
      datasets,
      record: {
        asked,
        got,
        daysWaited,
        sittingOut: short,
        volume,
        crashes,
        guesses,
        byzantineOutputs: confirmedGuesses,
        proven,
        days,
      },
    };
  }

  /** Stores the OPRF elements that an honest bank received with the records of others. */
  learn(bank: number, elements: readonly LearnedElement[] = []): void {
    for (const { digest, oprfElement } of elements) this.#storeElement(bank, digest, oprfElement);
  }

  /** Erases a bank's OPRF elements and budget counters. */
  loseStorage(bank: number): void {
    this.#storages[bank] = this.#emptyStorage(null);
    this.#checker.onStorageLoss(bank);
  }

  #storeElement(bank: number, digest: Uint8Array, element: Uint8Array): void {
    this.#checker.onElement(bank, digest, element);
    this.#storages[bank]!.cache.add(digest, element);
  }

  /** Shows the checker the elements that a bank has obtained for these digests. */
  #checkElements(bank: number, digests: Uint8Array | null): void {
    for (const digest of digests ? split32(digests) : []) {
      const held = this.#storages[bank]!.cache.get(digest);
      if (held) this.#checker.onElement(bank, digest, held);
    }
  }

  #nextDay(): void {
    this.#today = { day: this.#today.day + 1, epochs: 0 };
  }

  /** Runs one round on a fresh network until no events are left. */
  #exchange(
    plainDatasets: readonly Dataset[],
    wanted: readonly (Uint8Array | null)[],
    forged: readonly OprfElementCache[],
  ) {
    const { consortium, oprf, network, suite, random, onTrace } = this.options;
    const { manifest, secrets, shares } = consortium;
    this.#round++;
    const crashes = (oprf?.crashes ?? []).filter(({ bank }) => !this.options.adversaries.has(bank));
    const nodes = wanted.map((digests, bank): CheckedOprfProcess | null => {
      if (!digests) return null;
      const party = {
        manifest,
        bank,
        secrets: secrets[bank]!,
        identity: suite.identity,
        now: this.#today.day * DAY_MS,
      };
      const dataset = plainDatasets[bank]!;
      const process: OprfProcessOptions = {
        party,
        share: shares![bank]!,
        storage: this.#storages[bank]!,
        group: this.#group,
        batchSize: this.#batchSize,
        // Of several crashes at the same step, the first one applies.
        crashes: crashes
          .filter((crash) => crash.bank === bank)
          .map((crash) => ({ ...crash, during: 'send' as const }))
          .reverse(),
        request: (participant) => digests.length > 0 && participant.request(dataset),
        onOutput: (output) => {
          if (output.type !== 'evidence' || this.options.adversaries.has(bank)) return;
          const proven = this.#checker.onEvidence(bank, output.server, output.evidence);
          if (proven) this.#proven.set(output.server, proven.fault);
        },
      };
      return new CheckedOprfProcess(process, {
        disruptionMs: crashes.reduce((sum, { downMs }) => sum + downMs, healedAtMs(network)),
        checker: this.#checker,
        byzantine: this.#attackOf(party, dataset, forged[bank]!),
        spoof: ({ as, to, bytes }) =>
          world.after(1, () => {
            if (nodes[to] && !world.isDown(to))
              world.inject(
                to,
                this.#observe(to, nodes[to].enqueue({ type: 'message', from: as, bytes, isSpoofed: true })),
              );
          }),
      });
    });
    const world: World = new World({
      nodes: nodes.map((node, bank) =>
        observeNode(node ?? SILENT_NODE, (effects) => this.#observe(bank, effects)),
      ),
      network,
      random: random.fork(`network/${this.#round}`),
      label: (bytes) => oprfBodyOf(bytes)?.type ?? 'noise',
      onTrace,
    });
    if (world.run({ maxTimeMs: Infinity, maxEvents: MAX_EVENTS_PER_PAIR * nodes.length ** 2 }) !== 'quiet')
      this.#alarm('termination', 'the OPRF requests do not end');
    return { nodes, traffic: world.traffic };
  }

  #attackOf(party: OprfParty, dataset: Dataset, forged: OprfElementCache): OprfScenario['byzantine'] {
    const { adversaries, consortium, random } = this.options;
    const { bank: index, manifest } = party;
    const epoch = this.#epoch;
    if (!adversaries.has(index)) return null;
    return {
      attack: adversaries.get(index)!.oprf,
      tools: {
        index,
        epoch,
        round: this.#round,
        manifest,
        dataset,
        group: this.#group,
        shares: new Map(
          [...adversaries.keys()].map((accomplice) => [
            accomplice,
            decodeScalar(consortium.shares![accomplice]!),
          ]),
        ),
        former: this.#former[index] ?? null,
        intercepted: this.#intercepted,
        random: random.fork(`attack/${this.#round}/${index}`),
        sharedRandom: random.fork(`accomplices/${epoch}`),
        memory: this.#memory,
        sign: (body) => signOprfMessage(party, body),
        storeElement: (digest, element) => this.#storeElement(index, digest, element),
        forgeElement: (digest, element) => forged.add(digest, element),
      },
    };
  }

  #observe(from: number, effects: NodeEffects): NodeEffects {
    const { oprf, adversaries } = this.options;
    for (const { to, bytes } of effects.send) {
      oprf?.onSend?.(from, to, bytes);
      if (!adversaries.has(from) && this.#intercepted.push(bytes) > MAX_INTERCEPTED)
        this.#intercepted.shift();
    }
    return effects;
  }

  #emptyStorage(counts: OprfStorage['counts']): OprfStorage {
    return { cache: this.#emptyCache(), counts };
  }

  #emptyCache(): OprfElementCache {
    return new OprfElementCache(this.options.consortium.manifest.oprf!.commitments[0]!);
  }

  readonly #alarm = (guarantee: string, what: string): void => {
    const violation = `${guarantee}: epoch ${this.#epoch}: ${what}`;
    if (!this.options.violations.includes(violation)) this.options.violations.push(violation);
  };
}
