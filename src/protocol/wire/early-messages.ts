import { type ChainState, leaderOf } from '../../consortium/manifest/chain.js';
import { compareSlots, LAST_DRAFT_INDEX, type Slot } from '../../consortium/signing/slot.js';
import type { Message } from './messages.js';
import { addressOf, type EpochPosition, type MessageAddress, routeOf } from './routing.js';

/** An encoded message with its sender. */
export interface EncodedMessage {
  readonly from: number;
  readonly encoded: Uint8Array;
}

/** A buffered message, with the fields that are needed to route it without decoding it again. */
interface Buffered extends EncodedMessage {
  readonly address: MessageAddress;
  /** Whether the message counts against `MAX_PROPOSAL_BYTES` instead of `MAX_EARLY_BYTES`. */
  readonly isProposal: boolean;
  /** The slot of the draft if the message is a `forward` or an `omitted`, otherwise null. */
  readonly slot: Slot | null;
}

/**
 * The most unverified bytes from one sender that all buffers of a bank hold together, not counting a leader's
 * proposals. A sender's slices under one draft take at most half of it. Slices that are dropped are requested
 * again.
 */
export const MAX_EARLY_BYTES = 1 << 25;
/** The most bytes of buffered proposals from one leader. The longest possible draft has 96 MiB. */
const MAX_PROPOSAL_BYTES = 1 << 27;

/**
 * Buffers messages that arrive before the bank can handle them. It keeps one message of each sender and type,
 * so flooding cannot fill it. As exceptions, it keeps a sender's vote for each phase, and its slices and
 * proof for each draft slot, because a dealer sends those only once.
 *
 * Messages are stored encoded: a decoded list of many small items can take ten times as much memory.
 */
export class EarlyMessages {
  readonly #buffered = new Map<string, Buffered>();

  /** @param keptElsewhere returns the unverified bytes from a sender that other buffers hold */
  constructor(private readonly keptElsewhere: (sender: number) => number = () => 0) {}

  /**
   * Buffers a message if the routing table assigns it to this buffer and it is within the bounds.
   * @param message the decoded form of `encoded`
   */
  add(
    { from, encoded }: EncodedMessage,
    message: Message,
    chain: ChainState,
    progress: EpochPosition | null,
  ): void {
    const address = addressOf(message);
    const route = routeOf(address, chain.epoch, progress);
    if (route.action !== 'buffer' || route.store === 'records' || address.epoch! > chain.epoch + 1) return;
    const isProposal = route.store === 'proposals';
    if (isProposal && !isFromUpcomingLeader(from, address, chain, progress)) return;
    const index = message.type === 'slices' || message.type === 'proof' ? message.slot.index : 0;
    if (index > LAST_DRAFT_INDEX) return;
    const name = `${from}/${message.type}/${message.type === 'vote' ? message.phase : index}`;
    const replaced = this.#buffered.get(name);
    const forwarded = message.type === 'forward' ? message.signedDraft.draft.header.slot : null;
    const slot = message.type === 'omitted' ? message.slot : forwarded;
    if (replaced && isSuperseded({ address, slot }, replaced)) return;
    const room = isProposal ? MAX_PROPOSAL_BYTES - this.bytesOf(from, true) : this.bufferSpaceFor(from);
    if (encoded.length > room + (replaced?.encoded.length ?? 0)) return;
    // Copy the bytes: the host may reuse its buffer, and a subarray would keep all of that buffer alive.
    this.#buffered.set(name, { from, encoded: new Uint8Array(encoded), address, isProposal, slot });
  }

  /** Returns how many more unverified bytes from a sender may be buffered, here or elsewhere. */
  bufferSpaceFor(sender: number): number {
    return MAX_EARLY_BYTES - this.bytesOf(sender) - this.keptElsewhere(sender);
  }

  /**
   * Returns the bytes from a sender that this buffer holds: either its proposals as a leader, or all the
   * rest.
   */
  bytesOf(sender: number, proposals = false): number {
    let total = 0;
    for (const { from, isProposal, encoded } of this.#buffered.values()) {
      if (from === sender && isProposal === proposals) total += encoded.length;
    }
    return total;
  }

  /**
   * Removes and returns the next message that need not wait any longer, because the routing table now handles
   * or drops it.
   */
  take(chain: ChainState, progress: EpochPosition | null): EncodedMessage | undefined {
    for (const [name, { from, encoded, address }] of this.#buffered) {
      if (routeOf(address, chain.epoch, progress).action === 'buffer') continue;
      this.#buffered.delete(name);
      return { from, encoded };
    }
    return undefined;
  }
}

/** Whether the sender leads the message's view, and that view is the current or the next one. */
function isFromUpcomingLeader(
  from: number,
  { epoch, view }: MessageAddress,
  chain: ChainState,
  progress: EpochPosition | null,
): boolean {
  return epoch === chain.epoch && view! <= (progress?.view ?? -1) + 1 && from === leaderOf(chain, view!);
}

/**
 * Whether a `forward` or an `omitted` is obsolete, because the one already buffered from the same sender is
 * for a higher slot. The sender waits only for the answer to its highest.
 */
function isSuperseded({ slot, address }: Pick<Buffered, 'slot' | 'address'>, earlier: Buffered): boolean {
  if (!slot || !earlier.slot) return false;
  return (address.epoch! - earlier.address.epoch! || compareSlots(slot, earlier.slot)) < 0;
}
