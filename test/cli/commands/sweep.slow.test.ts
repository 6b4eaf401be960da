import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { defaultThreads } from '../../../src/cli/sweep/threads.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { sweep } from '../../../src/sim/index.js';
import { planGrid } from '../../../src/sim/sweep/grid.js';
import { blocksOf, textOf } from '../../package/documents.js';
import { build, concordat, refusal, spawned } from '../built.js';
import { Folder } from '../folder.js';

let folder: Folder;
const SCHEMA = {
  name: 'funds',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: { id: { type: 'integer' }, name: { type: 'string' } },
};
const TABLE = Array.from({ length: 100 }, (_, id) => ({ id, name: `Fonds Genève ${id}` }));
const FUNDS = ['id;name', ...TABLE.map(({ id, name }) => `${id};${name}`), ''].join('\n');

beforeAll(() => {
  build();
  folder = new Folder();
  const dialects = { '*': { delimiter: ';' }, 'another-bank': { delimiter: '|' } };
  folder.write('schema.json', JSON.stringify({ ...SCHEMA, dialects }));
  folder.write('funds.csv', FUNDS);
  folder.write('untidy.csv', Buffer.from(`${FUNDS}100;Left out\nten;Bad\n`, 'latin1'));
});
afterAll(() => folder.remove());

const GRID = ['--banks', '4', '--records', '100,10', '--divergence', '0,0.1'];

describe('concordat sweep', () => {
  it('runs the default grid in one thread, and a large grid on all cores', () => {
    expect(defaultThreads(planGrid({}), 4)).toBe(1);
    expect(defaultThreads(planGrid({ records: [1000, 200_000] }), 4)).toBe(4);
  });

  it('gives in two threads what the library gives in one, and writes its files', async () => {
    const files = ['--csv', 'rows.csv', '--report', 'page.html'];
    const { code, stdout, stderr } = spawned(
      folder.path,
      ...'sweep funds.csv --schema schema.json'.split(' '),
      ...GRID,
      ...files,
      ...'--adversary silent --network lossy --latency 20 --threads 2 --json'.split(' '),
    );
    expect([code, stderr]).toEqual([0, '']);
    const expected = await sweep({
      schema: parseSchema(SCHEMA),
      table: TABLE,
      banks: [4],
      records: [10, 100],
      divergence: [0, 0.1],
      adversaries: ['silent'],
      network: 'lossy',
      latencyMs: 20,
    });
    expect(JSON.parse(stdout)).toEqual(expected);
    const [head, first] = folder.text('rows.csv').split('\n');
    expect(head).toMatch(
      /^banks,records,divergence,agreement,bytes,messages,naiveBytes,naiveCompressedBytes,lowerBoundBytes,/,
    );
    expect(first).toMatch(`4,10,0,true,${expected.rows[0]!.bytes},`);
    expect(folder.text('page.html')).toMatch(
      /sweep --schema schema.json .*--banks 4 --records 100,10 --divergence 0,0.1.* --csv rows.csv --report page.html funds.csv/,
    );
  });

  it('reads its table with the options of reconcile, and reports the rows that it skips', async () => {
    const run = (args: string) =>
      concordat(folder.path, 'sweep', ...`${args} -n 4 --records 10 --json`.split(' '));
    const clean = await run('funds.csv --schema schema.json');
    const untidy = await run(
      'untidy.csv --schema schema.json --encoding windows-1252 --where id<100 --skip-bad-rows',
    );
    expect([untidy.code, untidy.stdout]).toEqual([0, clean.stdout]);
    expect(untidy.stderr).toContain('skipped 1 bad row');
    // The schema of --key has "absence": "vote".
    folder.write('ragged.csv', `${FUNDS}100;One;Too many\n`);
    const byKey = await run('ragged.csv --key id --skip-bad-rows');
    expect(JSON.parse(byKey.stdout).table).toEqual({ name: 'ragged', records: 100 });
  });

  it.each(['funds.csv', 'schema.json'])('does not overwrite its input %s', async (input) => {
    const before = folder.text(input);
    const result = await concordat(
      folder.path,
      'sweep',
      'funds.csv',
      '--schema',
      'schema.json',
      '--csv',
      input,
    );
    expect(refusal(result, 2)).toContain('it is an input and would be overwritten; choose another --csv');
    expect(folder.text(input)).toBe(before);
  });

  it('prints the tables that the tutorial shows', async () => {
    const [command, bytes, messages] = blocksOf(
      textOf('docs/guides/simulator.md#compare-message-sizes-with-naive-broadcast'),
    );
    const args = command!.code.trim().split(' ').slice(2);
    const { code, stdout } = await concordat(folder.path, ...args, '--threads', '1');
    expect(code).toBe(0);
    expect(stdout).toContain(bytes!.code);
    expect(stdout).toContain(messages!.code);
    const points = [...stdout.matchAll(/loses with (\d+) records, and wins with (\d+) records/g)];
    expect(points.map(([, loses, wins]) => `${loses}–${wins}`)).toEqual(['6–8', '10–15', '100–150']);
  });

  it.each([
    ['sweep', 49, true],
    ['sweep', 50, false],
    ['simulate', 49, true],
    ['simulate', 50, false],
  ])(
    '%s says that a share rounds to no key only if it does: %i records',
    async (command, records, isQuiet) => {
      const args = [
        command,
        '-n',
        '4',
        '--records',
        String(records),
        '--divergence',
        '0',
        '--disputed',
        '0.01',
      ];
      const { stdout } = await concordat(folder.path, ...args);
      expect(/rounds\s+to\s+no\s+key/.test(stdout)).toBe(isQuiet);
      const result = JSON.parse((await concordat(folder.path, ...args, '--json')).stdout);
      expect((result.rows?.[0] ?? result).rounds).toBe(isQuiet ? 8 : 9);
    },
  );

  it('prints a command that it accepts again, also with tiny shares', async () => {
    const args =
      '-n 4 --records 10 --divergence 0,0.0000001 --churn 0.0000000012 --epochs 2 --report page.html';
    await concordat(folder.path, 'sweep', ...args.split(' '));
    const page = folder.text('page.html');
    expect(page).toContain('0.00000012% churn');

    const [, again] = /<pre[^>]*>npx --no concordat (.*?)<\/pre>/.exec(page)!;
    folder.write('page.html', '');
    expect(await concordat(folder.path, ...again!.split(' '))).toMatchObject({ code: 0 });
    expect(folder.text('page.html')).toBe(page);
  });

  it('tolerates as many Byzantine banks as -f says, and names that number', async () => {
    const args = '-n 7 -f 1 --records 10 --report page.html'.split(' ');
    const { code, stdout } = await concordat(folder.path, 'sweep', ...args);
    expect([code, stdout.replaceAll(/\s+/g, ' ')]).toEqual([0, expect.stringContaining('f = 1,')]);
    expect(folder.text('page.html')).toContain('--faults 1');
  });

  it.each([
    [['-f', '2'], '4 banks tolerate at most 1'],
    [['--banks', '4,,7'], 'A value of the list is empty'],
    [['--banks', '4,seven'], 'The value "seven" must be a whole number from 2 to 256'],
    [['--records', '10,000'], 'The value "000" must be a whole number'],
    [['--divergence', '0,5%'], 'The value "5%" must be a number from 0 to 1'],
    [['--banks', '4', '--banks', '4'], '--banks lists 4 twice'],
    [['--profile', 'open'], 'The value "open" must be one of'],
    [['--adversary', 'nobody'], 'no adversary is called "nobody"'],
    [['--banks', '100', '--records', '1000000'], '--force is needed'],
    [['--schema', 'schema.json'], 'need its file'],
    [['funds.csv'], 'give either --key'],
    [['funds.csv', '--key', 'id', '--records', '101'], '--records lists 101, but the table has only 100'],
    [['funds.csv', '--schema', 'schema.json', '--where', 'id > 500'], 'no record was read'],
    [['untidy.csv', '--schema', 'schema.json', '--encoding', 'windows-1252'], 'untidy.csv:103'],
    [['--report', 'old.csv'], 'name the same file'],
    [['--report', 'missing/page.html'], 'its directory does not exist'],
  ])('refuses %j, and leaves an old file as it was', async (args, message) => {
    folder.write('old.csv', 'old');
    expect(refusal(await concordat(folder.path, 'sweep', '--csv', 'old.csv', ...args), 2)).toContain(message);
    expect(folder.text('old.csv')).toBe('old');
  });
});
