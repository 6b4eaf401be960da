import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decodeScalar, type Ristretto } from '../../crypto/oprf/ristretto.js';
import { OprfElementCache } from '../../data/oprf/element-cache.js';
import type { LearnedElement } from '../../data/outcome/learnt.js';
import { Dataset } from '../../data/records/dataset.js';
import { DIGEST } from '../../data/records/record-store.js';
import type { Consortium } from '../../protocol/local/consortium.js';
import type { Random } from '../../protocol/local/random.js';
import type { TagFault } from '../../protocol/oprf/evidence.js';
import { signTagMessage, TAG_BATCH } from '../../protocol/oprf/messages.js';
import { periodEndAt, type TagParty, termsOf } from '../../protocol/oprf/party.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { OprfRecord } from '../../report/model/oprf-report.js';
import type { Adversary } from '../adversaries/strategy/adversary.js';
import type { TagAttackContext } from '../adversaries/strategy/tag-attack.js';
import { TagWatch } from '../invariants/tags.js';
import { tagBodyOf } from '../network/message-reader.js';
import { healedAtMs, type NetworkModel } from '../network/network.js';
import type { TraceEvent } from '../network/trace.js';
import { watchedNode } from '../network/watched-node.js';
import { type NodeEffects, type SimNode, World } from '../network/world.js';
import { type TagDisk, TagNode, type TagNodeOptions } from './tag-node.js';
import type { SimulatedGuessing } from './tag-options.js';

/** What {@link TagRounds} runs with. */
export interface TagRoundsOptions {
  /** With a key of tags. */
  readonly consortium: Consortium;
  readonly guessing?: SimulatedGuessing | undefined;
  readonly adversaries: ReadonlyMap<number, Adversary>;
  readonly network: NetworkModel;
  readonly suite: Suite;
  readonly random: Random;
  /** The first epoch. */
  readonly epoch: number;
  /** Those of the manifest before: banks keep their disks. */
  readonly before: TagRounds | null;
  /** Where the oracle's findings go. */
  readonly violations: string[];
  readonly onTrace: (event: TraceEvent) => void;
}

/** Messages that liars keep of those they overhear. */
const OVERHEARD = 1024;
/** Events of a round for each pair of banks, at most. */
const MAX_EVENTS_PER_PAIR = 200_000;
/** Periods in a row without a new tag after which an epoch stops waiting. A server that lost its counts grants nothing for two. */
const MAX_BARREN_PERIODS = 3;
/** A bank that is down for the whole round. */
const idle = (): NodeEffects => ({ send: [], timers: [] });
const AWAY: SimNode = { start: idle, message: idle, timer: idle };

/** The records of a dataset that have both witnesses, under their tags. */
function taggedPart(dataset: Dataset, cache: OprfElementCache): Dataset {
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
export class TagRounds {
  readonly #group: Ristretto;
  readonly #batchSize: number;
  readonly #watch: TagWatch;
  readonly #disks: TagDisk[];
  readonly #former: TagAttackContext['former'][] = [];
  readonly #overheard: Uint8Array[];
  readonly #memory = new Map<string, unknown>();
  readonly #proven = new Map<number, TagFault['fault']>();
  #epoch: number;
  #round = 0;
  /** The current budget period: its start in milliseconds, and the epochs that were begun in it. */
  #period: { readonly start: number; epochs: number };

  constructor(private readonly options: TagRoundsOptions) {
    const { consortium, guessing, adversaries, before, epoch } = options;
    const { manifest, shares = [] } = consortium;
    this.#epoch = epoch;
    this.#period = before ? { ...before.#period } : { start: 0, epochs: 0 };
    this.#group = options.suite.ristretto;
    this.#batchSize = guessing?.batchSize ?? TAG_BATCH;
    this.#overheard = before ? [...before.#overheard] : [];
    const honest = [...manifest.banks.keys()].filter((bank) => !adversaries.has(bank));
    const facts = { manifest, shares, honest, group: this.#group, batchSize: this.#batchSize };
    this.#watch = new TagWatch(facts, this.#alarm, before ? before.#watch : undefined);
    this.#disks = manifest.banks.map(({ id }, bank): TagDisk => {
      const cache = this.#emptyCache();
      const place = before?.options.consortium.manifest.banks.findIndex((each) => each.id === id) ?? -1;
      if (!before || place < 0) return { cache, counts: 'new' };
      const old = before.#disks[place]!;
      this.#former[bank] = { share: before.options.consortium.shares![place]!, cache: old.cache };
      return { ...old, ...(!equalBytes(old.cache.publicKey, cache.publicKey) && { cache }) };
    });
  }

  /**
   * Runs rounds, one in each period, until the epoch can begin. Byzantine banks bring whichever records they have tags for.
   * @param books plain, by bank; one that is tagged already stays as it is
   * @param isAway whether a bank is down throughout
   * @param spare how many honest banks may sit the epoch out
   * @returns for a bank that is away or sits out, a dataset that it is never given
   */
  run(
    epoch: number,
    books: readonly Dataset[],
    isAway: (bank: number) => boolean,
    spare = 0,
  ): { datasets: Dataset[]; tags: OprfRecord } {
    const { adversaries, guessing } = this.options;
    this.#epoch = epoch;
    if (this.#period.epochs >= (guessing?.epochsPerPeriod ?? 1)) this.#nextPeriod();
    const lacking = () =>
      books.map((book, bank) => {
        if (isAway(bank)) return null;
        return book.oprf ? new Uint8Array(0) : this.#disks[bank]!.cache.missing(book).digests;
      });
    const count = (digests: Uint8Array | null | undefined) => (digests?.length ?? 0) / DIGEST;
    const pretended = books.map(() => this.#emptyCache());
    const volume = { messages: 0, bytes: 0 };
    let wanted = lacking();
    const asked = wanted.map(count);
    let crashes = 0;
    let periodsWaited = 0;
    let barren = 0;
    let short: number[];
    for (;;) {
      this.#watch.begin(wanted, periodEndAt(termsOf(this.options.consortium.manifest), this.#period.start));
      const { nodes, traffic } = this.#exchange(books, wanted, pretended);
      volume.messages += traffic.total.messages;
      volume.bytes += traffic.total.bytes;
      const left = lacking();
      const got = left.map((digests, bank) => count(wanted[bank]) - count(digests));
      const honest = [...nodes.keys()].filter((bank) => nodes[bank] && !adversaries.has(bank));
      for (const bank of honest) {
        crashes += nodes[bank]!.crashes;
        this.#watch.judgeBank(bank, got[bank]!, nodes[bank]!.charged);
      }
      this.#watch.judgeLiars();
      wanted = left;
      short = honest.filter((bank) => count(left[bank]) > 0);
      barren = honest.some((bank) => got[bank]! > 0) ? 0 : barren + 1;
      if (short.length <= spare || barren > MAX_BARREN_PERIODS) break;
      this.#nextPeriod();
      periodsWaited++;
    }
    if (short.length > spare) this.#alarm('termination', 'banks wait for tags that no renewal brings');
    this.#period.epochs++;
    const datasets = books.map((book, bank) => {
      if (book.oprf) return book;
      const [{ cache }, lies] = [this.#disks[bank]!, pretended[bank]!];
      if (lies.size > 0) lies.load(cache.toBytes());
      const tagged = taggedPart(book, lies.size > 0 ? lies : cache);
      if (!adversaries.has(bank)) this.#watch.judgeDataset(bank, tagged);
      return tagged;
    });
    const got = asked.map((total, bank) => total - count(wanted[bank]));
    const { guesses, bought, periods } = this.#watch;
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
      this.#watch.onWitness(bank, digest, witness);
      this.#disks[bank]!.cache.add(digest, witness);
    }
  }

  /** A bank loses its disk in the epoch under way. */
  lose(bank: number): void {
    this.#disks[bank] = { cache: this.#emptyCache(), counts: 'lost' };
  }

  #nextPeriod(): void {
    const { period } = termsOf(this.options.consortium.manifest);
    this.#period = { start: 1000 * periodEndAt({ period }, this.#period.start), epochs: 0 };
  }

  #exchange(
    books: readonly Dataset[],
    wanted: readonly (Uint8Array | null)[],
    pretended: readonly OprfElementCache[],
  ) {
    const { consortium, guessing, network, suite, random, onTrace } = this.options;
    const { manifest, secrets, shares } = consortium;
    this.#round++;
    const crashes = (guessing?.crashes ?? []).filter(({ bank }) => !this.options.adversaries.has(bank));
    const nodes = wanted.map((digests, bank): TagNode | null => {
      if (!digests) return null;
      const party = {
        manifest,
        bank,
        secrets: secrets[bank]!,
        identity: suite.identity,
        now: this.#period.start,
      };
      return new TagNode({
        party,
        share: shares![bank]!,
        disk: this.#disks[bank]!,
        group: this.#group,
        batchSize: this.#batchSize,
        wanted: digests,
        crashes: crashes.filter((crash) => crash.bank === bank),
        troubleMs: crashes.reduce((sum, { downMs }) => sum + downMs, healedAtMs(network)),
        watch: this.#watch,
        liar: this.#liar(party, books[bank]!, pretended[bank]!),
        onEvidence: (server, evidence) => {
          const proven = this.#watch.onEvidence(bank, server, evidence);
          if (proven) this.#proven.set(server, proven.fault);
        },
        spoof: ({ as, to, bytes }) =>
          world.after(1, () => {
            if (nodes[to] && !world.isDown(to))
              world.inject(to, this.#see(to, nodes[to].message(as, bytes, true)));
          }),
      });
    });
    const world: World = new World({
      nodes: nodes.map((node, bank) => watchedNode(node ?? AWAY, (effects) => this.#see(bank, effects))),
      network,
      random: random.fork(`network/${this.#round}`),
      label: (bytes) => tagBodyOf(bytes)?.type ?? 'noise',
      onTrace,
    });
    if (world.run({ maxTimeMs: Infinity, maxEvents: MAX_EVENTS_PER_PAIR * nodes.length ** 2 }) !== 'quiet')
      this.#alarm('termination', 'asking for tags does not end');
    return { nodes, traffic: world.traffic };
  }

  #liar(party: TagParty, book: Dataset, pretended: OprfElementCache): TagNodeOptions['liar'] {
    const { adversaries, consortium, random } = this.options;
    const { bank: index, now, manifest } = party;
    const epoch = this.#epoch;
    if (!adversaries.has(index)) return null;
    return {
      attack: adversaries.get(index)!.tags,
      tools: {
        index,
        epoch,
        round: this.#round,
        periodEnd: periodEndAt(termsOf(manifest), now),
        manifest,
        book,
        group: this.#group,
        shares: new Map(
          [...adversaries.keys()].map((liar) => [liar, decodeScalar(consortium.shares![liar]!)]),
        ),
        former: this.#former[index] ?? null,
        overheard: this.#overheard,
        random: random.fork(`attack/${this.#round}/${index}`),
        common: random.fork(`accomplices/${epoch}`),
        memory: this.#memory,
        sign: (body) => signTagMessage(party, body),
        bought: (digest, witness) => {
          this.#watch.onWitness(index, digest, witness);
          this.#disks[index]!.cache.add(digest, witness);
        },
        pretend: (digest, witness) => pretended.add(digest, witness),
      },
    };
  }

  #see(from: number, effects: NodeEffects): NodeEffects {
    const { guessing, adversaries } = this.options;
    for (const { to, bytes } of effects.send) {
      guessing?.onSend?.(from, to, bytes);
      if (!adversaries.has(from) && this.#overheard.push(bytes) > OVERHEARD) this.#overheard.shift();
    }
    return effects;
  }

  #emptyCache(): OprfElementCache {
    return new OprfElementCache(this.options.consortium.manifest.guessing!.commitments[0]!);
  }

  readonly #alarm = (guarantee: string, what: string): void => {
    const violation = `${guarantee}: epoch ${this.#epoch}: ${what}`;
    if (!this.options.violations.includes(violation)) this.options.violations.push(violation);
  };
}
