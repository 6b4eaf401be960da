import { getOrInsert } from '../../data/maps.js';

/** The number of epochs, up to the first unsealed one, for which an exceeded allowance is remembered. */
export const METERED_EPOCHS = 10;

/** The demand of one peer. */
export interface PeerDemand {
  /** The bytes of the messages that the peer was sent on request. */
  readonly bytes: number;
  /** The number of the last {@link METERED_EPOCHS} epochs in which it asked for more than an allowance. */
  readonly exceededEpochs: number;
}

/**
 * Counts what each peer draws from this bank by asking, so that an operator can find a member that keeps
 * asking. No decision of the protocol depends on it, and it proves nothing: a crash loop looks like an
 * attack.
 */
export class ResponseMeter {
  readonly #bytes = new Map<number, number>();
  /** The latest epochs in which each peer exceeded an allowance, in ascending order. */
  readonly #exceeded = new Map<number, number[]>();

  /**
   * @param currentEpoch returns the first unsealed epoch, so requests after a seal count towards the next
   * epoch
   */
  constructor(private readonly currentEpoch: () => number) {}

  /** Counts a message that answers a peer's request. */
  onResponse(peer: number, bytes: number): void {
    this.#bytes.set(peer, (this.#bytes.get(peer) ?? 0) + bytes);
  }

  /** Notes that a peer has asked for more than one of its allowances. */
  onExceeded(peer: number): void {
    const epoch = this.currentEpoch();
    const epochs = getOrInsert(this.#exceeded, peer, () => []);
    if (!epochs.includes(epoch)) epochs.push(epoch);
    if (epochs.length > METERED_EPOCHS) epochs.shift();
  }

  /** Returns a peer's demand since the bank was created. */
  demandOf(peer: number): PeerDemand {
    const recent = this.#exceeded.get(peer)?.filter((epoch) => epoch > this.currentEpoch() - METERED_EPOCHS);
    return { bytes: this.#bytes.get(peer) ?? 0, exceededEpochs: recent?.length ?? 0 };
  }
}
