import { join } from 'node:path';
import { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes, equalOrAbsent, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { epochFolders, readChecksummed } from '../../node/ledger/files.js';
import type { LedgerTerms } from '../../node/ledger/journal.js';
import {
  type BreakRow,
  breaksOf,
  Ledger,
  type LedgerOptionsOver,
  type Proposal,
  type ResolutionEffects,
} from '../../node/ledger/ledger.js';
import { type BreakObservation, sha256Hex, type TrackedBreak } from '../../node/ledger/observations.js';
import { EFFECTS, type Effect, type JournalAction, ledgerError } from '../../node/ledger/statements.js';
import { compareKeyText } from '../../report/model/break-order.js';
import { existsSync } from '../../system/files.js';
import { readInput } from '../../system/input.js';
import { Book } from '../core/book/book.js';
import type { Approval, Revocation } from '../core/book/types.js';
import { checkSigners } from '../core/pair/document.js';
import { coSignedResultCodec, type PairResult, pairResultDigest } from '../core/pair/result.js';
import { type Closing, searchClosings, totalsText } from '../report/decisions.js';
import { SqliteBookStore } from './book-store.js';
import {
  approvalOf,
  type Listed,
  matchGroupOf,
  observe,
  obstacleTo,
  PERIOD_BREAKS_FILE,
  periodBreaksShape,
  rowsOf,
} from './period-breaks.js';
import { bookFile } from './store.js';

/** A folder of results that the ledger has read. */
interface ReadPeriod {
  readonly folder: string;
  /** The digest by which statements name it. */
  readonly root: string;
  readonly day: number;
  readonly manifest: LedgerTerms;
}

/** The id of something that stands: `BANK/PERIOD/LEAF` for a match, `BANK/own-…` for a clearing, or `BANK/pair`. */
const STANDING_ID = /^(.+)\/(?:(\d+)\/(\d+)|own-[\da-f]{16}|pair)$/;

function readPeriod(folder: string) {
  const file = join(folder, PERIOD_BREAKS_FILE);
  const text = new TextDecoder().decode(readInput(file));
  return { ...readChecksummed(periodBreaksShape, file, text), root: sha256Hex(text) };
}

/**
 * The ledger of bilateral matching. The bank's folders of results take the place of epochs, and a resolution can have an
 * effect. Matches are too many to list in each folder, so the ledger looks them up in the book, which it never changes.
 */
export class PeriodLedger extends Ledger implements ResolutionEffects {
  readonly unit = 'period';
  readonly wording: Ledger['wording'] = {
    subject: 'Row',
    propose: 'Explain only',
    ageUnit: 'days',
    whyUnlisted: 'there are too many (see breaks.csv)',
    unlisted: (count) => (count === 0 ? '' : `, and ${count} more only in breaks.csv`),
  };
  override readonly effects = this;
  readonly #periods = new Map<number, ReadPeriod>();
  /** The digests of the proposals that any folder lists as done, so that a restored book does not get them again. */
  readonly #done = new Set<string>();
  /** The matches, clearings and pairs that have been looked up since the last folder. */
  readonly #standing = new Map<string, TrackedBreak>();
  #proposals: { readonly stamp: string; readonly byBreak: ReadonlyMap<string, Proposal> } | undefined;

  /** @param openBook returns the book, if this process has it open */
  constructor(
    options: LedgerOptionsOver<LedgerTerms>,
    private readonly openBook?: () => Book,
  ) {
    super(options);
  }

  override get manifest(): LedgerTerms {
    return this.options.manifestAt(Number.POSITIVE_INFINITY);
  }

  /** The rules of the last folder, which its rows follow. */
  private get rules(): MatchingRules {
    return matchingRules((this.#periods.get(this.epoch)?.manifest ?? this.manifest).schema);
  }

  get #manifests(): LedgerTerms[] {
    const manifests = [this.options.manifestAt(0)];
    for (;;) {
      const next = this.options.manifestAt(manifests.length);
      if (equalBytes(next.consortiumId, manifests.at(-1)!.consortiumId)) return manifests;
      manifests.push(next);
    }
  }

  /** Leaves out the manifests before the folder's own, so that a key that was retired by then signs no policy for it. */
  protected override manifestsAfter(period: number): LedgerTerms[] {
    const manifests = this.#manifests;
    const { consortiumId } = this.#periods.get(period)?.manifest ?? manifests[0]!;
    return manifests.slice(manifests.findIndex((each) => equalBytes(each.consortiumId, consortiumId)));
  }

  protected readResults(): Promise<void> {
    return this.readNew(epochFolders(this.options.results), (folder) => this.#addPeriod(folder));
  }

  #addPeriod(folder: string): void {
    const { period, day, consortiumId, root, done, unlisted, breaks } = readPeriod(folder);
    if (period <= this.epoch) ledgerError('its period is out of order');
    this.ownSecret();
    const manifest =
      this.#manifests.find((each) => toHex(each.consortiumId) === consortiumId) ??
      ledgerError('it is of another consortium');
    this.track(manifest, { epoch: period, inputs: [...manifest.banks.keys()] }, breaks);
    this.#periods.set(period, { folder, root, day, manifest });
    for (const digest of done) this.#done.add(digest);
    this.#standing.clear();
    this.unnamed = unlisted;
    this.epoch = period;
  }

  protected rootOf(period: number): string | undefined {
    return this.#periods.get(period)?.root;
  }

  /** Verifies the co-signed results, and that each follows the one before it in its pair's chain. */
  protected verifySeals() {
    const manifests = this.#manifests.filter((each) => each instanceof Manifest);
    const latest = new Map<string, PairResult>();
    let seals = 0;
    for (const { folder } of this.#periods.values())
      for (const text of readPeriod(folder).results) {
        const coSigned = decode(coSignedResultCodec, fromHex(text, 'result'));
        checkSigners(manifests, coSigned, this.options.suite);
        const { result } = coSigned;
        const pair = JSON.stringify([result.first, result.second]);
        const before = latest.get(pair);
        const isNext = before?.period === result.period - 1 && !result.isRestart;
        if (isNext && !equalOrAbsent(result.parent, pairResultDigest(before)))
          ledgerError(`${folder} has a result that does not follow the one before it`);
        latest.set(pair, result);
        seals++;
      }
    // Folders are numbered from 1.
    return { seals, expected: seals + this.epoch - this.#periods.size };
  }

  protected override ageOf({ observation, cleared }: TrackedBreak): number {
    return Math.max(0, this.#periods.get(cleared ?? this.epoch)!.day - observation.secret.day!);
  }

  protected override listedIds(): Iterable<string> {
    return new Set([...this.tracked.keys(), ...this.#effectsByBreak().keys()]);
  }

  protected override find(id: string): TrackedBreak {
    return (
      this.#lookUp(id) ??
      ledgerError(
        STANDING_ID.test(id) ? `${id} does not exist, or no longer stands` : `there is no break ${id}`,
      )
    );
  }

  /** Returns the description and the rows of a break, a match or a clearing. */
  observationOf(id: string): BreakObservation {
    return this.find(id).observation;
  }

  #lookUp(id: string): TrackedBreak | undefined {
    const known = this.tracked.get(id) ?? this.#standing.get(id);
    if (known || this.epoch < 0) return known;
    const [, counterparty, period, leaf] = STANDING_ID.exec(id) ?? [];
    if (counterparty === undefined) return undefined;
    if (id.endsWith('/pair')) {
      const since = this.#periods.get(this.epoch)!.day;
      if (counterparty !== this.options.bank && this.manifest.banks.some((each) => each.id === counterparty))
        this.#keep(id, { kind: 'pair', counterparty, ours: [], theirs: [], differences: [], since });
    } else {
      const closing = this.#withBook((book) => {
        const pair = book.pairs.find((each) => this.#nameOf(each.counterparty) === counterparty);
        if (period) return pair?.match({ period: Number(period), leaf: Number(leaf) });
        return [...(pair?.clearings.values() ?? [])].find((each) => this.#idOf(each) === id);
      });
      if (closing) this.#keepClosing(closing);
    }
    return this.#standing.get(id);
  }

  /** Returns a counterparty's part of an id. The name of a party outside the consortium is a value of a row. */
  #nameOf(counterparty: string): string {
    const { banks } = this.#periods.get(this.epoch)!.manifest;
    return banks.some(({ id }) => id === counterparty) ? counterparty : this.pseudonym(counterparty);
  }

  #idOf(closing: Closing): string {
    const name =
      'leaf' in closing ? `${closing.period}/${closing.leaf}` : `own-${this.pseudonym(closing.id)}`;
    return `${this.#nameOf(closing.counterparty)}/${name}`;
  }

  /** Makes a match or a clearing known to {@link find}, and returns its id. */
  #keepClosing(closing: Closing): string {
    const id = this.#idOf(closing);
    const listed = { theirs: [], ...closing, differences: [], since: closing.day };
    if ('leaf' in closing)
      this.#keep(id, { ...listed, kind: 'match', match: { period: closing.period, leaf: closing.leaf } });
    else this.#keep(id, { ...listed, kind: closing.kind === 'offset' ? 'offset' : 'written-off' });
    return id;
  }

  #keep(id: string, listed: Listed): void {
    const { rules, epoch } = this;
    const observation = observe({ rules, bank: this.options.bank }, listed, sha256Hex(id));
    this.#standing.set(id, {
      observation,
      first: epoch,
      last: epoch,
      since: 0,
      returns: 0,
      cleared: null,
    });
  }

  /** Reads from the book, which is empty if the node has none. A running node may write to it meanwhile. */
  #withBook<T>(read: (book: Book) => T): T {
    if (this.openBook) return read(this.openBook());
    const { directory, bank } = this.options;
    const file = directory && bookFile(directory);
    const store = file && existsSync(file) ? new SqliteBookStore(file, { readOnly: true }) : undefined;
    try {
      return read(new Book(this.rules, bank, store));
    } finally {
      store?.close();
    }
  }

  search(text: string, limit: number): { found: BreakRow[]; total: number } {
    if (this.epoch < 0) return { found: [], total: 0 };
    const { found, total } = this.#withBook(({ rules, pairs }) =>
      searchClosings(
        rules,
        pairs.flatMap(({ matches, clearings }) => [matches.values(), clearings.values()]),
        text,
        limit,
      ),
    );
    return { found: found.map((each) => this.row(this.#keepClosing(each))), total };
  }

  /** Returns whether a break has been as the proposer saw it ever since. */
  #isUnchanged(seen: { readonly break: string; readonly facts: string }, epoch: number): boolean {
    const tracked = this.#lookUp(seen.break);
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
      if (isDone && !this.tracked.has(proposal.break)) continue;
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
   * Returns what a maker and a checker have approved, for `Book.approve`, and revokes each approval that has since been
   * reopened or has lapsed. Call {@link refresh} first.
   */
  approvals(): (Approval | Revocation)[] {
    const { rules } = this;
    const approvals = new Map<string, Approval>();
    for (const proposal of new Set(this.#effectsByBreak().values())) {
      const { effect, approver, digest: id } = proposal;
      if (!effect || !approver || this.#done.has(id)) continue;
      const breaks = breaksOf(proposal).map((each) => this.observationOf(each.break));
      // A journal entry need not have passed through `append`.
      if (obstacleTo(rules, effect, breaks)) continue;
      approvals.set(id, approvalOf({ rules, bank: this.options.bank }, id, effect, rowsOf(breaks)));
    }
    const revocations = [...this.journal.work.values()]
      .flatMap(({ actions }) =>
        actions.flatMap((action) => (action.type === 'approve' ? action.proposal : [])),
      )
      .filter((id) => !approvals.has(id) && !this.#done.has(id))
      .map((id): Revocation => ({ type: 'revoke', id }));
    return [...revocations, ...approvals.values()];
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

  totalsOf({ together, effect, status }: BreakRow): string | null {
    // The rows of a cleared break may have the fields of an earlier manifest.
    if (together.length === 0 || effect === 'restart' || status === 'cleared') return null;
    return totalsText(this.rules, rowsOf(together.map((id) => this.observationOf(id))));
  }

  expectPossible(proposal: Extract<JournalAction, { type: 'propose' }>): void {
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
      this.rules,
      effect,
      all.map((each) => this.observationOf(each.break)),
    );
    if (obstacle) ledgerError(obstacle);
  }
}
