import { createHmac, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import * as v from 'valibot';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { type ChainState, genesisChain } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { readSeal } from '../../protocol/seal/documents.js';
import { checkSeal } from '../../protocol/seal/seal.js';
import { chainAfter } from '../../protocol/seal/sealed-epoch.js';
import { jsonText } from '../../report/artifacts.js';
import { compareKeyText, URGENCY } from '../../report/breaks-csv.js';
import { failureLine } from '../../report/terminal/failure.js';
import { writeNewFiles } from '../../system/output.js';
import type { LedgerOptions, SignFunction } from './contract.js';
import { epochFolders, parseJsonAs, pathsIn, readJsonAs } from './files.js';
import { type TrackedBreak, trackBreaks } from './following.js';
import { LedgerJournal } from './journal.js';
import { hex32, observationsShape, sha256Hex } from './observations.js';
import { OverrideSetStore } from './override-sets.js';
import { judgePromise, type PromiseVerdict, type StoredEpoch } from './promises.js';
import {
  actionShape,
  expectSigned,
  type JournalAction,
  ledgerError,
  type PromiseStatement,
  promiseShape,
  type SignedStatementText,
  signedShape,
  signStatement,
} from './statements.js';

/** In the order in which they are listed. `cleared`: the books agree again. */
export const STATUSES = ['open', 'proposed', 'overridden', 'resolved', 'cleared'] as const;

/** A break as it is listed and exported: nothing in it is sensitive, or a test of guesses. */
export type BreakRow = ReturnType<Ledger['row']>;

function createJsonFile(path: string, content: object): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o750 });
  writeNewFiles([{ path, text: jsonText(content), mode: 0o640 }]);
}

/** One bank's breaks, computed from its results and its signed statements: there is no state besides that could disagree. */
export class Ledger {
  readonly journal: LedgerJournal;
  readonly epochs = new Map<number, StoredEpoch>();
  /** The last epoch that is here; −1 before the first. */
  epoch = -1;
  /** Breaks of the last result whose keys this bank may not know. */
  unnamed = 0;
  readonly #tracked = new Map<string, TrackedBreak>();
  readonly #promises = new Map<string, PromiseStatement & PromiseVerdict>();
  readonly #read = new Set<string>();
  #chain: ChainState | undefined;
  #secret: string | undefined;

  constructor(readonly options: LedgerOptions) {
    this.journal = new LedgerJournal(options.bank, options.suite);
  }

  /** The manifest of the next epoch. */
  get manifest(): Manifest {
    return this.options.manifestAt(this.epoch + 1);
  }

  get overrideSets(): OverrideSetStore {
    return new OverrideSetStore(this.options, this.manifest, this.options.suite);
  }

  /**
   * Reads what is new, and lets a node work between two files. Statements are verified as they are read, seals by {@link verify}.
   * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`
   */
  async refresh(): Promise<this> {
    const { results, ledger } = this.options;
    // Listed first: no statement is of an epoch that is not read.
    const [entries, promises] = ['journal', 'promises'].map((name) => pathsIn(join(ledger, name), /\.json$/));
    const before = this.epoch;
    await this.#readNew(epochFolders(results), (folder) => this.#addEpoch(folder));
    await this.#readNew(entries!, (file) => {
      const signed = readJsonAs(signedShape, file);
      const act = parseJsonAs(actionShape, signed.text, file);
      this.journal.add(this.#manifestOf(act), act, signed);
    });
    for (const [file, { verdict }] of this.#promises)
      if (this.epoch > before && (verdict === 'pending' || verdict === 'unproven')) this.#read.delete(file);
    await this.#readNew(promises!, (file) =>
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
      await setImmediate();
    }
  }

  #addEpoch(folder: string): void {
    const json = readJsonAs(v.looseObject({ epoch: v.number() }), join(folder, 'seal.json'));
    const { epoch } = json;
    const manifest = this.options.manifestAt(epoch);
    const seal = readSeal(json, manifest);
    if (epoch <= this.epoch) ledgerError('its seal is out of order');
    this.#ownSecret();
    const file = join(folder, 'sightings.json');
    if (existsSync(file)) {
      const { breaks, unnamed } = readJsonAs(observationsShape, file);
      const observed = breaks.map(
        (observation) => [this.#pseudonym(observation.secret.identity), observation] as const,
      );
      // Where older folders were moved away, what was resolved in their time stays so.
      trackBreaks(this.#tracked, manifest, seal.header, observed, this.epoch < 0 ? 0 : epoch);
      this.unnamed = unnamed;
    }
    const earlier = this.epochs.get(this.epoch)?.seal;
    const chain =
      earlier && equalBytes(earlier.consortiumId, seal.consortiumId) ? this.#chain! : genesisChain(manifest);
    this.epochs.set(epoch, { folder, manifest, seal, disclosureDebt: chain.disclosureDebt });
    this.#chain = chainAfter(
      { ...chain, epoch },
      { seal },
      this.options.suite.vrf.proofToHash(seal.header.vrfProof),
    );
    this.epoch = epoch;
  }

  /** Under a secret of this ledger, since keys and values can be guessed. */
  #pseudonym(digest: string): string {
    return createHmac('sha256', this.#ownSecret()).update(digest).digest('hex').slice(0, 16);
  }

  #ownSecret(): string {
    if (!this.#secret) {
      const file = join(this.options.ledger, 'secret.json');
      if (!existsSync(file)) {
        if (pathsIn(join(this.options.ledger, 'journal'), /\.json$/).length > 0)
          ledgerError(`${file} is missing: the journal names its breaks under it`);
        createJsonFile(file, { secret: toHex(randomBytes(32)) });
      }
      this.#secret = readJsonAs(v.object({ secret: hex32 }), file).secret;
    }
    return this.#secret;
  }

  /** A statement is signed under the manifest of the last seal, or its successor. */
  #manifestOf({ consortium, epoch, root }: JournalAction | PromiseStatement): Manifest {
    const seal = this.epochs.get(epoch)?.seal;
    if (epoch > this.epoch || (seal && toHex(seal.root) !== root))
      ledgerError(`the statement names a seal of epoch ${epoch} that is not here`);
    return (
      [epoch, epoch + 1]
        .map((each) => this.options.manifestAt(each))
        .find(({ consortiumId }) => toHex(consortiumId) === consortium) ??
      ledgerError('the statement is of another consortium')
    );
  }

  #judge(signed: SignedStatementText): PromiseStatement & PromiseVerdict {
    const { suite, manifestAt } = this.options;
    const statement = parseJsonAs(promiseShape, signed.text, 'the promise');
    const manifest = this.#manifestOf(statement);
    expectSigned(suite, manifest.banks[manifest.indexOf(statement.bank)]?.identity, signed, statement.bank);
    if (statement.due <= statement.epoch) ledgerError(`a promise is for an epoch after ${statement.epoch}`);
    return {
      ...statement,
      ...judgePromise(statement, manifestAt(statement.epoch), this.epochs, this.epoch, suite),
    };
  }

  /** All promises, or those about a key that has gone by these digests or tags. */
  promises(...keys: readonly string[]) {
    return [...this.#promises.values()]
      .filter((each) => keys.length === 0 || keys.includes(each.key))
      .map(({ bank, epoch, due, verdict, why }) => ({ bank, made: epoch, due, verdict, why }))
      .sort((a, b) => a.due - b.due);
  }

  #find(id: string): TrackedBreak {
    return this.#tracked.get(id) ?? ledgerError(`there is no break ${id}`);
  }

  /** One break. A resolution holds for as long as the break stays as it was. @throws `LEDGER_REFUSED` */
  row(id: string) {
    const {
      observation: { secret, ...shown },
      since,
      keys,
      ...times
    } = this.#find(id);
    const work = this.journal.work.get(id);
    const facts = this.#pseudonym(secret.facts);
    const proposal =
      work?.proposal?.facts === facts && work.proposal.epoch >= since ? work.proposal : undefined;
    let status: (typeof STATUSES)[number] = shown.override === null ? 'open' : 'overridden';
    if (proposal) status = proposal.approver ? 'resolved' : 'proposed';
    if (times.cleared !== null) status = 'cleared';
    return {
      id,
      status,
      ...shown,
      ...times,
      age: (times.cleared ?? this.epoch + 1) - times.first,
      owner: work?.owner ?? null,
      reason: proposal?.reason ?? null,
      comment: work?.comment ?? null,
      proposer: proposal?.by ?? null,
      approver: proposal?.approver ?? null,
      proposal: proposal?.digest ?? null,
      facts,
      promises: this.promises(...keys),
    };
  }

  /** All breaks: what needs a person first, and of that the oldest. */
  breaks(): BreakRow[] {
    return [...this.#tracked.keys()]
      .map((id) => this.row(id))
      .sort(
        (a, b) =>
          STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) ||
          b.age - a.age ||
          URGENCY.indexOf(a.class) - URGENCY.indexOf(b.class) ||
          compareKeyText(a.key, b.key),
      );
  }

  /** What every statement begins with. */
  statementHeader() {
    const { seal } = this.epochs.get(this.epoch) ?? ledgerError('no epoch is sealed yet');
    return {
      consortium: toHex(this.manifest.consortiumId),
      bank: this.options.bank,
      at: new Date().toISOString(),
      epoch: this.epoch,
      root: toHex(seal.root),
    };
  }

  /** Signs a statement of which `body` is the particular part, and appends it. */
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
      body.type === 'approve' ? (row?.proposal ?? ledgerError('no proposal waits for approval')) : undefined;
    const about = row && { facts: row.facts, comment: '', proposal };
    this.append(
      signStatement({ ...this.statementHeader(), previous: this.journal.head, ...about, ...body }, sign),
    );
  }

  /** Of two that write at once, one fails: an entry's file is created, never replaced. @throws `LEDGER_REFUSED`, `OUTPUT_FAILED` */
  append(signed: SignedStatementText): void {
    const act = parseJsonAs(actionShape, signed.text, 'the statement');
    if (act.epoch !== this.epoch || act.consortium !== toHex(this.manifest.consortiumId))
      ledgerError('the statement is not of the last epoch');
    if (act.type !== 'policy') {
      const row = this.row(act.break);
      if (row.facts !== act.facts || (act.type === 'approve' && row.proposal !== act.proposal))
        ledgerError('the break has changed meanwhile: look at it again');
      if (act.type === 'propose' && row.approver) ledgerError('the break is resolved: reopen it first');
    }
    const file = join(this.options.ledger, 'journal', `${String(this.journal.length).padStart(8, '0')}.json`);
    this.journal.add(this.#manifestOf(act), act, signed, () => createJsonFile(file, signed));
    this.#read.add(file);
  }

  /** Signs, as the bank, that its record was wrong and is fixed by epoch `due`. @returns the file, for the other banks */
  promise(id: string, due: number, sign: SignFunction): string {
    const { observation, last } = this.#find(id);
    const side = observation.sides.find(({ banks }) => banks.includes(this.options.bank));
    if (last !== this.epoch || !side || side.holds === 'agreed')
      ledgerError('this bank did not differ there in the last epoch');
    return this.adopt(
      signStatement(
        {
          type: 'promise',
          ...this.statementHeader(),
          key: observation.secret.key,
          wrong: observation.secret.own,
          due,
        },
        sign,
      ),
    );
  }

  /** Keeps the promise of any bank. @returns its file @throws `LEDGER_REFUSED` */
  adopt(signed: SignedStatementText): string {
    const judged = this.#judge(signed);
    const file = join(this.options.ledger, 'promises', `${sha256Hex(signed.text).slice(0, 32)}.json`);
    if (!existsSync(file)) createJsonFile(file, signed);
    this.#promises.set(file, judged);
    return file;
  }

  /** Every change of the overrides that the seals show, and every epoch in which those of the epoch before were left out. */
  overrideEvents(): { epoch: number; text: string; isLapse: boolean }[] {
    let before: StoredEpoch['seal']['header']['overrides'];
    return [...this.epochs].flatMap(([epoch, { seal, manifest }]) => {
      const [old, now] = [before, seal.header.overrides];
      before = now;
      if (!now)
        return old?.active.length
          ? [
              {
                epoch,
                isLapse: true,
                text: `edition ${old.number} does not hold: no input brought it, or the manifest is another`,
              },
            ]
          : [];
      if (old && equalBytes(old.contents, now.contents)) return [];
      const reversed = old?.active.filter((number) => !now.active.includes(number)).join(', ');
      const signers = now.signatures.map(({ bank }) => manifest.banks[bank]?.id).join(', ');
      return [
        {
          epoch,
          isLapse: false as boolean,
          text: `edition ${now.number}, signed by ${signers}; standing: ${now.active.join(', ') || 'none'}${reversed ? `; reversed: ${reversed}` : ''}`,
        },
      ];
    });
  }

  /** Checks all seals, their links and their registers; with {@link refresh}, all that is signed. @throws `SEAL_…`, `LEDGER_REFUSED` */
  verify() {
    const { suite } = this.options;
    let next: Uint8Array | undefined;
    const withoutOverrideSet: number[] = [];
    for (const [epoch, { folder, manifest, seal }] of this.epochs) {
      const checked = checkSeal(manifest, seal, suite);
      if (this.epochs.has(epoch - 1) && !equalBytes(checked.parent, next!))
        ledgerError(`epoch ${epoch} does not follow the one before`);
      next = checked.next;
      const file = join(folder, 'overrides.json');
      const edition =
        existsSync(file) && new OverrideSetStore(this.options, manifest, suite).read(file).version;
      if (seal.header.overrides && !edition) withoutOverrideSet.push(epoch);
      if (edition && !(seal.header.overrides && equalBytes(edition.contents, seal.header.overrides.contents)))
        ledgerError(`${file} is not the overrideSet that was sealed`);
    }
    return {
      dryRun: this.manifest.dryRun,
      seals: this.epochs.size,
      missing: this.epoch + 1 - this.epochs.size,
      withoutOverrideSet,
      statements: this.journal.length,
      head: this.journal.head,
      promises: this.promises(),
      overrides: this.overrideEvents(),
    };
  }
}
