/**
 * The break ledger tracks a bank's breaks across epochs and records the work on them: assignments,
 * and resolutions that need a proposer and an approver. It is derived
 * entirely from files: the result folders of sealed epochs, and a hash-chained journal of signed statements.
 */

import { createHmac } from 'node:crypto';
import { dirname, join } from 'node:path';
import * as v from 'valibot';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { getOrInsert } from '../../data/maps.js';
import { isConcordatError } from '../../errors/error.js';
import { keptSeals, missedDaysFile, observedEpochs, ResultIndex } from '../../node/results/index.js';
import { LineStore } from '../../node/storage/line-store.js';
import { hex32 } from '../../node/storage/shapes.js';
import { checkSeal, resultRootOf, type Seal } from '../../protocol/model/seal/seal.js';
import { compareKeyText, URGENCY } from '../../report/model/break-order.js';
import { failureLine } from '../../report/terminal/failure.js';
import { existsSync } from '../../system/files.js';
import { pathsIn } from '../../system/input.js';
import {
  IMPLIED_VERSION,
  jsonText,
  parseJsonAs,
  readChecksummed,
  readJsonAs,
  withChecksum,
} from '../../system/json-file.js';
import { createFiles, DATA_FILE, makeDirectory } from '../../system/output.js';
import { randomBytes } from '../../system/random.js';
import { monotonicTime, nextTurn, wallTime } from '../../system/time.js';
import type { LedgerAudit, LedgerBreak, LedgerOptions, SignFunction } from './contract.js';
import { type BreakWork, LedgerJournal, type PersonalAction } from './journal.js';
import {
  gapsOf,
  type MissedCause,
  type MissedEntry,
  type MissedRange,
  missedDays,
  missedEpochs,
  missedEpochsDigest,
} from './missed-epochs.js';
import { type BreakRecords, type Observations, readObservations } from './observations.js';
import {
  actionShape,
  type JournalAction,
  type SignedStatementText,
  signedShape,
  signStatement,
  throwLedgerError,
} from './statements.js';
import { debtorsOf, proposedFormsOf, type TrackedBreak, trackBreaks } from './tracking.js';

/** The time after which reading pauses for the node's other work. */
const TURN_MS = 10;

/**
 * The statuses of a break, in the order in which breaks are listed. {@link LedgerBreak.status} explains them.
 */
export const STATUSES = ['open', 'lapsed', 'proposed', 'resolved', 'cleared', 'superseded'] as const;

/**
 * A break as it is listed and exported. It holds no sensitive value, and no digest against which a guess
 * could be tested.
 */
export type BreakRow = ReturnType<Ledger['row']>;

/** Returns whether a break is on the bank's working list, and two people have not resolved it. */
export const isOutstanding = ({ isCurrent, status }: BreakRow): boolean => isCurrent && status !== 'resolved';

/**
 * The file that an auditor's copy has instead of the ledger's secret. It has the ids of missed epochs and
 * days. The digests of all other entries are already keyed there.
 */
export const MISSED_IDS_FILE = 'missed-ids.json';

const missedIdsShape = v.object({ version: v.literal(1), ids: v.record(hex32, v.string()) });

/** The number of hexadecimal digits of an id. */
const ID_LENGTH = 16;

/** Creates a file of the ledger. It never replaces one. */
function createJsonFile(path: string, content: object, finish = (text: string) => text): void {
  makeDirectory(dirname(path));
  createFiles([{ path, text: finish(jsonText(content)), mode: DATA_FILE }]);
}

/**
 * Creates the secret from which a ledger derives the ids of its breaks, unless it exists. Returns the path of
 * its file.
 * @throws `LEDGER_REFUSED` if the journal depends on a secret that is lost; `INPUT_UNREADABLE`,
 * `OUTPUT_FAILED`
 */
export function createLedgerSecret(ledger: string): string {
  const file = join(ledger, 'secret.json');
  if (existsSync(file)) return file;
  if (pathsIn(join(ledger, 'journal'), /\.json$/).length > 0) {
    throwLedgerError(`${file} is missing, and the journal’s ids depend on it. Restore it from a backup`);
  }
  createJsonFile(file, { secret: toHex(randomBytes(32)) }, withChecksum);
  return file;
}

/**
 * One bank's breaks, computed from its results and its signed statements. There is no other state that could
 * disagree with them.
 */
export class Ledger {
  readonly journal: LedgerJournal;
  /** The last epoch that was read, or −1 before the first. */
  epoch = -1;
  /** The observations of the last result. */
  latest: Observations = { version: 1, unnamed: 0, breaks: [] };
  /** The ids of the breaks that the last result has, or that wait for a comparison. */
  #ongoing = new Set<string>();
  readonly #tracked = new Map<string, TrackedBreak>();
  /** The id of each tracked break, by the digest of its key and field. */
  readonly #ids = new Map<string, string>();
  /** The ids of the entries for missed days that have not been cleared. */
  readonly #missedDayIds = new Set<string>();
  /** The epochs whose breaks this bank lacks, in ascending order. */
  readonly #missedRanges: MissedRange[] = [];
  /** The last epoch and statement for which the missed epochs were joined into entries. */
  #joinedAt = '';
  /**
   * The ranges of epochs without a folder that recoveries have skipped. They do not count towards the age of
   * a break.
   */
  readonly #skipped: { readonly first: number; last: number }[] = [];
  readonly #read = new Set<string | number>();
  readonly #epochs = new Map<number, { readonly manifest: Manifest; readonly seal: Seal }>();
  /**
   * The seals that were fetched after later ones. They are only verified, because statements may refer to the
   * entry that lists their epochs as missing.
   */
  readonly #lateEpochs = new Map<number, { readonly manifest: Manifest; readonly seal: Seal }>();
  readonly #observations: LineStore;
  #secret: string | undefined;
  /** The content of {@link MISSED_IDS_FILE}, if this is an auditor's copy. */
  #copiedIds: Readonly<Record<string, string>> | undefined;

  /**
   * @param use a ledger that is only for counting keeps no seals, and of the breaks that nodes no longer
   * follow only those that this bank must resolve. Its memory therefore does not grow with the number of epochs. A
   * forgotten break that comes back is new to it.
   */
  constructor(
    readonly options: LedgerOptions,
    private readonly use = { isForCounting: false },
  ) {
    this.journal = new LedgerJournal(options.bank, options.suite);
    this.#observations = new LineStore(observedEpochs.storeFolder(options.results));
  }

  /** The manifest of the next epoch. */
  get manifest(): Manifest {
    return this.options.manifestAt(this.epoch + 1);
  }

  /**
   * Reads new files, and lets links and timers have a turn now and then. Statements are verified as they are
   * read, seals only by {@link verify}.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`
   */
  async refresh(): Promise<this> {
    const { ledger } = this.options;
    const copied = join(ledger, MISSED_IDS_FILE);
    if (existsSync(copied)) this.#copiedIds = readChecksummed(missedIdsShape, copied).ids;
    // Statements are listed before the epochs, so that none refers to an epoch that has not been read.
    const entries = pathsIn(join(ledger, 'journal'), /\.json$/);
    await this.#readResults();
    await this.#readNew(entries, (file) => {
      const signed = readJsonAs(v.strictObject({ ...IMPLIED_VERSION, ...signedShape.entries }), file);
      const action = parseJsonAs(actionShape, signed.text, file);
      this.journal.add(this.#manifestOf(action), action, signed);
    });
    this.#joinMissedEpochs();
    return this;
  }

  async #readResults(): Promise<void> {
    try {
      const pathOf = (epoch: number): string => dirname(keptSeals.fileOf(this.options.results, epoch));
      await this.#readNew(this.#listEpochs(), (epoch) => this.#addEpoch(epoch), pathOf);
    } finally {
      this.#observations.close();
    }
  }

  /** Lists all unread epochs at least, including those that were pruned in the meantime. */
  #listEpochs(): number[] {
    const { results, index } = this.options;
    const kept = index?.allFrom(this.epoch) ?? new ResultIndex(results).allFrom(0);
    const unread = kept.filter((epoch) => epoch > this.epoch);
    // The folder of kept seals grows without limit, so it is listed only if an epoch may be there alone.
    const hasGap = kept.length === 0 || unread.some((epoch, i) => epoch !== this.epoch + 1 + i);
    return hasGap ? keptSeals.epochs(results) : kept;
  }

  #addEpoch(epoch: number): void {
    const { results } = this.options;
    const manifest = this.options.manifestAt(epoch);
    const seal = keptSeals.readFile(keptSeals.fileOf(results, epoch), null, manifest, (_, read) => read());
    if (seal.header.epoch !== epoch) {
      throwLedgerError(
        `its seal belongs to epoch ${seal.header.epoch}. Stop the node, and restore this folder`,
      );
    }
    if (observedEpochs.isSealLate(results, epoch)) {
      if (!this.use.isForCounting) this.#lateEpochs.set(epoch, { manifest, seal });
      return;
    }
    if (epoch <= this.epoch) {
      throwLedgerError('its seal is out of order. Stop the node, and restore this folder');
    }
    if (!this.#copiedIds) this.#ownSecret();
    const folder = observedEpochs.folderOf(results, epoch);
    const observations = folder === null ? null : readObservations(folder, this.#observations);
    const days = missedDaysFile.read(results, epoch);
    this.#trackMissingFolders(epoch);
    if (days) {
      const entry = missedDays(this.options.bank, epoch, days);
      const id = this.#pseudonym(entry.observation.secret.identity);
      this.#addMissed(id, entry, { first: epoch, last: epoch, cleared: null });
      this.#missedDayIds.add(id);
    }
    if (observations) this.#track(epoch, observations);
    const own = manifest.indexOf(this.options.bank);
    if (own >= 0) {
      if (!seal.header.inputs.includes(own)) this.#trackMissed(epoch, epoch, '(left out)');
      else if (!observations) this.#trackMissed(epoch, epoch, '(no result)');
      else if (this.options.masterTable) this.#clearMissed(epoch);
    }
    if (!this.use.isForCounting) this.#epochs.set(epoch, { manifest, seal });
    this.epoch = epoch;
  }

  /** Returns the digest by which a statement names a seal, if that seal is here. */
  #rootOf(epoch: number): string | undefined {
    const seal = this.#epochs.get(epoch)?.seal;
    return seal && toHex(resultRootOf(seal));
  }

  /** Takes each file or epoch that has not been read before. */
  async #readNew<Item extends string | number>(
    items: readonly Item[],
    take: (item: Item) => void,
    pathOf: (item: Item) => string = String,
  ): Promise<void> {
    let resumedAt = monotonicTime();
    for (const item of items) {
      if (this.#read.has(item)) continue;
      try {
        take(item);
      } catch (error) {
        if (isConcordatError(error, 'LEDGER_REFUSED')) {
          throwLedgerError(`${pathOf(item)}: ${failureLine(error)}`);
        }
        throw error;
      }
      this.#read.add(item);
      if (monotonicTime() - resumedAt < TURN_MS) continue;
      await nextTurn();
      resumedAt = monotonicTime();
    }
  }

  #track(epoch: number, observations: Observations): void {
    if (this.use.isForCounting) this.#forgetAllBut(observations);
    this.latest = observations;
    const observed = observations.breaks.map((each) => {
      const { identity } = each.secret;
      return [getOrInsert(this.#ids, identity, () => this.#pseudonym(identity)), each] as const;
    });
    // Breaks in the oldest folder count as unchanged since epoch 0. A resolution is valid only while its
    // break is unchanged, so it would otherwise be void when older folders are removed.
    const since = this.epoch < 0 ? 0 : epoch;
    this.#ongoing = trackBreaks(this.#tracked, epoch, observed, since, this.options.masterTable);
  }

  /**
   * Forgets the breaks of the last result that the next one no longer follows, or keeps only what a count
   * needs.
   */
  #forgetAllBut(next: Observations): void {
    const followed = new Set(next.breaks.map(({ secret }) => secret.identity));
    for (const {
      secret: { identity },
    } of this.latest.breaks) {
      if (followed.has(identity)) continue;
      const id = this.#ids.get(identity)!;
      this.#ids.delete(identity);
      const tracked = this.#tracked.get(id)!;
      const { observation, cleared, otherForms } = tracked;
      const isOwed = cleared === null && debtorsOf(tracked).includes(this.options.bank);
      const secret = { identity: '', key: '', facts: observation.secret.facts };
      const sides = otherForms.size > 0 ? observation.sides : [];
      const counted = { ...observation, secret, key: '', sides, records: undefined };
      // The other forms of a break take their age from it, and its sides decide which form is listed.
      if (!isOwed && otherForms.size === 0) this.#tracked.delete(id);
      else this.#tracked.set(id, { ...tracked, observation: counted });
    }
  }

  /**
   * Notes the epochs before `next` that have no folder. Consecutive ones share a range, because there may be
   * any number.
   */
  #trackMissingFolders(next: number): void {
    const { bank, manifestAt, isSkipped = () => false } = this.options;
    const isMemberIn = (epoch: number) => manifestAt(epoch).indexOf(bank) >= 0;
    let first = this.epoch + 1;
    // A bank that has just joined need not go through all earlier epochs.
    if (first === next || !(isMemberIn(first) || isMemberIn(next - 1))) return;
    for (let epoch = first; epoch <= next; epoch++) {
      if (epoch < next && !isSkipped(epoch) && isMemberIn(epoch)) continue;
      if (epoch < next && isSkipped(epoch)) this.#addToSkipped(epoch);
      if (first < epoch) this.#trackMissed(first, epoch - 1, '(no result)');
      first = epoch + 1;
    }
  }

  #addToSkipped(epoch: number): void {
    const gap = this.#skipped.at(-1);
    if (gap && epoch <= gap.last + 1) gap.last = epoch;
    else this.#skipped.push({ first: epoch, last: epoch });
  }

  /** Counts the epochs from `first` to just before `end`, without those that a recovery skipped. */
  #epochsBetween(first: number, end: number): number {
    const within = this.#skipped.filter((gap) => gap.first > first && gap.last < end);
    return within.reduce((count, gap) => count - (gap.last - gap.first + 1), end - first);
  }

  #trackMissed(first: number, last: number, cause: MissedCause): void {
    const id = this.#pseudonym(missedEpochsDigest(first, last));
    this.#missedRanges.push({ first, last, cause, id, cleared: null });
  }

  /** Lists each gap as one entry. Where a gap ends depends on the journal, as well as on the epochs. */
  #joinMissedEpochs(): void {
    const stamp = `${this.epoch} ${this.journal.head}`;
    if (stamp === this.#joinedAt) return;
    this.#joinedAt = stamp;
    for (const { id } of this.#missedRanges) this.#tracked.delete(id);
    for (const gap of gapsOf(this.#missedRanges, this.journal.work, (digest) => this.#pseudonym(digest))) {
      const { id, first, cleared } = gap[0]!;
      this.#addMissed(id, missedEpochs(this.options.bank, gap), { first, last: gap.at(-1)!.last, cleared });
    }
  }

  #addMissed(id: string, entry: MissedEntry, epochs: Pick<TrackedBreak, 'first' | 'last' | 'cleared'>): void {
    this.#tracked.set(id, {
      ...entry,
      ...epochs,
      since: epochs.last,
      returns: 0,
      overdue: [],
      otherForms: new Set(),
      isAboutValues: false,
      supersededBy: [],
    });
  }

  /**
   * Clears the missed epochs and days of a master table, because this epoch has compared all their rows that
   * still exist.
   */
  #clearMissed(epoch: number): void {
    for (const id of this.#missedDayIds) this.#tracked.set(id, { ...this.#tracked.get(id)!, cleared: epoch });
    this.#missedDayIds.clear();
    for (const range of this.#missedRanges) range.cleared ??= epoch;
  }

  /**
   * Derives a short id from a digest. The id is an HMAC under this ledger's secret, because guesses at record
   * keys and values could be tested against a plain digest.
   */
  #pseudonym(digest: string): string {
    return this.#copiedIds?.[digest] ?? this.keyedDigest(digest).slice(0, ID_LENGTH);
  }

  /**
   * Returns the HMAC of an observation's digest, with which its id begins. An auditor's copy stores these.
   */
  keyedDigest(digest: string): string {
    return this.#copiedIds ? digest : createHmac('sha256', this.#ownSecret()).update(digest).digest('hex');
  }

  /** Returns the ids and the facts of the entries for missed epochs or days, by their digests. */
  missedEntryIds(): Record<string, string> {
    const digests = [...this.#tracked.values()].flatMap(({ advice, observation: { secret } }) =>
      advice === undefined ? [] : [secret.identity, secret.facts],
    );
    return Object.fromEntries(digests.map((digest) => [digest, this.#pseudonym(digest)]));
  }

  #ownSecret(): string {
    if (!this.#secret) {
      const file = createLedgerSecret(this.options.ledger);
      this.#secret = readChecksummed(v.object({ ...IMPLIED_VERSION, secret: hex32 }), file).secret;
    }
    return this.#secret;
  }

  /** Returns the manifest under which a statement was signed. */
  #manifestOf({ consortium, epoch, root }: JournalAction): Manifest {
    const seal = this.#epochs.get(epoch)?.seal;
    // A statement names the sealed root if it was signed before a late certificate replaced that seal.
    const isOfOtherSeal = seal && root !== this.#rootOf(epoch) && root !== toHex(seal.root);
    if (epoch > this.epoch || isOfOtherSeal) {
      throwLedgerError(`the statement names a seal of epoch ${epoch} that is not here. Restore that epoch`);
    }
    // Between a seal and the next, either its own manifest or the successor is in force.
    const manifests = [epoch, epoch + 1].map((each) => this.options.manifestAt(each));
    return (
      manifests.find(({ consortiumId }) => toHex(consortiumId) === consortium) ??
      throwLedgerError('the statement is of another consortium')
    );
  }

  /**
   * Returns one break.
   * @throws `LEDGER_REFUSED` if there is no such break
   */
  row(id: string) {
    const { observation, last, returns, cleared, otherForms, advice } = this.#trackedBreak(id);
    const { secret, owing, owed, hadRecord, late, fate, endedIn, records, ...shown } = observation;
    const work = this.journal.work.get(id);
    const forms = [id, ...otherForms];
    const first = Math.min(...forms.map((each) => this.#tracked.get(each)!.first));
    const [assignment] = forms
      .flatMap((each) => this.journal.work.get(each) ?? [])
      .sort((a, b) => (b.assignedAt ?? -1) - (a.assignedAt ?? -1));
    const facts = this.#pseudonym(secret.facts);
    const proposal = this.#proposalOn(id);
    const isSuperseded = this.#isSuperseded(id);
    const isOngoing = this.#ongoing.has(id);
    const isTakenUp = Boolean(assignment?.owner ?? proposal);
    const awaitsResolution = (this.isOwn(id) || isTakenUp) && !proposal?.approver;
    let status: LedgerBreak['status'] = isOngoing ? 'open' : 'lapsed';
    if (proposal) status = 'proposed';
    if (cleared !== null) status = 'cleared';
    if (isSuperseded) status = 'superseded';
    if (proposal?.approver && cleared === null) status = 'resolved';
    return {
      id,
      status,
      isCurrent: cleared === null && !isSuperseded && (isOngoing || awaitsResolution),
      ...shown,
      advice: advice ?? null,
      first,
      last,
      returns,
      cleared,
      age: this.#epochsBetween(first, cleared ?? this.epoch + 1),
      owner: assignment?.owner ?? null,
      reason: proposal?.reason ?? null,
      comment: work?.comment ?? null,
      proposer: proposal?.by ?? null,
      approver: proposal?.approver ?? null,
      proposal: proposal?.digest ?? null,
      facts,
    };
  }

  /** Returns the proposed or approved resolution of a break. It is valid for as long as the break does not change. */
  #proposalOn(id: string): BreakWork['proposal'] {
    const proposal = this.journal.work.get(id)?.proposal;
    if (!proposal) return undefined;
    const { observation, since } = this.#tracked.get(id)!;
    const isUnchanged =
      proposal.facts === this.#pseudonym(observation.secret.facts) && proposal.epoch >= since;
    return isUnchanged ? proposal : undefined;
  }

  /** Returns the ids of the earlier forms that are listed in place of a break, until their proposals are decided. */
  proposedFormsOf(id: string): string[] {
    if (this.#proposalOn(id)) return [];
    return proposedFormsOf(id, this.#tracked, (form) => {
      const proposal = this.#proposalOn(form);
      return proposal !== undefined && !proposal.approver;
    });
  }

  /** Returns whether other forms are listed in place of a break. */
  #isSuperseded(id: string): boolean {
    const { otherForms, supersededBy } = this.#tracked.get(id)!;
    if (otherForms.size === 0) return false;
    if (supersededBy.length === 0) return this.proposedFormsOf(id).length > 0;
    return !supersededBy.some((later) => this.proposedFormsOf(later).includes(id));
  }

  /**
   * Returns whether this bank owes a correction for a break.
   * @throws `LEDGER_REFUSED` if there is no such break
   */
  isOwn(id: string): boolean {
    return debtorsOf(this.#trackedBreak(id)).includes(this.options.bank);
  }

  /**
   * Returns the records of a break about a whole record, if the ledger has them.
   * @throws `LEDGER_REFUSED` if there is no such break
   */
  recordsOf(id: string): BreakRecords | undefined {
    return this.#trackedBreak(id).observation.records;
  }

  /**
   * Returns the signed actions on the superseded forms of a break.
   * @throws `LEDGER_REFUSED` if there is no such break
   */
  actionsOnEarlierForms(id: string): PersonalAction[] {
    const { otherForms } = this.#trackedBreak(id);
    return [...otherForms]
      .filter((form) => this.#isSuperseded(form))
      .flatMap((form) => this.journal.work.get(form)?.actions ?? []);
  }

  #trackedBreak(id: string): TrackedBreak {
    const tracked = this.#tracked.get(id);
    if (tracked) return tracked;
    const { partition } = this.manifest.schema;
    const where = partition ? ` in partition ${partition.index}: use the partition that lists it` : '';
    return throwLedgerError(`there is no break ${id}${where}`);
  }

  /** Returns the ids of all breaks, in all their forms. */
  ids(): string[] {
    return [...this.#tracked.keys()];
  }

  /**
   * Returns all breaks. Those that need attention come first, and among them the oldest. A superseded form is
   * left out, unless somebody has signed an action on it.
   */
  breaks(): BreakRow[] {
    return this.ids()
      .filter((id) => !this.#isSuperseded(id) || this.journal.work.has(id))
      .map((id) => this.row(id))
      .sort(
        (a, b) =>
          STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) ||
          b.age - a.age ||
          URGENCY.indexOf(a.class) - URGENCY.indexOf(b.class) ||
          compareKeyText(a.key, b.key),
      );
  }

  /** Returns the members with which every new statement begins. */
  statementHeader() {
    const root = this.#rootOf(this.epoch) ?? throwLedgerError('no epoch is sealed yet');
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
      readonly [member: string]: unknown;
    },
    sign: SignFunction,
  ): void {
    const row = body.break === undefined ? null : this.row(body.break);
    const proposal =
      body.type === 'approve'
        ? (row?.proposal ?? throwLedgerError('no proposal waits for approval'))
        : undefined;
    const about = row && { facts: row.facts, comment: '', proposal };
    this.append(
      signStatement({ ...this.statementHeader(), previous: this.journal.head, ...about, ...body }, sign),
    );
  }

  /**
   * Verifies a signed statement and appends it. An entry's file is never replaced, so of two concurrent
   * writers one fails.
   * @throws `LEDGER_REFUSED`, `OUTPUT_FAILED`
   */
  append(signed: SignedStatementText): void {
    const action = parseJsonAs(actionShape, signed.text, 'the statement');
    if (action.epoch !== this.epoch || action.consortium !== toHex(this.manifest.consortiumId)) {
      throwLedgerError('the statement is not of the last epoch. Repeat the action');
    }
    if (action.type !== 'policy') {
      const row = this.row(action.break);
      if (row.facts !== action.facts || (action.type === 'approve' && row.proposal !== action.proposal)) {
        throwLedgerError('the break has changed meanwhile: look at it again');
      }
      if (action.type === 'propose' && row.approver) {
        throwLedgerError('the break is resolved: reopen it first');
      }
    }
    const file = join(this.options.ledger, 'journal', `${String(this.journal.length).padStart(8, '0')}.json`);
    this.journal.add(this.#manifestOf(action), action, signed, () => createJsonFile(file, signed));
    this.#read.add(file);
    this.#joinMissedEpochs();
  }

  /**
   * Verifies all seals and the links between them. With {@link refresh} this covers
   * everything that is signed.
   * @throws `SEAL_…`, `LEDGER_REFUSED`
   */
  verify(): LedgerAudit {
    const { suite, isSkipped = () => false } = this.options;
    const parents = new Map<number, string>();
    const epochs = new Map([...this.#epochs, ...this.#lateEpochs].sort(([a], [b]) => a - b));
    for (const [epoch, { manifest, seal }] of epochs) {
      const { parent, next } = checkSeal(manifest, seal, suite);
      if (parents.has(epoch) && parents.get(epoch) !== parent) {
        throwLedgerError(
          `epoch ${epoch} does not follow the one before. Compare both seals with another bank’s`,
        );
      }
      if (isSkipped(epoch)) continue;
      // The first seal after a recovery follows this one too. Retired keys could otherwise replace all seals
      // before the gap.
      let resumed = epoch + 1;
      while (resumed <= this.epoch && isSkipped(resumed)) resumed++;
      parents.set(epoch + 1, next);
      parents.set(resumed, next);
    }
    let expected = 0;
    for (let epoch = 0; epoch <= this.epoch; epoch++) {
      if (epochs.has(epoch) || !isSkipped(epoch)) expected++;
    }
    const seals = epochs.size;
    return {
      dryRun: this.manifest.dryRun,
      seals,
      missing: Math.max(0, expected - seals),
      missed: this.#missedRanges.reduce((count, { first, last }) => count + last - first + 1, 0),
      statements: this.journal.length,
      head: this.journal.head,
    };
  }
}
