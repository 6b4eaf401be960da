import type { Manifest } from '../config/manifest.js';
import type { Slot } from '../signing/slot.js';
import type { Suite } from '../signing/suite.js';
import type { ConsensusApplication, ConsensusSender } from './agreement-host.js';
import { type QuorumCertificate, type Round, roundKey, type SignedBallot } from './certificate.js';
import { VotePool } from './vote-pool.js';
import { type Tally, VoteCollector } from './votes.js';

/**
 * Where votes go, who counts them, and who is told of a certificate. Nothing here bears on safety: a certificate is the same
 * whoever aggregates it.
 *
 * The leader always gets every vote and tells all of its certificates. Among up to 32 banks every bank also gets the votes that are
 * *final*, those after which an honest leader proposes no other value in the view, and need not wait for the leader.
 */
export class VoteRouter<V extends SignedBallot, A> {
  /** This bank's open ballots as a leader, by phase and slot. */
  readonly #ballots = new Map<string, Round & { readonly tally: Tally<V> }>();
  /** Null where votes go to the leader alone. */
  readonly #pool: VotePool | null;
  /** Rounds whose vote went to all, and whose certificate was passed on: a certificate may come from every bank. */
  readonly #cast = new Set<string>();
  readonly #announced = new Set<string>();

  constructor(
    private readonly deps: {
      readonly manifest: Manifest;
      readonly suite: Suite;
      readonly self: number;
      readonly sender: ConsensusSender<A>;
      readonly application: Pick<ConsensusApplication, 'leader'>;
    },
  ) {
    this.#pool = deps.manifest.votes === 'all' ? new VotePool(deps.manifest, deps.suite) : null;
  }

  /** Leader: whether it certified a proposal of this view. */
  hasCertified(view: number): boolean {
    return [...this.#ballots.values()].some(({ phase, slot }) => phase === 'commit' && slot.view === view);
  }

  /** Leader: opens a first-phase ballot, and closes those before it. */
  propose(slot: Slot, tally: Tally<V>): void {
    for (const [name, { phase }] of this.#ballots) if (phase === 'prepare') this.#ballots.delete(name);
    this.#open({ phase: 'prepare', slot }, tally);
  }

  /** Sends a vote of this bank. */
  cast(vote: SignedBallot, attachment: A | null, final: boolean): void {
    const { manifest, sender: speaker, application } = this.deps;
    const leader = application.leader(vote.slot.view);
    if (this.#cast.has(roundKey(vote))) return;
    speaker.vote(leader, vote, attachment);
    if (!this.#pool || !final) return;
    this.#cast.add(roundKey(vote));
    for (const bank of manifest.banks.keys()) if (bank !== leader) speaker.vote(bank, vote, null);
  }

  /**
   * Counts a vote. Returns a certificate that this bank made for itself, verified; one that it makes as the leader goes to all,
   * itself included.
   */
  count(from: number, vote: V): QuorumCertificate | null {
    const { manifest, suite, self, application } = this.deps;
    // Second votes may reach the leader before the last first one does.
    if (this.#pool && (vote.phase === 'commit' || application.leader(vote.slot.view) !== self))
      return this.#pool.add(from, vote);
    const tally = this.#ballots.get(roundKey(vote))?.tally;
    tally?.add(from, vote);
    const certificate = tally?.certify();
    if (!certificate) return null;
    this.#ballots.delete(roundKey(certificate));
    if (certificate.phase === 'prepare') {
      const second = { ...certificate, phase: 'commit' } as const;
      this.#open(second, new VoteCollector(manifest, suite, second));
    }
    this.#announce(certificate);
    return null;
  }

  /**
   * A verified certificate, which the leader may not have: liars can vote to one bank alone, which then has no more votes to
   * give in that phase. So the leader is told, and tells all. Not of attestations: nobody's is missing from their certificate.
   * @param from who showed it, where that is known
   */
  relay(certificate: QuorumCertificate, from?: number): void {
    const { self, application } = this.deps;
    if (!this.#pool || certificate.attested) return;
    const leader = application.leader(certificate.slot.view);
    if (leader === self) this.#announce(certificate);
    else if (from !== leader) this.#announce(certificate, leader);
  }

  /** Drops the votes of all rounds but those that still count. */
  retain(counts: (round: Round) => boolean): void {
    for (const [name, ballot] of this.#ballots) if (!counts(ballot)) this.#ballots.delete(name);
    this.#pool?.retain(counts);
  }

  #open({ phase, slot }: Round, tally: Tally<V>): void {
    this.#ballots.set(roundKey({ phase, slot }), { phase, slot, tally });
  }

  #announce(certificate: QuorumCertificate, to?: number): void {
    if (this.#announced.has(roundKey(certificate))) return;
    this.#announced.add(roundKey(certificate));
    this.deps.sender.certificate(certificate, to);
  }
}
