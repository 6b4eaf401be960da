import { describe, expect, it } from 'vitest';
import { compare, runOn } from './own-files.js';

describe('reconcile --key', () => {
  it('passes equal tables whose rows and columns are in another order, and points to schemas', async () => {
    const { code, said, folder } = await compare({
      'a.csv': 'id,Note\n1,a\n2,\n',
      'b.csv': 'note,ID\n,2\na,1\n',
    });
    expect(code).toBe(0);
    expect(said).toContain('`concordat schema infer`');
    expect(said).not.toContain('dialect');
    expect(folder.text('out/reconciled.csv')).toBe('id,Note\n1,a\n2,\n');
  });

  it.each([2, 3, 6])(
    'finds every other spelling, missing row and extra row in one of %i files',
    async (banks) => {
      const right = 'id,v\n1,1.0\n2,a\n3,a\n4,a\n5,a\n6,a\n';
      const files = Object.fromEntries(Array.from({ length: banks - 1 }, (_, i) => [`${i}.csv`, right]));
      const { code, breaks } = await compare({
        ...files,
        'z.csv': 'id,v\n1,1.00\n2,A\n3,a \n4,\n6,a\n7,a\n',
      });
      expect(code).toBe(1);
      expect(breaks().sort()).toEqual(['1 v', '2 v', '3 v', '4 v', '5 ', '7 ']);
    },
  );

  it.each([[['--key', 'id,value date']], [['--key', 'id', '--key', 'Value Date']]])(
    'takes the key %j',
    async (key) => {
      const table = (last: string) => `Value Date,id,Сумма\nMon,1,5\nTue,1,${last}\n`;
      const { breaks, said } = await compare({ 'a.csv': table('6'), 'b.csv': table('7') }, key);
      expect(breaks()).toEqual([expect.stringMatching(/^1.+Tue field$/)]);
      expect(said).toContain('Сумма 1 id / Value Date column a b 1 / Tue Сумма 6 7');
      expect(said).toContain('"Value Date" is called value_date, "Сумма" is called field');
    },
  );

  it('does not take a key for the only header, if their case differs', async () =>
    expect((await compare({ 'a.csv': 'id\nEN\nID\nid\n', 'b.csv': 'id\nEN\n' })).breaks()).toEqual(['ID ']));

  it('compares columns without a name, as after a final delimiter', async () => {
    const table = (cell: string) => `id;;v;\nA;1;x;\nB;${cell};x;\n`;
    expect((await compare({ 'a.csv': table('1'), 'b.csv': table('2') })).breaks()).toEqual(['B column_2']);
  });

  it('takes an empty part of a key, and equates it with no text', async () => {
    const files = {
      'a.csv': 'id,part,v\nA,,1\nA,(empty),2\nA,((empty)),3\nB,,1\n',
      'b.csv': 'id,part,v\nA,NULL,1\nA,(empty),2\nA,((empty)),3\nB,(empty),1\n',
      'b.dialect.json': { nulls: ['NULL'] },
    };
    expect((await compare(files, ['--key=id,part'])).breaks()).toEqual(['B / ((empty)) ', 'B / (empty) ']);
  });

  it('compares files with one stem, each under its own dialect', async () => {
    const files = {
      'a.csv': 'Title\nid,v\n1,a\n',
      'a.csv.dialect.json': { skipLines: 1, constants: { v: '' } },
      'a.jsonl': '{"id":1,"v":"b"}',
    };
    expect((await compare(files)).said).toContain('id column a.csv a.jsonl 1 v a b');
  });

  it('refuses a dialect that two files with one stem would share', async () => {
    const files = { 'a.csv': 'id\n1\nTotal\n', 'a.txt': 'id\n1\n2\n', 'a.dialect.json': { footerRows: 1 } };
    expect(await compare(files)).toMatchObject({
      code: 2,
      said: expect.stringContaining('a.csv.dialect.json'),
    });
  });

  it('tells an unnamed column from a header like its name, and selects an empty part of a key', async () => {
    const table = (cell: string) => `,id,column_1\n${cell},A,\n${cell},A,x\n`;
    const { breaks } = await compare({ 'a.csv': table('1'), 'b.csv': table('2') }, [
      '--key=id,column_1',
      '--where=column_1=',
    ]);
    expect(breaks()).toEqual(['A / (empty) column_1_unnamed']);
  });

  it('points out a key that R has shortened', async () => {
    const table = 'id\n1\n2\n3\n4\n1e+05\n';
    expect((await compare({ 'a.csv': table, 'b.csv': table })).said).toMatch(/"1e\+05" in line 6 .*scipen/);
  });

  it.each([
    ['1.23456789012346E+017', true],
    ['1,23457E+17', true],
    ['TYPE+017', false],
    ['1E+0170', false],
  ])('points out that a spreadsheet has shortened %s: %s', async (cell, isShortened) => {
    const table = `id,reference\n1,a\n2,b\n3,c\n4,d\n5,"${cell}"\n`;
    const { said } = await compare({ 'a.csv': table, 'b.csv': table });
    expect(said.includes('may have lost digits')).toBe(isShortened);
  });

  it('compares long texts in a wide table', async () => {
    const table = (last: string) =>
      `id,${Array.from({ length: 255 }, (_, c) => `c${c}`)}\n1${','.repeat(255)}${last.padStart(16_384, 'x')}\n`;
    expect((await compare({ 'a.csv': table('1'), 'b.csv': table('2') })).breaks()).toEqual(['1 c254']);
  });

  it('states the limit for a row that is too long', async () => {
    const table = `id,a,b,c,d\n1${`,${'x'.repeat(16_384)}`.repeat(4)}\n`;
    expect((await compare({ 'a.csv': table, 'b.csv': table })).said).toContain(
      'a.csv:2: the row takes more than 65536 bytes',
    );
  });

  it('names the dialects that it finds in a file and beside one', async () => {
    const { code, said } = await compare({
      'a.csv': 'id;v\n1;a\n',
      'b.csv': 'id\n1\n',
      'b.dialect.json': { constants: { v: 'a' } },
    });
    expect(code).toBe(0);
    expect(said).toContain('a: read with the dialect {"delimiter":";"}, based on its contents');
    expect(said).toContain('b: read with the dialect {"constants":{"v":"a"}}, based on b.dialect.json');
  });

  it.each([
    ['b.csv', 'id,v,\n1,a,b\n', 'it lacks the column "column_3" of b.csv'],
    ['b.csv', 'id,v,V\n1,a,b\n', 'several columns are called "v"'],
    ['b.csv', 'id,v,w\n1,a,b\n', 'a.csv: it lacks the column "w" of b.csv'],
    ['b.csv', 'id\n1\n', 'b.csv: it lacks the column "v" of a.csv'],
    ['b.csv', 'no,v\n1,a\n', '--key "id" is not among "no", "v"'],
    ['b.csv', '2,b\nid,v\n1,a\n', '"skipLines": 1 in a dialect. Those lines are then not compared'],
    ['b.json', '{"rows":[]}', 'name their "array" in a dialect, the file b.json.dialect.json'],
    ['b.sta', ':20:1\n:25:A\n:28C:1\n:60F:C260302EUR1,\n:62F:C260302EUR1,\n-\n', 'schema ready statement'],
    ['b.csv', 'id,v\n1,a,b\n', 'the row has 3 cells'],
    [
      'b.csv',
      'id,v\n1,a\n1,b\n',
      'has the key "1" too, and differs; if a key repeats, add a column to --key',
    ],
    ['b.jsonl', '{"id":1,"v":"a"}\n{"id":2,"w":{"x":1}}', 'it lacks the column "w.x"'],
    ['b.jsonl', '{"id":1,"v":["a"]}', 'is a JSON array'],
  ])('refuses the file %s with %j', async (name, text, reason) => {
    const { code, said } = await compare({ 'a.csv': 'id,v\n1,a\n', [name]: text });
    expect(said).toContain(reason);
    expect(code).toBe(2);
  });

  it.each([[[]], [['--key', 'id', '--schema', 'schema.json']]])('refuses the options %j', async (options) => {
    const run = await compare({ 'a.csv': 'id\n1\n', 'b.csv': 'id\n1\n' }, options);
    expect(run).toMatchObject({ code: 2, said: expect.stringContaining('give either --key') });
  });
});

describe('reconcile --ignore', () => {
  const files = {
    'a.csv': 'id,v,Loaded At,"Fee, net"\n1,a,Mon,5\n',
    'b.csv': ',id,v,loaded at\n0,1,b,Tue\n',
  };

  it('leaves out the columns that the refusal advises and others, and names them everywhere', async () => {
    const advice = /--ignore [^;]+/.exec((await compare(files)).said)![0].split(' ');
    const options = ['--key=id', '--ignore=LOADED AT', ...advice];
    const { said, breaks, folder } = await compare(files, options);
    expect(breaks()).toEqual(['1 v']);
    const notice = 'a: ignored columns "Loaded At", "Fee, net"';
    expect(said.match(/Fee, net/g)).toHaveLength(1);
    expect(said).toContain(notice);
    expect(folder.text('out/report.html').includes(notice.replaceAll('"', '&quot;'))).toBe(true);
    const { stdout } = await compare(files, [...options, '--json']);
    expect(JSON.parse(stdout).ignoredColumns).toEqual(['Loaded At', 'Fee, net', 'column_1']);
  });

  it('takes a name for the header in another case, and not for a similar one', async () => {
    const fees = { 'a.csv': 'id,Fee %,Fee\n1,1,5\n', 'b.csv': 'id,Fee %,Fee\n1,2,5\n' };
    expect((await compare(fees, ['--key=id', '--ignore=fee'])).breaks()).toEqual(['1 fee_2']);
  });

  it.each(['2030-03-05', ''])('is no advice for a column with %j in all rows of a file', async (other) => {
    const table = (day: string) =>
      `id,v,Loaded At\n${[...'ABCDEFGHIJ'].map((id) => `${id},x,${day}\n`).join('')}`;
    const daily = { 'a.csv': table('2030-03-04'), 'b.csv': table(other) };
    const { said } = await compare(daily);
    expect(said).toContain('10 disputed rows differ only in loaded_at');
    expect(said).not.toContain('--ignore');
    expect((await compare(daily, ['--key=id', '--ignore=loaded_at'])).code).toBe(0);
  });

  it.each([
    ['--key=id --ignore=w', '--ignore "w" is not among'],
    ['--key=id --ignore=ID', '--ignore "ID" is part of the key'],
    ['--schema=schema.json --ignore=v', '--ignore needs --key'],
  ])('refuses %s', async (options, reason) => {
    expect(await compare(files, options.split(' '))).toMatchObject({
      code: 2,
      said: expect.stringContaining(reason),
    });
  });
});

describe('two stray quotes', () => {
  const table = (value: number) => `id,v,note\n1,5,"x\n2,${value},y"\n3,7,z\n`;
  const ignoring = ['--key=id', '--ignore=note'];

  const inHeader = 'id,v,"note\n1,5,x"\n3,7,z\n';

  it.each<[string, Record<string, string | object>, string[], number]>([
    ['in an ignored column', { 'a.csv': table(6), 'b.csv': table(9) }, ignoring, 2],
    [
      'in the file of another bank',
      { 'a.csv': table(6), 'b.csv': 'id,v\n1,5\n' },
      [...ignoring, '--for=b', '--profile=shared'],
      2,
    ],
    ['in an excluded row', { 'a.csv': table(6), 'b.csv': table(9) }, ['--key=id', '--where=id != 1'], 2],
    [
      'in the header of an ignored column',
      { 'a.csv': inHeader, 'b.csv': inHeader },
      ['--key=id', '--ignore=note_1_5_x'],
      1,
    ],
    [
      'in the header of a compared column',
      { 'a.csv': 'id,"v\n1,abc"\n3,7\n', 'b.csv': 'id,"v\n1,ABC"\n3,7\n' },
      ['--key=id'],
      1,
    ],
    [
      'that join records to the footer',
      {
        'a.csv': 'id,v\n1,5\n2,"6\ntotal,11"\n',
        'b.csv': 'id,v\n1,5\n',
        'a.dialect.json': { footerRows: 1 },
      },
      ['--key=id'],
      3,
    ],
  ])('%s are refused', async (_, files, options, line) => {
    const { code, said } = await compare(files, options);
    expect(said).toContain(`a.csv:${line}: quotes enclose lines that look like records`);
    expect(code).toBe(2);
  });

  it('hide no break once the dialect has no quote', async () => {
    const dialects = { 'a.dialect.json': { quote: null }, 'b.dialect.json': { quote: null } };
    const { breaks } = await compare({ 'a.csv': table(6), 'b.csv': table(9), ...dialects }, ignoring);
    expect(breaks()).toEqual(['2 v']);
  });

  it.each([
    ['in a compared cell', table(6), ['--key=id']],
    ['around a header of two lines', 'id,"Amount\n(EUR)"\n1,5\n', ['--key=id']],
    ['around an ignored address', 'id,v,note\n1,5,"Oak Lane 1\nElmton, Kent"\n', ignoring],
  ])('pass the gate %s', async (_, text, options) => {
    expect((await compare({ 'a.csv': text, 'b.csv': text }, options)).code).toBe(0);
  });
});

describe('a header with a comma', () => {
  const table = (fee: number) => `"No., old",Fee,net,"Fee, net"\n1,${fee},${fee},${fee}\n`;
  const files = { 'a.csv': table(1), 'b.csv': table(2) };

  it('can be the key, and can be ignored without the columns that its parts name', async () => {
    const { breaks } = await compare(files, ['--key', 'No., old', '--ignore', 'fee, net']);
    expect(breaks().sort()).toEqual(['1 Fee', '1 net']);
    const { stdout } = await runOn(files, 'schema', 'infer', '--key', 'No., old');
    expect(JSON.parse(stdout).key).toEqual(['no_old']);
  });

  it('needs an option of its own beside other columns', async () => {
    expect((await compare(files, ['--key', 'No., old,net'])).said).toContain('an option of its own');
    const { said } = await compare(files, ['--key', 'No., old', '--key', 'net']);
    expect(said).toContain('Keys');
  });
});

describe('a row with a stray comma', () => {
  it.each(['Elm', ''])('is to be quoted, and is not blamed on the key, if it ends in %j', async (city) => {
    const table = (address: string) => `id,address,city\n1,${address},${city}\n2,Yard 9,Oak\n`;
    const quoted = table('"7, Quay Street"');
    const { said } = await compare({ 'a.csv': table('7, Quay Street'), 'b.csv': quoted });
    expect(said).toContain('enclose it as in "a,b"');
    expect(said).not.toContain('--key');
    expect((await compare({ 'a.csv': quoted, 'b.csv': quoted })).code).toBe(0);
  });
});

it('a file name of over 64 bytes is to be changed together with that of its dialect', async () => {
  const filesNamed = (name: string) => ({
    [`${name}.csv`]: 'Report\nid\n1\n',
    [`${name}.dialect.json`]: { skipLines: 1 },
    'b.csv': 'id\n1\n',
  });
  expect((await compare(filesNamed('a'.repeat(65)))).said).toMatch(/rename the file, and a+\.dialect\.json/);
  expect((await compare(filesNamed('a'.repeat(64)))).code).toBe(0);
});
