/**
 * The life of one consortium that matches, on real nodes and through the operators' commands.
 * After each step every pair must match a new payment, and keep its agreed balance. docs/generated/features.md names these tests.
 */

import { chmodSync, cpSync, renameSync, rmSync } from 'node:fs';
import { pino } from 'pino';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { verifyPairResult } from '../../../src/matching/index.js';
import type { PeriodResult } from '../../../src/matching/node/period-types.js';
import { openBank } from '../../../src/node/bank/open-bank.js';
import type { BankHandle } from '../../../src/node/bank/types.js';
import { Folder } from '../../cli/folder.js';
import { createTokens, hasSoftHsm, MODULE, PIN } from '../../host/pkcs11/softhsm.js';
import { Api } from '../../node/service/ledger-api.js';
import { freeAddresses, PASSWORD, until, World } from '../../node/service/world.js';
import { DEFINITION, TOLERANT } from './world.js';

const creating = (bank: string): string => `--bank ${bank} --data ${bank}.csv --export full --kdf-cost 10`;

/** The nodes and their operators. Commands run in this process, in the story's folder. */
class Story extends World {
  readonly banks = new Map<string, BankHandle>();
  /** The text that the commands have printed. */
  printed = '';
  /** The payments so far. The payee books a payment with a fee that much higher. */
  readonly payments: { payer: string; payee: string; fee: number }[] = [];
  toleratedFee = 0;
  readonly #apis = new Map<string, Api>();

  /** Runs command lines at the same time, and returns what they print. */
  async type(...lines: string[]): Promise<string> {
    const from = this.printed.length;
    await Promise.all(
      lines.map(async (line) =>
        expect(await run(line.split(' ')), `${line}\n${this.printed.slice(from)}`).toBe(0),
      ),
    );
    return this.printed.slice(from);
  }

  /** Runs a command line at each running bank. */
  typeAtEach(lineOf: (bank: string) => string): Promise<string> {
    return this.type(...[...this.banks.keys()].map(lineOf));
  }

  async open(bank: string, writeAheadLog?: 'lost'): Promise<void> {
    const [listen] = await freeAddresses(1);
    this.alter(`${bank}/node.json`, { http: { listen, tokenFile: 'token' }, epochs: { gatherMs: 60_000 } });
    const logger = pino({ base: { bank } }, { write: (line) => this.lines.push(JSON.parse(line)) });
    this.banks.set(bank, await openBank({ config: this.at(`${bank}/node.json`), logger, writeAheadLog }));
    this.#apis.set(bank, new Api(`http://${listen}`, this.text(`${bank}/token`).trim()));
  }

  async close(bank: string): Promise<void> {
    await this.banks.get(bank)!.close({ force: true });
    this.banks.delete(bank);
  }

  /** Waits until the running banks are in service under the manifest with this number. */
  async switched(number: number): Promise<void> {
    for (const bank of this.banks.keys()) {
      const position = () =>
        this.lines.findIndex(
          (line) => line.bank === bank && line.msg === 'manifest changed' && line.epoch === number,
        );
      await until(() => position() >= 0);
      await this.said([bank], 'in service', position());
    }
  }

  /** Returns the text of one section of a bank's page. */
  async section(bank: string, id: string): Promise<string> {
    const { markup } = (await this.#apis.get(bank)!.request('/view')).body;
    return new RegExp(`<section id="${id}".*?</section>`, 's')
      .exec(markup)![0]
      .replaceAll(/(<.*?>|\s)+/g, ' ');
  }

  async read(bank: string): Promise<PeriodResult> {
    const rows = this.payments.map(({ payer, payee, fee }, id) => {
      if (bank === payer) return `${id},${payee},ref-${id},-10\n`;
      return bank === payee ? `${id},${payer},ref-${id},${10 + fee}\n` : '';
    });
    this.write(`${bank}.csv`, `id,bank,ref,amount\n${rows.join('')}`);
    const { periods } = this.banks.get(bank)!;
    return (await periods.results({ after: (await periods.request()) - 1 }).next()).value!;
  }

  async expectPairsWork({ isRestart = false } = {}): Promise<void> {
    const names = [...this.banks.keys()].sort();
    for (const [index, payer] of names.entries())
      for (const payee of names.slice(index + 1)) this.payments.push({ payer, payee, fee: 0 });
    const readings = await Promise.all(names.map((bank) => this.read(bank)));
    for (const [index, { manifest, results, unconfirmed }] of readings.entries()) {
      expect([results.length, unconfirmed]).toEqual([names.length - 1, []]);
      for (const result of results) {
        const { parties, period } = result;
        const matched = this.payments.filter(
          ({ payer, payee, fee }) => payer === parties[0] && payee === parties[1] && fee <= this.toleratedFee,
        );
        const totals = [-10 * matched.length, matched.reduce((sum, { fee }) => sum + 10 + fee, 0)].map(
          String,
        );
        expect(await verifyPairResult(manifest, result)).toMatchObject({ isRestart, agreed: [{ totals }] });
        const other = parties.find((party) => party !== names[index]);
        expect(await this.section(names[index]!, 'pairs')).toContain(`${other} ${period} ● co-signed`);
      }
    }
  }

  /** Starts a bank without its state, and restarts the pair of b and c. */
  async recover(bank: string): Promise<void> {
    await this.open(bank, 'lost');
    expect((await this.read(bank)).unconfirmed).toMatchObject([{ reason: 'PAIR_RESTART_NEEDED' }]);
    expect(await this.section(bank, 'pairs')).toContain('only after a restart');
    for (const [own, other] of ['bc', 'cb']) {
      const config = `--config ${own}/node.json`;
      await this.type(`breaks policy policy.json ${config}`);
      await this.type(`breaks restart ${other} --reason other --key maker.key ${config}`);
      await this.type(`breaks resolve ${other}/pair --approve --key checker.key ${config}`);
    }
    await this.expectPairsWork({ isRestart: true });
    await this.expectPairsWork();
  }
}

const home = process.cwd();
const TOKEN_LABEL = 'bank';
const tokens = new Folder();
beforeAll(() => {
  if (hasSoftHsm) createTokens(tokens, [TOKEN_LABEL]);
});
afterAll(() => tokens.remove());

describe('pairs', () => {
  let story: Story;
  let umask: number;

  beforeAll(async () => {
    story = new Story();
    umask = process.umask(0o022);
    process.chdir(story.path);
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    for (const stream of [process.stdout, process.stderr])
      vi.spyOn(stream, 'write').mockImplementation((text) => {
        story.printed += text;
        return true;
      });
    const people = [];
    for (const name of ['maker', 'checker']) {
      const [key] = /[\da-f]{64}/.exec(await story.type(`breaks person ${name}.key --json`))!;
      people.push({ name, key, may: ['propose', 'approve'] });
    }
    story.write('policy.json', people);
  });
  afterEach(({ task }) => {
    if (task.result?.state === 'fail')
      console.log(
        story.lines
          .slice(-30)
          .map((line) => JSON.stringify(line))
          .join('\n'),
      );
  });
  afterAll(async () => {
    await Promise.all([...story.banks.keys()].map((bank) => story.close(bank)));
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    process.chdir(home);
    process.umask(umask);
    story.remove();
  });

  it('work in a new consortium', async () => {
    const [a, b] = await freeAddresses(2);
    story.write('schema.json', DEFINITION);
    story.write('consortium.json', { schema: 'schema.json', delta: 200, banks: { a, b } });
    await story.type(...[...'ab'].map((bank) => `node init consortium.json ${creating(bank)}`));
    for (const bank of 'ab') await story.open(bank);
    // These rows face a bank that is not yet a member, and one differs by more than the rules allow.
    story.payments.push({ payer: 'a', payee: 'c', fee: 0 }, { payer: 'b', payee: 'c', fee: 1 });
    await story.expectPairsWork();
    await story.expectPairsWork();
    expect(await story.section('a', 'setup')).toContain('TLS');
  });

  it('work with a new member', async () => {
    const joining = story.type(`node join ${creating('c')}`);
    const fingerprint = () => /fingerprint of c: (\w+)/.exec(story.printed)?.[1];
    await until(() => fingerprint() !== undefined);
    const [address] = await freeAddresses(1);
    await story.typeAtEach(
      (bank) =>
        `node add-bank c --config ${bank}/node.json --fingerprint ${fingerprint()} --address ${address}`,
    );
    await joining;
    await story.switched(1);
    await story.open('c');
    await story.expectPairsWork();
    expect(await story.section('b', 'setup')).toContain('c joined');
  });

  it('work without a removed member', async () => {
    await story.close('a');
    await story.typeAtEach((bank) => `node remove-bank a --config ${bank}/node.json`);
    await story.switched(2);
    await story.expectPairsWork();
    // The backup is restored after two more changes of the manifest.
    cpSync('b/state', 'b/backup', { recursive: true, filter: (path) => !path.endsWith('lock') });
  });

  it('work with a changed tolerance', async () => {
    story.write('schema.json', { ...DEFINITION, matching: { ...DEFINITION.matching, passes: [TOLERANT] } });
    await story.typeAtEach((bank) => `node change --schema schema.json --config ${bank}/node.json`);
    await story.switched(3);
    story.toleratedFee = 1;
    await story.expectPairsWork();
  });

  it('work after a key rotation', async () => {
    const step = (name: string, bank: string) =>
      `rotate ${name} rotation --manifest ${bank}/manifest.json --successors ${bank}/successors --keystore ${bank === 'b' ? 'new' : 'c/c'}.keystore.json`;
    await story.type('keygen --id b --out new.keystore.json --profile shared --kdf-cost 10');
    const { fingerprint } = JSON.parse(
      await story.type(`${step('start', 'b')} --bank b --old b/b.keystore.json --json`),
    );
    await story.type(`${step('approve', 'c')} --fingerprint ${fingerprint}`);
    for (const name of ['sign', 'install']) await story.typeAtEach((bank) => step(name, bank));
    await story.switched(4);
    await story.expectPairsWork();
    expect(await story.section('c', 'setup')).toContain('b has new keys');
  });

  it.skipIf(!hasSoftHsm)('work with a bank on a token', async () => {
    await story.close('c');
    story.secret('c/pin', PIN);
    await story.type(
      `token enrol c/c.keystore.json --module ${MODULE} --label ${TOKEN_LABEL} --pin-file c/pin --backup c.backup.json`,
    );
    story.alter('c/node.json', { keys: { keystore: 'c.keystore.json', pinFile: 'pin' } });
    await story.open('c');
    await story.expectPairsWork();
    expect(await story.section('c', 'setup')).toContain('hardware token');
  });

  it('work after a restored backup', async () => {
    await story.close('b');
    rmSync('b/state', { recursive: true });
    renameSync('b/backup', 'b/state');
    chmodSync('b/state', 0o700);
    await story.recover('b');
  });

  it('work after a lost disk', async () => {
    await story.close('c');
    for (const folder of ['state', 'results', 'ledger']) rmSync(`c/${folder}`, { recursive: true });
    await story.recover('c');
  });
});
