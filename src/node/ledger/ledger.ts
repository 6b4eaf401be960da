/**
 * The break ledger tracks a bank's breaks across epochs and records the work on them: assignments,
 * resolutions that need a proposer and an approver, and promises to fix a record. It is derived
 * entirely from files: the result folders of sealed epochs, and a hash-chained journal of signed statements.
 * In bilateral matching, periods take the place of epochs: see `period-breaks.ts`.
 */

import { createHash, createHmac } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import * as v from 'valibot';
import { type ChainState, genesisChain } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import type { MatchingRules } from '../../data/schema/matching/rules.js';
import type { Approvals } from '../../matching/core/open-items.js';
import { checkPeriodSeal } from '../../matching/core/period/seal.js';
import { checkSeal } from '../../protocol/seal/check-seal.js';
import { readSeal, sealDocument } from '../../protocol/seal/documents.js';
import { chainAfter } from '../../protocol/seal/sealed-epoch.js';
import { compareKeyText } from '../../report/model/break-order.js';
import { failureLine } from '../../report/terminal/failure.js';
import { jsonText } from '../../report/text/formats.js';
import { existsSync, mkdirSync } from '../../system/files.js';
import { readInput, readJson } from '../../system/input.js';
import { createFiles } from '../../system/output.js';
import { randomBytes } from '../../system/random.js';
import { nextTurn, wallTime } from '../../system/time.js';
import type { BreakLedger, LedgerAudit, LedgerOptions, SignFunction } from './contract.js';
import {
  epochFolder,
  epochFolders,
  folderWithSeal,
  parseJsonAs,
  pathsIn,
  readJsonAs,
  sealsFolder,
} from './files.js';
import { type BreakWork, LedgerJournal } from './journal.js';
import { LineHistory } from './line-history.js';
import {
  BREAK_CLASSES,
  type BreakObservation,
  hex32,
  ledgerFiles,
  observationsFolder,
  readObservations,
  sha256Hex,
  type TrackedBreak,
  trackBreaks,
} from './observations.js';
import {
  manualActionOf,
  matchGroupOf,
  obstacleTo,
  PERIOD_BREAKS_FILE,
  periodBreaksShape,
  rowsOf,
  totalsText,
} from './period-breaks.js';
import { judgePromise, type PromiseVerdict, type StoredEpoch } from './promises.js';
import {
  actionShape,
  EFFECTS,
  type Effect,
  expectSigned,
  type JournalAction,
  ledgerError,
  type PromiseStatement,
  promiseShape,
  type SignedStatementText,
  signedShape,
  signStatement,
} from './statements.js';

/**
 * The statuses of a break, in the order in which breaks are listed. `cleared` means that the datasets agree
 * again. In matching, a resolution is `approved` until its effect has taken place, and `matched` is a manual match.
 */
export const STATUSES = ['open', 'proposed', 'approved', 'resolved', 'matched', 'cleared'] as const;

/** Returns whether a break is listed by default. */
export const isCurrent = ({ status }: BreakRow): boolean => status !== 'cleared' && status !== 'matched';

type Proposal = NonNullable<BreakWork['proposal']>;

/** Returns the breaks of a proposal, as its proposer saw them. */
const breaksOf = (proposal: Pick<Proposal, 'break' | 'facts' | 'with'>) => [
  proposal,
  ...(proposal.with ?? []),
];

/**
 * A break as it is listed and exported. It holds no sensitive value, and no digest against which a guess
 * could be tested.
 */
export type BreakRow = ReturnType<Ledger['row']>;

function createJsonFile(path: string, content: object): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o750 });
  createFiles([{ path, text: jsonText(content), mode: 0o640 }]);
}

/**
 * One bank's breaks, computed from its results and its signed statements. There is no other state that could
 * disagree with them.
 */
export class Ledger {
  readonly journal: LedgerJournal;
  readonly epochs = new Map<number, StoredEpoch>();
  /** The last epoch that was read, or −1 before the first. */
  epoch = -1;
  /**
   * The number of breaks in the last result that are not listed, because their keys are hidden from this
   * bank or, in matching, because there are too many.
   */
  unnamed = 0;
  readonly #tracked = new Map<string, TrackedBreak>();
  /** The id of each tracked break, by the digest of its key and field. */
  readonly #ids = new Map<string, string>();
  readonly #promises = new Map<string, PromiseStatement & PromiseVerdict>();
  readonly #read = new Set<string>();
  /** The folders of matching periods, and the digests by which statements name their seals. */
  readonly #periods = new Map<number, { readonly folder: string; readonly root: string }>();
  /** The digests of the proposals that have taken effect. */
  #done: ReadonlySet<string> = new Set();
  #effects: { readonly stamp: string; readonly byBreak: ReadonlyMap<string, Proposal> } | undefined;
  readonly #observations: LineHistory;
  #chain: ChainState | undefined;
  #secret: string | undefined;

  constructor(readonly options: LedgerOptions) {
    this.journal = new LedgerJournal(options.bank, options.suite);
    this.#observations = new LineHistory(observationsFolder(options.results));
  }

  /** The manifest of the next epoch. */
  get manifest(): Manifest {
    return this.options.manifestAt(this.epoch + 1);
  }

  /** The rules of a consortium for bilateral matching, or null if it reconciles a shared table. */
  get rules(): MatchingRules | null {
    const { schema } = this.manifest;
    return schema.matching === undefined ? null : matchingRules(schema);
  }

  /** The word for what {@link epoch} counts. */
  get unit(): 'epoch' | 'period' {
    return this.rules ? 'period' : 'epoch';
  }

  /**
   * Reads new files, yielding to the event loop after each. Statements are verified as they are read, seals
   * only by {@link verify}.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`
   */
  async refresh(): Promise<this> {
    const { results, ledger } = this.options;
    // Statements are listed before the epochs, so that none refers to an epoch that has not been read.
    const entries = pathsIn(join(ledger, 'journal'), /\.json$/);
    const promises = pathsIn(join(ledger, 'promises'), /\.json$/);
    const before = this.epoch;
    if (this.rules) await this.#readNew(epochFolders(results), (folder) => this.#addPeriod(folder));
    else await this.#readNew(this.#epochFolders(), (folder) => this.#addEpoch(Number(basename(folder))));
    await this.#readNew(entries, (file) => {
      const signed = readJsonAs(signedShape, file);
      const action = parseJsonAs(actionShape, signed.text, file);
      this.journal.add(this.#manifestOf(action), action, signed);
    });
    for (const [file, { verdict }] of this.#promises)
      if (this.epoch > before && (verdict === 'pending' || verdict === 'unproven')) this.#read.delete(file);
    await this.#readNew(promises, (file) =>
      this.#promises.set(file, this.#judge(readJsonAs(signedShape, file))),
    );
    return this;
  }

  async #readNew(paths: readonly string[], take: (path: string) => void): Promise<void> {
    for (const path of paths) {
      if (this.#read.has(path)) continue;
      try {
        take(path);
      } catch (error) {
        if (isConcordatError(error, 'LEDGER_REFUSED')) ledgerError(`${path}: ${failureLine(error)}`);
        throw error;
      }
      this.#read.add(path);
      await nextTurn();
    }
  }

  /** Lists the folders of all epochs, including those that were pruned before this ledger read them. */
  #epochFolders(): string[] {
    const { results } = this.options;
    const epochsIn = (folder: string) => epochFolders(folder).map((each) => Number(basename(each)));
    const kept = epochsIn(results);
    const [oldest = Number.POSITIVE_INFINITY] = kept;
    const pruned = oldest > this.epoch + 1 ? epochsIn(sealsFolder(results)) : [];
    return [...pruned.filter((epoch) => epoch < oldest), ...kept].map((epoch) => epochFolder(results, epoch));
  }

  #addEpoch(number: number): void {
    const findFolder = () => folderWithSeal(this.options.results, number);
    const folder = findFolder();
    const json = readJsonAs(v.looseObject({ epoch: v.number() }), join(folder, 'seal.json'));
    const { epoch } = json;
    const manifest = this.options.manifestAt(epoch);
    const seal = readSeal(json, manifest);
    if (epoch <= this.epoch) ledgerError('its seal is out of order');
    this.#ownSecret();
    const observations = readObservations(folder, this.#observations);
    if (observations) {
      const { breaks, unnamed } = observations;
      this.#track(manifest, seal.header, breaks);
      this.unnamed = unnamed;
    }
    const earlier = this.epochs.get(this.epoch)?.seal;
    const chain =
      earlier && equalBytes(earlier.consortiumId, seal.consortiumId) ? this.#chain! : genesisChain(manifest);
    this.epochs.set(epoch, { findFolder, manifest, seal, disclosurePenalties: chain.disclosurePenalties });
    this.#chain = chainAfter(
      { manifest, chain: { ...chain, epoch } },
      { seal },
      this.options.suite.vrf.proofToHash(seal.header.vrfProof),
    );
    this.epoch = epoch;
  }

  #addPeriod(folder: string): void {
    const { period, done, unlisted, breaks } = readJsonAs(
      periodBreaksShape,
      join(folder, PERIOD_BREAKS_FILE),
    );
    if (period <= this.epoch) ledgerError('its period is out of order');
    this.#ownSecret();
    // A period in which no pair of this bank was confirmed may have no seal.
    const sealFile = join(folder, 'seal.json');
    const root = createHash('sha256')
      .update(existsSync(sealFile) ? readInput(sealFile) : '')
      .digest('hex');
    const { manifest } = this;
    this.#track(manifest, { epoch: period, inputs: [...manifest.banks.keys()] }, breaks);
    this.#periods.set(period, { folder, root });
    this.#done = new Set(done);
    this.unnamed = unlisted;
    this.epoch = period;
  }

  #track(
    manifest: Manifest,
    header: Parameters<typeof trackBreaks>[2],
    breaks: readonly BreakObservation[],
  ): void {
    const observed = breaks.map((each) => {
      const { identity } = each.secret;
      if (!this.#ids.has(identity)) this.#ids.set(identity, this.#pseudonym(identity));
      return [this.#ids.get(identity)!, each] as const;
    });
    // Breaks in the oldest folder count as unchanged since epoch 0. A resolution is valid only while its
    // break is unchanged, so it would otherwise lapse when older folders are removed.
    trackBreaks(this.#tracked, manifest, header, observed, this.epoch < 0 ? 0 : header.epoch);
  }

  /** Returns the digest by which a statement names a seal, if that seal is here. */
  #rootOf(epoch: number): string | undefined {
    const seal = this.epochs.get(epoch)?.seal;
    return seal ? toHex(seal.root) : this.#periods.get(epoch)?.root;
  }

  /**
   * Derives a short id from a digest. The id is an HMAC under this ledger's secret, because guesses at record
   * keys and values could be tested against a plain digest.
   */
  #pseudonym(digest: string): string {
    return createHmac('sha256', this.#ownSecret()).update(digest).digest('hex').slice(0, 16);
  }

  #ownSecret(): string {
    if (!this.#secret) {
      const file = join(this.options.ledger, 'secret.json');
      if (!existsSync(file)) {
        if (pathsIn(join(this.options.ledger, 'journal'), /\.json$/).length > 0)
          ledgerError(`${file} is missing, and the ids of the breaks in the journal depend on it`);
        createJsonFile(file, { secret: toHex(randomBytes(32)) });
      }
      this.#secret = readJsonAs(v.object({ secret: hex32 }), file).secret;
    }
    return this.#secret;
  }

  /** Returns the manifest under which a statement was signed: that of the seal it names, or its successor. */
  #manifestOf({ consortium, epoch, root }: JournalAction | PromiseStatement): Manifest {
    if (epoch > this.epoch || (this.#rootOf(epoch) ?? root) !== root)
      ledgerError(`the statement names a seal of ${this.unit} ${epoch} that is not here`);
    return (
      [epoch, epoch + 1]
        .map((each) => this.options.manifestAt(each))
        .find(({ consortiumId }) => toHex(consortiumId) === consortium) ??
      ledgerError('the statement is of another consortium')
    );
  }

  #judge(signed: SignedStatementText): PromiseStatement & PromiseVerdict {
    const { suite, manifestAt } = this.options;
    if (this.rules) ledgerError('bilateral matching has no promises');
    const statement = parseJsonAs(promiseShape, signed.text, 'the promise');
    const manifest = this.#manifestOf(statement);
    expectSigned(suite, manifest.banks[manifest.indexOf(statement.bank)]?.identity, signed, statement.bank);
    if (statement.due <= statement.epoch) ledgerError(`a promise is for an epoch after ${statement.epoch}`);
    return {
      ...statement,
      ...judgePromise(statement, manifestAt(statement.epoch), this.epochs, this.epoch, suite),
    };
  }

  /**
   * Returns the promises about any of these record keys, each given as a digest or an OPRF output. Without
   * arguments, returns all promises.
   */
  promises(...keys: readonly string[]) {
    return [...this.#promises.values()]
      .filter((each) => keys.length === 0 || keys.includes(each.key))
      .map(({ bank, epoch, due, verdict, why }) => ({ bank, made: epoch, due, verdict, why }))
      .sort((a, b) => a.due - b.due);
  }

  #find(id: string): TrackedBreak {
    return this.#tracked.get(id) ?? ledgerError(`there is no break ${id}`);
  }

  /** Returns whether a break has been as the proposer saw it ever since. */
  #isUnchanged(seen: { readonly break: string; readonly facts: string }, epoch: number): boolean {
    const tracked = this.#tracked.get(seen.break);
    return (
      !!tracked && epoch >= tracked.since && this.#pseudonym(tracked.observation.secret.facts) === seen.facts
    );
  }

  /**
   * Returns the proposals with an effect, by the id of each of their breaks. One lapses when any of its breaks changes
   * or is cleared. One that has taken effect remains only as the history of its cleared breaks.
   */
  #effectsByBreak(): ReadonlyMap<string, Proposal> {
    const stamp = `${this.epoch} ${this.journal.head}`;
    if (this.#effects?.stamp === stamp) return this.#effects.byBreak;
    const byBreak = new Map<string, Proposal>();
    for (const { proposal } of this.journal.work.values()) {
      if (!proposal?.effect) continue;
      const all = breaksOf(proposal);
      const isDone = this.#done.has(proposal.digest);
      const fitting = all.filter(
        (each) =>
          this.#isUnchanged(each, proposal.epoch) && (this.#find(each.break).cleared !== null) === isDone,
      );
      if (isDone || fitting.length === all.length)
        for (const each of fitting) byBreak.set(each.break, proposal);
    }
    this.#effects = { stamp, byBreak };
    return byBreak;
  }

  /**
   * Returns one break. A resolution is valid for as long as the break does not change.
   * @throws `LEDGER_REFUSED` if there is no such break
   */
  row(id: string) {
    const {
      observation: { secret, ...shown },
      since,
      keys,
      ...times
    } = this.#find(id);
    const work = this.journal.work.get(id);
    const facts = this.#pseudonym(secret.facts);
    const own = work?.proposal;
    const explanation = own && !own.effect && own.facts === facts && own.epoch >= since ? own : undefined;
    const proposal = this.#effectsByBreak().get(id) ?? explanation;
    let status: (typeof STATUSES)[number] = shown.class === 'manual-match' ? 'matched' : 'open';
    if (proposal) status = 'proposed';
    if (proposal?.approver) status = proposal.effect ? 'approved' : 'resolved';
    if (times.cleared !== null) status = 'cleared';
    return {
      id,
      status,
      ...shown,
      ...times,
      age: (times.cleared ?? this.epoch + 1) - times.first,
      owner: work?.owner ?? null,
      reason: proposal?.reason ?? null,
      effect: proposal?.effect ?? null,
      together: proposal?.effect ? breaksOf(proposal).map((each) => each.break) : [],
      comment: work?.comment ?? null,
      proposer: proposal?.by ?? null,
      approver: proposal?.approver ?? null,
      proposal: proposal?.digest ?? null,
      facts,
      promises: this.promises(...keys),
    };
  }

  /** Returns all breaks. Those that need attention come first, and among them the oldest. */
  breaks(): BreakRow[] {
    return [...this.#tracked.keys()]
      .map((id) => this.row(id))
      .sort(
        (a, b) =>
          STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) ||
          b.age - a.age ||
          BREAK_CLASSES.indexOf(a.class) - BREAK_CLASSES.indexOf(b.class) ||
          compareKeyText(a.key, b.key),
      );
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
      if (!rules || !effect || !approver || this.#done.has(id)) continue;
      const breaks = breaksOf(proposal).map((each) => this.#find(each.break).observation);
      // A journal entry need not have passed through `append`.
      if (obstacleTo(rules, effect, breaks)) continue;
      if (effect === 'write-off') writeOffs.push({ id, rows: rowsOf(breaks).ours });
      else manual.push({ id, ...manualActionOf(rules, this.options.bank, effect, breaks) });
    }
    return { manual, writeOffs };
  }

  /** Returns the effects that can be proposed for a break, and the breaks with which it could be matched. */
  choices(id: string): { effects: Effect[]; partners: BreakRow[] } {
    const { rules } = this;
    const { observation, cleared } = this.#find(id);
    if (!rules || cleared !== null) return { effects: [], partners: [] };
    const group = matchGroupOf(rules, observation);
    const partners = [...this.#tracked]
      .filter(([other, each]) => other !== id && each.cleared === null && !this.#effectsByBreak().has(other))
      .filter(([, each]) => group !== null && matchGroupOf(rules, each.observation) === group)
      .map(([other]) => this.row(other))
      .sort((a, b) => compareKeyText(a.key, b.key));
    const isPossible = (effect: Effect) =>
      !obstacleTo(rules, effect, [observation]) || (effect === 'match' && partners.length > 0);
    return { effects: EFFECTS.filter(isPossible), partners };
  }

  /** Describes the amounts in a resolution with an effect, so that the checker sees any difference. */
  totalsOf({ together }: BreakRow): string | null {
    const { rules } = this;
    if (!rules || together.length === 0) return null;
    return totalsText(
      rules,
      together.map((id) => this.#find(id).observation),
    );
  }

  /** Checks a proposal with an effect against the breaks as they are now. */
  #expectEffect(proposal: Extract<JournalAction, { type: 'propose' }>): void {
    const rules = this.rules ?? ledgerError('only bilateral matching has manual matches and write-offs');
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
      all.map((each) => this.#find(each.break).observation),
    );
    if (obstacle) ledgerError(obstacle);
  }

  /** Returns the members with which every new statement begins. */
  statementHeader() {
    const root = this.#rootOf(this.epoch) ?? ledgerError(`no ${this.unit} is sealed yet`);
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
      if (action.type === 'propose' && (action.effect || action.with)) this.#expectEffect(action);
    }
    const file = join(this.options.ledger, 'journal', `${String(this.journal.length).padStart(8, '0')}.json`);
    this.journal.add(this.#manifestOf(action), action, signed, () => createJsonFile(file, signed));
    this.#read.add(file);
  }

  /**
   * Signs the bank's promise that its record was wrong and will be fixed by epoch `due`.
   * @returns the promise's file, to be sent to the other banks
   */
  promise(id: string, due: number, sign: SignFunction): string {
    if (this.rules) ledgerError('bilateral matching has no promises');
    const { observation, last } = this.#find(id);
    const side = observation.sides.find(({ banks }) => banks.includes(this.options.bank));
    if (last !== this.epoch || !side || side.holds === 'agreed')
      ledgerError('this bank did not differ there in the last epoch');
    const { key, own } = observation.secret;
    return this.adopt(
      signStatement({ type: 'promise', ...this.statementHeader(), key, wrong: own, due }, sign),
    );
  }

  /**
   * Verifies and stores any bank's promise.
   * @returns the file of the copy
   * @throws `LEDGER_REFUSED`
   */
  adopt(signed: SignedStatementText): string {
    const judged = this.#judge(signed);
    const file = join(this.options.ledger, 'promises', `${sha256Hex(signed.text).slice(0, 32)}.json`);
    if (!existsSync(file)) createJsonFile(file, signed);
    this.#promises.set(file, judged);
    return file;
  }

  /**
   * Verifies all seals and the links between them. With {@link refresh} this covers
   * everything that is signed.
   * @throws `SEAL_…`, `LEDGER_REFUSED`
   */
  verify(): LedgerAudit {
    const { suite } = this.options;
    let next: string | undefined;
    for (const [epoch, { manifest, seal }] of this.epochs) {
      const checked = checkSeal(manifest, seal, suite);
      if (this.epochs.has(epoch - 1) && checked.parent !== next)
        ledgerError(`epoch ${epoch} does not follow the one before`);
      next = checked.next;
    }
    let seals = this.epochs.size;
    for (const [period, { folder }] of this.#periods) {
      const file = join(folder, 'seal.json');
      if (!existsSync(file)) continue;
      if (checkPeriodSeal(this.manifest, readJson(file), suite).period !== period)
        ledgerError(`${file} is the seal of another period`);
      seals++;
    }
    return {
      dryRun: this.manifest.dryRun,
      seals,
      // Epochs are numbered from 0, and periods from 1.
      missing: Math.max(0, this.epoch + (this.rules ? 0 : 1) - seals),
      statements: this.journal.length,
      head: this.journal.head,
      promises: this.promises(),
    };
  }
}

/**
 * Opens a bank's break ledger in the folders that `concordat node` and `concordat breaks` use. The folders
 * need not exist yet. Statements are verified as they are read, seals only by {@link BreakLedger.verify}.
 * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 * @category Break ledger
 * @experimental
 */
export async function openLedger(options: LedgerOptions): Promise<BreakLedger> {
  const ledger = await new Ledger(options).refresh();
  return {
    get epoch() {
      return ledger.epoch;
    },
    filesOf(sealed) {
      const manifest = options.manifestAt(sealed.epoch);
      return ledgerFiles(manifest, options.bank, sealed).set(
        'seal.json',
        jsonText(sealDocument(manifest, sealed.seal)),
      );
    },
    refresh: async () => void (await ledger.refresh()),
    breaks: () => ledger.breaks(),
    setPolicy: (people, sign) => ledger.act({ type: 'policy', people }, sign),
    act: (act, sign) => ledger.act({ ...act }, sign),
    promise: (id, due, sign) => ledger.promise(id, due, sign),
    adopt: (text) => ledger.adopt(parseJsonAs(signedShape, text, 'the promise')),
    promises: () => ledger.promises(),
    verify: () => ledger.verify(),
  };
}
