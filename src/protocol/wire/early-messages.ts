import { type ChainState, leaderOf } from '../config/chain.js';
import { compareSlots, LAST_DRAFT_INDEX, type Slot } from '../signing/slot.js';
import type { Message } from './messages.js';
import { addressOf, type EpochProgress, type MessageAddress, routeOf } from './routing.js';

/** A message as it came. */
export interface ReceivedMessage {
  readonly from: number;
  readonly encoded: Uint8Array;
}

/** A buffered message, with all that is known of it while it waits. */
interface Buffered extends ReceivedMessage {
  readonly address: MessageAddress;
  /** Whether it counts against the bound on a leader's proposals. */
  readonly isProposal: boolean;
  /** For a forward, the slot of its draft; null otherwise. */
  readonly slot: Slot | null;
}

/**
 * Bytes of one sender that are kept before they can be checked, at most, in all stores of a bank together, besides a leader's
 * proposals: its slices under one draft have half as many. Slices that are dropped are asked for.
 */
export const MAX_EARLY_BYTES = 1 << 25;
/** Bytes of a leader's proposals that are kept, at most: its longest draft has 96 MiB, and hardly any other has one. */
const MAX_PROPOSAL_BYTES = 1 << 27;

/**
 * One message of each sender and type that came before its time, of slices one for each slot of a view, of votes one for each
 * phase: a bounded store, whoever floods it, and of a bounded size. A bank deals for every draft that has it, and does not deal twice.
 *
 * Kept are the bytes: what is read from them may take ten times as many in memory, where it is a list of many small things.
 */
export class EarlyMessages {
  readonly #buffered = new Map<string, Buffered>();

  /** @param keptElsewhere bytes of a bank that other stores keep before they can be checked */
  constructor(private readonly keptElsewhere: (sender: number) => number = () => 0) {}

  /**
   * Keeps a message if the routing table assigns it to this buffer and it is within the bounds.
   * @param message the decoded contents of the letter
   */
  add(
    { from, encoded }: ReceivedMessage,
    message: Message,
    chain: ChainState,
    progress: EpochProgress | null,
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
    const slot = message.type === 'forward' ? message.draft.draft.header.slot : null;
    if (replaced && isSuperseded({ address, slot }, replaced)) return;
    const room = isProposal ? MAX_PROPOSAL_BYTES - this.#bytesOf(from, true) : this.bufferSpaceFor(from);
    if (encoded.length > room + (replaced?.encoded.length ?? 0)) return;
    // A copy: the host may use its buffer again, and a view would keep all of it.
    this.#buffered.set(name, { from, encoded: new Uint8Array(encoded), address, isProposal, slot });
  }

  /** How many bytes more may be kept of what a bank sends before it can be checked, here or elsewhere. */
  bufferSpaceFor(sender: number): number {
    return MAX_EARLY_BYTES - this.#bytesOf(sender, false) - this.keptElsewhere(sender);
  }

  /** Bytes that are kept here of what a bank sent, besides its proposals as a leader. */
  bytesOf(sender: number): number {
    return this.#bytesOf(sender, false);
  }

  #bytesOf(sender: number, proposals: boolean): number {
    let total = 0;
    for (const { from, isProposal, encoded } of this.#buffered.values())
      if (from === sender && isProposal === proposals) total += encoded.length;
    return total;
  }

  /** Removes and returns the next message that the routing table no longer buffers. */
  take(chain: ChainState, progress: EpochProgress | null): ReceivedMessage | undefined {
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
  progress: EpochProgress | null,
): boolean {
  return epoch === chain.epoch && view! <= (progress?.view ?? -1) + 1 && from === leaderOf(chain, view!);
}

/** Whether an earlier forward of the same sender is of a higher slot: it waits for an answer to that one only. */
function isSuperseded({ slot, address }: Pick<Buffered, 'slot' | 'address'>, earlier: Buffered): boolean {
  if (!slot || !earlier.slot) return false;
  return (address.epoch! - earlier.address.epoch! || compareSlots(slot, earlier.slot)) < 0;
}
