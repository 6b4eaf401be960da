import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { build, concordat, refusal } from '../../cli/built.js';
import { addFingerprints, fingerprintsIn } from '../../cli/fingerprints.js';
import { freeAddresses, PASSWORD, World } from '../../node/service/world.js';
import { blocksOf, textOf } from '../../package/documents.js';
import { expectMode } from '../../platform.js';
import { BUNDLED_CLI } from '../../runner/bundled-cli.js';
import { createTokens, hasSoftHsm, MODULE, PIN } from './softhsm.js';

const world = new World();
const children: ChildProcess[] = [];
const [ENROL, ENROL_NEW, KEYGEN, INIT] = blocksOf(textOf('docs/guides/hardware-token.md')).flatMap(
  ({ code }) => code.trim().replaceAll('concordat ', '').split('\n'),
) as [string, string, string, string];
const LOGIN = 'token login north/north.keystore.json --pin-file pin';

const wordsOf = (line: string, bank = ''): string[] =>
  line.replaceAll('$BANK', bank).replace('$MODULE', MODULE).split(' ');

/** Starts a command line in a process of its own. */
function start(line: string, bank = '', nodeOptions: readonly string[] = []) {
  const program = [...nodeOptions, BUNDLED_CLI];
  const child = spawn(process.execPath, [...program, ...wordsOf(line, bank)], { cwd: world.path });
  children.push(child);
  const run = { child, output: '', ended: once(child, 'close').then(([code]) => code as number) };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (run.output += chunk));
  return run;
}
type Started = ReturnType<typeof start>;

async function expectDone(runs: readonly Started[]): Promise<void> {
  await Promise.all(runs.map(async (run) => expect(await run.ended, run.output).toBe(0)));
}

async function said(run: Started, text: string): Promise<void> {
  await vi.waitUntil(() => run.output.includes(text) || run.child.exitCode !== null, 120_000);
  expect(run.output).toContain(text);
}

/** Runs a command line in this process, in a subfolder, and returns its standard output. */
async function must(line: string, bank = '', cwd = '.'): Promise<string> {
  const { code, stdout, stderr } = await concordat(world.at(cwd), ...wordsOf(line, bank));
  expect(code, `${line}: ${stderr}`).toBe(0);
  return stdout;
}

/** Runs these banks' nodes, each in a new process, until the epoch is sealed with the records of all. */
async function seal(banks: readonly string[], epoch: number): Promise<void> {
  await expectDone(banks.map((bank) => start(`node --config $BANK/node.json --until ${epoch}`, bank)));
  for (const bank of banks) {
    const { inputs } = world.json(`${bank}/results/00000${epoch}/seal.json`);
    expect([...inputs!].sort()).toEqual([...banks].sort());
  }
}

beforeAll(() => {
  build();
  vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
  world.secret('pin', `${PIN}\n`);
  const fields = { account: { type: 'integer' }, balance: { type: 'integer' } };
  world.write('schema.json', { name: 'accounts', version: 1, absence: 'vote', key: ['account'], fields });
  world.write('export.csv', 'account,balance\n1,10\n2,20\n');
  if (hasSoftHsm) createTokens(world, ['north', 'central', 'steps', 'script', 'limited', 'split']);
});

afterAll(() => {
  for (const child of children) child.kill('SIGKILL');
  world.remove();
});

it('a missing package is named in one line', async () => {
  const hooks = `export const resolve = (name, ...rest) => rest[1](name.replace(/^pkcs11js$/, 'absent'), rest[0]);`;
  world.write('hooks.mjs', hooks);
  world.write('hide.mjs', `(await import('node:module')).register('./hooks.mjs', import.meta.url);`);
  const keystore = { format: 'concordat-token-keystore', version: 1, label: 'x', wrapped: '00' };
  world.secret('x.keystore.json', { ...keystore, module: world.at('vendor.so') });
  // Node.js 26 deprecates `register`, but Node.js 20 lacks its successor.
  const hiding = ['--disable-warning=DEP0205', '--import', './hide.mjs'];
  const run = start('token login x.keystore.json --pin-file pin', '', hiding);
  expect(await run.ended).toBe(2);
  expect(run.output).toMatch(
    /^concordat: a token needs pkcs11js, which .* npm install --save-exact pkcs11js@2\.1\.7 \(in a clone of Concordat: node tools\/ci-packages\/install\.mjs\)\n$/,
  );
});

it.each(['absent.so', 'pin/absent.so'])(
  'a library %s that does not exist is unreadable input',
  async (module) => {
    const line = ENROL_NEW.replace('$MODULE', module);
    expect(refusal(await concordat(world.path, ...wordsOf(line, 'x')), 2)).toContain('no such file');
  },
);

it.skipIf(!hasSoftHsm)(
  'an enrolment names the mechanisms that the token lacks, and writes nothing',
  async () => {
    const ordinary = process.env.SOFTHSM2_CONF!;
    const limited = `${world.text('softhsm.conf')}slots.mechanisms = CKM_EDDSA\n`;
    vi.stubEnv('SOFTHSM2_CONF', world.write('limited.conf', limited));
    const run = start(`${ENROL_NEW} --kdf-cost 10`, 'limited');
    vi.stubEnv('SOFTHSM2_CONF', ordinary);
    expect(await run.ended, run.output).toBe(2);
    expect(run.output).toContain('the token lacks CKM_AES_KEY_GEN and CKM_AES_GCM');
    expect(existsSync(world.at('limited.backup.json'))).toBe(false);
  },
);

it.skipIf(!hasSoftHsm)('a script that repeats an enrolment tries a wrong PIN only once', async () => {
  world.secret('wrong-pin', '000000');
  const words = wordsOf(`${ENROL_NEW.replace('file pin', 'file wrong-pin')} --kdf-cost 10`, 'script');
  for (const reason of ['CKR_PIN_INCORRECT', 'so none is tried'])
    expect(refusal(await concordat(world.path, ...words), 2)).toContain(reason);
});

it.skipIf(!hasSoftHsm)('keygen takes a token keystore, and node init the files of keygen', async () => {
  mkdirSync(world.at('steps'));
  const step = (line: string, bank = '') => must(line, bank, 'steps');
  const unlock = '--keystore $BANK.keystore.json --pin-file ../pin';
  await step(
    `token enrol --new a.keystore.json --module $MODULE --label steps --pin-file ../pin --backup a.backup.json --kdf-cost 10`,
  );
  await step(`keygen --profile shared ${unlock}`, 'a');
  await step('keygen --profile shared --id b --kdf-cost 10');
  const fingerprints = fingerprintsIn(world.at('steps'), ['a', 'b']);
  const banks = { a: 'a:7400', b: 'b:7400' };
  world.write('steps.json', { schema: 'schema.json', profile: 'shared', banks, fingerprints });
  mkdirSync(world.at('steps-b'));
  for (const name of ['b.keystore.json', 'b.pub.json'])
    renameSync(world.at(`steps/${name}`), world.at(`steps-b/${name}`));
  const init = 'node init steps.json --bank $BANK --exchange steps-exchange';
  await expectDone([start(`${init} --out steps --pin-file pin`, 'a'), start(`${init} --out steps-b`, 'b')]);
  expect(world.json('steps/manifest.json').banks).toHaveLength(2);
});

describe.skipIf(!hasSoftHsm)('a private consortium in which north has a token', { timeout: 400_000 }, () => {
  const OTHERS = ['south', 'east', 'west'];
  const FOUNDERS = ['north', ...OTHERS];
  const CHECK = 'node check --config north/node.json';
  const check = () => concordat(world.path, ...wordsOf(CHECK));
  let spareAddress = '';

  it('is created, and seals epochs', async () => {
    const addresses = await freeAddresses(5);
    spareAddress = addresses[4]!;
    const banks = Object.fromEntries(FOUNDERS.map((bank, i) => [bank, addresses[i]]));
    world.write('consortium.json', {
      schema: 'schema.json',
      profile: 'private',
      banks,
      delta: 1000,
      epochs: { gatherMs: 600_000 },
    });
    expect(refusal(await concordat(world.path, ...wordsOf(KEYGEN, 'north')), 2)).toContain(
      'token enrol --new',
    );
    await must(`${ENROL_NEW} --kdf-cost 10`, 'north');
    const { fingerprint } = JSON.parse(await must(`${KEYGEN} --json`, 'north'));
    world.alter('consortium.json', { fingerprints: { north: fingerprint } });
    await addFingerprints(world.at('consortium.json'), PASSWORD);
    const plainInit = INIT.replace('--pin-file pin', '--kdf-cost 10');
    await expectDone([start(INIT, 'north'), ...OTHERS.map((bank) => start(plainInit, bank))]);
    await seal(FOUNDERS, 1);
    expect(world.text('north/results/000000/changes.csv')).toContain('2,20');
  });

  it('replaces a lost token keystore from the backup', async () => {
    const enrol = wordsOf(ENROL.replace('north.backup', 'second.backup'));
    expect(refusal(await concordat(world.path, ...enrol), 2)).toContain('in a token already');
    const backup = world.text('north.backup.json');
    renameSync(world.at('north.backup.json'), world.at('north/north.keystore.json'));
    await must(ENROL);
    expect(world.text('north.backup.json')).toBe(backup);
    expect(world.json('north/north.keystore.json').format).toBe('concordat-token-keystore');
    expectMode(world.at('north/north.keystore.json'), 0, 0o077);
    await must(CHECK);
  });

  it('tries a wrong PIN once, however often the node is started', async () => {
    world.secret('pin', '000000');
    for (const reason of ['refused the PIN (CKR_PIN_INCORRECT)', 'so none is tried']) {
      const node = start('node --config north/node.json');
      expect(await node.ended).toBe(2);
      expect(node.output).toContain(reason);
    }
    world.secret('pin', PIN);
    expect(refusal(await check(), 2)).toMatch(/keys\.keystore: .*concordat token login/);
    expect(await must(LOGIN)).toContain('accepts the PIN');
    await must(CHECK);
  });

  it('signs the policy of its break ledger', async () => {
    vi.stubEnv('CONCORDAT_KEY_PASSWORD', PASSWORD);
    const key = (await must('breaks person ann.pem')).trim();
    world.write('people.json', [{ name: 'ann', may: ['propose'], key }]);
    await must('breaks policy people.json --config north/node.json');
    await must('breaks verify --config north/node.json');
  });

  it('rotates the keys inside the token, after a restart', async () => {
    const nextKeys = (bank: string) => `node next-keys --config ${bank}/node.json --json`;
    const refusalAt = async (bank: string) =>
      refusal(await concordat(world.path, ...wordsOf(nextKeys(bank))), 2);
    const enrol = /`concordat (token enrol --new (\S+))`/.exec(await refusalAt('north'))!;
    const next = relative(world.path, enrol[2]!);
    world.secret(next, world.text('south/south.keystore.json'));
    expect(await refusalAt('north')).toContain('only the current keys are in a token');
    rmSync(world.at(next));
    await must(
      `${enrol[1]} --module $MODULE --label north --pin-file pin --backup new.backup.json --kdf-cost 10`,
    );
    world.secret(next.replace('north', 'south'), world.text(next));
    expect(await refusalAt('south')).toContain('only the new keys are in a token');
    rmSync(world.at(next.replace('north', 'south')));

    const { fingerprint } = JSON.parse(await must(nextKeys('north')));
    const change = `node change --rotate north --fingerprint ${fingerprint} --config $BANK/node.json`;
    const changing = FOUNDERS.map((bank) => start(change, bank));
    for (const run of changing) await said(run, 'for the node to switch');
    await seal(FOUNDERS, 2);
    await expectDone(changing);
    expect(existsSync(world.at('north/north.keystore.json'))).toBe(false);
    await must(CHECK);
    expect(existsSync(world.at('north/successors/2.succession.json'))).toBe(true);
  });

  it('admits a bank that has a token too', { tags: 'long' }, async () => {
    await must(`${ENROL_NEW} --kdf-cost 10`, 'central');
    const { fingerprint } = JSON.parse(await must(`${KEYGEN} --json`, 'central'));
    const add = `node add-bank central --config $BANK/node.json --address ${spareAddress} --fingerprint ${fingerprint}`;
    const adding = FOUNDERS.map((bank) => start(add, bank));
    await said(adding[0]!, 'waiting for');
    const [ids] = /--consortium-id \w+ --genesis-id \w+/.exec(adding[0]!.output.replaceAll(/\s+/g, ' '))!;
    const joining = start(`node join --bank central --data export.csv --pin-file pin ${ids}`);
    for (const run of adding) await said(run, 'for the node to switch');
    const sealing = FOUNDERS.map((bank) => start('node --config $BANK/node.json --until 3', bank));
    await expectDone([...adding, joining]);
    await expectDone([...sealing, start('node --config central/node.json --until 3')]);
    expect(world.json('south/results/000003/seal.json').inputs).toHaveLength(5);
  });

  it('removes a bank', { tags: 'long' }, async () => {
    const staying = ['north', 'central', 'south', 'east'];
    const removing = staying.map((bank) => start('node remove-bank west --config $BANK/node.json', bank));
    for (const run of removing) await said(run, 'for the node to switch');
    await seal(staying, 4);
    await expectDone(removing);
  });

  it('stops the nodes whose tokens are gone, and seals the epoch when they are back', {
    tags: 'long',
  }, async () => {
    const run = (bank: string) => start('node --config $BANK/node.json --until 5', bank);
    const nodes = ['north', 'central'].map(run);
    for (const node of nodes) await said(node, 'in service');
    renameSync(world.at('tokens'), world.at('tokens.away'));
    const others = ['south', 'east'].map(run);
    for (const node of nodes) {
      expect(await node.ended, node.output).toBe(1);
      expect(node.output).toContain('"code":"TOKEN_FAILED"');
      expect(node.output).toMatch(/^concordat: the token did not sign: CKR_\w+\. Check the token/m);
    }
    renameSync(world.at('tokens.away'), world.at('tokens'));
    await expectDone([...['north', 'central'].map(run), ...others]);
    expect(world.json('north/results/000005/epoch.json').state).toBe('complete');
  });
});

it.skipIf(!hasSoftHsm)(
  'two partitions share a token, and rotate its keys',
  { tags: 'long', timeout: 200_000 },
  async () => {
    const [first, second] = ['split/partitions/0', 'split/partitions/1'];
    const addresses = await freeAddresses(2);
    const terms = { schema: 'schema.json', profile: 'shared', delta: 500, partitions: ['2'] };
    world.write('split.json', { ...terms, banks: { split: addresses[0] } });
    await must(`${ENROL_NEW} --kdf-cost 10`, 'split');
    await expectDone([
      start(`${INIT.replace('consortium.json', 'split.json')} --exchange split-exchange`, 'split'),
    ]);
    world.alter(`${second}/node.json`, { listen: addresses[1] });
    const startUntil = (node: string, epoch: number) =>
      start(`node --config ${node}/node.json --until ${epoch}`);
    // SoftHSM can hide a token while another process logs in to it, so no two logins may overlap.
    async function runUntil(epoch: number): Promise<void> {
      const earlier = startUntil(first, epoch);
      await said(earlier, 'in service');
      await expectDone([earlier, startUntil(second, epoch)]);
    }
    await runUntil(0);

    const nextKeys = `node next-keys --config ${first}/node.json --json`;
    const advice = refusal(await concordat(world.path, ...wordsOf(nextKeys)), 2);
    const enrol = /`concordat (token enrol --new \S+)`/.exec(advice)![1]!;
    await must(
      `${enrol} --module $MODULE --label split --pin-file pin --backup next.backup.json --kdf-cost 10`,
    );
    const { fingerprint } = JSON.parse(await must(nextKeys));
    const changing = start(
      `node change --rotate split --fingerprint ${fingerprint} --config ${first}/node.json --exchange split-exchange`,
    );
    await said(changing, 'to withdraw, delete');
    // Each node logs in again when it switches to the new keys.
    for (const node of [first, second]) await expectDone([startUntil(node, 1)]);
    await expectDone([changing]);
    await runUntil(2);
    expect(existsSync(world.at('split/split.keystore.json'))).toBe(false);
    for (const node of [first, second]) {
      expect(existsSync(world.at(`${node}/successors/1.succession.json`))).toBe(true);
      await must(`node check --config ${node}/node.json`);
    }
  },
);
