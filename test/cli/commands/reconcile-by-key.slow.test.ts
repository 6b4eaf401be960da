import { describe, expect, it, onTestFinished } from 'vitest';
import { recordsOf } from '../../campaign/verdicts/dry-runs.js';
import { concordat } from '../built.js';
import { Folder } from '../folder.js';

/** Writes the files, and reconciles all but the dialects among them with a gate. */
async function compare(files: Record<string, string | object>, options = ['--key', 'id']) {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  for (const [name, content] of Object.entries(files)) folder.write(name, content);
  const tables = Object.keys(files).filter((name) => !name.includes('.dialect.'));
  const run = await concordat(folder.path, 'reconcile', ...options, '--max-breaks', '0', ...tables);
  const breaks = () =>
    recordsOf(folder.text('out/breaks.csv')).map((each) => `${each.key_text} ${each.field}`);
  return { code: run.code, said: (run.stdout + run.stderr).replace(/\s+/g, ' '), breaks, folder };
}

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
      expect(said).toContain('"Value Date" is called value_date, "Сумма" is called field');
    },
  );

  it('does not take a key for the only header, if their case differs', async () =>
    expect((await compare({ 'a.csv': 'id\nEN\nID\nid\n', 'b.csv': 'id\nEN\n' })).breaks()).toEqual(['ID ']));

  it('compares long texts in a wide table', async () => {
    const table = (last: string) =>
      `id,${Array.from({ length: 255 }, (_, c) => `c${c}`)}\n1${','.repeat(255)}${last.padStart(16_384, 'x')}\n`;
    expect((await compare({ 'a.csv': table('1'), 'b.csv': table('2') })).breaks()).toEqual(['1 c254']);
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
    ['b.csv', 'id,v,\n1,a,b\n', 'column 3, "", has no name of its own'],
    ['b.csv', 'id,v,V\n1,a,b\n', 'column 3, "V", has no name of its own'],
    ['b.csv', 'id,v,w\n1,a,b\n', 'a.csv: it lacks the column "w" of b.csv'],
    ['b.csv', 'id\n1\n', 'b.csv: it lacks the column "v" of a.csv'],
    ['b.csv', 'no,v\n1,a\n', '--key "id" is not among ["no","v"]'],
    ['b.csv', 'Report,,\nid,v\n1,a\n', 'declare "skipLines"'],
    ['b.json', '{"rows":[{"id":1,"v":"a"}]}', 'name their "array" in a dialect, the file b.dialect.json'],
    ['b.sta', ':20:1\n:25:A\n:28C:1\n:60F:C260302EUR1,\n:62F:C260302EUR1,\n-\n', 'would ignore its balances'],
    ['b.csv', 'id,v\n1,a,b\n', 'the row has 3 cells'],
    ['b.csv', 'id,v\n1,a\n1,b\n', 'has the key "1" too'],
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
