/**
 * The handover of decisions to a new manifest. Banks exchange inventories of their locks and certificates,
 * and fetch what they lack. A bank signs round 2 only when it can no longer contradict a certificate of an
 * earlier manifest.
 *
 * If the quorums of two manifests overlap, nothing needs to wait, as in Raft's single-server change (Ongaro,
 * 2014, section 4.1). Otherwise the earlier manifest is read once, as in Vertical Paxos (Lamport, Malkhi and
 * Zhou, 2009), but by every bank for itself. docs/explanation/security-of-features.md has the argument and
 * its limits.
 */

import { quorum } from '../../../../consortium/manifest/quorum.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { bool, type Decoded, fixed, list, struct, text, u32 } from '../../../../crypto/encoding/encoding.js';
import type { DecisionCommittee, DecisionVoter, QuorumRank } from './terms.js';

/** The rank of a bank's best quorum for each decision id. */
export type QuorumRanks = ReadonlyMap<string, QuorumRank>;

/** A bank's unsigned account of its certificates and inherited locks. The link authenticates it. */
export type Inventory = Decoded<typeof inventoryCodec>;

/** The most ids in an inventory, which bounds the memory for each peer. */
export const MAX_INVENTORY = 1 << 16;
/**
 * The most ids that are fetched at once. A host must remember that many questions until f + 1 banks have
 * answered.
 */
export const MAX_FETCHED = 32;

export const inventoryCodec = struct({
  /** The sender's manifest in force. The sender signs nothing more under earlier ones. */
  consortiumId: fixed(32, 'consortium'),
  /** See {@link Handover.completed}. */
  completed: list(u32, 1 << 16, 'completed'),
  entries: list(
    struct({ id: text(128, 'id'), position: u32, attempt: u32, isCertificate: bool }),
    MAX_INVENTORY,
    'entries',
  ),
});

/** Returns whether one quorum binds its holder to every certified choice to which the other does. */
export function isAtLeast(own: QuorumRank | undefined, other: QuorumRank | undefined): boolean {
  if (!other || own?.isCertificate) return true;
  if (!own) return false;
  return own.position === other.position ? own.attempt >= other.attempt : own.position > other.position;
}

/** A peer's latest inventory. */
interface PeerInventory {
  readonly completed: ReadonlySet<number>;
  readonly ranks: QuorumRanks;
}

/** One bank's handover of all decisions. It assumes that every manifest used the Byzantine quorum. */
export class Handover {
  /**
   * The positions of the earlier manifests whose handover is complete: this bank is bound to every choice
   * that was certified under them. The host keeps them in its log, because their members may leave.
   */
  readonly completed = new Set<number>();
  readonly #inventories = new Map<number, PeerInventory>();
  readonly #earlier: readonly DecisionCommittee[];
  readonly #peers: readonly number[];
  #fetches = 0;

  constructor(private readonly voter: DecisionVoter) {
    this.#earlier = voter.predecessors ?? [];
    this.#peers = [...voter.banks.keys()].filter((bank) => bank !== voter.bank);
  }

  /** Returns this bank's inventory. */
  inventory(own: QuorumRanks): Inventory {
    return {
      consortiumId: this.voter.consortiumId,
      completed: [...this.completed],
      entries: [...own].map(([id, rank]) => ({ id, ...rank })),
    };
  }

  /** Keeps a peer's inventory, unless the peer is under another manifest. */
  receive(from: number, { consortiumId, completed, entries }: Inventory): void {
    if (!equalBytes(consortiumId, this.voter.consortiumId)) return;
    const ranks = new Map(entries.map((entry) => [entry.id, entry]));
    this.#inventories.set(from, { completed: new Set(completed), ranks });
  }

  /** Returns whether a peer should be asked for its inventory. */
  needsInventory(peer: number): boolean {
    return this.completed.size < this.#earlier.length || !this.#inventories.has(peer);
  }

  /**
   * Returns the next ids to fetch from all peers. The inventories take turns, so a false one starves no
   * other.
   */
  nextMissing(own: QuorumRanks): string[] {
    const isMissing = ([id, rank]: [string, QuorumRank]): boolean =>
      rank.isCertificate ? !own.get(id)?.isCertificate : !isAtLeast(own.get(id), rank);
    const lists = [...this.#inventories.values()]
      .map(({ ranks }) => [...ranks].filter(isMissing))
      .filter((missing) => missing.length > 0);
    if (lists.length === 0) return [];
    const turn = this.#fetches++;
    const missing = lists[turn % lists.length]!;
    const start = Math.floor(turn / lists.length) * MAX_FETCHED;
    return missing.slice(0, MAX_FETCHED).map((_, i) => missing[(start + i) % missing.length]![0]);
  }

  /**
   * Completes the handover of each manifest about which this bank knows enough, and returns their positions.
   */
  complete(own: QuorumRanks): number[] {
    const open = [...this.#earlier.keys()].filter((position) => !this.completed.has(position));
    if (open.length === 0) return [];
    const sources = this.#peersWhere((ranks) =>
      [...ranks].every(([id, rank]) => isAtLeast(own.get(id), rank)),
    );
    const positions = open.filter((position) => this.#areEnough(sources, position));
    for (const position of positions) this.completed.add(position);
    return positions;
  }

  /**
   * Returns the peers with which this bank has yet to catch up on an id, or none if it may sign round 2. A
   * quorum that a peer cannot prove thus delays no other id.
   */
  awaited(id: string, own: QuorumRank | undefined): number[] {
    const sources = this.#peersWhere((ranks) => isAtLeast(own, ranks.get(id)));
    const isInformed = this.#earlier.every(
      (committee, position) =>
        this.completed.has(position) || this.#overlaps(committee) || this.#areEnough(sources, position),
    );
    return isInformed ? [] : this.#peers.filter((peer) => !sources.includes(peer));
  }

  #peersWhere(isCaughtUp: (ranks: QuorumRanks) => boolean): number[] {
    return this.#peers.filter((peer) => {
      const inventory = this.#inventories.get(peer);
      return inventory && isCaughtUp(inventory.ranks);
    });
  }

  /** Returns whether this bank and some peers together know of every certificate of an earlier manifest. */
  #areEnough(sources: readonly number[], position: number): boolean {
    const committee = this.#earlier[position]!;
    if (this.#countMembers(committee, [this.voter.bank, ...sources]) > this.#maxUnaware(committee)) {
      return true;
    }
    const informed = sources.filter((peer) => this.#inventories.get(peer)!.completed.has(position));
    if (informed.length > this.voter.faults) return true;
    // Too many members may have left for either count. Once all banks have answered, waiting can reveal
    // nothing more.
    return sources.length === this.#peers.length;
  }

  /** Returns whether every current quorum shares an honest bank with every quorum of an earlier manifest. */
  #overlaps(committee: DecisionCommittee): boolean {
    const { size, faults, banks } = this.voter;
    const newcomers = size - this.#countMembers(committee, [...banks.keys()]);
    return quorum(size, faults) - newcomers > this.#maxUnaware(committee);
  }

  /**
   * Returns the most remaining members of an earlier manifest that can have missed its certificate, or deny
   * it.
   */
  #maxUnaware({ size, faults }: DecisionCommittee): number {
    return size - quorum(size, faults) + Math.min(faults, this.voter.faults);
  }

  #countMembers(committee: DecisionCommittee, banks: readonly number[]): number {
    const members = new Set(committee.banks.map(({ id }) => id));
    return banks.filter((bank) => members.has(this.voter.banks[bank]!.id)).length;
  }
}
