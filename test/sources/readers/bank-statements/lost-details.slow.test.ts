// Copies of a statement that differ in what no amount shows: their texts, and the balances of accounts without entries.
import { afterAll, describe, expect, it } from 'vitest';
import { parseSchema, reconcile } from '../../../../src/index.js';
import { bankStatementSchema, defineDialect, openSource, readSource } from '../../../../src/sources/index.js';
import { compare } from '../../../cli/commands/own-files.js';
import { Folder } from '../../../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

/** A bank's file, and its dialect. */
type Copy = string | readonly [text: string, dialect: object];

function extensionOf(text: string): string {
  if (text.startsWith('<')) return 'xml';
  if (text.startsWith('01,')) return 'bai';
  return text.startsWith(':20:') ? 'sta' : 'csv';
}

/** Returns the fields with a break, and what was not compared. The banks are called a, b and so on. */
async function verdictOn(definition: object, ...copies: Copy[]) {
  const schema = parseSchema(definition);
  const datasets = [];
  for (const [i, copy] of copies.entries()) {
    const [text, dialect] = typeof copy === 'string' ? [copy, {}] : copy;
    const bank = 'abcdef'[i]!;
    const path = folder.write(`${bank}.${extensionOf(text)}`, text);
    const source = await openSource(path, { dialect: defineDialect(dialect) });
    datasets.push([bank, (await readSource(schema, source)).dataset] as const);
  }

  const { breaks, notCompared } = await reconcile({
    schema,
    datasets: Object.fromEntries(datasets),
    seed: 1,
    statistics: 'none',
  });
  return {
    fields: breaks.map(({ field }) => field).sort(),
    doubts: notCompared.map(({ bank, keys, cause }) => `${bank} ${keys} ${cause}`),
  };
}

/** Returns a ready schema as it was first released, which a consortium may have signed. */
function firstReleased(name: string): Record<string, unknown> {
  const { version, fields, ...rest } = bankStatementSchema(name);
  const kept = Object.entries(fields as object).filter(
    ([field]) => !/^(quiet|undated|ultimate)_/.test(field),
  );
  return { ...rest, version: Number(version) - 1, fields: Object.fromEntries(kept) };
}

const mt940 = (account: string, opening: string, closing: string, entry = '', day = 4): string =>
  `:20:S\n:25:${account}\n:28C:${day}\n:60F:${opening[0]}300303EUR${opening.slice(1)},\n${entry}:62F:${closing[0]}30030${day}EUR${closing.slice(1)},\n-\n`;
const busy = (rest = 'NONREF//B1'): string => mt940('111', 'C100', 'C40', `:61:3003040304D60,NTRF${rest}\n`);
const quiet = (balance = 'C940', account = '222', day = 4): string =>
  mt940(account, balance, balance, '', day);

const money = (amount: number, side = 'CRDT'): string =>
  `<Amt Ccy="EUR">${amount}</Amt><CdtDbtInd>${side}</CdtDbtInd>`;
const balance = (code: string, amount: number): string =>
  `<Bal><Tp><CdOrPrtry><Cd>${code}</Cd></CdOrPrtry></Tp>${money(amount)}</Bal>`;
const statement = (account: string, opening: number, closing: number, entry = ''): string =>
  `<Stmt><Acct><Id><IBAN>${account}</IBAN></Id></Acct>${balance('OPBD', opening)}${balance('CLBD', closing)}${entry}</Stmt>`;

/** Returns the entry of {@link busy} as camt.053, with these details of its transaction, followed by other statements. */
function camt(details: string, others = ''): string {
  const entry = [
    `<Ntry>${money(60, 'DBIT')}<Sts>BOOK</Sts><BookgDt><Dt>2030-03-04</Dt></BookgDt>`,
    '<ValDt><Dt>2030-03-04</Dt></ValDt>',
    `<AcctSvcrRef>B1</AcctSvcrRef><NtryDtls><TxDtls>${details}</TxDtls></NtryDtls></Ntry>`,
  ].join('');
  const body = `<BkToCstmrStmt>${statement('111', 100, 40, entry)}${others}</BkToCstmrStmt>`;
  return `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02">${body}</Document>`;
}

describe('a copy that has lost its texts', () => {
  const WHOLE = busy('INV-1//B1\n:86:Rent for March');

  it.each([2, 3, 6])('has breaks among %i copies of an MT940', async (banks) => {
    const { fields } = await verdictOn(bankStatementSchema('mt940'), busy(), ...Array(banks - 1).fill(WHOLE));
    expect(fields).toEqual(['information', 'owner_reference']);
  });

  it('has a break, and is not refused, if a payment lists 60 invoices', async () => {
    const invoices = `<Strd><AddtlRmtInf>${'x'.repeat(140)}</AddtlRmtInf></Strd>`.repeat(60);
    const whole = camt(`<RmtInf>${invoices}</RmtInf>`);
    const { fields } = await verdictOn(bankStatementSchema('camt053'), camt(''), whole);
    expect(fields).toEqual(['information']);
  });

  it.each([
    ['<AddtlTxInf>Rent</AddtlTxInf>', ['information']],
    ['<RmtInf><Strd><AddtlRmtInf>Rent</AddtlRmtInf></Strd></RmtInf>', ['information']],
    ['<RmtInf><Ustrd>Rent</Ustrd></RmtInf>', ['information', 'remittance']],
    ['<RltdPties><Cdtr><Nm>Rent</Nm></Cdtr></RltdPties>', ['creditor']],
    ['<Refs><EndToEndId>Rent</EndToEndId></Refs>', ['owner_reference']],
  ])('has a break in camt if it lacks or changes %s', async (details, expected) => {
    const schema = bankStatementSchema('camt053');
    for (const other of ['', details.replace('Rent', 'Salary')]) {
      expect((await verdictOn(schema, camt(details), camt(other))).fields).toEqual(expected);
    }
    expect(await verdictOn(schema, camt(details), camt(details))).toEqual({ fields: [], doubts: [] });
  });

  it('still abstains under version 1 of the ready schema, which a consortium may have signed', async () => {
    const current = bankStatementSchema('mt940');
    const fields = Object.entries(current.fields as Record<string, { optional?: true }>).map(
      ([name, field]) => [name, field.optional ? { ...field, empty: 'abstain' } : field],
    );
    const earlier = { ...current, version: 1, fields: Object.fromEntries(fields) };
    expect(current.version).toBeGreaterThan(1);
    expect((await verdictOn(earlier, WHOLE, busy())).fields).toEqual([]);
  });
});

describe('copies that differ in what no field compares', () => {
  const SCHEMA = firstReleased('statement');
  const BOTH = ['a 1 statement-details', 'b 1 statement-details'];
  const payee = (name: string) => camt(`<RltdPties><UltmtCdtr><Nm>${name}</Nm></UltmtCdtr></RltdPties>`);
  const inStatement = (xml: string) => camt('').replace('<Ntry>', `${xml}<Ntry>`);
  const afterClosing = (text: string) => busy().replace('-\n', `${text}\n-\n`);
  const UNDATED = camt('').replace(/<ValDt>.*<\/ValDt>/, '');
  const DATED_ACCOUNT = /<Stmt>.*<\/Stmt>/.exec(camt(''))![0].replace('111', '222');
  const withSecond = (xml: string) =>
    xml.replace('</Stmt>', `$&${/<Stmt>.*<\/Stmt>/.exec(payee('Cedar'))![0].replace('111', '222')}`);
  const bai2 = (funds: string, cents = 0, message = ''): string => {
    const [total, count] = [16_000 + cents, message ? 4 : 3];
    const account = `03,111,EUR,010,10000,,,045,${cents},,/\n16,475,6000,${funds},B1,,/\n${message}49,${total},${count}/`;
    return `01,A,B,300305,0700,1,,,2/\n02,B,A,1,300304,,EUR,2/\n${account}\n98,${total},1,${count + 2}/\n99,${total},1,${count + 4}/\n`;
  };

  it.each([
    ['RltdPties/UltmtCdtr', payee('Alder'), payee('Birch')],
    ['RltdPties/UltmtCdtr', withSecond(payee('Alder')), withSecond(camt(''))],
    ['creditor', camt('<RltdPties><Cdtr><Nm>Alder</Nm></Cdtr></RltdPties>'), camt('')],
    ['value_date', UNDATED, camt('')],
    ['value_date', UNDATED.replace('</Stmt>', `$&${DATED_ACCOUNT}`), busy() + busy().replace('111', '222')],
    ['pending', inStatement(`<Ntry>${money(9)}<Sts>PDNG</Sts></Ntry>`), camt('')],
    ['balances', inStatement(balance('CLAV', 40)), inStatement(balance('CLAV', 4))],
    ['remarks', inStatement('<AddtlStmtInf>Frozen</AddtlStmtInf>'), camt('')],
    ['information', busy('NONREF//B1\n:86:Rent'), busy()],
    ['owner_reference', busy('INV-1//B1'), busy('INV-2//B1')],
    ['code', busy(), busy().replace('NTRF', 'NCHG')],
    ['NS', busy('NONREF//B1\n:NS:01Alder'), busy('NONREF//B1\n:NS:01Birch')],
    ['balances', afterClosing(':64:C300304EUR40,'), afterClosing(':64:C300304EUR4,')],
    ['remarks', afterClosing(':86:Frozen'), busy()],
    ['remarks', `${busy()}Also paid 900 euros to Birch\n`, busy()],
    ['remarks', `${busy()}111,900\n`, busy()],
    ['availability', bai2('1'), bai2('2')],
    ['balances', bai2('', 1), bai2('', 2)],
    ['remarks', bai2('', 0, '16,890,,,,,Frozen\n'), bai2('')],
  ])('are not clean if that is %s, unless their dialects ignore it', async (name, first, second) => {
    expect(await verdictOn(SCHEMA, first, second)).toEqual({ fields: [], doubts: BOTH });
    expect((await verdictOn(SCHEMA, first, first)).doubts).toEqual([]);
    const dialect = { ignoreDetails: [name] };
    expect((await verdictOn(SCHEMA, [first, dialect], [second, dialect])).doubts).toEqual([]);
  });

  it.each([[['*']], [['NtryRef', '*']]])('cannot ignore all details with %j', (ignoreDetails) => {
    expect(() => defineDialect({ ignoreDetails })).toThrow(/ignoreDetails.*Remove "\*".*concordat reconcile/);
  });

  it.each([
    ['an envelope', `${busy()}\u0003\nEXMPNL2A\n940 00\n{5:{CHK:1A2B}}\n`, busy()],
    ['padding', afterClosing(':64:C300304EUR0040,00'), afterClosing(':64:C300304EUR40,')],
    [
      'repeats of the amount',
      camt(`${money(60, 'DBIT')}<AmtDtls><TxAmt><Amt Ccy="EUR">60.0</Amt></TxAmt></AmtDtls>`),
      camt(''),
    ],
    ['an element that one program never writes', camt('<RltdDts><TxDtTm>2030</TxDtTm></RltdDts>'), camt('')],
    ['a balance that one program never writes', afterClosing(':64:C300304EUR40,'), busy()],
    ['that another format has value dates', UNDATED, busy()],
    ['their format', payee('Alder'), busy('NONREF//B1\n:86:Rent')],
  ])('are clean if that is only %s', async (_, first, second) => {
    for (const schema of [SCHEMA, bankStatementSchema('statement')]) {
      expect(await verdictOn(schema, first, second)).toEqual({ fields: [], doubts: [] });
    }
  });

  it.each([
    [
      'one, beside camt',
      UNDATED.replace('</Stmt>', `$&${DATED_ACCOUNT}`),
      camt('', DATED_ACCOUNT),
      'undated_entries',
    ],
    [
      'one, beside MT940',
      UNDATED.replace('</Stmt>', `$&${DATED_ACCOUNT}`),
      busy() + busy().replace('111', '222'),
      'undated_entries',
    ],
  ])('have a break if one has lost value dates: %s', async (_, first, second, field) => {
    const dialect = { ignoreDetails: ['value_date'] };
    for (const schema of ['statement', 'statement-by-amount'].map(bankStatementSchema)) {
      expect((await verdictOn(schema, first, second)).fields).toEqual([field]);
      expect((await verdictOn(schema, [first, dialect], second)).fields).toEqual([]);
    }
  });

  it('are listed if one camt file has lost all value dates', async () => {
    expect((await verdictOn(bankStatementSchema('statement'), UNDATED, camt(''))).doubts).toEqual(BOTH);
  });

  it.each([1, 2, 3])('are clean if %i of four equal copies are camt, and the others MT940', async (count) => {
    const copies = [0, 1, 2, 3].map((i) => (i < count ? camt('') : busy()));
    expect(await verdictOn(bankStatementSchema('statement'), ...copies)).toEqual({ fields: [], doubts: [] });
  });

  it.each([
    ['another name', payee('Birch')],
    ['none', camt('')],
    [
      'an id as well',
      payee('Alder').replace('</Nm>', '$&<Id><OrgId><BICOrBEI>EXMPNL2A</BICOrBEI></OrgId></Id>'),
    ],
  ])('have a break under camt053 if an ultimate party has %s in one', async (_, other) => {
    const schema = bankStatementSchema('camt053');
    expect((await verdictOn(schema, payee('Alder'), other)).fields).toEqual(['ultimate_creditor']);
    const debtors = [payee('Alder'), other].map((xml) => xml.replaceAll('UltmtCdtr', 'UltmtDbtr'));
    expect((await verdictOn(schema, ...debtors)).fields).toEqual(['ultimate_debtor']);
  });

  it('agree on an ultimate party that a later version wraps, and do not call it uncompared', async () => {
    const wrapped = payee('Alder').replace(/<Nm>.*<\/Nm>/, '<Pty>$&</Pty>');
    const files = {
      'a.xml': payee('Alder'),
      'b.xml': wrapped,
      'schema.json': bankStatementSchema('camt053'),
    };
    expect((await compare(files, ['--schema=schema.json'])).code).toBe(0);
    const noticesUnder = async (definition: object) => {
      const schema = parseSchema(definition);
      const source = await openSource(folder.write('a.xml', wrapped), { schema });
      return (await readSource(schema, source)).notices.join();
    };
    expect(await noticesUnder(firstReleased('camt053'))).toContain('UltmtCdtr');
    expect(await noticesUnder(bankStatementSchema('camt053'))).not.toContain('UltmtCdtr');
  });

  it('count an element only between the copies that write it', async () => {
    expect((await verdictOn(SCHEMA, payee('Alder'), payee('Birch'), camt(''))).doubts).toEqual(BOTH);
  });

  it('count neither an entry with a break, nor one that a condition excludes', async () => {
    const other = payee('Birch').replace('>B1<', '>B2<');
    expect((await verdictOn(SCHEMA, payee('Alder'), other)).doubts).not.toContain(BOTH[0]);
    const dialect = { where: ['reference != B1'] };
    const { doubts } = await verdictOn(SCHEMA, [payee('Alder'), dialect], [payee('Birch'), dialect]);
    expect(doubts).not.toContain(BOTH[0]);
  });

  it('are paired as the schema pairs them', async () => {
    const schema = bankStatementSchema('statement-by-amount');
    const other = (name: string) => payee(name).replace('>B1<', '>B2<');
    expect((await verdictOn(schema, payee('Alder'), other('Alder'))).doubts).toEqual([]);
    expect((await verdictOn(schema, payee('Alder'), other('Birch'))).doubts).toEqual(BOTH);
  });

  it('have a break for a lost value date under camt053, which nodes see too', async () => {
    const verdict = await verdictOn(bankStatementSchema('camt053'), UNDATED, camt(''));
    expect(verdict).toEqual({ fields: ['value_date'], doubts: [] });
  });

  it('fail the gate, and a notice names the detail', async () => {
    const files = { 'a.xml': payee('Alder'), 'b.xml': payee('Birch'), 'schema.json': SCHEMA };
    const { code, said } = await compare(files, ['--schema=schema.json']);
    expect(code).toBe(1);
    expect(said).not.toContain('✔');
    expect(said).toContain('RltdPties/UltmtCdtr');
  });

  it.each(['id,amount\n111,900.00\n', '111;900,50\n', '111\t-900\n', '{"id":1,"amount":-900}\n'])(
    'are refused if one has the row %j outside its MT940 messages',
    async (row) => {
      for (const text of [busy() + row, afterClosing(':86:Frozen') + row, busy() + row + quiet()]) {
        await expect(verdictOn(SCHEMA, text, busy())).rejects.toThrow('a row of a table');
      }
    },
  );
});

describe('an account without entries', () => {
  const SCHEMA = bankStatementSchema('statement');
  const BREAK = ['quiet_balances'];
  const USUAL = busy() + quiet();
  const RICHER = busy() + quiet('C900940');
  const BOTH = ['a 1 quiet-account', 'b 1 quiet-account'];

  const mirrored = mt940('111', 'D100', 'D40', ':61:3003040304C60,NTRFNONREF//B1\n');
  const NEGATE = { negate: ['amount', 'day_opening_balance'] };
  const LEDGER = 'account,currency,booked,reference,amount\n111,EUR,2030-03-04,B1,-60\n';
  const NO_BALANCE = { day_opening_balance: '' };

  function bai2(cents: number): string {
    const accounts = `03,111,EUR,010,10000,,/\n16,475,6000,,B1,,/\n49,16000,3/\n03,222,EUR,015,${cents},,/\n49,${cents},2/\n`;
    const total = 16_000 + cents;
    return `01,A,B,300305,0700,1,,,2/\n02,B,A,1,300304,,EUR,2/\n${accounts}98,${total},2,7/\n99,${total},1,9/\n`;
  }

  it.each<[string, Copy, string[]]>([
    ['has another balance', RICHER, BOTH],
    ['has another balance in camt', camt('', statement('222', 940.01, 940.01)), BOTH],
    ['has another balance in BAI2', bai2(94_001), BOTH],
    ['has the opposite sign after `negate`', [mirrored + quiet('C940'), NEGATE], BOTH],
    ['lacks it', busy(), ['a 1 quiet-account']],
    ['has a balance that jumps', USUAL + quiet('C1', '222', 5), ['a 1 quiet-account']],
    ['selects a day', [RICHER, { where: ['booked = 2030-03-04'] }], BOTH],
  ])('is listed, and is a break that nodes see too, if the other copy %s', async (_, other, doubts) => {
    expect(await verdictOn(SCHEMA, USUAL, other)).toEqual({ fields: BREAK, doubts });
    expect(await verdictOn(firstReleased('statement'), USUAL, other)).toEqual({ fields: [], doubts });
  });

  it.each<[string, Copy]>([
    ['is equal', USUAL],
    ['has a statement for each day', USUAL + quiet('C940', '222', 5)],
    ['is camt', camt('', statement('222', 940, 940))],
    ['is BAI2', bai2(94_000)],
    ['is mirrored', [mirrored + quiet('D940'), NEGATE]],
    [
      'spells it differently',
      [busy() + quiet('C940', 'CH222'), { normalise: { account: [{ dropPrefix: 'CH' }] } }],
    ],
    ['is a ledger', [LEDGER, { constants: { ...NO_BALANCE, value_date: '', reversal: '' } }]],
    ['accepts the loss', [RICHER, { constants: NO_BALANCE }]],
    [
      'has another one that a condition excludes',
      [USUAL + quiet('C1', '333'), { where: ['account != 333'] }],
    ],
  ])('is not listed if the other copy %s', async (_, other) => {
    expect(await verdictOn(SCHEMA, USUAL, other)).toEqual({ fields: [], doubts: [] });
  });

  describe('that has the number of another account, but another currency,', () => {
    const inDollars = (text: string): string => text.replaceAll('EUR', 'USD');
    const dollars = (balance = 'C940'): string => inDollars(quiet(balance, '111'));

    it.each([
      ['lacks it', busy(), ['a 1 quiet-account']],
      ['has another balance', busy() + dollars('C1'), BOTH],
      ['has it in a third currency', busy() + dollars().replaceAll('USD', 'CHF'), BOTH],
      ['has it first', dollars() + busy(), []],
      ['has it in camt', camt('', inDollars(statement('111', 940, 940))), []],
    ])('is told apart from it if the other copy %s', async (_, other, doubts) => {
      const fields = doubts.length > 0 ? BREAK : [];
      expect(await verdictOn(SCHEMA, busy() + dollars(), other)).toEqual({ fields, doubts });
    });

    it('is told apart from it if both are quiet, and the other copy swaps their balances', async () => {
      const copyWith = (euros: string, others: string) => busy() + quiet(euros) + inDollars(quiet(others));
      const { doubts } = await verdictOn(SCHEMA, copyWith('C1', 'C2'), copyWith('C2', 'C1'));
      expect(doubts).toEqual(['a 2 quiet-account', 'b 2 quiet-account']);
    });

    it('is excluded by a condition on the currency', async () => {
      const euros = [busy() + dollars(), { where: ['currency = EUR'] }] as const;
      expect((await verdictOn(SCHEMA, euros, busy())).doubts).toEqual([]);
    });
  });

  it.each([3, 6])('is listed if one of %i copies has another balance', async (banks) => {
    expect((await verdictOn(SCHEMA, RICHER, ...Array(banks - 1).fill(USUAL))).doubts).toHaveLength(banks);
  });

  it.each(['booked = 2030-03-04', 'booked <= 2030-03-04', 'booked < 2030-03-05'])(
    'has its balance after the days of %s, if a longer statement has entries on others',
    async (condition) => {
      const where = [condition, 'booked >= 2030-03-04'];
      const entries = ':61:3003030303C40,NTRFNONREF//B2\n:61:3003050305D900,NTRFNONREF//B3\n';
      const verdictWith = (opening: number) => {
        const longer = busy() + mt940('222', `C${opening}`, `C${opening - 860}`, entries, 5);
        return verdictOn(SCHEMA, [USUAL, { where }], [longer, { where }]);
      };
      expect(await verdictWith(900)).toEqual({ fields: [], doubts: [] });
      expect((await verdictWith(901)).fields).toEqual(BREAK);
    },
  );

  it('is compared by a digest among many, or if its number is sensitive', async () => {
    const many = Array.from({ length: 50 }, (_, i) => quiet('C1', `9${i}`));
    const [ordered, reversed] = [many.join(''), many.toReversed().join('')];
    expect((await verdictOn(SCHEMA, USUAL + ordered, reversed + USUAL)).fields).toEqual([]);
    expect((await verdictOn(SCHEMA, USUAL + ordered, RICHER + ordered)).fields).toEqual(BREAK);

    const summaryWith = async (sensitive: boolean) => {
      const fields = { ...(SCHEMA.fields as object), account: { type: 'string', sensitive } };
      const source = await openSource(folder.write('a.sta', USUAL));
      return (await readSource(parseSchema({ ...SCHEMA, fields }), source)).dataset.toObjects()[0]!
        .quiet_balances;
    };
    expect(await summaryWith(false)).toBe('222 EUR 940.000');
    expect(await summaryWith(true)).toMatch(/^1 with the digest \w{32}$/);
  });

  it('adds no row and no notice of its own, but gets a notice under a schema that does not compare it', async () => {
    const readUnder = async (schema: object) =>
      readSource(parseSchema(schema), await openSource(folder.write('a.sta', USUAL)));
    const [earlier, current] = [await readUnder(firstReleased('statement')), await readUnder(SCHEMA)];
    expect(current.dataset.toObjects()).toMatchObject(earlier.dataset.toObjects());
    expect(earlier.notices.join()).toContain('an account has no entries');
    expect(current.notices.join()).not.toContain('an account has no entries');
  });

  it('may be missing under "abstain", but may not have another balance', async () => {
    const schema = { ...SCHEMA, absence: 'abstain' };
    expect((await verdictOn(schema, USUAL, busy())).doubts).toEqual([]);
    expect((await verdictOn(schema, USUAL, RICHER)).doubts).toEqual(BOTH);
  });

  it('is not listed under a schema without balances', async () => {
    const { day_opening_balance: _, ...fields } = SCHEMA.fields as Record<string, object>;
    expect((await verdictOn({ ...SCHEMA, fields }, USUAL, RICHER)).doubts).toEqual([]);
  });

  it('is excluded by a condition on its column, even if no field reads that column', async () => {
    const { account: _, ...fields } = SCHEMA.fields as Record<string, object>;
    const schema = { ...SCHEMA, fields, key: (SCHEMA.key as string[]).slice(1) };
    const selection = { where: ['account = 111'] };
    expect((await verdictOn(schema, USUAL, RICHER)).doubts).toEqual(BOTH);
    expect((await verdictOn(schema, [USUAL, selection], [RICHER, selection])).doubts).toEqual([]);
  });

  it('fails the gate with its lines, until a condition leaves it out', async () => {
    const files = { 'a.sta': USUAL, 'b.sta': RICHER, 'schema.json': SCHEMA };
    const { code, said } = await compare(files, ['--schema=schema.json']);
    expect(code).toBe(1);
    expect(said).not.toContain('✔');
    expect(said).toContain('1 account of a');
    expect(said).toContain('a.sta:11, b.sta:11');
    expect(said).not.toContain('--where');
    expect((await compare(files, ['--schema=schema.json', '--where', 'account != 222'])).code).toBe(0);
  });
});
