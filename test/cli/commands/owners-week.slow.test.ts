// Real nodes keep Japan's directory of bank branches. Each member owns the branches of some bank codes.
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { readSnapshots } from '../../../examples/bank-branches/snapshots.mjs';
import { createKeys } from '../../../src/node/index.js';
import { csvLine } from '../../../src/report/text/formats.js';
import { PASSWORD } from '../../node/service/world.js';
import { textOf } from '../../package/documents.js';
import { reservePort } from '../../ports.js';
import { build } from '../built.js';
import { openShell, outputOf, type Run, said } from '../shell.js';

type Branch = Record<string, string>;
type Table = Map<string, Branch>;

const BANKS = ['east', 'north', 'south', 'west'];
const SCHEMA = { ...JSON.parse(textOf('examples/bank-branches/schema.json')), owner: 'bank' };
const COLUMNS = Object.keys(SCHEMA.fields);
const shell = openShell();

beforeAll(() => build());

const keyOf = ({ bank, branch }: Branch): string => `${bank}/${branch}`;
const tableOf = (rows: readonly Branch[]): Table => new Map(rows.map((row) => [keyOf(row), row]));
const linesOf = (table: Table): string[] =>
  Array.from(table.values(), (row) => csvLine(COLUMNS.map((name) => row[name]!))).sort();

/** A consortium in a folder of its own, whose banks are run through the command. */
class Consortium {
  readonly addresses: Record<string, string> = {};
  readonly fingerprints: Record<string, string> = {};
  readonly #pages: Record<string, string> = {};
  readonly #nodes = new Map<string, Run>();
  readonly #root: string;

  constructor(name: string) {
    this.#root = name;
    mkdirSync(shell.folder.at(name), { recursive: true });
  }

  at(name: string): string {
    return shell.folder.at(`${this.#root}/${name}`);
  }

  text(name: string): string {
    return shell.folder.text(`${this.#root}/${name}`);
  }

  write(name: string, content: string | object): void {
    shell.folder.write(`${this.#root}/${name}`, content);
  }

  writeExport(bank: string, table: Table): void {
    this.write(`${bank}.csv`, csvLine(COLUMNS) + linesOf(table).join(''));
  }

  run(bank: string, command: string): Run {
    const run = shell.start(`cd ${this.#root} && npx concordat ${command}`, bank);
    onTestFinished(() => void run.child.kill('SIGKILL'));
    return run;
  }

  runAt(banks: readonly string[], command: string): Promise<string[]> {
    return Promise.all(banks.map((bank) => outputOf(this.run(bank, command))));
  }

  async addSite(bank: string): Promise<void> {
    this.addresses[bank] = `127.0.0.1:${await reservePort()}`;
    this.#pages[bank] = `127.0.0.1:${await reservePort()}`;
    this.fingerprints[bank] = await createKeys({
      bank,
      folder: this.at(bank),
      password: PASSWORD,
      kdfCost: 10,
    });
  }

  /** Returns the options with which a bank sets up its node. */
  optionsOf(bank: string): string {
    return `--bank ${bank} --data ${bank}.csv --http ${this.#pages[bank]}`;
  }

  async create(banks: readonly string[], table: Table, terms: object, way = ''): Promise<string[]> {
    for (const bank of banks) await this.addSite(bank);
    for (const bank of banks) this.writeExport(bank, table);
    this.write('schema.json', SCHEMA);
    const { addresses, fingerprints } = this;
    this.write('consortium.json', { schema: 'schema.json', banks: addresses, fingerprints, ...terms });
    const init = (bank: string) => this.run(bank, `node init consortium.json ${this.optionsOf(bank)} ${way}`);
    const outputs = await Promise.all(banks.map((bank) => outputOf(init(bank))));
    await Promise.all(banks.map((bank) => this.start(bank)));
    return outputs;
  }

  async start(bank: string): Promise<Run> {
    const node = this.run(bank, 'node --config $BANK/node.json');
    this.#nodes.set(bank, node);
    await said([node], 'in service');
    return node;
  }

  async kill(bank: string): Promise<void> {
    const { child, ended } = this.#nodes.get(bank)!;
    child.kill('SIGKILL');
    await ended;
  }

  /** Returns the warnings and errors that a bank's node has logged since this was last called, except on links. */
  takeWarnings(bank: string): string[] {
    const node = this.#nodes.get(bank)!;
    const lines = node.output.split('\n').filter((line) => /"level":"(warn|error)"/.test(line));
    Object.assign(node, { output: '' });
    return lines.filter((line) => !line.includes('link down'));
  }

  async hasSeal(bank: string, epoch: number): Promise<void> {
    const seal = this.at(`${bank}/results/${String(epoch).padStart(6, '0')}/seal.json`);
    await expect.poll(() => existsSync(seal), { timeout: 240_000 }).toBe(true);
  }

  async seal(banks: readonly string[], epoch: number): Promise<void> {
    const request = async (bank: string): Promise<void> => {
      const headers = { authorization: `Bearer ${this.text(`${bank}/token`).trim()}` };
      const answer = await fetch(`http://${this.#pages[bank]}/epochs`, { method: 'POST', headers });
      expect(answer.status, await answer.text()).toBe(202);
    };
    await Promise.all(banks.map(request));
    for (const bank of banks) await this.hasSeal(bank, epoch);
  }

  /** Exports a bank's newest result, applies its entries to the bank's copy, and returns its findings. */
  async correct(bank: string, copy: Table) {
    const [output] = await this.runAt(
      [bank],
      'export --config $BANK/node.json --out $BANK-out --corrections --json',
    );
    const linesIn = (name: string) => this.text(`${bank}-out/${name}`).split('\n').filter(Boolean);
    for (const line of [...linesIn('corrections.jsonl'), ...linesIn('overwrites.jsonl')]) {
      const { type, key, agreed } = JSON.parse(line);
      if (type === 'delete') copy.delete(keyOf(key));
      else copy.set(keyOf(key), { ...copy.get(keyOf(key)), ...key, ...agreed });
    }
    return { breaks: linesIn('breaks.csv').slice(1), notCompared: JSON.parse(output!).notCompared };
  }
}

/** Returns the directory on seven days, with the branches of all codes, or of a few that change on each day. */
function readDays(hasAllRows: boolean): Table[] {
  const snapshots: Branch[][] = Object.values(readSnapshots());
  const days = snapshots.map(tableOf);
  if (hasAllRows) return days;
  const codes = days.slice(1).flatMap((day, i) => {
    const rows = [...day.values(), ...days[i]!.values()];
    const changed = rows.filter((row) => !isDeepStrictEqual(day.get(keyOf(row)), days[i]!.get(keyOf(row))));
    return [...new Set(changed.map(({ bank }) => bank!))].sort().slice(-4);
  });
  return snapshots.map((rows) => tableOf(rows.filter(({ bank }) => codes.includes(bank!))));
}

async function runWeek(name: string, days: readonly Table[], terms: object): Promise<void> {
  const codes = [...new Set(days.flatMap((day) => Array.from(day.values(), ({ bank }) => bank!)))].sort();
  const owners = Object.fromEntries(BANKS.map((bank, i) => [bank, codes.filter((_, c) => c % 4 === i)]));
  const consortium = new Consortium(name);
  const [review] = await consortium.create(BANKS, days[0]!, { profile: 'guarded', owners, ...terms });
  expect(review).toContain(`west owns ${owners.west!.length} codes: ${owners.west![0]}, `);
  consortium.write('owners.json', owners);
  const copies = new Map(BANKS.map((bank) => [bank, new Map(days[0])]));
  const OUTAGE = 2;
  const RESTORE = 5;

  for (const [night, day] of days.entries()) {
    // Each bank learns only what has happened to its own branches.
    for (const [bank, copy] of copies) {
      const own = new Set(owners[bank]);
      for (const [key, row] of copy) if (own.has(row.bank!)) copy.delete(key);
      for (const [key, row] of day) if (own.has(row.bank!)) copy.set(key, row);
      consortium.writeExport(bank, copy);
    }

    if (night === OUTAGE) await consortium.kill('west');
    if (night === OUTAGE + 1) {
      await consortium.start('west');
      await consortium.hasSeal('west', OUTAGE);
    }
    if (night === RESTORE - 1)
      await consortium.runAt(['east'], 'node backup east.tar.gz --config east/node.json');
    if (night === RESTORE) {
      await consortium.kill('east');
      rmSync(consortium.at('east'), { recursive: true });
      await consortium.runAt(['east'], 'node restore east.tar.gz --out east');
      await said([await consortium.start('east')], '"recovered"');
    }

    const present = BANKS.filter((bank) => night !== OUTAGE || bank !== 'west');
    for (const bank of present) consortium.takeWarnings(bank);
    await consortium.seal(present, night);
    for (const bank of present) {
      const { breaks, notCompared } = await consortium.correct(bank, copies.get(bank)!);
      const place = `${bank} in night ${night}`;
      const leftOut = night === OUTAGE ? [{ bank: 'west', keys: 'all', cause: 'left-out' }] : [];
      expect(notCompared, place).toEqual(leftOut);
      // West has missed one night's news.
      expect(breaks.length > 0, place).toBe(night === OUTAGE + 1 && bank === 'west');
      for (const line of breaks) expect(line).toContain('decided by its owner');
      if (night === OUTAGE) continue;
      expect(consortium.takeWarnings(bank), place).toEqual([]);
      expect(linesOf(copies.get(bank)!), place).toEqual(linesOf(day));
    }
  }

  for (const [bank, copy] of copies) consortium.writeExport(bank, copy);
  const files = BANKS.map((bank) => `${bank}.csv`).join(' ');
  await consortium.runAt(
    ['east'],
    `reconcile --schema schema.json --owners owners.json --max-breaks 0 ${files}`,
  );
  const [checked] = await consortium.runAt(['east'], 'node check --config east/node.json');
  const ownRows = [...days.at(-1)!.values()].filter(({ bank }) => owners.east!.includes(bank!));
  expect(checked).toContain(`rows by owner: east ${ownRows.length.toLocaleString('en-US')}, `);
}

describe('real nodes with owners', { timeout: 900_000 }, () => {
  it('bring a week of changes to every copy, despite an outage and a restore', { tags: 'long' }, () =>
    runWeek('part', readDays(false), { delta: 1000, epochs: { gatherMs: 5000 } }),
  );

  it('do the same with all branches', { tags: 'long' }, () =>
    runWeek('all', readDays(true), { delta: 5000, epochs: { gatherMs: 30_000 } }),
  );

  it('show a large map and the codes that move, in a setup, a change, an admission and a removal', {
    tags: 'long',
  }, async () => {
    const TWO = ['north', 'south'];
    const many = Array.from({ length: 30_000 }, (_, i) => String(100_000 + i));
    const branch = { bank: '0001', branch: '1', bankName: 'a', branchName: 'b', kana: 'c', roma: 'd' };
    const consortium = new Consortium('map');
    const owners = { north: ['0001', '0002', '0003'], south: many };
    const terms = { profile: 'shared', owners, delta: 1000, epochs: { gatherMs: 120_000 } };
    const [created] = await consortium.create(
      TWO,
      tableOf([branch]),
      terms,
      '--online --exchange $BANK-files',
    );
    expect(created).toMatch(/south owns 30,000 codes: 100000, .* and 29,960 more\n/);
    await consortium.seal(TWO, 0);

    const online = '--config $BANK/node.json --online --exchange $BANK-files';
    consortium.write('moved.json', { north: ['0001', '0002'], south: [...many, '0003'] });
    const [changed] = await consortium.runAt(TWO, `node change --owners moved.json ${online}`);
    expect(changed).toContain('1 code passes from north to south: 0003');
    await consortium.seal(TWO, 1);

    await consortium.addSite('west');
    consortium.writeExport('west', tableOf([branch, { ...branch, bank: '0004' }]));
    consortium.write('three.json', { north: ['0001', '0002'], south: [...many, '0003'], west: ['0004'] });
    const about = `--address ${consortium.addresses.west} --fingerprint ${consortium.fingerprints.west}`;
    const members = TWO.map((bank) =>
      consortium.run(bank, `node add-bank west ${about} --owners three.json ${online}`),
    );
    await said(members, 'waiting for');
    const [ids] = /--consortium-id \w+ --genesis-id \w+ --inviter \S+/.exec(members[0]!.output)!;
    const joining = consortium.run(
      'west',
      `node join ${consortium.optionsOf('west')} ${ids} --exchange west-files`,
    );
    for (const run of [joining, ...members]) {
      expect(await outputOf(run)).toContain('1 code passes from the vote to west: 0004');
    }
    await consortium.start('west');
    await consortium.seal([...TWO, 'west'], 2);
    expect(consortium.text('north/results/000002/changes.csv')).toContain('0004');

    const [removed] = await consortium.runAt(TWO, `node remove-bank west ${online}`);
    expect(removed).toContain('1 code passes from west to the vote: 0004');
    await consortium.seal(TWO, 3);

    for (const bank of TWO) await consortium.kill(bank);
    const recover = 'node recover --config $BANK/node.json';
    const [prepared] = await consortium.runAt(TWO, `${recover} --from 6 --owners moved.json`);
    expect(prepared).toMatch(/no code changes its owner.*all only their own rows/s);
    await consortium.runAt(TWO, `${recover} --confirm ${/Code\s+(\w{64})/.exec(prepared!)![1]}`);
    await Promise.all(TWO.map((bank) => consortium.start(bank)));
    await consortium.seal(TWO, 6);
  });

  it.each([
    [{ partitions: 2 }, 'cannot be combined with partitions'],
    [
      { statistics: 'on', proofs: 'required', ceremony: 'keys' },
      'cannot be used with a schema that has an owner',
    ],
  ])('are not set up with %j', async (terms, message) => {
    const consortium = new Consortium('.');
    consortium.write('schema.json', SCHEMA);
    const agreed = { schema: 'schema.json', banks: ['north'], transport: 'custom', profile: 'shared' };
    consortium.write('consortium.json', { ...agreed, owners: { north: ['0001'] }, ...terms });
    const output = await outputOf(consortium.run('north', 'node init consortium.json --bank north'), 2);
    expect(output).toContain(message);
  });
});
