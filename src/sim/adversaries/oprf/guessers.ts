import { equalBytes, joinBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import { lagrange } from '../../../crypto/oprf/interpolation.js';
import { ORDER, unpack } from '../../../crypto/oprf/ristretto.js';
import { hashToGroup } from '../../../crypto/oprf/voprf.js';
import { Dataset } from '../../../data/records/dataset.js';
import { encodeRecord, recordDigest } from '../../../data/records/record.js';
import {
  batchId,
  isOprfRequest,
  OPRF_BATCH_SIZE,
  type OprfMessageBody,
} from '../../../protocol/oprf/messages.js';
import { falsifyRecord, restateField } from '../../datasets/falsify.js';
import { defineAdversary } from '../strategy/adversary.js';
import type { OprfAttack, OprfAttackContext, OprfSend } from '../strategy/tag-attack.js';
import { honestServers, signRequest } from './requests.js';

/** What guessers want to know. */
export interface GuessingGoal {
  /** Digests, the most wanted first. Those that are bought already are passed over. */
  readonly guesses: (context: OprfAttackContext) => Iterable<Uint8Array>;
  readonly onEvaluated?: (digest: Uint8Array, witness: Uint8Array) => void;
}

interface Guess {
  readonly digest: Uint8Array;
  readonly element: Uint8Array;
  /** By honest server. */
  readonly evaluations: Map<number, Uint8Array>;
}

/** Evaluations that a guesser asks of a server in a round at most, so that a run with a vast budget ends. */
const MAX_EVALUATIONS = 2 ** 14;
/** In Δ: when guessers ask for what they have no reply to, and when for more than is theirs; the last after most restarts. */
const [ASKING, OVERDRAWING] = [
  [1, 9, 70],
  [30, 120],
];

/** The guessers of one round, who act as one. */
class GuessingCoalition {
  readonly members: OprfAttackContext[] = [];
  /** By client, server and batch. */
  readonly #open = new Map<string, { client: number; send: OprfSend; guesses: readonly Guess[] }>();
  readonly #wanted: Iterator<Uint8Array>;
  /** Digests (hex) that are bought, and those that are asked for too. */
  readonly #known: Set<string>;
  readonly #taken: Set<string>;
  readonly #credit: number;
  /** Honest servers that a guess takes. */
  readonly #needed: number;
  #isPlanned = false;

  constructor(
    context: OprfAttackContext,
    private readonly goal: GuessingGoal,
  ) {
    const { manifest, memory, former, shares } = context;
    const { budget, allowance, commitments } = manifest.oprf!;
    const isDrawn = memory.has('bought') || (former && equalBytes(former.cache.publicKey, commitments[0]!));
    this.#credit = Math.min(MAX_EVALUATIONS, budget + (isDrawn ? 0 : allowance));
    this.#needed = Math.max(1, commitments.length - shares.size);
    this.#wanted = goal.guesses(context)[Symbol.iterator]();
    this.#known = (memory.get('bought') as Set<string> | undefined) ?? new Set();
    this.#taken = new Set(this.#known);
    memory.set('bought', this.#known);
  }

  /** A member's requests that have no reply. */
  ask(member: OprfAttackContext): OprfSend[] {
    if (!this.#isPlanned) this.#plan(honestServers(member));
    return [...this.#open.values()].flatMap(({ client, send }) => (client === member.index ? [send] : []));
  }

  /** More of every server, in the name of this period and of the next. */
  overdraw(member: OprfAttackContext): OprfSend[] {
    const next = member.periodEnd + member.manifest.oprf!.period;
    return [member.periodEnd, next].flatMap((periodEnd) => {
      const guesses = this.#take(2);
      return honestServers(member).flatMap((server) => this.#order(member, server, guesses, periodEnd));
    });
  }

  onReply(reply: Exclude<OprfMessageBody, { type: 'request' }>): void {
    const name = `${reply.client}/${reply.server}/${toHex(reply.batch)}`;
    const order = this.#open.get(name);
    this.#open.delete(name);
    if (!order || reply.type !== 'answer') return;
    for (const [i, evaluated] of unpack(reply.evaluated, 'evaluated').entries()) {
      const guess = order.guesses[i]!;
      if (guess.evaluations.set(reply.server, evaluated).size === this.#needed) this.#finish(guess);
    }
  }

  /**
   * Writes the list of guesses so many times in a row as a guess takes servers, and cuts that into one piece for each server and
   * member. A server's pieces together are no longer than the list, so that it sees no guess twice and nothing is wasted.
   */
  #plan(servers: readonly number[]): void {
    this.#isPlanned = true;
    const room = this.members.length * this.#credit;
    const guesses = this.#take(Math.floor((servers.length * room) / this.#needed));
    const row = Array.from({ length: this.#needed }, () => guesses).flat();
    for (const server of servers) {
      const piece = row.splice(0, Math.min(room, guesses.length));
      for (const member of this.members)
        this.#order(member, server, piece.splice(0, this.#credit), member.periodEnd);
    }
  }

  /** Unblinded and without a check: guessers have nothing to hide, and honest servers do not err. */
  #order(member: OprfAttackContext, server: number, all: readonly Guess[], periodEnd: number): OprfSend[] {
    return Array.from({ length: Math.ceil(all.length / OPRF_BATCH_SIZE) }, (_, i) => {
      const guesses = all.slice(OPRF_BATCH_SIZE * i, OPRF_BATCH_SIZE * (i + 1));
      const blinded = joinBytes(guesses.map(({ element }) => element));
      const send = signRequest(server, member, { blinded, periodEnd });
      this.#open.set(`${member.index}/${server}/${toHex(batchId(blinded))}`, {
        client: member.index,
        send,
        guesses,
      });
      return send;
    });
  }

  #take(count: number): Guess[] {
    const guesses: Guess[] = [];
    while (guesses.length < count) {
      const { done, value: digest } = this.#wanted.next();
      if (done) break;
      if (this.#taken.has(toHex(digest))) continue;
      this.#taken.add(toHex(digest));
      guesses.push({ digest, element: hashToGroup(this.members[0]!.group, digest), evaluations: new Map() });
    }
    return guesses;
  }

  #finish({ digest, element, evaluations }: Guess): void {
    const { group, shares } = this.members[0]!;
    const weights = lagrange([...shares.keys(), ...evaluations.keys()]);
    const own = [...shares.values()].reduce((sum, share, i) => (sum + weights[i]! * share) % ORDER, 0n);
    const oprfElement = group.sum([own, ...weights.slice(shares.size)], [element, ...evaluations.values()]);
    this.#known.add(toHex(digest));
    for (const member of this.members) member.storeElement(digest, oprfElement);
    this.goal.onEvaluated?.(digest, oprfElement);
  }
}

/** Liars that buy as many tags as there can be bought, in place of their clients, and then try for more. */
export const guessingAttack =
  (goal: GuessingGoal): OprfAttack =>
  (outgoing, context) => {
    const { memory, round, received: heard, isFirstStep: begins, later } = context;
    const coalition =
      (memory.get(`ring/${round}`) as GuessingCoalition | undefined) ?? new GuessingCoalition(context, goal);
    memory.set(`ring/${round}`, coalition);
    if (heard && heard.type !== 'request') coalition.onReply(heard);
    if (!begins) return outgoing;
    context.cancel();
    coalition.members.push(context);
    for (const deltas of ASKING) later(deltas, () => coalition.ask(context));
    for (const deltas of OVERDRAWING) later(deltas, () => coalition.overdraw(context));
    return outgoing.filter(({ bytes }) => !isOprfRequest(bytes));
  };

/** A book's own digests, then those of what other banks may hold under its keys. */
function* likelyDigests({ dataset: { schema, entries }, random }: OprfAttackContext): Generator<Uint8Array> {
  for (const { keyDigest, digest } of entries) yield* [keyDigest, digest];
  for (let tries = 0; entries.length > 0 && tries < 16 * MAX_EVALUATIONS; tries++)
    yield recordDigest(
      schema,
      encodeRecord(schema, falsifyRecord(schema, random.pick(entries).values, random)),
    );
}

/** Reaches the bound. */
export const greedyGuesser = defineAdversary({
  name: 'greedy-guesser',
  description:
    'with tags: its likes pool shares and budgets, ask no more servers for a guess than it takes, then overdraw',
  oprf: guessingAttack({ guesses: likelyDigests }),
});

/** Why no budget follows the size of a book: nothing on the wire tells this bank from an honest one. */
export const guessedRecords = defineAdversary({
  name: 'guessed-records',
  description: 'with tags: adds two guessed records for each of its own, and has them tagged as its book',
  records: (dataset, { isPrivate: isTagged, random }) => {
    if (!isTagged) return dataset;
    const { schema, entries } = dataset;
    return Dataset.build(schema, (add) => {
      for (const { values } of entries) add(values);
      // A guess at a key that is taken, or of another partition, is none.
      for (const { values } of [...entries, ...entries])
        unlessRefused(() => add(restateField(schema, values, random.pick(schema.keyIndexes), random)));
    });
  },
});
