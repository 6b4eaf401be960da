// Kills one participant of an online setup or change after a file that it has written. The others go on as far
// as they can, and leave. The victim then repeats its command, and asks one other bank only if it is told to.
import { afterAll, expect, it, vi } from 'vitest';
import { changeConsortium, createKeys, joinConsortium } from '../../../src/node/lifecycle/lifecycle.js';
import type { SetupStatus } from '../../../src/node/setup/courier.js';
import { Random } from '../../../src/virtual/random.js';
import { addFingerprints } from '../../cli/fingerprints.js';
import { IS_LONG } from '../../sweep.js';
import { freeAddresses, PASSWORD, until } from '../service/world.js';
import { type Kill, MortalProcess } from './mortal-process.js';
import { OperatedWorld } from './operated-world.js';

interface Scenario {
  readonly world: OperatedWorld;
  /** The command of each bank. */
  readonly lines: Record<string, string>;
}

afterAll(() => MortalProcess.uninstall());

const online = (bank: string) => `--online --exchange ./exchange-${bank}`;
const changing = (banks: string, change: string) =>
  Object.fromEntries(
    [...banks].map((bank) => [bank, `node ${change} --config ./${bank}/node.json ${online(bank)}`]),
  );
const newNode = (bank: string) => `--bank ${bank} --out ./${bank} --data ./export.csv ${online(bank)}`;

/** Seals an epoch, and returns its seal. */
async function seal(world: OperatedWorld, banks: readonly string[], epoch: number) {
  await until(() => banks.every((bank) => world.nodes.get(bank)!.service.takesRequests));
  world.request(banks);
  await world.sealed(banks, epoch);
  return world.json(`${banks[0]}/results/00000${epoch}/seal.json`);
}

async function runningWorld(banks: string): Promise<OperatedWorld> {
  const world = await OperatedWorld.create(banks);
  await world.start(banks);
  await seal(world, [...banks], 0);
  return world;
}

async function founding(): Promise<Scenario> {
  const world = await OperatedWorld.create('z');
  const addresses = await freeAddresses(3);
  const banks = Object.fromEntries([...'abc'].map((bank, i) => [bank, addresses[i]]));
  world.alter('terms.json', { banks, fingerprints: {} });
  await addFingerprints(world.at('terms.json'), PASSWORD);
  return {
    world,
    lines: Object.fromEntries([...'abc'].map((bank) => [bank, `node init ./terms.json ${newNode(bank)}`])),
  };
}

/** Returns what the members and the new bank e tell each other. */
async function introduce(world: OperatedWorld) {
  const [address] = await freeAddresses(1);
  const fingerprint = await createKeys({ bank: 'e', folder: world.at('e'), password: PASSWORD, kdfCost: 10 });
  const { fingerprints, banks } = JSON.parse(world.text('terms.json'));
  const id = String(world.json('a/manifest.json').consortiumId);
  return { address: address!, fingerprint, id, inviter: { fingerprint: fingerprints.b, address: banks.b } };
}

async function joining(members: string): Promise<Scenario> {
  const world = await runningWorld(members);
  const { address, fingerprint, id, inviter } = await introduce(world);
  const told = `--consortium-id ${id} --genesis-id ${id} --inviter ${inviter.fingerprint}@${inviter.address}`;
  const lines = changing(members, `add-bank e --address ${address} --fingerprint ${fingerprint}`);
  return { world, lines: { ...lines, e: `node join ${newNode('e')} ${told}` } };
}

async function rotating(): Promise<Scenario> {
  const world = await runningWorld('abc');
  return { world, lines: changing('abc', `change --rotate a --fingerprint ${await world.nextKeys('a')}`) };
}

async function changingTerms(): Promise<Scenario> {
  return { world: await runningWorld('abc'), lines: changing('abc', 'change --delta 400') };
}

/** Each role has the bank that plays it, about as many files as that writes, and whether it may need help. */
const ROLES = [
  { role: 'a founder', prepare: founding, victim: 'a', files: 17, mayAsk: true },
  { role: 'a joining bank', prepare: () => joining('ab'), victim: 'e', files: 20, mayAsk: true },
  { role: 'a member that adds a bank', prepare: () => joining('abc'), victim: 'a', files: 21 },
  { role: 'a rotating bank', prepare: rotating, victim: 'a', files: 16 },
  { role: 'another bank in a rotation', prepare: rotating, victim: 'b', files: 16 },
  { role: 'a bank that changes a term', prepare: changingTerms, victim: 'a', files: 15 },
];

/** The worst point: the others get the bank's signature, and it stores none of theirs. */
const afterSigning = (bank: string): Kill => ({
  isDue: (files) => files.some((file) => new RegExp(`exchange.*${bank}\\.signature\\.json$`).test(file)),
  isLate: true,
});

const afterFile = (count: number, isLate: boolean): Kill => ({
  isDue: (files) => files.length >= count,
  isLate,
});

type Process = MortalProcess<unknown>;

const hasWritten = (name: string) => (process: Process) => process.files.some((file) => file.endsWith(name));

/** Waits for processes that nobody needs any more, and spares them their waiting for others. */
async function dismiss(...processes: Process[]): Promise<void> {
  for (const process of processes) process.isImpatient = true;
  await until(() => processes.every(({ hasEnded }) => hasEnded));
}

/** Lets the survivors go as far as they can without the victim, which may be to the end. */
async function outlive(survivors: Process[], newcomer?: Process): Promise<void> {
  const hasManifest = hasWritten('signed-manifest.json');
  // If this wait is too short, the survivors are still there for the victim, which is a valid case too.
  const isSigned = await vi.waitUntil(() => survivors.some(hasManifest), { timeout: 700 }).catch(() => false);
  if (!isSigned) return;
  await until(() => survivors.every(hasManifest) && (!newcomer || hasWritten('node.json')(newcomer)));
  await dismiss(...survivors);
}

/** Runs a scenario to its end, and judges it. Returns whether the victim died, and whether it needed help. */
async function killAndRepeat({ prepare, victim, mayAsk = false }: (typeof ROLES)[number], kill: Kill) {
  const { world, lines } = await prepare();
  const banks = Object.keys(lines);
  const run = (bank: string, kill?: Kill) => new MortalProcess(() => world.spawn(lines[bank]!), kill);
  const others = new Map(banks.filter((bank) => bank !== victim).map((bank) => [bank, run(bank)]));
  const survivors = [...others.values()];
  const first = run(victim, kill);
  await until(() => first.hasEnded);
  await outlive(survivors, others.get('e'));

  const haveLeft = survivors.every(({ hasEnded }) => hasEnded);
  const from = world.printed.length;
  const said = () => world.printed.slice(from);
  const second = run(victim);
  second.isImpatient = haveLeft;
  await until(() => second.hasEnded || (haveLeft && /ask any one/.test(said())));
  const hasAsked = !second.hasEnded;
  if (hasAsked) {
    expect(mayAsk, said()).toBe(true);
    const helper = run('b');
    await until(() => second.hasEnded);
    await dismiss(helper);
    expect(await helper.ended, said()).toBe(0);
  }

  // A bank that had finished cannot know that the others have.
  expect(await second.ended, said()).toBe(/has finished, but did not reach/.test(said()) ? 1 : 0);
  for (const survivor of survivors) expect(await survivor.ended, world.printed).toBe(0);
  const isFirstManifest = world.nodes.size === 0;
  await world.start(banks.filter((bank) => !world.nodes.has(bank)));
  const { inputs, consortiumId } = await seal(world, banks, isFirstManifest ? 0 : 1);
  expect(inputs).toHaveLength(banks.length);
  expect(consortiumId === world.json('a/manifest.json').consortiumId).toBe(isFirstManifest);
  await world.halt();
  return { hasDied: first.isDead, hasAsked };
}

const POINTS = ROLES.flatMap((role) =>
  Array.from({ length: role.files }, (_, i) => i + 1).flatMap((count) =>
    [false, true].map((isLate) => ({ ...role, count, isLate })),
  ),
);
const random = new Random(Number(process.env.SEED ?? 1));
const sample = IS_LONG ? POINTS : [0, 1].map(() => POINTS[random.int(POINTS.length)]!);

it.each(sample)('$role finishes after a kill at file $count (late: $isLate)', async (point) => {
  const { count, isLate, files } = point;
  const { hasDied } = await killAndRepeat(point, afterFile(count, isLate));
  // The last point must lie beyond the last file, or the sweep would miss some.
  if (count === files && isLate) expect(hasDied).toBe(false);
});

it('a founder that dies just after signing needs only one other bank', async () => {
  const outcome = await killAndRepeat(ROLES[0]!, afterSigning('a'));
  expect(outcome).toMatchObject({ hasDied: true, hasAsked: true });
});

it('a new bank that dies just after signing needs one member, whose command fails until it gets through', async () => {
  const { world, lines } = await joining('ab');
  const run = (bank: string, kill?: Kill) => new MortalProcess(() => world.spawn(lines[bank]!), kill);
  const members = [run('a'), run('b')];
  await run('e', afterSigning('e')).ended;
  await until(() => members.every(hasWritten('signed-manifest.json')));
  await dismiss(...members);

  const unheard = run('b');
  await dismiss(unheard);
  expect([await unheard.ended, world.printed]).toEqual([1, expect.stringMatching(/did not reach "?e\b/)]);

  const second = run('e');
  await until(() => /ask any one member/.test(world.printed));
  const helper = run('a');
  await until(() => hasWritten('node.json')(second));
  await dismiss(second, helper);
  expect([await second.ended, await helper.ended]).toEqual([0, 0]);

  // Once the new bank takes part, there is nobody to reach.
  await world.start('e');
  await seal(world, [...'abe'], 1);
  const needless = run('b');
  await dismiss(needless);
  expect(await needless.ended).toBe(0);
});

it('a new bank that dies just after signing also joins with the admission that a member is told to send', async () => {
  const { world, lines } = await joining('ab');
  const run = (bank: string, kill?: Kill) => new MortalProcess(() => world.spawn(lines[bank]!), kill);
  const members = [run('a'), run('b')];
  await run('e', afterSigning('e')).ended;
  await until(() => members.every(hasWritten('reconfiguration.json')));
  await dismiss(...members);

  const second = run('e');
  await until(() => /ask any one member/.test(world.printed));
  world.write('exchange-e/add-e/reconfiguration.json', world.json('exchange-a/add-e/reconfiguration.json'));
  await until(() => hasWritten('node.json')(second));
  await dismiss(second);
  expect(await second.ended).toBe(0);
});

it('a program that dies just after signing joins through one member’s repeated call, with the members’ schedule', async () => {
  const world = await runningWorld('ab');
  const { address, fingerprint, id, inviter } = await introduce(world);
  const said: string[] = [];
  const shared = {
    attempt: 'in',
    password: PASSWORD,
    onStatus: ({ text }: SetupStatus) => void said.push(text),
  };
  const ids = { consortiumId: id, genesisId: id };
  const join = () => joinConsortium({ ...shared, ...ids, bank: 'e', folder: world.at('e'), inviter });
  const add = (bank: string, more = {}) => {
    const options = { config: world.at(`${bank}/node.json`), add: { bank: 'e', address, fingerprint } };
    return new MortalProcess(() => changeConsortium({ ...shared, ...options, ...more }));
  };

  const members = [add('a'), add('b')];
  await expect(new MortalProcess(join, afterSigning('e')).ended).rejects.toThrow('killed');
  await until(() => members.every(hasWritten('signed-manifest.json')));
  await dismiss(...members);
  const admitted = await members[0]!.ended;

  // Start-up code that replays its calls must not fail because the new bank is down, or the password is old.
  for (const [more, notice] of [
    [{}, /did not reach/],
    [{ password: 'an older password' }, /cannot offer its files/],
  ] as const) {
    const replay = add('a', more);
    await dismiss(replay);
    expect([await replay.ended, said.at(-1)]).toEqual([admitted, expect.stringMatching(notice)]);
  }

  // A manifest with a false signature must not end the wait.
  const signed = JSON.parse(world.text('a/exchange/in/add-e/signed-manifest.json'));
  signed.canonical = signed.canonical.replace(/.(?=.{40}$)/, (digit: string) => (digit === '0' ? '1' : '0'));
  world.write('e/exchange/in/add-e/signed-manifest.json', signed);
  const second = new MortalProcess(join);
  await until(() => /ask any one member/.test(said.join()));
  expect(second.files.filter((file) => file.endsWith('signed-manifest.json'))).toEqual([]);

  const helper = add('a');
  expect((await second.ended).consortiumId).toBe(admitted.consortiumId);
  await dismiss(helper);
  expect(world.json('e/node.json').epochs).toMatchObject({ gatherMs: 120_000 });
});
