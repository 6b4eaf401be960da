import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { NOSTRO_RULES, readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import { formatValue } from '../../../src/data/schema/value.js';
import { Random } from '../../../src/protocol/local/random.js';
import { generateBooks } from '../../../tools/bench/matching/generate-books.js';
import { concordat, refusal } from '../built.js';
import { Folder } from '../folder.js';

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
});
afterEach(() => folder.remove());

const match = (...args: readonly string[]) =>
  concordat(folder.path, 'match', '--schema', 'schema.json', ...args);
async function summary(...args: readonly string[]) {
  const { code, stdout, stderr } = await match('--json', ...args);
  expect([code, stderr]).toEqual([0, '']);
  return JSON.parse(stdout);
}
const writeCsv = (name: string, lines: readonly string[]): string => {
  folder.write(name, `${lines.join('\n')}\n`);
  return name;
};

const TEXT = { type: 'string' };
const AMOUNT = { type: 'decimal', scale: 2 };
const NOSTRO = {
  name: 'nostro',
  version: 1,
  fields: { ref: TEXT, batch: { ...TEXT, optional: true }, day: { type: 'date' }, amount: AMOUNT },
  matching: {
    amount: 'amount',
    date: 'day',
    mirror: { amount: 'negate' },
    passes: [
      { name: 'reference', key: ['ref'], tolerance: { day: { days: 2 }, amount: { absolute: '0.05' } } },
      { name: 'amount', equal: [], group: 'batch', window: { day: 2 } },
    ],
  },
};

/** Writes two books with opposite signs, a late day, a rounding, a typo, and one payment against three invoices. */
function writeNostro(): string[] {
  folder.write('schema.json', NOSTRO);
  const head = 'ref,batch,day,amount';
  return [
    writeCsv('ours.csv', [
      head,
      'A1,,2025-03-03,100.00',
      'A2,,2025-03-03,-20.00',
      'A3,,2025-03-04,30.00',
      'INV-4711,,2025-03-05,44.00',
      'I1,B,2025-03-06,10.00',
      'I2,B,2025-03-06,20.00',
      'I3,B,2025-03-06,31.00',
      'A5,,2025-03-07,500.00',
    ]),
    writeCsv('theirs.csv', [
      head,
      'A1,,2025-03-03,-100.00',
      'A2,,2025-03-05,20.00',
      'A3,,2025-03-04,-30.02',
      'INV-4171,,2025-03-05,-44.00',
      'PAY,,2025-03-06,-61.00',
      'A5,,2025-03-07,-485.00',
      'FEE,,2025-03-10,2.50',
    ]),
  ];
}

const BANKS = ['north', 'south', 'east', 'west'];

/** Writes 50 trades for each pair of four banks. In each pair, one price differs and one seller lacks a trade. */
function writeTrades(): string[] {
  folder.write('schema.json', {
    name: 'trades',
    version: 1,
    fields: { with: TEXT, trade: TEXT, price: AMOUNT },
    matching: { counterparty: 'with', amount: 'price', passes: [{ key: ['trade'] }] },
  });
  const books = new Map(BANKS.map((bank) => [bank, ['with,trade,price']]));
  for (const [i, buyer] of BANKS.entries())
    for (const seller of BANKS.slice(i + 1))
      for (let k = 0; k < 50; k++) {
        const trade = `T:${buyer}:${seller}:${k}`;
        books.get(buyer)!.push(`${seller},${trade},99.50`);
        if (k !== 1) books.get(seller)!.push(`${buyer},${trade},${k === 0 ? '99.05' : '99.50'}`);
      }
  return [...books].map(([bank, lines]) => writeCsv(`${bank}.csv`, lines));
}

describe('the ready rules', () => {
  it('for derivatives show EMIR’s statuses in the summary, the tables and the report', async () => {
    folder.write('schema.json', readyRules('derivatives'));
    const head =
      'counterparty,uti,direction,notional,contract_type,asset_class,executed,effective_date,currency';
    const book = (name: string, trades: readonly string[]): string =>
      writeCsv(name, [
        head,
        ...trades.map((trade) => `${trade},SWAP,INTR,2025-01-02T10:00:00Z,2025-01-06,EUR`),
      ]);
    const { stdout } = await match(
      book('a.csv', ['b,U1,MAKE,100', 'b,U2,MAKE,100', 'b,U3,MAKE,100', 'other,U4,MAKE,100']),
      book('b.csv', ['a,U1,TAKE,100', 'a,U2,TAKE,101']),
    );
    expect(stdout).toContain('PARD RECO: 1 match; PARD NREC: 1 match; UNPR NREC: 1 row');
    const statuses = (file: string): string[] =>
      folder
        .text(`out/a/${file}`)
        .trimEnd()
        .split('\n')
        .map((line) => line.split(',').slice(1, 3).join());
    expect(statuses('matched.csv')).toEqual(['kind,status', 'exact,PARD RECO']);
    expect(statuses('breaks.csv')).toEqual([
      'kind,status',
      'with-differences,PARD NREC',
      'unpaired,UNPR NREC',
      'outside,',
    ]);
    for (const text of ['reconciled (PARD RECO)', '<td>PARD NREC</td>', '<td>UNPR NREC</td>'])
      expect(folder.text('out/a/report.html')).toContain(text);
  });

  it('for a nostro account cut off at --as-of, and count ages from that day', async () => {
    folder.write('schema.json', readyRules('nostro'));
    const head = 'account,currency,value_date,amount';
    const ours = writeCsv('a.csv', [head, 'X,EUR,2025-09-20,1', 'X,EUR,2025-10-01,2']);
    const { rows } = await summary('--as-of', '2025-09-30', ours, writeCsv('b.csv', [head]));
    expect(rows.total).toBe(1);
    expect(folder.text('out/a/breaks.csv')).toContain('\n1,unpaired,10,');
  });
});

describe('runs with --state', () => {
  const state = ['--state', 'state', '--export', 'full'];

  it('report an amended trade as paired with differences at both banks', async () => {
    folder.write('schema.json', readyRules('derivatives'));
    const head = 'uti,direction,notional,contract_type,asset_class,executed,effective_date,currency';
    const book = (name: string, trade: string) =>
      writeCsv(name, [head, `U1,${trade},SWAP,INTR,2025-01-02T10:00:00Z,2025-01-06,EUR`]);
    await summary(...state, book('a.csv', 'MAKE,100'), book('b.csv', 'TAKE,100'));
    const { read, matches } = await summary(...state, book('a.csv', 'MAKE,90'), 'b.csv');
    expect([read[0], matches]).toMatchObject([{ amended: 1 }, { withdrawn: 1, withDifferences: 1 }]);
    for (const party of 'ab') expect(folder.text(`out/${party}/breaks.csv`)).toContain('PARD NREC');
    expect(folder.text('out/b/withdrawn.csv')).toContain('\n1,them,changed,a,0.00,');
  });

  it('keep additions after --as-of, and count a file once although it changes its kind', async () => {
    folder.write('schema.json', readyRules('nostro'));
    const head = 'account,currency,value_date,amount';
    await summary(...state, writeCsv('a.csv', [head, 'X,EUR,2025-09-20,1']), writeCsv('b.csv', [head]));
    const later = writeCsv('b.csv', [head, 'X,EUR,2025-10-01,2']);
    const { read } = await summary(
      ...state,
      '--export',
      'additions',
      '--as-of',
      '2025-09-30',
      'a.csv',
      later,
    );
    expect(read).toMatchObject([{ isRepeat: true }, { added: 1 }]);
  });

  it('end at the closing balance, and hold an empty export back', async () => {
    folder.write('schema.json', readyRules('nostro'));
    const book = (name: string, ...amounts: number[]) =>
      writeCsv(name, [
        'account,currency,value_date,amount,owner_reference',
        ...amounts.map((each) => `X,JPY,2025-09-22,${each},R${Math.abs(each)}`),
      ]);
    const day = (closing: number, ...rest: string[]) =>
      match(...state, '--export', 'b=additions', '--closing-balance', `b=${closing}`, ...rest);
    expect(refusal(await match('--state', 'state', book('a.csv', -5), book('b.csv', 5)), 2)).toContain(
      '--export a=full',
    );
    expect((await day(105, 'a.csv', 'b.csv')).code).toBe(0);
    const gap = await day(115, book('a.csv', -5, -7, -3), book('b.csv', 7));
    expect([gap.code, gap.stderr]).toEqual([1, expect.stringContaining('b X is 3 off its book')]);
    expect(JSON.parse(folder.text('out/a/balances.json')).balances).toMatchObject([
      { book: '-15', matched: '-12', open: '-3' },
    ]);
    const [digest] = /[\da-f]{32}/.exec(refusal(await day(115, book('a.csv'), book('b.csv', 3)), 2))!;
    expect((await day(115, '--confirm', digest, 'a.csv', 'b.csv')).stdout).toContain('3 cancelled');
  });

  it('take a confirmation again with the same files, and refuse it on the next day', async () => {
    folder.write('schema.json', readyRules('nostro'));
    const head = 'account,currency,value_date,amount';
    const day = (rows: string[], ...options: string[]) =>
      match(...state, ...options, writeCsv('a.csv', [head, ...rows]), 'b.csv');
    writeCsv('b.csv', [head, 'X,EUR,2025-09-20,-1']);
    await day(['X,EUR,2025-09-20,1']);
    const [digest] = /[\da-f]{32}/.exec(refusal(await day([]), 2))!;
    expect((await day([], '--confirm', digest)).stdout).toContain('1 cancelled');
    expect((await day([], '--confirm', digest)).code).toBe(0);
    const next = ['X,EUR,2025-09-21,2'];
    expect(refusal(await day(next, '--confirm', digest), 2)).toContain(`no file has the digest "${digest}"`);
    expect((await day(next)).stdout).toContain('a: 1 new row');
  });

  it.each([
    [['--confirm', ''], 'no file has the digest ""'],
    [['--state', '', '--export', 'full'], '--state: the path is empty'],
    [['--cancelled-where', 'ours:void'], '--cancelled-where: "void" is not a name'],
  ])('refuse %j before they write anything', async (options, message) => {
    expect(refusal(await match(...options, ...writeNostro()), 2)).toContain(message);
    expect(existsSync(folder.at('out'))).toBe(false);
  });

  it('say what is wrong with an empty or a long text in a decision', async () => {
    await summary(...state, ...writeNostro());
    const restart = ['restart', 'theirs', '--state', 'state', '--by', 'nora', '--reason', 'other'];
    const refusalWith = async (...options: string[]) =>
      refusal(await concordat(folder.path, 'breaks', ...restart, ...options), 2);
    for (const name of ['', ' ']) expect(await refusalWith('--by', name)).toContain('a name in --by');
    expect(await refusalWith('--by', 'n'.repeat(65))).toContain('by is too long: the limit is 64');
    expect(await refusalWith('--reason', '')).toContain('reason is empty');
  });

  it('change no book if the result cannot be written, so that the next run reports the matches', async () => {
    const files = writeNostro();
    mkdirSync(folder.at('blocked/theirs/matched.csv/inside'), { recursive: true });
    expect((await match(...state, '--out', 'blocked', ...files)).code).toBe(2);
    expect((await summary(...state, ...files)).matches).toMatchObject({ exact: 1, withinTolerance: 3 });
  });

  it('match all rows again after a restart', async () => {
    const files = writeNostro();
    const { matches } = await summary(...state, ...files);
    const restart = ['restart', 'theirs', '--state', 'state/ours', '--by', 'nora', '--reason', 'other'];
    expect((await concordat(folder.path, 'breaks', ...restart)).code).toBe(0);
    expect((await summary(...state, ...files)).matches).toEqual(matches);
    expect(folder.text('out/ours/matched.csv')).toContain('theirs/2/0');
    expect((await summary(...state, ...files)).matches.exact).toBe(0);
  });

  describe('with a statement that is issued again', () => {
    const statement = (day: number, opening: number, ...amounts: number[]) =>
      [
        `:20:S\n:25:X\n:28C:1\n:60F:C25090${day}EUR${opening},`,
        ...amounts.map(
          (each) => `:61:25090${day}${each < 0 ? 'D' : 'C'}${Math.abs(each)},NTRFR${Math.abs(each)}`,
        ),
        `:62F:C25090${day}EUR${amounts.reduce((sum, each) => sum + each, opening)},\n-\n`,
      ].join('\n');
    const read = (text: string, ...options: string[]) => {
      folder.write('b.sta', text);
      return match(...state, '--export', 'b=additions', ...options, 'a.csv', 'b.sta');
    };
    const balance = () => JSON.parse(folder.text('out/b/balances.json')).balances[0];
    beforeEach(async () => {
      folder.write('schema.json', readyRules('nostro'));
      writeCsv('a.csv', [
        'account,currency,value_date,amount,owner_reference',
        'X,EUR,2025-09-01,-1,R1',
        'X,EUR,2025-09-01,-4,R4',
      ]);
      await read(statement(1, 100, 1, 2, 4));
    });

    it.each([
      [[1, 2, 5], { book: '8.00', matched: '1.00' }],
      [[4], { book: '4.00', matched: '4.00' }],
    ])('replace its entries by %j once that is confirmed', async (amounts, expected) => {
      const corrected = statement(1, 100, ...amounts);
      const [digest] = /[\da-f]{32}/.exec(refusal(await read(corrected), 2))!;
      expect((await read(corrected, '--confirm', digest)).code).toBe(0);
      expect(balance()).toMatchObject(expected);
    });

    it('add its further entries, and tell it from the next statement of that day', async () => {
      for (const text of [statement(1, 100, 1, 2, 4, 8), statement(1, 115, 16)])
        expect((await read(text)).code).toBe(0);
      expect(balance()).toMatchObject({ book: '31.00', matched: '5.00' });
    });

    it('undo a wrong import through one full export', async () => {
      const [digest] = /[\da-f]{32}/.exec(refusal(await read(statement(2, 500, 9)), 2))!;
      expect((await read(statement(2, 500, 9), '--confirm', digest)).code).toBe(0);
      expect(folder.text('out/b/breaks.csv')).toContain(
        '\n1,missing-statement,0,,b,393.00,,,X,EUR,2025-09-02,393.00,',
      );
      expect(folder.text('out/b/report.html')).toContain('1 missing-statement');
      const full = [statement(1, 100, 1, 2, 4), '--export', 'b=full'] as const;
      const [repair] = /[\da-f]{32}/.exec(refusal(await read(...full), 2))!;
      expect((await read(...full, '--confirm', repair)).code).toBe(0);
      expect(folder.text('out/b/amended.csv')).toContain('\n1,cancelled,a,9.00,');
      expect((await read(statement(2, 107, 9))).code).toBe(0);
      expect(folder.text('out/b/breaks.csv')).not.toContain('missing');
      expect(balance()).toMatchObject({ book: '16.00', matched: '5.00' });
    });
  });

  it('write the same files on the first day as a run without it', async () => {
    const { schema, books } = generateBooks({ banks: ['a', 'b', 'c'], payments: 600, random: new Random(1) });
    const { id, ...fields } = NOSTRO_RULES.fields;
    folder.write('schema.json', {
      ...readyRules('nostro'),
      fields: { id, counterparty: TEXT, ...fields },
      matching: { ...NOSTRO_RULES.matching, counterparty: 'counterparty' },
    });
    const files = ['a', 'b'].map((party) =>
      writeCsv(`${party}.csv`, [
        schema.fields.map(({ name }) => name).join(),
        ...books
          .get(party)!
          .map(({ values }) => values.map((each, i) => formatValue(schema.fields[i]!, each)).join()),
        ...[7, -7].map((amount) => `r${amount},b,a/b,EUR,2025-01-02,${amount},REVERSED,,`),
      ]),
    );
    await summary(...files);
    await summary(...state, '--out', 'kept', ...files);
    for (const party of 'ab')
      for (const name of ['matched.csv', 'breaks.csv', 'proposals.csv', 'cleared.csv', 'balances.json'])
        expect(folder.text(`kept/${party}/${name}`)).toBe(folder.text(`out/${party}/${name}`));
  });
});

describe('two parties', () => {
  it('match a nostro account without a counterparty, and each sees the breaks with its own signs', async () => {
    const files = writeNostro();
    expect(await summary(...files)).toMatchObject({
      version: 1,
      parties: 2,
      matches: { exact: 1, withinTolerance: 3, withDifferences: 1, grouped: 1 },
      rows: { total: 15, unpaired: 1, ambiguous: 0, outsideConsortium: 0 },
    });
    expect(folder.text('out/ours/breaks.csv').split('\n').slice(1)).toEqual([
      '1,with-differences,0,amount,theirs,15.00,9,A5,,2025-03-07,500.00,A5,,2025-03-07,485.00',
      '2,unpaired,0,,theirs,2.50,,,,,,FEE,,2025-03-10,-2.50',
      '',
    ]);
    expect(folder.text('out/theirs/breaks.csv')).toContain(
      ',ours,15.00,7,A5,,2025-03-07,-485.00,A5,,2025-03-07,-500.00',
    );
    expect(readdirSync(folder.at('out'), { recursive: true }).join()).not.toMatch(/manifest|pair-|proofs/);
    expect(refusal(await concordat(folder.path, 'receipt', 'out/ours', '--match', '1'), 2)).toContain(
      '`concordat match` signs nothing',
    );
  });

  it('may lack the column of a counterparty that the rules name, also for check', async () => {
    const files = writeNostro();
    const matching = { ...NOSTRO.matching, counterparty: 'with' };
    folder.alter('schema.json', { fields: { ...NOSTRO.fields, with: TEXT }, matching });
    expect((await summary(...files)).rows).toMatchObject({ unpaired: 1, outsideConsortium: 0 });
    const checked = await concordat(folder.path, 'check', '--schema', 'schema.json', '--json', ...files);
    expect(JSON.parse(checked.stdout).files).toMatchObject([{ records: 8 }, { records: 7 }]);
  });

  it('get a hint only if one book has the wrong signs', async () => {
    const files = writeNostro();
    expect((await summary(...files)).hints).toEqual([]);
    folder.write('ours.dialect.json', { negate: ['amount'] });
    expect((await summary(...files)).hints).toEqual([expect.stringContaining('signs were inverted')]);
  });

  it('exit with 1 beyond --max-breaks, but write the files', async () => {
    const files = writeNostro();
    const { code, stdout, stderr } = await match('--max-breaks', '2', ...files);
    expect([code, stderr]).toEqual([
      1,
      'concordat: 3 of 15 rows stay open, more than --max-breaks 2 allows\n',
    ]);
    expect(existsSync(folder.at('out/ours/report.html'))).toBe(true);
    expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect((await match('--max-breaks', '20%', ...files)).code).toBe(0);
  });
});

describe('trades between pairs', () => {
  it('give the twelve true breaks, and no bank gets a trade of another pair', async () => {
    expect(await summary(...writeTrades())).toMatchObject({
      matches: { exact: 288, withinTolerance: 0, withDifferences: 6, grouped: 0 },
      rows: { total: 594, unpaired: 6, ambiguous: 0, outsideConsortium: 0 },
    });
    for (const bank of BANKS) {
      const texts = readdirSync(folder.at(`out/${bank}`)).map((name) => folder.text(`out/${bank}/${name}`));
      const trades = new Set(texts.join().match(/T:\w+:\w+:\d+/g));
      expect(trades.size).toBe(150);
      expect([...trades].filter((trade) => !trade.includes(bank))).toEqual([]);
    }
  });

  it('get a hint if the files are not named after the parties', async () => {
    writeTrades();
    const files = ['north', 'south'].map((bank) =>
      folder.write(`${bank}-2025.csv`, folder.text(`${bank}.csv`)),
    );
    const { rows, hints } = await summary(...files);
    expect([rows.outsideConsortium, hints]).toEqual([
      299,
      [expect.stringContaining('named after their files')],
    ]);
    expect((await match('--max-breaks', '100%', ...files)).code).toBe(1);
  });

  it('make reconcile warn', async () => {
    const files = writeTrades();
    const fields = { trade: TEXT, price: AMOUNT };
    folder.write('table.json', { name: 'trades', version: 1, absence: 'abstain', key: ['trade'], fields });
    const { code, stderr } = await concordat(folder.path, 'reconcile', '--schema', 'table.json', ...files);
    expect([code, stderr]).toEqual([0, expect.stringMatching(/exactly two banks.*`concordat match`/)]);
    expect(refusal(await concordat(folder.path, 'match', '--schema', 'table.json', ...files), 2)).toContain(
      'use `concordat reconcile`',
    );
  });
});

it('refuses bad usage and input with one line, and writes nothing', async () => {
  const files = writeNostro();
  const refused = async (...args: readonly string[]) => refusal(await match(...args), 2);
  expect(await refused(files[0]!)).toContain('at least two parties');
  expect(await refused(...files, 'third.csv')).toContain('matching.counterparty must name');
  expect(await refused(files[0]!, '...csv')).toContain('a party cannot be called ".."');
  expect(await refused(files[0]!, writeCsv('bad.csv', ['ref,day,amount', 'A,2025-03-03,ten']))).toMatch(
    /^bad\.csv:2.*amount/,
  );
  const reconciled = await concordat(folder.path, 'reconcile', '--schema', 'schema.json', ...files);
  expect(refusal(reconciled, 2)).toContain('use `concordat match`');
  folder.alter('schema.json', { matching: { ...NOSTRO.matching, passes: [{ key: ['reference'] }] } });
  expect(await refused(...files)).toMatch(/^schema\.json:1:\d+: .*matching\.passes\[0\]\.key\[0\]/);
  expect(existsSync(folder.at('out'))).toBe(false);
});
