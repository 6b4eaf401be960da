import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { matchingRules } from '../../data/schema/matching/compile.js';
import { epochFolders, readJsonAs } from '../../node/ledger/files.js';
import {
  type BreakRow,
  breaksOf,
  Ledger,
  type Proposal,
  type ResolutionEffects,
} from '../../node/ledger/ledger.js';
import { EFFECTS, type Effect, type JournalAction, ledgerError } from '../../node/ledger/statements.js';
import { compareKeyText } from '../../report/model/break-order.js';
import { existsSync } from '../../system/files.js';
import { readInput, readJson } from '../../system/input.js';
import type { Approvals } from '../core/open-items.js';
import { checkPeriodSeal } from '../core/period/seal.js';
import {
  manualActionOf,
  matchGroupOf,
  obstacleTo,
  PERIOD_BREAKS_FILE,
  periodBreaksShape,
  rowsOf,
  totalsText,
} from './period-breaks.js';

const refusePromise = (): never => ledgerError('bilateral matching has no promises');

/** The ledger of bilateral matching. Periods take the place of epochs, and a resolution can have an effect. */
export class PeriodLedger extends Ledger implements ResolutionEffects {
  readonly unit = 'period';
  readonly wording: Ledger['wording'] = {
    subject: 'Row',
    remedy: 'Effect',
    propose: 'Explain only',
    unusedFilters: ['promised'],
    whyUnlisted: 'there are too many (see breaks.csv)',
    unlisted: (count) => (count === 0 ? '' : `, and ${count} more only in breaks.csv`),
  };
  override readonly effects = this;
  readonly promise: Ledger['promise'] = refusePromise;
  readonly adopt: Ledger['adopt'] = refusePromise;
  private readonly rules = matchingRules(this.manifest.schema);
  /** The folders of matching periods, and the digests by which statements name their seals. */
  readonly #periods = new Map<number, { readonly folder: string; readonly root: string }>();
  /** The digests of the proposals that have taken effect. */
  #done: ReadonlySet<string> = new Set();
  #proposals: { readonly stamp: string; readonly byBreak: ReadonlyMap<string, Proposal> } | undefined;

  promises() {
    return [];
  }

  protected readResults(): Promise<void> {
    return this.readNew(epochFolders(this.options.results), (folder) => this.#addPeriod(folder));
  }

  #addPeriod(folder: string): void {
    const { period, done, unlisted, breaks } = readJsonAs(
      periodBreaksShape,
      join(folder, PERIOD_BREAKS_FILE),
    );
    if (period <= this.epoch) ledgerError('its period is out of order');
    this.ownSecret();
    // A period in which no pair of this bank was confirmed may have no seal.
    const sealFile = join(folder, 'seal.json');
    const root = createHash('sha256')
      .update(existsSync(sealFile) ? readInput(sealFile) : '')
      .digest('hex');
    const { manifest } = this;
    this.track(manifest, { epoch: period, inputs: [...manifest.banks.keys()] }, breaks);
    this.#periods.set(period, { folder, root });
    this.#done = new Set(done);
    this.unnamed = unlisted;
    this.epoch = period;
  }

  protected rootOf(period: number): string | undefined {
    return this.#periods.get(period)?.root;
  }

  protected verifySeals() {
    let seals = 0;
    for (const [period, { folder }] of this.#periods) {
      const file = join(folder, 'seal.json');
      if (!existsSync(file)) continue;
      if (checkPeriodSeal(this.manifest, readJson(file), this.options.suite).period !== period)
        ledgerError(`${file} is the seal of another period`);
      seals++;
    }
    // Periods are numbered from 1.
    return { seals, expected: this.epoch };
  }

  /** Returns whether a break has been as the proposer saw it ever since. */
  #isUnchanged(seen: { readonly break: string; readonly facts: string }, epoch: number): boolean {
    const tracked = this.tracked.get(seen.break);
    return (
      !!tracked && epoch >= tracked.since && this.pseudonym(tracked.observation.secret.facts) === seen.facts
    );
  }

  /**
   * Returns the proposals with an effect, by the id of each of their breaks. One lapses when any of its breaks changes
   * or is cleared. One that has taken effect remains only as the history of its cleared breaks.
   */
  #effectsByBreak(): ReadonlyMap<string, Proposal> {
    const stamp = `${this.epoch} ${this.journal.head}`;
    if (this.#proposals?.stamp === stamp) return this.#proposals.byBreak;
    const byBreak = new Map<string, Proposal>();
    for (const { proposal } of this.journal.work.values()) {
      if (!proposal?.effect) continue;
      const all = breaksOf(proposal);
      const isDone = this.#done.has(proposal.digest);
      const fitting = all.filter(
        (each) =>
          this.#isUnchanged(each, proposal.epoch) && (this.find(each.break).cleared !== null) === isDone,
      );
      if (isDone || fitting.length === all.length)
        for (const each of fitting) byBreak.set(each.break, proposal);
    }
    this.#proposals = { stamp, byBreak };
    return byBreak;
  }

  /**
   * Returns the manual matches, reversals and write-offs that a maker and a checker have approved, for
   * `OpenItems.offer`. Call {@link refresh} first.
   */
  approvals(): Approvals {
    const { rules } = this;
    const manual: Approvals['manual'][number][] = [];
    const writeOffs: Approvals['writeOffs'][number][] = [];
    for (const proposal of new Set(this.#effectsByBreak().values())) {
      const { effect, approver, digest: id } = proposal;
      if (!effect || !approver || this.#done.has(id)) continue;
      const breaks = breaksOf(proposal).map((each) => this.find(each.break).observation);
      // A journal entry need not have passed through `append`.
      if (obstacleTo(rules, effect, breaks)) continue;
      if (effect === 'write-off') writeOffs.push({ id, rows: rowsOf(breaks).ours });
      else manual.push({ id, ...manualActionOf(rules, this.options.bank, effect, breaks) });
    }
    return { manual, writeOffs };
  }

  proposalFor(id: string): Proposal | undefined {
    return this.#effectsByBreak().get(id);
  }

  choices(id: string): { effects: Effect[]; partners: BreakRow[] } {
    const { rules } = this;
    const { observation, cleared } = this.find(id);
    if (cleared !== null) return { effects: [], partners: [] };
    const group = matchGroupOf(rules, observation);
    const partners = [...this.tracked]
      .filter(([other, each]) => other !== id && each.cleared === null && !this.#effectsByBreak().has(other))
      .filter(([, each]) => group !== null && matchGroupOf(rules, each.observation) === group)
      .map(([other]) => this.row(other))
      .sort((a, b) => compareKeyText(a.key, b.key));
    const isPossible = (effect: Effect) =>
      !obstacleTo(rules, effect, [observation]) || (effect === 'match' && partners.length > 0);
    return { effects: EFFECTS.filter(isPossible), partners };
  }

  totalsOf({ together }: BreakRow): string | null {
    const { rules } = this;
    if (together.length === 0) return null;
    return totalsText(
      rules,
      together.map((id) => this.find(id).observation),
    );
  }

  expectPossible(proposal: Extract<JournalAction, { type: 'propose' }>): void {
    const { rules } = this;
    const effect = proposal.effect ?? ledgerError('only a manual match has further breaks');
    const all = breaksOf(proposal);
    if (new Set(all.map((each) => each.break)).size < all.length) ledgerError('a break is named twice');
    for (const seen of all) {
      const { status, facts, together } = this.row(seen.break);
      if (status === 'cleared') ledgerError(`${seen.break} is cleared`);
      if (facts !== seen.facts) ledgerError(`${seen.break} has changed meanwhile: look at it again`);
      if (together[0] && together[0] !== proposal.break)
        ledgerError(`${seen.break} is part of the resolution of ${together[0]}: reopen that first`);
    }
    const obstacle = obstacleTo(
      rules,
      effect,
      all.map((each) => this.find(each.break).observation),
    );
    if (obstacle) ledgerError(obstacle);
  }
}
