import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decodeScalar, type Ristretto } from '../../crypto/oprf/ristretto.js';
import type { Learnt } from '../../data/outcome/learnt.js';
import type { Dataset } from '../../data/records/dataset.js';
import { DIGEST } from '../../data/records/record-store.js';
import { WitnessCache } from '../../data/tags/witness-cache.js';
import type { Suite } from '../../protocol/statements/suite.js';
import type { TagFault } from '../../protocol/tags/evidence.js';
import { signTagMessage, TAG_BATCH } from '../../protocol/tags/messages.js';
import type { TagParty } from '../../protocol/tags/party.js';
import type { Adversary } from '../adversaries/strategy/adversary.js';
import type { TagAttackContext } from '../adversaries/strategy/tag-attack.js';
import type { Consortium } from '../books/consortium.js';
import { tagBodyOf } from '../network/message-reader.js';
import { healedAtMs, type NetworkModel } from '../network/network.js';
import type { Random } from '../network/random.js';
import type { TraceEvent } from '../network/trace.js';
import { watchedNode } from '../network/watched-node.js';
import { type NodeEffects, type SimNode, World } from '../network/world.js';
import { TagWatch } from '../oracle/watches/oracle-tags.js';
import type { TagRecord } from '../report/tags-report.js';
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
/** A bank that is down for the whole round. */
const idle = (): NodeEffects => ({ send: [], timers: [] });
const AWAY: SimNode = { start: idle, message: idle, timer: idle };

/**
 * Ahead of each epoch, a round in which all banks buy the tags that they lack. A round has a clock of its own, from 0: what the
 * network's model has of partitions and instability strikes every round, and the epochs as it would without them.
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

  constructor(private readonly options: TagRoundsOptions) {
    const { consortium, guessing, adversaries, before, epoch } = options;
    const { manifest, shares = [] } = consortium;
    this.#epoch = epoch;
    this.#group = options.suite.ristretto;
    this.#batchSize = guessing?.batchSize ?? TAG_BATCH;
    this.#overheard = before ? [...before.#overheard] : [];
    const honest = [...manifest.banks.keys()].filter((bank) => !adversaries.has(bank));
    const facts = { manifest, shares, honest, group: this.#group, batchSize: this.#batchSize };
    this.#watch = new TagWatch(facts, this.#alarm, before ? before.#watch : undefined);
    this.#disks = manifest.banks.map(({ id }, bank): TagDisk => {
      const cache = this.#emptyCache();
      const place = before?.options.consortium.manifest.banks.findIndex((each) => each.id === id) ?? -1;
      if (!before || place < 0) return { cache, counts: 'new', epoch };
      const old = before.#disks[place]!;
      this.#former[bank] = { share: before.options.consortium.shares![place]!, cache: old.cache };
      return { ...old, epoch, ...(!equalBytes(old.cache.publicKey, cache.publicKey) && { cache }) };
    });
  }

  /**
   * Runs a round until nothing more happens.
   * @param books plain, by bank; one that is tagged already stays as it is
   * @param isAway whether a bank is down throughout
   */
  run(
    epoch: number,
    books: readonly Dataset[],
    isAway: (bank: number) => boolean,
  ): { datasets: Dataset[]; tags: TagRecord } {
    this.#epoch = epoch;
    const lacking = (book: Dataset, bank: number) =>
      book.tagging ? new Uint8Array(0) : this.#disks[bank]!.cache.lacking(book).digests;
    const wanted = books.map((book, bank) => (isAway(bank) ? null : lacking(book, bank)));
    const pretended = books.map(() => this.#emptyCache());
    this.#watch.begin(wanted);
    const { nodes, traffic } = this.#exchange(books, wanted, pretended);
    const asked = wanted.map((digests) => (digests?.length ?? 0) / DIGEST);
    const got = books.map((book, bank) =>
      wanted[bank] ? asked[bank]! - lacking(book, bank).length / DIGEST : 0,
    );
    const datasets = books.map((book, bank) => {
      if (book.tagging) return book;
      const [{ cache }, lies, node] = [this.#disks[bank]!, pretended[bank]!, nodes[bank]];
      if (lies.size > 0) lies.load(cache.toBytes());
      const tagged = (lies.size > 0 ? lies : cache).tagged(book);
      if (node && !this.options.adversaries.has(bank))
        this.#watch.judgeBank(bank, tagged, got[bank]!, node.charged);
      return tagged;
    });
    this.#watch.judgeLiars();
    const crashes = nodes.reduce((sum, node) => sum + (node?.crashes ?? 0), 0);
    const { guesses, bought } = this.#watch;
    const proven = new Map(this.#proven);
    return {
      datasets,
      tags: { asked, got, traffic, crashes, guesses, bought, proven, rounds: epoch - this.options.epoch + 1 },
    };
  }

  /** An honest bank keeps the witnesses that came with records of others. */
  learn(bank: number, learnt: readonly Learnt[] = []): void {
    for (const { digest, witness } of learnt) {
      this.#watch.onWitness(bank, digest, witness);
      this.#disks[bank]!.cache.add(digest, witness);
    }
  }

  /** A bank loses its disk in the epoch under way. */
  lose(bank: number): void {
    this.#disks[bank] = {
      cache: this.#emptyCache(),
      counts: { lostThrough: this.#epoch },
      epoch: this.#epoch,
    };
    this.#watch.onLoss(bank);
  }

  #exchange(
    books: readonly Dataset[],
    wanted: readonly (Uint8Array | null)[],
    pretended: readonly WitnessCache[],
  ) {
    const { consortium, guessing, network, suite, random, onTrace } = this.options;
    const { manifest, secrets, shares } = consortium;
    const crashes = (guessing?.crashes ?? []).filter(({ bank }) => !this.options.adversaries.has(bank));
    const nodes = wanted.map((digests, bank): TagNode | null => {
      if (!digests) return null;
      const party = { manifest, bank, secrets: secrets[bank]!, identity: suite.identity, epoch: this.#epoch };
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
      random: random.fork(`network/${this.#epoch}`),
      label: (bytes) => tagBodyOf(bytes)?.type ?? 'noise',
      onTrace,
    });
    if (world.run({ maxTimeMs: Infinity, maxEvents: MAX_EVENTS_PER_PAIR * nodes.length ** 2 }) !== 'quiet')
      this.#alarm('termination', 'asking for tags does not end');
    return { nodes, traffic: world.traffic };
  }

  #liar(party: TagParty, book: Dataset, pretended: WitnessCache): TagNodeOptions['liar'] {
    const { adversaries, consortium, random } = this.options;
    const { bank: index, epoch, manifest } = party;
    if (!adversaries.has(index)) return null;
    return {
      attack: adversaries.get(index)!.tags,
      tools: {
        index,
        epoch,
        manifest,
        book,
        group: this.#group,
        shares: new Map(
          [...adversaries.keys()].map((liar) => [liar, decodeScalar(consortium.shares![liar]!)]),
        ),
        former: this.#former[index] ?? null,
        overheard: this.#overheard,
        random: random.fork(`attack/${epoch}/${index}`),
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

  #emptyCache(): WitnessCache {
    return new WitnessCache(this.options.consortium.manifest.guessing!.commitments[0]!);
  }

  readonly #alarm = (guarantee: string, what: string): void => {
    const violation = `${guarantee}: epoch ${this.#epoch}: ${what}`;
    if (!this.options.violations.includes(violation)) this.options.violations.push(violation);
  };
}
