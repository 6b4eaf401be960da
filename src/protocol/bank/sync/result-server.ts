import type { BaseStore } from '../../../data/base/base.js';
import type { KeptResult, ResultRequest } from '../../effects/effects.js';
import type { BankContext } from '../../steps/shared/context.js';
import { PART_BYTES } from '../../wire/base-messages.js';
import { OFFER, type ResultRequestMessage } from '../../wire/result-messages.js';
import type { BaseServer } from './base-server.js';

/** A peer's allowance between two seals, as a multiple of the list that it requests. */
const LISTS_PER_EPOCH = 3;
/** The further bytes of that allowance, which pay for offers. */
const OFFER_ALLOWANCE = 2 ** 14;
/** The bytes that every answer is charged beside its part, which cover a certificate. */
const ANSWER_BYTES = 2 ** 8;

const NO_LIST = new Uint8Array(0);

/**
 * Serves the lists of sealed results to a peer's `ResultFetcher`. The host keeps them, and gets one request
 * of each peer at a time.
 *
 * Every member is entitled to a sealed result, but not to one from before it joined, nor to one that the
 * banks may yet discard. So the server answers only for sealed epochs, and the host, which knows the earlier
 * manifests, checks since when the peer has been a member.
 *
 * Between two seals, a peer may draw {@link OFFER_ALLOWANCE} bytes and {@link LISTS_PER_EPOCH} times the list
 * that it requests. Anything more is charged to its allowance at the `BaseServer`.
 */
export class ResultServer {
  /** The first unsealed epoch. */
  #epoch = 0;
  /** The bytes charged to each peer's allowance. */
  readonly #charged = new Map<number, number>();
  /** The peers that have used up both allowances. Their requests no longer cost the host a read. */
  readonly #exhausted = new Set<number>();
  /** The peers whose request is with the host, each with the latest request that it has sent since. */
  readonly #serving = new Map<number, ResultRequestMessage | null>();

  constructor(
    private readonly context: Pick<BankContext, 'sender' | 'outbox'>,
    private readonly bases: BaseStore,
    private readonly baseServer: Pick<BaseServer, 'charge' | 'grant'>,
  ) {}

  /** Names the first unsealed epoch. A new one renews the allowances. */
  onEpoch(epoch: number): void {
    if (epoch === this.#epoch) return;
    this.#epoch = epoch;
    this.#charged.clear();
    this.#exhausted.clear();
  }

  /** Passes a request to the host. One for an unsealed epoch gets no answer, so that it is repeated. */
  onRequest(from: number, message: ResultRequestMessage): void {
    const { epoch, part, isCertified } = message;
    if (epoch >= this.#epoch || this.#exhausted.has(from)) return;
    if (this.#serving.has(from)) {
      this.#serving.set(from, message);
      return;
    }
    this.#serving.set(from, null);
    this.context.outbox.output({ type: 'result-request', request: { to: from, epoch, part, isCertified } });
  }

  /** Sends the host's answer, and passes on the peer's next request. */
  respond(request: ResultRequest, kept: KeptResult | null): void {
    const { to } = request;
    const next = this.#serving.get(to);
    this.#serving.delete(to);
    if (kept?.earlierBases) this.baseServer.grant(to, kept.seal.base.root, kept.earlierBases);
    this.#send(request, kept);
    if (next) this.onRequest(to, next);
  }

  #send({ to, epoch, part }: ResultRequest, kept: KeptResult | null): void {
    const list = kept?.list ?? NO_LIST;
    const bytes = part === OFFER ? NO_LIST : list.subarray(PART_BYTES * (part - 1), PART_BYTES * part);
    if (!this.#charge(to, ANSWER_BYTES + bytes.length, kept)) {
      this.#exhausted.add(to);
      return;
    }
    const resolution = (part === OFFER && kept?.seal.resolution) || null;
    const { length } = list;
    this.context.sender.respond(to, { type: 'result-part', epoch, part, length, resolution, bytes });
  }

  /** Charges an answer to the first allowance that covers it, and returns whether one does. */
  #charge(peer: number, bytes: number, kept: KeptResult | null): boolean {
    const total = (this.#charged.get(peer) ?? 0) + bytes;
    if (total > OFFER_ALLOWANCE + LISTS_PER_EPOCH * (kept?.list.length ?? 0)) {
      const store = kept?.earlierBases ?? this.bases;
      const base = (kept && store.get(kept.seal.base.root)) ?? this.bases.latest;
      return this.baseServer.charge(peer, bytes, base);
    }
    this.#charged.set(peer, total);
    return true;
  }
}
