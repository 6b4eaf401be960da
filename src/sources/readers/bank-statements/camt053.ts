import { parseDay } from '../../../data/schema/date.js';
import { parseDecimal } from '../../../data/schema/value.js';
import {
  AMOUNT_SCALE,
  type Balance,
  type BankStatement,
  type Booking,
  type Diagnostics,
} from './bank-statement.js';

/** The columns that only camt.053 provides. */
export const CAMT053_TEXTS: readonly string[] = [
  'uetr',
  'debtor',
  'debtor_account',
  'creditor',
  'creditor_account',
  'creditor_reference',
  'remittance',
  'information',
];

const NAMESPACE = /^urn:iso:std:iso:20022:tech:xsd:camt\.053\.001\.0[28]$/;
const MESSAGE = '/Document/BkToCstmrStmt';
const PARTS = new Set(['GrpHdr', 'Stmt', 'Stmt/Bal', 'Stmt/Ntry'].map((path) => `${MESSAGE}/${path}`));
const TRANSACTION = 'NtryDtls/TxDtls';
const MAX_DEPTH = 32;
const MAX_NAME = 64;
const MAX_PATHS = 10_000;

/** A group header, statement, balance or entry, with the texts of its elements by relative path. */
class Section {
  readonly #texts = new Map<string, string[]>();

  constructor(
    readonly path: string,
    readonly line: number,
    private readonly diagnostics: Diagnostics,
  ) {}

  add(path: string, text: string): void {
    const known = this.#texts.get(path);
    if (known) known.push(text);
    else if (this.#texts.set(path, [text]).size > MAX_PATHS)
      this.refuse('there are more kinds of elements than the standard has');
  }

  all(path: string): readonly string[] {
    return this.#texts.get(path) ?? [];
  }

  /**
   * Returns the first non-empty text among these paths, or an empty text. An element that occurs twice is
   * refused.
   */
  one(...paths: string[]): string {
    for (const path of paths) {
      const [text, second] = this.all(path);
      if (second !== undefined) this.refuse(`${path} is there twice`);
      if (text) return text;
    }
    return '';
  }

  number(path: string): bigint {
    const text = this.one(path).replace(/^(\+?\d+)\.$/, '$1');
    return (
      (/^[+.\d]/.test(text) ? parseDecimal(text, AMOUNT_SCALE) : null) ??
      this.refuse(`${path} is not an unsigned number of at most ${AMOUNT_SCALE} decimals`)
    );
  }

  /** Returns the signed amount. The credit/debit indicator alone gives the sign, even for a reversal. */
  amount(): bigint {
    const mark = this.one('CdtDbtInd');
    if (mark !== 'CRDT' && mark !== 'DBIT') this.refuse('CdtDbtInd is neither CRDT nor DBIT');
    return mark === 'DBIT' ? -this.number('Amt') : this.number('Amt');
  }

  /** Returns the date as the bank wrote it, ignoring any time zone, or null if the element is missing. */
  day(path: string): bigint | null {
    if (this.all(path).length === 0) return null;
    const [day = ''] = /^.{10}(?=$|[TZ+-])/.exec(this.one(`${path}/Dt`, `${path}/DtTm`)) ?? [];
    return parseDay(day) ?? this.refuse(`${path} is not a date`);
  }

  flag(path: string, otherwise: boolean): boolean {
    const text = this.one(path);
    if (!/^(true|false|1|0|)$/.test(text)) this.refuse(`${path} is neither true nor false`);
    return text === '' ? otherwise : text === 'true' || text === '1';
  }

  refuse(reason: string): never {
    return this.diagnostics.refuse(this.line, `${this.path.split('/').at(-1)}: ${reason}`);
  }
}

/**
 * Builds bank statements from XML parser events for ISO 20022 camt.053.001.02 or .08. It accepts several
 * documents, with or without an envelope. It validates the elements that it reads, but does not check the
 * rest against the XSD. Methods throw {@link BankStatementError}.
 */
export class Camt053Parser {
  readonly #statements: BankStatement[] = [];
  readonly #open: { readonly path: string; text: string }[] = [];
  readonly #parts: Section[] = [];
  #balances: Section[] = [];
  #entries: Booking[] = [];
  /** All entries of the current statement, booked or not. */
  #listed: { line: number; currency: string; amount: bigint; isCredit: boolean; isBooked: boolean }[] = [];
  #nextPage = { number: 1, line: 1 };

  constructor(private readonly diagnostics: Diagnostics) {}

  /**
   * Handles an opening tag.
   * @param currency the element's `Ccy` attribute
   */
  open(line: number, namespace: string, name: string, currency: string | undefined): void {
    if (this.#open.length === MAX_DEPTH || name.length > MAX_NAME)
      this.diagnostics.refuse(line, 'elements are deeper, or their names longer, than any of the standard');
    const parent = this.#open.at(-1)?.path ?? '';
    const isOurs = NAMESPACE.test(namespace);
    if (parent === '' && name === 'Document' && !isOurs)
      this.diagnostics.refuse(line, 'the namespace is not that of camt.053.001.02 or camt.053.001.08');
    const path = parent === '' && name !== 'Document' ? '' : `${parent}/${isOurs ? name : '*'}`;
    if (path.endsWith('*') && !path.includes('/SplmtryData/'))
      this.diagnostics.refuse(line, 'an element is of another namespace');
    this.#open.push({ path, text: '' });
    const part = this.#parts.at(-1);
    if (currency !== undefined && part && path === `${part.path}/Amt`) part.add('@Ccy', currency);
    if (PARTS.has(path)) this.#parts.push(new Section(path, line, this.diagnostics));
  }

  text(text: string): void {
    const element = this.#open.at(-1);
    if (element) element.text += text;
  }

  close(): void {
    const { path, text } = this.#open.pop()!;
    const part = this.#parts.at(-1);
    if (part?.path !== path) {
      part?.add(path.slice(part.path.length + 1), text.trim());
      return;
    }
    this.#parts.pop();
    if (path.endsWith('/Bal')) this.#balances.push(part);
    else if (path.endsWith('/Ntry')) this.#entry(part);
    else if (path.endsWith('/Stmt')) this.#statement(part);
    else this.#header(part);
  }

  end(): BankStatement[] {
    if (this.#nextPage.number > 1)
      this.diagnostics.refuse(this.#nextPage.line, 'a page is missing after this one', 'SEQUENCE');
    return this.#statements;
  }

  #header(part: Section): void {
    const number = Number(part.one('MsgPgntn/PgNb') || 1);
    if (number !== this.#nextPage.number)
      this.diagnostics.refuse(part.line, 'a page is missing before this one', 'SEQUENCE');
    this.#nextPage = { number: part.flag('MsgPgntn/LastPgInd', true) ? 1 : number + 1, line: part.line };
  }

  #entry(part: Section): void {
    const { line } = part;
    const status = part.one('Sts/Cd', 'Sts');
    if (!/^(BOOK|PDNG|INFO|FUTR)$/.test(status)) part.refuse('Sts is none of BOOK, PDNG, INFO, FUTR');
    const isBooked = status === 'BOOK';
    this.#listed.push({
      line,
      currency: part.one('@Ccy'),
      amount: part.number('Amt'),
      isCredit: part.one('CdtDbtInd') === 'CRDT',
      isBooked,
    });
    if (isBooked) this.#entries.push(bookingOf(part, this.diagnostics));
    else this.diagnostics.note(line, 'an entry that is not booked is left out');
  }

  #statement(part: Section): void {
    const typed = (code: string): Section[] =>
      this.#balances.filter((each) => each.one('Tp/CdOrPrtry/Cd') === code);
    const interim = typed('ITBD');
    const balance = (codes: string[], between: () => Section | undefined, isPaged: boolean): Balance => {
      const [own, second] = codes.map(typed).find((found) => found.length > 0) ?? [];
      second?.refuse('there is another of its type');
      const found =
        own ?? between() ?? part.refuse(`there is no balance ${codes.join(' or ')} to check the entries by`);
      const currency = found.one('@Ccy');
      if (!/^[A-Z]{3}$/.test(currency)) found.refuse('Ccy is not a currency');
      return {
        line: found.line,
        currency,
        amount: found.amount(),
        isInterim: isPaged || !own || own.one('Tp/SubTp/Cd') === 'INTM',
      };
    };
    const opening = balance(['OPBD', 'PRCD'], () => interim.shift(), Number(part.one('StmtPgntn/PgNb')) > 1);
    const closing = balance(['CLBD'], () => interim.pop(), !part.flag('StmtPgntn/LastPgInd', true));
    const foreign = this.#listed.find(({ currency, isBooked }) => isBooked && currency !== opening.currency);
    if (foreign) this.diagnostics.refuse(foreign.line, 'the entry is not in the currency of the balances');
    // The summary on one page of a statement may cover all pages, so it cannot be checked.
    if (!opening.isInterim && !closing.isInterim) this.#checkSummary(part);
    const account = part.one('Acct/Id/IBAN', 'Acct/Id/Othr/Id') || part.refuse('there is no account');
    this.#statements.push({
      id: `${part.one('Id')} ${part.one('StmtPgntn/PgNb')}`,
      account,
      number: Number(part.one('ElctrncSeqNb', 'LglSeqNb')),
      page: Number(part.one('StmtPgntn/PgNb')),
      opening,
      closing,
      entries: this.#entries,
    });
    this.#balances = [];
    this.#entries = [];
    this.#listed = [];
  }

  /**
   * Checks the transaction summary, which reveals missing entries that cancel out in the balances. The totals
   * may cover all entries or only the booked ones.
   */
  #checkSummary(part: Section): void {
    for (const [name, side] of [
      ['TtlNtries', null],
      ['TtlCdtNtries', true],
      ['TtlDbtNtries', false],
    ] as const) {
      const count = part.one(`TxsSummry/${name}/NbOfNtries`);
      const sum = `TxsSummry/${name}/Sum`;
      const listed = this.#listed.filter(({ isCredit }) => side === null || isCredit === side);
      const fits = (entries: typeof listed): boolean =>
        (count === '' || Number(count) === entries.length) &&
        (part.one(sum) === '' ||
          part.number(sum) === entries.reduce((total, { amount }) => total + amount, 0n));
      if (!fits(listed) && !fits(listed.filter(({ isBooked }) => isBooked)))
        this.diagnostics.refuse(
          part.line,
          `the entries do not have the count or sum that ${name} states`,
          'UNBALANCED',
        );
    }
  }
}

function bookingOf(part: Section, diagnostics: Diagnostics): Booking {
  const { line } = part;
  const isBatch = part.all(TRANSACTION).length > 1;
  if (isBatch) diagnostics.note(line, 'a batch is one record, without the details of its transactions');
  const detail = (...paths: string[]): string =>
    isBatch ? '' : paths.flatMap((path) => part.all(`${TRANSACTION}/${path}`)).join(' ');
  const party = (role: string): string =>
    detail(`RltdPties/${role}/Nm`, `RltdPties/${role}/Pty/Nm`, `RltdPties/${role}/Agt/FinInstnId/Nm`);
  const account = (role: string): string =>
    detail(`RltdPties/${role}Acct/Id/IBAN`, `RltdPties/${role}Acct/Id/Othr/Id`);
  const reference = (text: string): string => (text === 'NOTPROVIDED' || text === 'NONREF' ? '' : text);
  const booked = part.day('BookgDt');
  const valueDate = part.day('ValDt');
  if (booked === null)
    diagnostics.note(line, 'an entry has no booking date, and is taken as booked on its value date');
  return {
    line,
    booked: booked ?? valueDate ?? part.refuse('there is neither BookgDt nor ValDt'),
    valueDate,
    amount: part.amount(),
    isReversal: part.flag('RvslInd', false),
    bankReference: reference(part.one('AcctSvcrRef') || detail('Refs/AcctSvcrRef')),
    ownerReference: reference(detail('Refs/EndToEndId')),
    code:
      ['Cd', 'Fmly/Cd', 'Fmly/SubFmlyCd'].flatMap((path) => part.all(`BkTxCd/Domn/${path}`)).join('/') ||
      part.one('BkTxCd/Prtry/Cd'),
    texts: {
      uetr: detail('Refs/UETR'),
      debtor: party('Dbtr'),
      debtor_account: account('Dbtr'),
      creditor: party('Cdtr'),
      creditor_account: account('Cdtr'),
      creditor_reference: detail('RmtInf/Strd/CdtrRefInf/Ref'),
      remittance: detail('RmtInf/Ustrd'),
      information: part.one('AddtlNtryInf'),
    },
  };
}
