import fs from 'node:fs';
import { PassThrough } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decryptKeystore } from '../../../src/crypto/keys/keystore.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { changePassword } from '../../../src/node/setup/password.js';
import { textOf } from '../../package/documents.js';
import { freeAddresses, PASSWORD } from '../service/world.js';
import { expectedTable, OperatedWorld } from './operated-world.js';

const NEXT = 'another horse battery';
const FIRST = 'a/partitions/0';
const SECOND = 'a/partitions/1';
const changeAt = (node: string) => `node password --new-password-file ./next --config ./${node}/node.json`;

async function create(terms: object = {}): Promise<OperatedWorld> {
  const world = await OperatedWorld.create('a', terms);
  world.secret('next', `${NEXT}\n`);
  if ('partitions' in terms) world.alter(`${SECOND}/node.json`, { listen: (await freeAddresses(1))[0] });
  return world;
}

/** Returns the text of each of the bank's keystores, and of each temporary copy, by its path. */
function keystoresOf(world: OperatedWorld): Record<string, string> {
  const names = fs.readdirSync(world.at('a'), { recursive: true, encoding: 'utf8' }).sort();
  const keystores = names.filter((name) => name.includes('.keystore.json'));
  return Object.fromEntries(keystores.map((name) => [`a/${name}`, world.text(`a/${name}`)]));
}

const secretIn = (text: string, password: string): string | null =>
  unlessRefused(() => toHex(decryptKeystore(JSON.parse(text), password).secret));

it('a node signs with the same keys under the new password, and no longer starts with the old one', async () => {
  const world = await create();
  await world.runOnce(['a'], 0);
  const documented = /(?<=^npx concordat )node password .*/m.exec(
    textOf('docs/guides/changes.md#rotate-a-banks-keys'),
  )![0];
  const line = documented.replace('north', './a').replace(/new-password$/, './next');
  expect(await world.command(line)).toContain('put the new password into');
  expect(JSON.parse(world.text('a/a.keystore.json')).crypto.kdf.params.n).toBe(2 ** 10);
  expect(await world.command('node check --config ./a/node.json', 2)).toContain('the password is wrong');
  vi.stubEnv('CONCORDAT_PASSWORD', NEXT);
  await world.runOnce(['a'], 1);
  expect(await world.sealedTable('a', 1)).toBe(expectedTable(1));
});

it('nothing changes for an unfit password, while any partition runs, or while a rotation is pending', async () => {
  const world = await create({ partitions: ['2'] });
  const before = keystoresOf(world);
  world.secret('wrong', 'not the password');
  world.secret('short', 'short');
  for (const [options, reason] of [
    ['--new-password-file ./next --password-file ./wrong', 'opens with neither password'],
    ['--new-password-file ./next --password-file ./next', 'the same as the present one'],
    ['--new-password-file ./short', 'shorter than 8'],
    ['--password-file ./wrong', 'no new password'],
  ])
    expect(await world.command(`node password ${options} --config ./${FIRST}/node.json`, 2)).toContain(
      reason,
    );

  await world.start([SECOND]);
  await world.said([SECOND], 'in service');
  expect(await world.command(changeAt(FIRST), 2)).toContain('a node of this bank is running');
  await world.halt();

  await world.nextKeys(FIRST);
  const [, nextKeys] = /is pending\..* delete (\S+)\. Then/.exec(await world.command(changeAt(SECOND), 2))!;
  fs.rmSync(nextKeys!);
  // The keystore in force must stay as it is if a later one does not open.
  const foreign = JSON.parse(before['a/a.keystore.json']!);
  foreign.crypto.checksum.message = '00'.repeat(32);
  world.secret(`${SECOND}/successors/00.keystore.json`, foreign);
  expect(await world.command(changeAt(FIRST), 2)).toContain('00.keystore.json: it opens with neither');
  fs.rmSync(world.at(`${SECOND}/successors/00.keystore.json`));
  expect(keystoresOf(world)).toEqual(before);
  await world.command(changeAt(SECOND));
});

it('the prompt asks for the new password twice, although the environment has the present one', async () => {
  const world = await create();
  const before = keystoresOf(world);
  const answers = [NEXT, 'a slip of the finger', NEXT, NEXT];
  const terminal = Object.assign(new PassThrough(), {
    isTTY: true,
    setRawMode: (isRaw: boolean) => isRaw && terminal.write(`${answers.shift()}\r`),
  });
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(terminal as never);
  const line = 'node password --config ./a/node.json';
  expect(await world.command(line, 2)).toContain('do not match');
  expect(keystoresOf(world)).toEqual(before);
  expect(await world.command(line)).toMatch(/^New password: +Repeat the password: /);
  expect(world.printed).not.toContain(NEXT);
  expect(secretIn(world.text('a/a.keystore.json'), NEXT)).toBe(
    secretIn(before['a/a.keystore.json']!, PASSWORD),
  );
});

it('a keystore of another user stays as it is, and so does that of a token', async () => {
  const world = await create();
  const before = keystoresOf(world);
  const user = vi.spyOn(process, 'geteuid').mockReturnValue(process.geteuid!() + 1);
  expect(await world.command(changeAt('a'), 2)).toContain('it belongs to another user');
  user.mockRestore();
  expect(keystoresOf(world)).toEqual(before);

  const module = world.at('next');
  const token = { format: 'concordat-token-keystore', version: 1, module, label: 'a', wrapped: '00' };
  world.secret('a/a.keystore.json', token);
  expect(await world.command(changeAt('a'), 2)).toContain('keys are in a token');
  expect(world.json('a/a.keystore.json')).toEqual(token);
});

/** Runs a call, and lets it write nothing from its nth write on, not even to clean up. Returns whether it got that far. */
async function crashesAt(nth: number, call: () => Promise<unknown>): Promise<boolean> {
  let writes = 0;
  const spies = (['writeFileSync', 'fsyncSync', 'renameSync', 'rmSync'] as const).map((name) => {
    const real = fs[name] as (...parameters: unknown[]) => void;
    return vi.spyOn(fs, name).mockImplementation((...parameters: unknown[]) => {
      if (++writes >= nth) throw new Error('crashed');
      real(...parameters);
    });
  });
  try {
    await call();
  } catch (error) {
    if (writes < nth) throw error;
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
  return writes >= nth;
}

it('after a crash at any write, each keystore of each partition opens, and a repetition finishes the change', async () => {
  const world = await create({ partitions: ['2'] });
  // A withdrawn rotation leaves a copy of its keys in each partition.
  const { ended } = await world.proposeRotation([FIRST]);
  world.withdraw('a');
  await ended;
  fs.rmSync(world.at(`${FIRST}/successors/after-0.keystore.json`));
  const before = Object.entries(keystoresOf(world));
  const secrets = before.map(([, text]) => secretIn(text, PASSWORD));
  expect([before.length, new Set(secrets).size]).toEqual([3, 2]);
  const node = await readNode(world.at(`${FIRST}/node.json`));
  const change = () => changePassword(node, async () => ({ present: PASSWORD, next: NEXT }));

  const changedCounts = new Set<number>();
  for (let nth = 1; await crashesAt(nth, change); nth++) {
    const crashed = before.map(([file]) => world.text(file));
    expect(crashed.map((text) => secretIn(text, NEXT) ?? secretIn(text, PASSWORD))).toEqual(secrets);
    changedCounts.add(crashed.filter((text, i) => text !== before[i]![1]).length);
    await change();
    const after = Object.values(keystoresOf(world));
    expect(after.map((text) => secretIn(text, NEXT))).toEqual(secrets);
    expect(new Set(after).size).toBe(2);
    for (const [file, text] of before) world.secret(file, text);
  }
  expect([...changedCounts]).toEqual([0, 1, 2, 3]);
});
