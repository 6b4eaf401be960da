import type { Alarm, CheckerFacts } from './facts.js';

/**
 * Checks that evidence spreads: if one honest bank can prove a bank faulty, all honest banks hold the
 * evidence by the end of the epoch. The check applies only if Δ held and nothing crashed, because evidence is
 * broadcast only once.
 */
export class EvidenceChecker {
  /** The honest banks that hold evidence, by accused bank. */
  readonly #holders = new Map<number, Set<number>>();

  constructor(
    private readonly facts: CheckerFacts,
    private readonly alarm: Alarm,
  ) {}

  /** Records that an honest bank has found or received evidence. */
  onEvidence(bank: number, accused: number): void {
    this.#holders.set(accused, (this.#holders.get(accused) ?? new Set()).add(bank));
  }

  /** Runs the check at the end of an epoch. */
  check(): void {
    const { honest, ids, timely } = this.facts;
    if (!timely) return;
    for (const [accused, holders] of this.#holders) {
      if (honest.includes(accused)) continue; // a false accusation is reported elsewhere
      const others = honest.filter((bank) => !holders.has(bank)).map((bank) => ids[bank]);
      if (others.length > 0)
        this.alarm('accountability', `${others.join(', ')} was not shown the proof against ${ids[accused]}`);
    }
  }
}
