/**
 * The break ledger tracks a bank's breaks across epochs and records the work on them: assignments,
 * and resolutions that need a proposer and an approver. It is derived
 * entirely from files: the result folders of sealed epochs, and a hash-chained journal of signed statements.
 * A subclass reads the results of one job, as `epoch-ledger.ts` does.
 */

import { createHmac } from 'node:crypto';
import { dirname, join } from 'node:path';
import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { getOrInsert } from '../../data/maps.js';
import { compareKeyText } from '../../report/model/break-order.js';
import { failureLine } from '../../report/terminal/failure.js';
import { jsonText } from '../../report/text/formats.js';
import { existsSync } from '../../system/files.js';
import { createFiles, makeDirectory } from '../../system/output.js';
import { randomBytes } from '../../system/random.js';
import { nextTurn, wallTime } from '../../system/time.js';
import type { LedgerAudit, LedgerBreak, LedgerOptions, SignFunction } from './contract.js';
import { IMPLIED_VERSION, parseJsonAs, pathsIn, readChecksummed, readJsonAs, withChecksum } from './files.js';
import { type BreakWork, LedgerJournal, type LedgerTerms } from './journal.js';
import {
  BREAK_CLASSES,
  type BreakObservation,
  hex32,
  STANDING_CLASSES,
  type TrackedBreak,
  trackBreaks,
} from './observations.js';
import {
  actionShape,
  type Effect,
  type JournalAction,
  ledgerError,
  type SignedStatementText,
  signedShape,
  signStatement,
} from './statements.js';

/**
 * The statuses of a break, in the order in which breaks are listed. `cleared` means that the datasets agree
 * again. In matching, a resolution is `approved` until its effect has taken place.
 */
export const STATUSES = ['open', 'proposed', 'approved', 'resolved', 'cleared'] as const;

/** Returns whether a break is listed by default. */
export const isCurrent = ({ status }: BreakRow): boolean => status !== 'cleared';

/** A proposed resolution, with its approver if it has one. */
export type Proposal = NonNullable<BreakWork['proposal']>;

/** Returns the breaks of a proposal, as its proposer saw them. */
export const breaksOf = (proposal: Pick<Proposal, 'break' | 'facts' | 'with'>) => [
  proposal,
  ...(proposal.with ?? []),
];

/**
 * A break as it is listed and exported. It holds no sensitive value, and no digest against which a guess
 * could be tested.
 */
export type BreakRow = ReturnType<Ledger['row']>;

/** The effects that resolutions have on a job's later results. */
export interface ResolutionEffects {
  /** Returns the proposal with an effect that includes a break, unless it has lapsed. */
  proposalFor(id: string): Proposal | undefined;
  /** Returns the effects that can be proposed for a break, and the breaks with which it could be matched. */
  choices(id: string): { effects: Effect[]; partners: BreakRow[] };
  /** Returns the newest standing matches, offsets and write-offs that show a text, and how many there are in all. */
  search(text: string, limit: number): { found: BreakRow[]; total: number };
  /** Describes the amounts in a resolution with an effect, so that the checker sees any difference. */
  totalsOf(row: BreakRow): string | null;
  /** Checks a proposal with an effect against the breaks as they are now. */
  expectPossible(proposal: Extract<JournalAction, { type: 'propose' }>): void;
}

/** The options of a ledger whose manifests may be no more than {@link LedgerTerms}. */
export type LedgerOptionsOver<Terms> = Omit<LedgerOptions, 'manifestAt'> & {
  manifestAt(epoch: number): Terms;
};

/** Creates a file of the ledger. It never replaces one. */
function createJsonFile(path: string, content: object, finish = (text: string) => text): void {
  makeDirectory(dirname(path), 0o750);
  createFiles([{ path, text: finish(jsonText(content)), mode: 0o640 }]);
}

/** The words in which the operator's page and the commands present a job's breaks. */
interface LedgerWording {
  /** The title of the column that names a break. */
  readonly subject: string;
  /** The label of a proposal that has no effect. */
  readonly propose: string;
  readonly ageUnit: 'epochs' | 'days';
  readonly whyUnlisted: string;
  /** Returns the clause about unlisted breaks that follows the number of listed ones. */
  unlisted(count: number): string;
}

/**
 * One bank's breaks, computed from its results and its signed statements. There is no other state that could
 * disagree with them.
 */
export abstract class Ledger<Terms extends LedgerTerms = LedgerTerms> {
  /** The word for what {@link epoch} counts. */
  abstract readonly unit: 'epoch' | 'period';
  abstract readonly wording: LedgerWording;
  /** The effects of resolutions, or null if a resolution only explains its break. */
  readonly effects: ResolutionEffects | null = null;
  readonly journal: LedgerJournal;
  /** The last epoch that was read, or −1 before the first. */
  epoch = -1;
  /**
   * The number of breaks in the last result that are not listed, because their keys are hidden from this
   * bank or, in matching, because there are too many.
   */
  unnamed = 0;
  protected readonly tracked = new Map<string, TrackedBreak>();
  /** The id of each tracked break, by the digest of its key and field. */
  readonly #ids = new Map<string, string>();
  protected readonly read = new Set<string>();
  #secret: string | undefined;

  constructor(readonly options: LedgerOptionsOver<Terms>) {
    this.journal = new LedgerJournal(options.bank, options.suite);
  }

  /** Reads the new result folders, and passes the breaks of each to {@link track}. */
  protected abstract readResults(): Promise<void>;

  /** Returns the digest by which a statement names a seal, if that seal is here. */
  protected abstract rootOf(epoch: number): string | undefined;

  /** Verifies the seals that are here. Returns their number, and the number of results so far. */
  protected abstract verifySeals(): { seals: number; expected: number };

  /** The manifest of the next epoch. */
  get manifest(): Terms {
    return this.options.manifestAt(this.epoch + 1);
  }

  /**
   * Reads new files, yielding to the event loop after each. Statements are verified as they are read, seals
   * only by {@link verify}.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`
   */
  async refresh(): Promise<this> {
    const { ledger } = this.options;
    // Statements are listed before the epochs, so that none refers to an epoch that has not been read.
    const entries = pathsIn(join(ledger, 'journal'), /\.json$/);
    await this.readResults();
    await this.readNew(entries, (file) => {
      const signed = readJsonAs(v.strictObject({ ...IMPLIED_VERSION, ...signedShape.entries }), file);
      const action = parseJsonAs(actionShape, signed.text, file);
      this.journal.add(this.#manifestOf(action), action, signed);
    });
    return this;
  }

  protected async readNew(paths: readonly string[], take: (path: string) => void): Promise<void> {
    for (const path of paths) {
      if (this.read.has(path)) continue;
      try {
        take(path);
      } catch (error) {
        if (isConcordatError(error, 'LEDGER_REFUSED')) ledgerError(`${path}: ${failureLine(error)}`);
        throw error;
      }
      this.read.add(path);
      await nextTurn();
    }
  }

  protected track(
    manifest: Terms,
    header: Parameters<typeof trackBreaks>[2],
    breaks: readonly BreakObservation[],
  ): void {
    const observed = breaks.map((each) => {
      const { identity } = each.secret;
      return [getOrInsert(this.#ids, identity, () => this.pseudonym(identity)), each] as const;
    });
    // Breaks in the oldest folder count as unchanged since epoch 0. A resolution is valid only while its
    // break is unchanged, so it would otherwise lapse when older folders are removed.
    trackBreaks(this.tracked, manifest, header, observed, this.epoch < 0 ? 0 : header.epoch);
  }

  /**
   * Derives a short id from a digest. The id is an HMAC under this ledger's secret, because guesses at record
   * keys and values could be tested against a plain digest.
   */
  protected pseudonym(digest: string): string {
    return createHmac('sha256', this.ownSecret()).update(digest).digest('hex').slice(0, 16);
  }

  protected ownSecret(): string {
    if (!this.#secret) {
      const file = join(this.options.ledger, 'secret.json');
      if (!existsSync(file)) {
        if (pathsIn(join(this.options.ledger, 'journal'), /\.json$/).length > 0)
          ledgerError(`${file} is missing, and the ids of the breaks in the journal depend on it`);
        createJsonFile(file, { secret: toHex(randomBytes(32)) }, withChecksum);
      }
      this.#secret = readChecksummed(v.object({ ...IMPLIED_VERSION, secret: hex32 }), file).secret;
    }
    return this.#secret;
  }

  /** Returns the manifests that may be in force between a seal and the next: its own, and its successor. */
  protected manifestsAfter(epoch: number): Terms[] {
    return [epoch, epoch + 1].map((each) => this.options.manifestAt(each));
  }

  /** Returns the manifest under which a statement was signed. */
  #manifestOf({ consortium, epoch, root }: JournalAction): Terms {
    if (epoch > this.epoch || (this.rootOf(epoch) ?? root) !== root)
      ledgerError(`the statement names a seal of ${this.unit} ${epoch} that is not here`);
    return (
      this.manifestsAfter(epoch).find(({ consortiumId }) => toHex(consortiumId) === consortium) ??
      ledgerError('the statement is of another consortium')
    );
  }

  protected find(id: string): TrackedBreak {
    return this.tracked.get(id) ?? ledgerError(`there is no break ${id}`);
  }

  protected ageOf({ first, cleared }: TrackedBreak): number {
    return (cleared ?? this.epoch + 1) - first;
  }

  protected listedIds(): Iterable<string> {
    return this.tracked.keys();
  }

  /**
   * Returns one break. A resolution is valid for as long as the break does not change.
   * @throws `LEDGER_REFUSED` if there is no such break
   */
  row(id: string) {
    const { observation, since, ...times } = this.find(id);
    const { secret, ...shown } = observation;
    const work = this.journal.work.get(id);
    const facts = this.pseudonym(secret.facts);
    const own = work?.proposal;
    const explanation = own && !own.effect && own.facts === facts && own.epoch >= since ? own : undefined;
    const proposal = this.effects?.proposalFor(id) ?? explanation;
    let status: LedgerBreak['status'] = STANDING_CLASSES.some((each) => each === shown.class)
      ? 'standing'
      : 'open';
    if (proposal) status = 'proposed';
    if (proposal?.approver) status = proposal.effect ? 'approved' : 'resolved';
    if (times.cleared !== null) status = 'cleared';
    return {
      id,
      status,
      ...shown,
      ...times,
      age: this.ageOf(this.find(id)),
      owner: work?.owner ?? null,
      reason: proposal?.reason ?? null,
      effect: proposal?.effect ?? null,
      together: proposal?.effect ? breaksOf(proposal).map((each) => each.break) : [],
      comment: work?.comment ?? null,
      proposer: proposal?.by ?? null,
      approver: proposal?.approver ?? null,
      proposal: proposal?.digest ?? null,
      facts,
    };
  }

  /** Returns all breaks. Those that need attention come first, and among them the oldest. */
  breaks(): BreakRow[] {
    const statuses: readonly string[] = STATUSES;
    return [...this.listedIds()]
      .map((id) => this.row(id))
      .sort(
        (a, b) =>
          statuses.indexOf(a.status) - statuses.indexOf(b.status) ||
          b.age - a.age ||
          BREAK_CLASSES.indexOf(a.class) - BREAK_CLASSES.indexOf(b.class) ||
          compareKeyText(a.key, b.key),
      );
  }

  /** Returns the members with which every new statement begins. */
  statementHeader() {
    const root = this.rootOf(this.epoch) ?? ledgerError(`no ${this.unit} is sealed yet`);
    return {
      consortium: toHex(this.manifest.consortiumId),
      bank: this.options.bank,
      at: new Date(wallTime()).toISOString(),
      epoch: this.epoch,
      root,
    };
  }

  /** Adds the common members to `body`, signs the statement and appends it to the journal. */
  act(
    body: {
      readonly type: JournalAction['type'];
      readonly break?: string;
      readonly with?: readonly string[] | undefined;
      readonly [member: string]: unknown;
    },
    sign: SignFunction,
  ): void {
    const row = body.break === undefined ? null : this.row(body.break);
    const proposal =
      body.type === 'approve' ? (row?.proposal ?? ledgerError('no proposal waits for approval')) : undefined;
    const about = row && { facts: row.facts, comment: '', proposal };
    const further = body.with?.map((id) => ({ break: id, facts: this.row(id).facts }));
    this.append(
      signStatement(
        { ...this.statementHeader(), previous: this.journal.head, ...about, ...body, with: further },
        sign,
      ),
    );
  }

  /**
   * Verifies a signed statement and appends it. An entry's file is never replaced, so of two concurrent
   * writers one fails.
   * @throws `LEDGER_REFUSED`, `OUTPUT_FAILED`
   */
  append(signed: SignedStatementText): void {
    const action = parseJsonAs(actionShape, signed.text, 'the statement');
    if (action.epoch !== this.epoch || action.consortium !== toHex(this.manifest.consortiumId))
      ledgerError(`the statement is not of the last ${this.unit}`);
    if (action.type !== 'policy') {
      const row = this.row(action.break);
      if (row.facts !== action.facts || (action.type === 'approve' && row.proposal !== action.proposal))
        ledgerError('the break has changed meanwhile: look at it again');
      const [lead = row.id] = row.together;
      if (lead !== row.id && action.type !== 'assign' && action.type !== 'comment')
        ledgerError(`the break is part of the resolution of ${lead}: approve or reopen that one`);
      if (action.type === 'reopen' && row.effect && row.status === 'cleared')
        ledgerError(`the ${row.effect} has taken effect, and reopening does not undo it`);
      if (action.type === 'propose' && row.approver) ledgerError('the break is resolved: reopen it first');
      if (action.type === 'propose' && (action.effect || action.with)) {
        if (!this.effects) ledgerError('only bilateral matching has manual matches and write-offs');
        this.effects.expectPossible(action);
      }
    }
    const file = join(this.options.ledger, 'journal', `${String(this.journal.length).padStart(8, '0')}.json`);
    this.journal.add(this.#manifestOf(action), action, signed, () => createJsonFile(file, signed));
    this.read.add(file);
  }

  /**
   * Verifies all seals and the links between them. With {@link refresh} this covers
   * everything that is signed.
   * @throws `SEAL_…`, `LEDGER_REFUSED`
   */
  verify(): LedgerAudit {
    const { seals, expected } = this.verifySeals();
    return {
      dryRun: this.manifest.dryRun,
      seals,
      missing: Math.max(0, expected - seals),
      statements: this.journal.length,
      head: this.journal.head,
    };
  }
}
