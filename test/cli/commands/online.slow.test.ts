// Banks whose folders share nothing follow the guides, in real processes. Only fingerprints, ids and addresses pass between them.
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RunningBank } from '../../../src/node/bank/running-bank.js';
import { changeConsortium, createKeys } from '../../../src/node/index.js';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { SetupLinks } from '../../../src/node/setup/setup-links.js';
import { PASSWORD } from '../../node/service/world.js';
import { textOf } from '../../package/documents.js';
import { reservePort, reservePorts } from '../../ports.js';
import { build } from '../built.js';
import { openShell, outputOf, type Run, said } from '../shell.js';

const FOUR = ['north', 'south', 'east', 'west'];
const TWO = ['north', 'south'];
const fields = { account: { type: 'integer' }, balance: { type: 'integer' } };
const SCHEMA = { name: 'accounts', version: 1, absence: 'vote', key: ['account'], fields };
const NEXT_SCHEMA = { ...SCHEMA, version: 2, fields: { ...fields, branch: { type: 'string' } } };
const INIT = 'npx concordat node init consortium.json --bank $BANK --data export.csv --online';
const MODULE = "export default { name: 'none-decided', version: 1, run: () => [] };";

const guide = textOf('docs/guides/changes.md');
const inGuide = (words: string): string => new RegExp(`^npx concordat node ${words}.*`, 'm').exec(guide)![0];
const idIn = (output: string): string => /\bId\s+(\w{64})/.exec(output)![1]!;
const shell = openShell();

beforeAll(() => build());

/** The machines of a consortium's banks. Each is a folder that only its own bank's commands use. */
class Sites {
  static #count = 0;
  readonly #root = String(Sites.#count++);
  readonly #commandByRun = new Map<Run, [bank: string, line: string]>();
  readonly addresses: Record<string, string> = {};
  readonly fingerprints: Record<string, string> = {};
  readonly pages: Record<string, string> = {};

  path(bank: string, name = '.'): string {
    return `${this.#root}/${bank}/${name}`;
  }

  at(bank: string, name = '.'): string {
    return shell.folder.at(this.path(bank, name));
  }

  start(bank: string, line: string): Run {
    const run = shell.start(`cd ${this.path(bank)} && ${line}`, bank);
    onTestFinished(() => void run.child.kill('SIGKILL'));
    this.#commandByRun.set(run, [bank, line]);
    return run;
  }

  repeat(run: Run): Run {
    return this.start(...this.#commandByRun.get(run)!);
  }

  remove(bank: string, ...names: string[]): void {
    for (const name of names) rmSync(this.at(bank, name), { recursive: true });
  }

  async addSite(bank: string): Promise<void> {
    mkdirSync(this.at(bank), { recursive: true });
    shell.folder.write(this.path(bank, 'export.csv'), 'account,balance,branch\n1,10,Leeds\n2,20,York\n');
    shell.folder.write(this.path(bank, 'schema.json'), SCHEMA);
    shell.folder.write(this.path(bank, 'next-schema.json'), NEXT_SCHEMA);
    this.addresses[bank] = `127.0.0.1:${await reservePorts(2)}`;
    this.pages[bank] = `127.0.0.1:${await reservePort()}`;
    const keys = { bank, folder: this.at(bank, bank), password: PASSWORD, kdfCost: 10 };
    this.fingerprints[bank] = await createKeys(keys);
  }

  async agree(banks: readonly string[], terms: object): Promise<void> {
    for (const bank of banks) await this.addSite(bank);
    const { addresses, fingerprints } = this;
    // The long wait keeps every bank in every epoch, however slow the machine is.
    const agreed = { banks: addresses, fingerprints, delta: 1000, epochs: { gatherMs: 120_000 }, ...terms };
    for (const bank of banks) {
      shell.folder.write(this.path(bank, 'consortium.json'), { schema: 'schema.json', ...agreed });
    }
  }

  /**
   * Runs one command at each bank. That of the first bank is killed when its first document has reached the
   * second, and is then repeated. Further banks begin only afterwards, so that the kill comes before the end.
   */
  async startWithKill(banks: readonly string[], lineOf: (bank: string) => string): Promise<Run[]> {
    const [first, second] = banks as [string, string];
    const received = () =>
      readdirSync(this.at(second), { recursive: true, encoding: 'utf8' }).filter((name) =>
        name.endsWith(`${first}.pub.json`),
      ).length;
    const before = received();
    const [killed, waiting] = [first, second].map((bank) => this.start(bank, lineOf(bank))) as [Run, Run];
    await expect.poll(received, { interval: 20 }).toBeGreaterThan(before);
    killed.child.kill('SIGKILL');
    await killed.ended;
    return banks.map((bank) => (bank === second ? waiting : this.start(bank, lineOf(bank))));
  }

  async startNode(bank: string): Promise<void> {
    await said([this.start(bank, 'npx concordat node --config $BANK/node.json')], 'in service');
  }

  /** Requests an epoch at each bank, which must accept at once, and returns the seal. */
  async seal(banks: readonly string[]) {
    const request = async (bank: string): Promise<number> => {
      const token = shell.folder.text(this.path(bank, `${bank}/token`)).trim();
      const headers = { authorization: `Bearer ${token}` };
      const answer = await fetch(`http://${this.pages[bank]}/epochs`, { method: 'POST', headers });
      expect(answer.status).toBe(202);
      return ((await answer.json()) as { epoch: number }).epoch;
    };
    const epoch = Math.min(...(await Promise.all(banks.map(request))));
    const sealOf = (bank: string) => `${bank}/results/${String(epoch).padStart(6, '0')}/seal.json`;
    const isSealed = () => banks.every((bank) => existsSync(this.at(bank, sealOf(bank))));
    await expect.poll(isSealed, { timeout: 240_000 }).toBe(true);
    return shell.folder.json(this.path(banks[0]!, sealOf(banks[0]!)));
  }

  /** Waits for the commands, and expects all these banks to seal an epoch under the manifest that they print. */
  async expectInForce(banks: readonly string[], runs: readonly Run[]): Promise<void> {
    const consortiumId = await agreedId(runs);
    const seal = await this.seal(banks);
    expect([seal.consortiumId, seal.inputs!.length]).toEqual([consortiumId, banks.length]);
  }

  configsOf(bank: string): string[] {
    return [0, 1].map((index) => this.at(bank, `${bank}/partitions/${index}/node.json`));
  }

  /** Runs both partitions of these banks until they have sealed the epoch of a run. */
  async sealPartitions(banks: readonly string[], run: Awaited<ReturnType<typeof nextRun>>): Promise<void> {
    const start = (config: string) => RunningBank.start({ config, password: PASSWORD }, run);
    const configs = banks.flatMap((bank) => this.configsOf(bank));
    await Promise.all(configs.map(async (config) => (await start(config)).closed));
  }

  async create(banks: readonly string[], terms: object): Promise<Run[]> {
    await this.agree(banks, terms);
    const runs = await this.startWithKill(banks, (bank) => `${INIT} --http ${this.pages[bank]}`);
    await agreedId(runs);
    return runs;
  }

  /** Admits central, and returns the members' commands and, last, its own. */
  async admit(members: readonly string[]): Promise<Run[]> {
    await this.addSite('central');
    const add = inGuide('add-bank')
      .replace('$ADDRESS', this.addresses.central!)
      .replace('$FINGERPRINT', this.fingerprints.central!);
    const runs = await this.startWithKill(members, () => add);
    await said(runs, 'waiting for');
    const [told] = /--consortium-id \w+ --genesis-id \w+ --inviter \S+/.exec(runs[1]!.output)!;
    const join = inGuide('join').replace(/--consortium-id.*/, told);
    runs.push(this.start('central', `${join} --http ${this.pages.central}`));
    await agreedId(runs);
    return runs;
  }
}

/** Returns a run of partitions. Its cut is a whole second, which is later than the exports and the last cut. */
async function nextRun(until: number) {
  await sleep(1000);
  return { until, cut: 1000 * Math.floor(Date.now() / 1000), awaitsAll: true };
}

/** Expects all commands to succeed with one consortium id, and returns it. */
async function agreedId(runs: readonly Run[]): Promise<string> {
  const ids = await Promise.all(runs.map(async (run) => idIn(await outputOf(run))));
  expect(new Set(ids).size).toBe(1);
  return ids[0]!;
}

describe('banks whose folders share nothing', { timeout: 600_000 }, () => {
  it('create a private consortium, change its schema and keys, admit a bank and remove one', {
    tags: 'long',
  }, async () => {
    const sites = new Sites();
    const created = await sites.create(FOUR, { profile: 'private' });
    await Promise.all(FOUR.map((bank) => sites.startNode(bank)));
    await sites.expectInForce(FOUR, created);

    await sites.expectInForce(FOUR, await sites.startWithKill(FOUR, () => inGuide('change --schema')));

    const keys = await outputOf(sites.start('north', inGuide('next-keys')));
    const rotate = inGuide('change --rotate').replace('$FINGERPRINT', /Fingerprint\s+(\w+)/.exec(keys)![1]!);
    await sites.expectInForce(FOUR, await sites.startWithKill(FOUR, () => rotate));

    const admitted = await sites.admit(FOUR);
    await sites.startNode('central');
    await sites.expectInForce([...FOUR, 'central'], admitted);

    const staying = ['central', 'north', 'south', 'east'];
    await sites.expectInForce(staying, await sites.startWithKill(staying, () => inGuide('remove-bank')));
  });

  it('admit a bank that is told which module it needs, and then takes part', async () => {
    const sites = new Sites();
    const created = await sites.create(TWO, { profile: 'shared', reconcileFunction: 'none-decided@1' });
    const followAdvice = async (bank: string, { output }: Run) => {
      const [, module] = /none-decided@1 as (\S+);/.exec(output.replaceAll(/\s+/g, ' '))!;
      shell.folder.write(sites.path(bank, module), MODULE);
      await sites.startNode(bank);
    };
    await Promise.all(TWO.map((bank, i) => followAdvice(bank, created[i]!)));
    await sites.expectInForce(TWO, created);

    const admitted = await sites.admit(TWO);
    expect(shell.folder.json(sites.path('central', 'central/node.json')).epochs).toMatchObject({
      gatherMs: 120_000,
    });

    // As if central had been down when the members left.
    sites.remove('central', 'central/node.json', 'central/manifest.json', 'central/state');
    sites.remove(
      'central',
      'exchange/add-central/south.signature.json',
      'exchange/add-central/signed-manifest.json',
      'exchange/add-central/reconfiguration.json',
    );
    // Its stored copy of the succession is another member's, and so has other bytes.
    const succession = sites.path('central', 'central/successors/1.succession.json');
    shell.folder.write(succession, JSON.stringify(shell.folder.json(succession)));
    const [south, central] = admitted.slice(1).map((run) => sites.repeat(run));
    await agreedId([south!, central!]);

    await followAdvice('central', central!);
    await sites.expectInForce([...TWO, 'central'], admitted);
  });

  it('take a request for an epoch as soon as a change has ended, and are told of other options', async () => {
    const sites = new Sites();
    await sites.agree(TWO, { profile: 'shared' });
    const created = TWO.map((bank) => sites.start(bank, `${INIT} --http ${sites.pages[bank]}`));
    await agreedId(created);
    await sites.startNode('south');

    // As if north had been down when south left.
    sites.remove(
      'north',
      'north/node.json',
      'north/manifest.json',
      'north/state',
      'exchange/south.signature.json',
      'exchange/signed-manifest.json',
    );
    const late = sites.repeat(created[0]!);
    await said([late], 'no setup or change takes calls');
    await agreedId([late, ...created, sites.repeat(created[1]!)]);
    shell.folder.alter(sites.path('south', 'consortium.json'), { delta: 999 });
    expect(await outputOf(sites.repeat(created[1]!), 2)).toContain('this bank is set up');
    await sites.startNode('north');
    await sites.seal(TWO);

    const change = inGuide('change --schema');
    const [mistyped, waiting] = [sites.start('north', `${change} --delta 999`), sites.start('south', change)];
    await said([mistyped, waiting], 'it has other options');
    mistyped.child.kill('SIGKILL');
    await mistyped.ended;
    await sites.expectInForce(TWO, [sites.start('north', change), waiting]);
  });

  for (const [banks, profile, tags] of [
    [TWO, 'shared', []],
    [FOUR, 'private', ['long']],
  ] as const) {
    it(`change a term of ${banks.length} banks with partitions, while no node runs`, {
      tags: [...tags],
    }, async () => {
      const sites = new Sites();
      await sites.agree(banks, { profile, partitions: ['2'] });
      await agreedId(await sites.startWithKill(banks, () => INIT));
      await sites.sealPartitions(banks, await nextRun(0));

      const change = (bank: string) =>
        `npx concordat node change --delta 1100 --config ${sites.configsOf(bank)[0]} --online --listen ${sites.addresses[bank]}`;
      const runs = await sites.startWithKill(banks, change);
      await said(runs, 'the partitions switch in the next');
      await sites.sealPartitions(banks, await nextRun(1));
      await agreedId(runs);
      for (const config of banks.flatMap((bank) => sites.configsOf(bank))) {
        expect((await readNode(config)).consortium.manifest.parameters.delta).toBe(1100);
      }
    });
  }

  for (const caller of ['command', 'program']) {
    it(`replace the lost keys of a bank with partitions, which uses a ${caller}`, {
      tags: 'long',
    }, async () => {
      const sites = new Sites();
      await sites.agree(FOUR, { profile: 'shared', partitions: ['2'] });
      await agreedId(FOUR.map((bank) => sites.start(bank, INIT)));
      await sites.sealPartitions(FOUR, await nextRun(0));

      sites.remove('north', 'north/north.keystore.json');
      const config = sites.configsOf('north')[0]!;
      const nextKeys = `npx concordat node next-keys --lost-keys --kdf-cost 10 --config ${config} --json`;
      const [, fingerprint] = /"fingerprint": ?"(\w+)"/.exec(await outputOf(sites.start('north', nextKeys)))!;
      const change = (bank: string) =>
        `npx concordat node change --rotate north --fingerprint ${fingerprint} --config ${sites.configsOf(bank)[0]} --online --listen ${sites.addresses[bank]}`;
      const others = FOUR.slice(1);
      const runs = others.map((bank) => sites.start(bank, change(bank)));
      const listen = vi.spyOn(SetupLinks.prototype, 'listen');
      onTestFinished(() => listen.mockRestore());
      const rotate = { bank: 'north', fingerprint: fingerprint! };
      const options = { config, password: PASSWORD, attempt: 'lost', listen: sites.addresses.north };
      const own =
        caller === 'command'
          ? outputOf(sites.start('north', `${change('north')} --lost-keys`))
          : changeConsortium({ ...options, rotate, lostKeys: true });
      await said(runs, 'the partitions switch in the next');
      // The switch may be a night away, and the others then have no port, so north keeps its own without a limit.
      if (caller === 'program') expect(listen.mock.calls).toEqual([[sites.addresses.north, undefined]]);

      const run = await nextRun(1);
      await Promise.all([
        sites.sealPartitions(others, run),
        own.then(() => sites.sealPartitions(['north'], run)),
        agreedId(runs),
      ]);
      for (const index of [0, 1]) {
        const seal = sites.path('north', `north/partitions/${index}/results/000001/seal.json`);
        expect(shell.folder.json(seal).inputs).toHaveLength(4);
      }
    });
  }
});
