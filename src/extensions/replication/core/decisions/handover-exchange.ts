import type { OutgoingMessage } from '../../../../consortium/machine/effects.js';
import {
  bool,
  bytes,
  type Decoded,
  encode,
  list,
  struct,
  text,
  union,
} from '../../../../crypto/encoding/encoding.js';
import { Allowances } from '../engine/allowances.js';
import type { Decision } from './decision.js';
import {
  Handover,
  type Inventory,
  inventoryCodec,
  isAtLeast,
  MAX_FETCHED,
  MAX_INVENTORY,
  type QuorumRanks,
} from './handover.js';
import type { DecisionTerms, DecisionVoter, QuorumRank } from './terms.js';

/** The most requests of one peer that are answered in one interval, against amplification. */
const MAX_ANSWERS = 4;

/** A message of one decision, with its question. */
export type QuestionMessage = Extract<Decoded<typeof messageCodec>, { type: 'question' }>;

/** A request for the locks and certificates of some decisions, and possibly for the inventory of all. */
type HandoverRequest = Omit<Extract<Decoded<typeof messageCodec>, { type: 'request' }>, 'type'>;

/** The messages between the decision hosts of two banks. */
export const messageCodec = union({
  question: struct({
    id: text(128, 'id'),
    subject: text(4096, 'subject'),
    message: bytes(1 << 24, 'message'),
  }),
  request: struct({ ids: list(text(128, 'id'), MAX_FETCHED, 'ids'), needsInventory: bool }),
  inventory: inventoryCodec,
});

/** Encodes a message of one decision with its question. */
export const questionMessage = ({ id, subject }: DecisionTerms, message: Uint8Array): Uint8Array =>
  encode(messageCodec, { type: 'question', id, subject, message });

/** The requests and answers of a {@link Handover}, in the node and in the simulator. */
export class HandoverExchange {
  readonly handover: Handover;
  readonly #allowances = new Allowances({ answers: MAX_ANSWERS });

  /** @param completed the positions that {@link HandoverExchange.poll} returned before a restart */
  constructor(
    private readonly voter: DecisionVoter,
    completed: readonly number[],
    private readonly questions: () => readonly { terms: DecisionTerms; decision: Decision }[],
  ) {
    this.handover = new Handover(voter);
    for (const position of completed) this.handover.completed.add(position);
  }

  /** Begins a new interval of the limit on answers. */
  beginInterval(): void {
    this.#allowances.renew();
  }

  /**
   * Keeps a peer's inventory if it is needed, and returns whether it was. The decisions may then be able to
   * advance.
   */
  receive(from: number, inventory: Inventory): boolean {
    const isNeeded = this.handover.needsInventory(from);
    if (isNeeded) this.handover.receive(from, inventory);
    return isNeeded;
  }

  /** Completes as much of the handover as possible, and requests what is still missing. */
  poll(): { completed: number[]; send: OutgoingMessage[] } {
    const { banks, bank, predecessors } = this.voter;
    if (!predecessors?.length) return { completed: [], send: [] };
    const ranks = this.#ranks();
    const completed = this.handover.complete(ranks);
    const ids = this.handover.nextMissing(ranks);
    const send = [...banks.keys()].flatMap((to) => {
      const needsInventory = this.handover.needsInventory(to);
      if (to === bank || (ids.length === 0 && !needsInventory)) return [];
      return [{ to, bytes: encode(messageCodec, { type: 'request', ids, needsInventory }) }];
    });
    return { completed, send };
  }

  /** Answers a peer's request, unless that peer has had too many answers in this interval. */
  answer(to: number, { ids, needsInventory }: HandoverRequest): OutgoingMessage[] {
    if (!this.#allowances.spend(to, 'answers')) return [];
    const messages = this.questions()
      .filter(({ terms }) => ids.includes(terms.id))
      .flatMap(({ terms, decision }) =>
        decision.quorumMessages().map((each) => questionMessage(terms, each)),
      );
    const inventory = needsInventory && this.handover.inventory(this.#ranks());
    // A shortened inventory would deny a certificate, so one that is too long is not sent.
    if (inventory && inventory.entries.length <= MAX_INVENTORY) {
      messages.push(encode(messageCodec, { type: 'inventory', ...inventory }));
    }
    return messages.map((bytes) => ({ to, bytes }));
  }

  #ranks(questions = this.questions()): QuorumRanks {
    const ranks = new Map<string, QuorumRank>();
    for (const { terms, decision } of questions) {
      const { rank } = decision;
      if (rank && (rank.isCertificate || !isAtLeast(ranks.get(terms.id), rank))) ranks.set(terms.id, rank);
    }
    return ranks;
  }

  /** See {@link DecisionVoter.awaitsHandover}. */
  awaits(id: string, rank: QuorumRank | undefined): boolean {
    const subjects = this.questions().filter(({ terms }) => terms.id === id);
    // Inventories name only ids, so a subject yields to another one with a later quorum.
    const isOutranked = !isAtLeast(rank, this.#ranks(subjects).get(id));
    return isOutranked || this.handover.awaited(id, rank).length > 0;
  }
}
