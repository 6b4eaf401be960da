import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decodeScalar, type Ristretto } from '../../crypto/oprf/ristretto.js';
import { OprfElementCache } from '../../data/oprf/element-cache.js';
import type { LearnedElement } from '../../data/outcome/learnt.js';
import { Dataset } from '../../data/records/dataset.js';
import { DIGEST } from '../../data/records/record-store.js';
import type { Consortium } from '../../protocol/local/consortium.js';
import type { OprfRecord } from '../../protocol/local/epoch-record.js';
import type { Random } from '../../protocol/local/random.js';
import type { OprfFault } from '../../protocol/oprf/evidence.js';
import { OPRF_BATCH_SIZE, signOprfMessage } from '../../protocol/oprf/messages.js';
import { type OprfParty, oprfTermsOf, periodEndAt } from '../../protocol/oprf/oprf.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Adversary, OprfAttackContext } from '../adversaries/adversary.js';
import { OprfChecker } from '../invariants/oprf.js';
import { oprfBodyOf } from '../network/message-reader.js';
import { healedAtMs, type NetworkModel } from '../network/network.js';
import type { TraceEvent } from '../network/trace.js';
import { type NodeEffects, observeNode, type SimNode, World } from '../network/world.js';
import { OprfNode, type OprfNodeOptions, type OprfStorage } from './oprf-node.js';
import type { SimulatedOprfOptions } from './tag-options.js';

/** What {@link OprfRounds} runs with. */
export interface OprfRoundsOptions {
  /** With a key of tags. */
  readonly consortium: Consortium;
  readonly oprf?: SimulatedOprfOptions | undefined;
  readonly adversaries: ReadonlyMap<number, Adversary>;
  readonly network: NetworkModel;
  readonly suite: Suite;
  readonly random: Random;
  /** The first epoch. */
  readonly epoch: number;
  /** Those of the manifest before: banks keep their disks. */
  readonly previous: OprfRounds | null;
  /** Where the oracle's findings go. */
  readonly violations: string[];
  readonly onTrace: (event: TraceEvent) => void;
}

/** Messages that liars keep of those they overhear. */
const MAX_INTERCEPTED = 1024;
/** Events of a round for each pair of banks, at most. */
const MAX_EVENTS_PER_PAIR = 200_000;
/** Periods in a row without a new tag after which an epoch stops waiting. A server that lost its counts grants nothing for two. */
const MAX_STALLED_PERIODS = 3;
/** A bank that is down for the whole round. */
const idle = (): NodeEffects => ({ send: [], timers: [] });
const AWAY: SimNode = { start: idle, message: idle, timer: idle };

/** The records of a dataset that have both witnesses, under their tags. */
function recordsWithOprfOutputs(dataset: Dataset, cache: OprfElementCache): Dataset {
  if (cache.missing(dataset).total === 0) return cache.withOprfOutputs(dataset);
  const covered = dataset.entries.filter(
    ({ keyDigest, digest }) => cache.get(keyDigest) && cache.get(digest),
  );
  // A Byzantine bank's digests need not be those of its values, so they must not be computed again.
  return cache.withOprfOutputs(Dataset.unchecked(dataset.schema, covered));
}

/**
 * Ahead of each epoch, a round in which all banks buy the tags that they lack, and one more in each following budget
 * period while too many are short. A round has a clock of its own, from 0: what the network's
 * model has of partitions and instability strikes every round, and the epochs as it would without them.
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
  /** The current budget period: its start in milliseconds, and the epochs that were begun in it. */
  #period: { readonly start: number; epochs: number };

  constructor(private readonly options: OprfRoundsOptions) {
    const { consortium, oprf: guessing, adversaries, previous: before, epoch } = options;
    const { manifest, shares = [] } = consortium;
    this.#epoch = epoch;
    this.#period = before ? { ...before.#period } : { start: 0, epochs: 0 };
    this.#group = options.suite.ristretto;
    this.#batchSize = guessing?.batchSize ?? OPRF_BATCH_SIZE;
    this.#intercepted = before ? [...before.#intercepted] : [];
    const honest = [...manifest.banks.keys()].filter((bank) => !adversaries.has(bank));
    const facts = { manifest, shares, honest, group: this.#group, batchSize: this.#batchSize };
    this.#checker = new OprfChecker(facts, this.#alarm, before ? before.#checker : undefined);
    this.#storages = manifest.banks.map(({ id }, bank): OprfStorage => {
      const cache = this.#emptyCache();
      const place = before?.options.consortium.manifest.banks.findIndex((each) => each.id === id) ?? -1;
      if (!before || place < 0) return { cache, counts: 'new' };
      const old = before.#storages[place]!;
      this.#former[bank] = { share: before.options.consortium.shares![place]!, cache: old.cache };
      return { ...old, ...(!equalBytes(old.cache.publicKey, cache.publicKey) && { cache }) };
    });
  }

  /**
   * Runs rounds, one in each period, until the epoch can begin. Byzantine banks bring whichever records they have tags for.
   * @param plainDatasets plain, by bank; one that is tagged already stays as it is
   * @param isAway whether a bank is down throughout
   * @param maxSittingOut how many honest banks may sit the epoch out
   * @returns for a bank that is away or sits out, a dataset that it is never given
   */
  run(
    epoch: number,
    plainDatasets: readonly Dataset[],
    isAway: (bank: number) => boolean,
    maxSittingOut = 0,
  ): { datasets: Dataset[]; tags: OprfRecord } {
    const { adversaries, oprf: guessing } = this.options;
    this.#epoch = epoch;
    if (this.#period.epochs >= (guessing?.epochsPerPeriod ?? 1)) this.#nextPeriod();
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
    let periodsWaited = 0;
    let stalledPeriods = 0;
    let short: number[];
    for (;;) {
      this.#checker.beginRound(
        wanted,
        periodEndAt(oprfTermsOf(this.options.consortium.manifest), this.#period.start),
      );
      const { nodes, traffic } = this.#exchange(plainDatasets, wanted, forged);
      volume.messages += traffic.total.messages;
      volume.bytes += traffic.total.bytes;
      const left = lacking();
      const got = left.map((digests, bank) => count(wanted[bank]) - count(digests));
      const honest = [...nodes.keys()].filter((bank) => nodes[bank] && !adversaries.has(bank));
      for (const bank of honest) {
        crashes += nodes[bank]!.crashes;
        this.#checker.checkBank(bank, got[bank]!, nodes[bank]!.charged);
      }
      this.#checker.checkGuessBound();
      wanted = left;
      short = honest.filter((bank) => count(left[bank]) > 0);
      stalledPeriods = honest.some((bank) => got[bank]! > 0) ? 0 : stalledPeriods + 1;
      if (short.length <= maxSittingOut || stalledPeriods > MAX_STALLED_PERIODS) break;
      this.#nextPeriod();
      periodsWaited++;
    }
    if (short.length > maxSittingOut)
      this.#alarm('termination', 'banks wait for tags that no renewal brings');
    this.#period.epochs++;
    const datasets = plainDatasets.map((dataset, bank) => {
      if (dataset.oprf) return dataset;
      const [{ cache }, forgedCache] = [this.#storages[bank]!, forged[bank]!];
      if (forgedCache.size > 0) forgedCache.load(cache.toBytes());
      const tagged = recordsWithOprfOutputs(dataset, forgedCache.size > 0 ? forgedCache : cache);
      if (!adversaries.has(bank)) this.#checker.checkDataset(bank, tagged);
      return tagged;
    });
    const got = asked.map((total, bank) => total - count(wanted[bank]));
    const { guesses, confirmedGuesses: bought, periods } = this.#checker;
    const proven = new Map(this.#proven);
    return {
      datasets,
      tags: {
        asked,
        got,
        periodsWaited,
        sittingOut: short,
        volume,
        crashes,
        guesses,
        byzantineOutputs: bought,
        proven,
        periods,
      },
    };
  }

  /** An honest bank keeps the witnesses that came with records of others. */
  learn(bank: number, learnt: readonly LearnedElement[] = []): void {
    for (const { digest, oprfElement: witness } of learnt) {
      this.#checker.onElement(bank, digest, witness);
      this.#storages[bank]!.cache.add(digest, witness);
    }
  }

  /** A bank loses its disk in the epoch under way. */
  loseStorage(bank: number): void {
    this.#storages[bank] = { cache: this.#emptyCache(), counts: 'lost' };
  }

  #nextPeriod(): void {
    const { period } = oprfTermsOf(this.options.consortium.manifest);
    this.#period = { start: 1000 * periodEndAt({ period }, this.#period.start), epochs: 0 };
  }

  #exchange(
    plainDatasets: readonly Dataset[],
    wanted: readonly (Uint8Array | null)[],
    forged: readonly OprfElementCache[],
  ) {
    const { consortium, oprf: guessing, network, suite, random, onTrace } = this.options;
    const { manifest, secrets, shares } = consortium;
    this.#round++;
    const crashes = (guessing?.crashes ?? []).filter(({ bank }) => !this.options.adversaries.has(bank));
    const nodes = wanted.map((digests, bank): OprfNode | null => {
      if (!digests) return null;
      const party = {
        manifest,
        bank,
        secrets: secrets[bank]!,
        identity: suite.identity,
        now: this.#period.start,
      };
      return new OprfNode({
        party,
        share: shares![bank]!,
        storage: this.#storages[bank]!,
        group: this.#group,
        batchSize: this.#batchSize,
        wanted: digests,
        crashes: crashes.filter((crash) => crash.bank === bank),
        disruptionMs: crashes.reduce((sum, { downMs }) => sum + downMs, healedAtMs(network)),
        checker: this.#checker,
        byzantine: this.#attackOf(party, plainDatasets[bank]!, forged[bank]!),
        onEvidence: (server, evidence) => {
          const proven = this.#checker.onEvidence(bank, server, evidence);
          if (proven) this.#proven.set(server, proven.fault);
        },
        spoof: ({ as, to, bytes }) =>
          world.after(1, () => {
            if (nodes[to] && !world.isDown(to))
              world.inject(to, this.#observe(to, nodes[to].message(as, bytes, true)));
          }),
      });
    });
    const world: World = new World({
      nodes: nodes.map((node, bank) => observeNode(node ?? AWAY, (effects) => this.#observe(bank, effects))),
      network,
      random: random.fork(`network/${this.#round}`),
      label: (bytes) => oprfBodyOf(bytes)?.type ?? 'noise',
      onTrace,
    });
    if (world.run({ maxTimeMs: Infinity, maxEvents: MAX_EVENTS_PER_PAIR * nodes.length ** 2 }) !== 'quiet')
      this.#alarm('termination', 'asking for tags does not end');
    return { nodes, traffic: world.traffic };
  }

  #attackOf(party: OprfParty, dataset: Dataset, forged: OprfElementCache): OprfNodeOptions['byzantine'] {
    const { adversaries, consortium, random } = this.options;
    const { bank: index, now, manifest } = party;
    const epoch = this.#epoch;
    if (!adversaries.has(index)) return null;
    return {
      attack: adversaries.get(index)!.oprf,
      tools: {
        index,
        epoch,
        round: this.#round,
        periodEnd: periodEndAt(oprfTermsOf(manifest), now),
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
        storeElement: (digest, witness) => {
          this.#checker.onElement(index, digest, witness);
          this.#storages[index]!.cache.add(digest, witness);
        },
        forgeElement: (digest, witness) => forged.add(digest, witness),
      },
    };
  }

  #observe(from: number, effects: NodeEffects): NodeEffects {
    const { oprf: guessing, adversaries } = this.options;
    for (const { to, bytes } of effects.send) {
      guessing?.onSend?.(from, to, bytes);
      if (!adversaries.has(from) && this.#intercepted.push(bytes) > MAX_INTERCEPTED)
        this.#intercepted.shift();
    }
    return effects;
  }

  #emptyCache(): OprfElementCache {
    return new OprfElementCache(this.options.consortium.manifest.oprf!.commitments[0]!);
  }

  readonly #alarm = (guarantee: string, what: string): void => {
    const violation = `${guarantee}: epoch ${this.#epoch}: ${what}`;
    if (!this.options.violations.includes(violation)) this.options.violations.push(violation);
  };
}
