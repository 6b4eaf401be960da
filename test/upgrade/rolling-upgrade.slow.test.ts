// Follows docs/guides/upgrade.md with four real nodes, from a build of the previous release to this one.
// Each suite is a story whose tests run in order: the guide as it is written, an upgrade with faults and a rollback,
// missed days, and a recovery.

import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LedgerBreak } from '../../src/extensions/ledger/contract.js';
import type { SealDocument } from '../../src/protocol/model/seal/documents.js';
import { ROOT } from '../cli/built.js';
import { Api, COUNTING_MACHINE } from '../extensions/replication/node/ledger-api.js';
import { Submitters } from '../node/service/node-processes.js';
import { freeAddresses, until } from '../node/service/world.js';
import { PREVIOUS_DIST } from './previous-release.js';
import {
  awaitEvent,
  BANKS,
  firstHour,
  folder,
  guideLines,
  HOUR_MS,
  logged,
  NEW,
  nodes,
  OLD,
  outputOf,
  type Release,
  recover,
  replaceText,
  resultOf,
  runs,
  sealOf,
  setClock,
  start,
  startNode,
  stopNode,
  useOldRelease,
  useStory,
} from './story.js';

const FIRST_SUCCESSOR = 'successors/after-0.manifest.json';
const DELTA_CHANGE = 'node change --config $BANK/node.json --delta 600';
const TOKEN = 'a-token-of-more-than-32-characters';
/** Operations are expensive, so they are rare, except that every epoch, switch of release and change of terms prompts some. */
const SUBMISSION_PAUSE_MS = 10_000;
const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'integer' } },
};
/** The dialect of north. Its export is valid without it too, so only the values would show that it was lost. */
const DIALECT = { negate: ['balance'] };
/** Rounds a disputed balance down to one that no bank holds. A call lasts for as long as the file `hold` exists. */
const RECONCILE_FUNCTION = `
import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
export default {
  name: 'round',
  version: 1,
  async run({ datasets }) {
    while (existsSync(new URL('../hold', import.meta.url))) await setTimeout(20);
    return datasets[0].records.map((row) => ({ row: { ...row, balance: Math.floor(Number(row.balance) / 10) * 10 } }));
  },
};`;

const [versionLine, startLine, , checkLine, historyLine] = guideLines('sh');
const [versionOutput, checkOutput] = guideLines('text');

const apis = new Map<string, Api>();
let submitters: Submitters;
/** The scheduled time of each epoch that has come. */
const scheduled: number[] = [];

const roundBalanceOf = (epoch: number): number => 100 * (epoch + 1);

/** Writes each bank's export: a constant row, a row that changes, one that west has wrong, and a disputed one. */
function writeExports(epoch: number, time = scheduled.at(-1) ?? firstHour): void {
  for (const [i, bank] of BANKS.entries()) {
    const rows = [
      '1,10',
      `2,${epoch}`,
      `3,${bank === 'west' ? 31 : 30}`,
      `4,${roundBalanceOf(epoch) + i + 1}`,
    ];
    const text = `account,balance\n${rows.join('\n')}\n`;
    replaceText(`${bank}.csv`, bank === 'north' ? text.replaceAll(/,(?=[1-9])/g, ',-') : text, time);
  }
}

/** Changes the exports, lets the scheduled time after this many hours come, and returns the number of its epoch. */
function beginEpoch(hours = 1): number {
  const epoch = scheduled.length;
  scheduled.push((scheduled.at(-1) ?? firstHour) + hours * HOUR_MS);
  writeExports(epoch);
  setClock(scheduled[epoch]!);
  submitters.submitNow();
  return epoch;
}

/** Waits for an epoch's results, checks that they have the function's certified output, and returns the seal. */
async function awaitResults(epoch: number): Promise<SealDocument> {
  await awaitEvent('results written', epoch);
  const running = [...nodes.keys()];
  const seal = sealOf(running[0]!, epoch);
  for (const bank of running) {
    expect(sealOf(bank, epoch)).toMatchObject({
      resultRoot: seal.resultRoot,
      resolution: { isCertified: true },
      totals: { unresolved: 0 },
    });
    if (seal.inputs.includes(bank))
      expect(folder.text(`${resultOf(bank, epoch)}/changes.csv`)).toContain(`,4,${roundBalanceOf(epoch)}`);
  }
  // Account 1 is unanimous only if north has read its export under its dialect.
  if (seal.inputs.includes('north')) expect(seal.totals.unanimous).toBeGreaterThanOrEqual(2);
  return seal;
}

/** Waits until the log has executed a further operation of each running bank. */
async function awaitOperations(): Promise<void> {
  const before = [...nodes.keys()].map((bank) => [bank, submitters.countAt(bank)] as const);
  submitters.submitNow();
  await until(() => before.every(([bank, count]) => submitters.countAt(bank) > count));
}

/**
 * Checks which release each bank runs, and that all running banks contribute to one epoch and to the log. While a bank is
 * stopped, every quorum needs all three others, so the banks of one release cannot succeed without those of the other.
 * @param releases the release of each bank, in the order of `BANKS`, or null if it is stopped
 */
async function expectService(...releases: (Release | null)[]): Promise<void> {
  expect(BANKS.map((bank) => nodes.get(bank)?.release ?? null)).toEqual(releases);
  for (const bank of nodes.keys())
    await until(async () => (await apis.get(bank)!.request('/ready')).status === 200);
  await awaitOperations();
  // On a slow machine, three banks may begin an epoch without the fourth.
  for (let attempts = 1; (await awaitResults(beginEpoch())).inputs.length < nodes.size; attempts++)
    expect(attempts).toBeLessThan(10);
}

async function switchRelease(release: Release, bank: string): Promise<void> {
  submitters.submitNow();
  await stopNode(bank);
  submitters.submitNow();
  await startNode(release, bank);
}

async function createConsortium(profile: 'shared' | 'private'): Promise<void> {
  const addresses = await freeAddresses(2 * BANKS.length);
  const keys = BANKS.map((bank) => outputOf(start(OLD, 'node keygen --bank $BANK --kdf-cost 10', bank)));
  const fingerprints = (await Promise.all(keys)).map((output) => /\b[0-9a-f]{32,}\b/.exec(output)![0]);
  folder.write('schema.json', SCHEMA);
  writeExports(0);
  folder.write('north.dialect.json', DIALECT);
  folder.write('machine.mjs', COUNTING_MACHINE);
  folder.write('consortium.json', {
    schema: 'schema.json',
    banks: Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]])),
    fingerprints: Object.fromEntries(BANKS.map((bank, i) => [bank, fingerprints[i]])),
    profile,
    reconcileFunction: 'round@1',
    delta: 500,
    epochs: { cron: '0 * * * *', gatherMs: 1000 },
    replication: { machine: 'machine.mjs' },
  });
  const init = 'node init consortium.json --bank $BANK --data $BANK.csv --http';
  await Promise.all(
    BANKS.map(async (bank, i) => {
      const http = addresses[BANKS.length + i];
      await outputOf(start(OLD, `${init} ${http}`, bank));
      chmodSync(folder.write(`${bank}/token`, TOKEN), 0o600);
      folder.alter(`${bank}/node.json`, { oprfThreads: 0 });
      folder.write(`${bank}/reconcile-function.mjs`, RECONCILE_FUNCTION);
      await startNode(OLD, bank);
      apis.set(bank, new Api(`http://${http}`, TOKEN));
    }),
  );
  for (const [bank, api] of apis) submitters.add(bank, api);
}

/** Waits until every node has switched to a new manifest, after this many events `listening`. */
const awaitSwitches = (before: number) =>
  until(() => {
    submitters.submitNow();
    return logged('listening').length === before + BANKS.length;
  });

/** Runs `node change` at all banks, each with the release of its node, and waits until the nodes have switched to the new manifest. */
async function changeTerms(line: string): Promise<void> {
  const before = logged('listening').length;
  await Promise.all(BANKS.map((bank) => outputOf(start(nodes.get(bank)!.release, line, bank))));
  await awaitSwitches(before);
}

/** Runs a subcommand of `breaks` at west, and returns its output. */
const runLedger = (release: Release, line: string): Promise<string> =>
  outputOf(start(release, `breaks ${line} --config west/node.json`));

/** Lets nora and nils work on west's ledger. */
async function authorisePeople(release: Release): Promise<void> {
  const people = [];
  for (const name of ['nora', 'nils']) {
    const { key } = JSON.parse(await outputOf(start(release, `breaks person ${name}.pem --json`)));
    people.push({ name, key, may: ['propose', 'approve'] });
  }
  folder.write('people.json', people);
  await runLedger(release, 'policy people.json');
}

/** Ends the submissions, and checks that every scheduled epoch and operation took effect once, with no bank accused. */
async function expectNothingLost(): Promise<void> {
  for (const bank of BANKS) {
    const sealed = logged('epoch sealed').filter((line) => line.bank === bank);
    const times = new Map(sealed.map((line) => [line.epoch, Date.parse(line.scheduled)]));
    expect(scheduled.map((_, epoch) => times.get(epoch))).toEqual(scheduled);
  }
  expect(new Set(logged('epoch sealed').map(({ epoch, root }) => `${epoch} ${root}`)).size).toBe(
    scheduled.length,
  );
  await submitters.stop();
  expect(submitters.unexpected).toEqual([]);
  const total = submitters.acknowledged.size;
  const positions = [...submitters.acknowledged.values()].sort((a, b) => a - b);
  expect(positions).toEqual(Array.from({ length: total }, (_, i) => i + 1));
  for (const api of apis.values())
    await until(async () => (await api.request('/log/state/total')).body.value === total);
  for (const event of [
    'evidence',
    'log evidence',
    'amnesia',
    'recovered',
    'log stopped',
    'OPRF answer wrong',
    'OPRF cache damaged',
    'OPRF counts lost',
    'damaged bases set aside',
    'result differs from the seal',
  ])
    expect(logged(event)).toEqual([]);
  for (const run of runs) {
    const refusals = [...logged('message refused', [run]), ...logged('log message refused', [run])];
    const codes = refusals.map(({ code }) => code).filter((code) => /MALFORMED|INVALID/.test(code));
    expect(codes).toEqual([]);
  }
}

function useScheduledStory(): void {
  useOldRelease();
  useStory();
  beforeAll(() => {
    submitters = new Submitters(SUBMISSION_PAUSE_MS);
    scheduled.length = 0;
  });
  afterAll(() => submitters.abort());
}

describe('a rolling upgrade', { timeout: 300_000 }, () => {
  useScheduledStory();

  it('begins with a consortium that the old release has created', async () => {
    expect(await outputOf(start(OLD, versionLine!))).toBe(`${OLD.version} (protocol 15)\n`);
    expect(await outputOf(start(NEW, versionLine!))).toBe(`${versionOutput}\n`);
    await createConsortium('shared');
    await expectService(OLD, OLD, OLD, OLD);
  });

  it('continues while two banks have each release', async () => {
    for (const bank of ['north', 'south']) await switchRelease(NEW, bank);
    await expectService(NEW, NEW, OLD, OLD);
  });

  it('changes the terms meanwhile', async () => {
    await changeTerms(DELTA_CHANGE);
    for (const bank of BANKS)
      expect(folder.json(`${bank}/${FIRST_SUCCESSOR}`).parameters).toMatchObject({ delta: 600 });
    // A switch of manifest asks for missed seals as a start does, so an answer could reach the process after a restart.
    await expectService(NEW, NEW, OLD, OLD);
  });

  it('reaches all banks', async () => {
    for (const bank of ['east', 'west']) await switchRelease(NEW, bank);
    await expectService(NEW, NEW, NEW, NEW);
    expect(await outputOf(start(NEW, checkLine!, 'north'))).toContain(checkOutput);
  });

  it('has lost no scheduled epoch and no operation, and nobody is accused', expectNothingLost);

  it('leaves one history across the upgrade and the change', async () => {
    expect(await outputOf(start(NEW, historyLine!, 'north'))).toContain(`${scheduled.length} seals`);
  });
});

describe('a rolling upgrade and rollback under the private profile', {
  tags: 'long',
  timeout: 300_000,
}, () => {
  useScheduledStory();

  /** One of west's breaks. Every epoch has it again. */
  let breakId: string;

  async function rollBack(bank: string): Promise<void> {
    await switchRelease(OLD, bank);
    await expectService(...BANKS.map((_, i) => (i <= BANKS.indexOf(bank) ? OLD : NEW)));
  }

  it('begins with a consortium that the old release has created', async () => {
    await createConsortium('private');
    await expectService(OLD, OLD, OLD, OLD);
  });

  it('has a break that the old release has assigned', async () => {
    await authorisePeople(OLD);
    const { breaks } = JSON.parse(await runLedger(OLD, 'list --json'));
    breakId = breaks[0].id;
    await runLedger(OLD, `assign ${breakId} --to nora --key nils.pem`);
  });

  it('refuses to start the new release while the old one runs on the folder', async () => {
    expect(await outputOf(start(NEW, startLine!, 'north'), 1)).toContain('a second copy of the bank');
  });

  it('continues with one new bank, also while the next one is stopped', async () => {
    await switchRelease(NEW, 'north');
    await expectService(NEW, OLD, OLD, OLD);
    await stopNode('south');
    await expectService(NEW, null, OLD, OLD);
  });

  it('continues with two new banks', async () => {
    await startNode(NEW, 'south');
    await expectService(NEW, NEW, OLD, OLD);
  });

  it('lets the new release finish an epoch in which the old one was killed', async () => {
    folder.write('hold', '');
    const epoch = beginEpoch();
    await awaitEvent('reconcile function called', epoch);
    submitters.submitNow();
    const killed = nodes.get('east')!;
    killed.child.kill('SIGKILL');
    await killed.ended;
    nodes.delete('east');
    await awaitOperations();
    await startNode(NEW, 'east');
    rmSync(folder.at('hold'));
    await awaitResults(epoch);
    await expectService(NEW, NEW, NEW, OLD);
  });

  it('lets a bank with a dialect roll back, and sign at once', async () => {
    await switchRelease(OLD, 'north');
    await stopNode('west');
    await expectService(OLD, NEW, NEW, null);
  });

  it('reaches all banks', async () => {
    await startNode(NEW, 'west');
    await expectService(OLD, NEW, NEW, NEW);
    await switchRelease(NEW, 'north');
    await expectService(NEW, NEW, NEW, NEW);
  });

  it('leaves seals that both releases verify', async () => {
    const manifest = folder.json('north/manifest.json');
    const seals = scheduled.map((_, epoch) => sealOf('north', epoch));
    // One process checks all seals, because a command for each would take longer than the epochs did.
    const program = `
      import { verifySeal } from 'concordat/verify';
      const manifest = ${JSON.stringify(manifest)};
      for (const seal of ${JSON.stringify(seals)}) console.log((await verifySeal(manifest, seal)).epoch);`;
    for (const cwd of [PREVIOUS_DIST, ROOT]) {
      const output = execFileSync(process.execPath, ['--input-type=module'], { cwd, input: program });
      expect(String(output).trim().split('\n')).toEqual(Object.keys(scheduled));
    }
  });

  it('keeps the ledger, to which the new release adds', async () => {
    expect(await runLedger(NEW, `show ${breakId}`)).toContain('nora');
    await runLedger(NEW, `comment ${breakId} --comment after-the-upgrade --key nora.pem`);
    await outputOf(start(NEW, 'node backup upgraded.tgz --config west/node.json'));
  });

  it.each(['north', 'south'])('continues after the rollback of %s', rollBack);

  it('changes the terms while two banks have each release, and keeps the table and the OPRF key', async () => {
    const first = scheduled.length;
    await changeTerms(DELTA_CHANGE);
    await expectService(OLD, OLD, NEW, NEW);
    const before = folder.json('north/manifest.json');
    const after = folder.json(`north/${FIRST_SUCCESSOR}`);
    expect(after).toMatchObject({ profile: 'private', oprf: before.oprf, parameters: { delta: 600 } });
    // A successor that started empty would have a store of bases of its own.
    expect(readdirSync(folder.at(`north/state/from-${first}`))).not.toContain('bases');
    expect(await outputOf(start(NEW, checkLine!, 'east'))).toContain('Protocol 15 is in force');
  });

  it.each(['east', 'west'])('continues under the new terms after the rollback of %s', rollBack);

  it('leaves a ledger and a backup of the new release that the old one reads', async () => {
    await outputOf(start(OLD, 'node restore upgraded.tgz --out restored'));
    for (const config of ['west/node.json', 'restored/node.json']) {
      await outputOf(start(OLD, `breaks verify --config ${config}`));
      const shown = await outputOf(start(OLD, `breaks show ${breakId} --config ${config}`));
      expect(shown).toContain('after-the-upgrade');
    }
  });

  it('has lost no scheduled epoch and no operation, and nobody is accused', expectNothingLost);

  it('leaves a history that the new release verifies at every bank, and the old one too', async () => {
    for (const bank of BANKS)
      expect(await outputOf(start(NEW, historyLine!, bank))).toContain(`${scheduled.length} seals`);
    expect(await outputOf(start(OLD, historyLine!, 'north'))).toContain(`${scheduled.length} seals`);
  });
});

describe('days without an epoch, while one bank changes its release', {
  tags: 'long',
  timeout: 300_000,
}, () => {
  useScheduledStory();

  /** The entries for days that west's ledger has listed. */
  let listed: LedgerBreak[];

  /** Seals an epoch two days after the last one, so that at least one whole day has none. */
  const loseDay = () => awaitResults(beginEpoch(48));

  /** Returns the entries for days in a ledger, the resolved ones first. */
  async function daysIn(release: Release, config = 'west/node.json'): Promise<LedgerBreak[]> {
    const entries: LedgerBreak[] = [];
    for (const status of ['resolved', 'lapsed']) {
      const line = `breaks list --status ${status} --json --config ${config}`;
      entries.push(...JSON.parse(await outputOf(start(release, line))).breaks);
    }
    return entries.filter(({ field }) => field === '(not run)');
  }

  const statesOf = (days: LedgerBreak[]) => days.map(({ id, key, status }) => ({ id, key, status }));

  /** Checks that west's ledger verifies and has the listed days, and that a backup takes them to the other release. */
  async function expectDaysKept(release: Release, other: Release): Promise<void> {
    await runLedger(release, 'verify');
    expect(statesOf(await daysIn(release))).toEqual(statesOf(listed));

    const copy = release === OLD ? 'copy-of-old' : 'copy-of-new';
    await outputOf(start(release, `node backup ${copy}.tgz --config west/node.json`));
    await outputOf(start(other, `node restore ${copy}.tgz --out ${copy}`));
    expect(statesOf(await daysIn(other, `${copy}/node.json`))).toEqual(statesOf(listed));
  }

  it('are listed by the old release, under which a resolution is proposed', async () => {
    await createConsortium('shared');
    await expectService(OLD, OLD, OLD, OLD);
    await loseDay();
    listed = await daysIn(OLD);
    await authorisePeople(OLD);
    await runLedger(OLD, `resolve ${listed[0]!.id} --reason timing --comment holiday --key nora.pem`);
  });

  it('are listed by the new release too, under which that resolution is approved', async () => {
    await switchRelease(NEW, 'west');
    await expectService(OLD, OLD, OLD, NEW);
    await runLedger(NEW, `resolve ${listed[0]!.id} --approve --key nils.pem`);
    await loseDay();
    listed = await daysIn(NEW);
    expect(listed.map(({ status }) => status)).toEqual(['resolved', 'lapsed']);
    await expectDaysKept(NEW, OLD);
  });

  it('stay as they are after a rollback', async () => {
    await switchRelease(OLD, 'west');
    await expectService(OLD, OLD, OLD, OLD);
    await expectDaysKept(OLD, NEW);
  });
});

describe('a consortium that has halted under the old release', { tags: 'long', timeout: 300_000 }, () => {
  useScheduledStory();

  it('is recovered by the new release, without first starting its nodes, and keeps its history', async () => {
    await createConsortium('private');
    await awaitOperations();
    await awaitResults(beginEpoch());
    await submitters.stop();
    for (const bank of ['east', 'west']) {
      await stopNode(bank);
      for (const lost of ['state', 'shares']) rmSync(folder.at(`${bank}/${lost}`), { recursive: true });
      await startNode(OLD, bank, `${startLine} --log lost`);
    }
    // Two of four banks have no OPRF share and may not sign. They fetch the old seal, but the next epoch has no quorum.
    beginEpoch();
    await awaitEvent('results written', 0);
    await Promise.all(BANKS.map(stopNode));

    expect.soft(await recover()).toMatch(/Last seal +epoch 0\s+First epoch +2 or later/);
    const [, code] = /Code\s+([0-9a-f]{64})/.exec(await recover('--from 2 --end-log'))!;
    await recover(`--confirm ${code}`);

    // The nodes may begin the missed epoch as soon as they start, so its records must be there already.
    writeExports(2);
    await Promise.all(BANKS.map((bank) => startNode(NEW, bank)));
    await awaitResults(beginEpoch());
    for (const bank of ['north', 'west']) {
      const history = await outputOf(start(NEW, `${historyLine} --json`, bank));
      expect(JSON.parse(history)).toMatchObject({ valid: true, recoveries: [2] });
    }
    submitters = new Submitters(SUBMISSION_PAUSE_MS);
    for (const [bank, api] of apis) submitters.add(bank, api);
    await awaitOperations();
    expect(logged('evidence')).toEqual([]);
  });
});
