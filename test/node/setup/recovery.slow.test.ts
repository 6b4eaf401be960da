import { beforeAll, describe, expect, it } from 'vitest';
import { copyEntry, syncEntry } from '../../../src/testing/disk.js';
import { attack, markRestored, POSITION_ATTACKS } from '../../attacks/positions.js';
import { speedUpKeyGeneration } from '../../campaign/nodes/cryptography.js';
import { damageFiles } from '../../campaign/nodes/dead-end.js';
import { filesOf, loseFiles, readSimulatedNode } from '../../campaign/nodes/files.js';
import {
  createRecoverable,
  RecoveryAttempt,
  type RecoveryTerms,
} from '../../campaign/nodes/recovery-attempt.js';
import { auditLedger, RecoveryChecker } from '../../campaign/nodes/recovery-checker.js';
import { MACHINE } from '../../campaign/nodes/replication-client.js';
import { coded } from '../../code-of.js';
import { BANKS, SIZE, TableCluster } from '../bank/table-cluster.js';

const PRIVATE = { oprf: {} };
const LOST_LOG = 'lost its log';

beforeAll(speedUpKeyGeneration);

/** Starts four nodes, and seals this many epochs. */
async function running(epochs: number, options: ConstructorParameters<typeof TableCluster>[0] = {}) {
  const cluster = new TableCluster({ ...options, deal: createRecoverable });
  await cluster.start();
  for (let epoch = 0; epoch < epochs; epoch++) await cluster.seal(epoch);
  return cluster;
}

/** Stops all nodes, and runs the first two steps at the banks that stay. */
async function prepare(cluster: TableCluster, folder?: string, given: Partial<RecoveryTerms> = {}) {
  cluster.kill();
  const attempt = new RecoveryAttempt(cluster, folder);
  const staying = [...BANKS].filter((bank) => !given.remove?.includes(bank));
  const terms = { from: await attempt.firstEpoch(staying), ...given };
  const codes = await Promise.all(staying.map((bank) => attempt.prepare(bank, terms)));
  expect(new Set(codes).size).toBe(1);
  const code = codes[0]!;
  const confirm = (banks = BANKS) => Promise.all([...banks].map((bank) => attempt.confirm(bank, code)));
  return { attempt, from: terms.from, code, confirm };
}

/** Runs all three steps, starts the nodes, and returns the first epoch. */
async function recover(cluster: TableCluster, folder?: string): Promise<number> {
  const { from, confirm } = await prepare(cluster, folder);
  await confirm();
  await cluster.start();
  return from;
}

/** Seals an epoch, and expects the true table and a valid history at each of these banks. */
async function expectSeal(cluster: TableCluster, epoch: number, banks = BANKS) {
  await cluster.seal(epoch, banks);
  const checker = new RecoveryChecker(cluster, (violation) => expect.fail(violation));
  for (const bank of banks) {
    const { value } = await cluster
      .node(bank)
      .handle!.results({ after: epoch - 1 })
      .next();
    if (value?.state !== 'complete') expect.fail(`${bank} has no complete result`);
    const values: unknown[] = [];
    for await (const { k, v } of value.rows) values[Number(k)] = v;
    // Bank b's wrong row is outvoted only if three others take part.
    expect(values.with(20, 'old')).toEqual(
      Array.from({ length: SIZE }, (_, k) => (k <= epoch && k !== 20 ? 'new' : 'old')),
    );
    await checker.checkHistory(cluster.node(bank));
  }
  expect(cluster.events).not.toContain('evidence');
}

/** Returns the epochs that a bank's `results()` yields, up to this one. */
async function resultsUpTo(cluster: TableCluster, bank: string, last: number): Promise<number[]> {
  const epochs = [];
  for await (const { epoch } of cluster.node(bank).handle!.results({ after: -1 })) {
    epochs.push(epoch);
    if (epoch >= last) break;
  }
  return epochs;
}

/** Stops the nodes, and returns a function that takes all disks back to this moment. */
function checkpoint(cluster: TableCluster): () => void {
  cluster.kill();
  const saved = [...cluster.nodes.values()].map(({ computer }) => ({
    computer,
    disk: copyEntry(computer.disk),
  }));
  for (const { disk } of saved) syncEntry(disk);
  return () => {
    for (const { computer, disk } of saved) computer.disk = disk;
    cluster.kill();
  };
}

it.each(Object.keys(POSITION_ATTACKS))('the first two steps are safe if %s', (title) => attack(title));

describe('a recovery lets the banks seal again', () => {
  it.each([
    ['two banks have restored a backup', 'restored-backup', 'cd'],
    ['all banks have lost the stored table', 'lost-base', BANKS],
  ] as const)('after %s, as the nodes advise', async (_, damage, victims) => {
    const cluster = await running(1, PRIVATE);
    const backups = new Map([...victims].map((bank) => [bank, cluster.node(bank).backUp()]));
    await cluster.seal(1);
    damageFiles(cluster, { damage, victims: [...victims] }, backups);
    await cluster.start(victims);
    await cluster.request(2, 'ab');
    await cluster.until('ab', (bank) =>
      cluster.problems(bank).includes('stop their nodes, and run `concordat node recover`'),
    );
    expect(await recover(cluster)).toBe(3);
    await expectSeal(cluster, 3);
    expect([...BANKS].map((bank) => cluster.problems(bank)).join('')).toBe('');
    expect(await resultsUpTo(cluster, 'a', 3)).toEqual([0, 1, 3]);
    expect(await auditLedger(cluster, cluster.node('a'))).toMatchObject({ seals: 3, missing: 0 });
  });

  it('beyond every forgotten epoch, if all have restored old backups and have not started since', async () => {
    const cluster = await running(1, { ...PRIVATE, machine: MACHINE });
    const backups = [...cluster.nodes.values()].map((node) => ({ node, backup: node.backUp() }));
    for (const epoch of [1, 2]) await cluster.seal(epoch);
    const auditor = new RecoveryChecker(cluster, (violation) => expect.fail(violation));
    auditor.collectSeals();
    for (const { node, backup } of backups) node.replaceDisk(backup);
    for (const { node } of backups) {
      loseFiles(node, /^(state|shares)/);
      await markRestored(cluster, node.name);
    }
    const from = await new RecoveryAttempt(cluster).firstEpoch(BANKS, 'proposed');
    expect(from).toBe(1000);
    await (await prepare(cluster, undefined, { from })).confirm();
    await cluster.start();
    await expectSeal(cluster, from);
    expect([...BANKS].map((bank) => cluster.problems(bank)).join('')).toBe('');
    await auditor.checkHistory(cluster.node('a'));
  });

  it('under guarded, and keeps that profile', async () => {
    const cluster = await running(1, { profile: 'guarded' });
    const from = await recover(cluster);
    await expectSeal(cluster, from);
    const { value } = await cluster
      .node('a')
      .handle!.results({ after: from - 1 })
      .next();
    expect(value).toMatchObject({ epoch: from, manifest: { profile: 'guarded' } });
  });

  it('and the skipped epochs neither age a break nor use up the time for correcting a lapsed one', async () => {
    const cluster = await running(0);
    const seal = async (epoch: number, rowsOf: (bank: string) => string) => {
      for (const bank of BANKS) cluster.node(bank).write('data.csv', `k,v\n0,x\n${rowsOf(bank)}\n`);
      await cluster.until(BANKS, (bank) => cluster.node(bank).handle!.status().epoch === epoch);
      for (const bank of BANKS) await cluster.node(bank).handle!.requestEpoch();
      await cluster.until(BANKS, (bank) => cluster.about(bank, epoch));
    };
    await seal(0, (bank) => (bank === 'a' ? '1,y\n2,y' : '1,x\n2,x'));
    await seal(1, (bank) => (bank === 'a' ? '1,y' : '1,x'));
    await (await prepare(cluster, undefined, { from: 100 })).confirm();
    await cluster.start();
    await seal(100, (bank) => (bank === 'a' ? '1,y\n2,x' : '1,x\n2,x'));
    expect(await auditLedger(cluster, cluster.node('a'))).toMatchObject({
      missing: 0,
      missed: 0,
      breaks: [
        { key: '1', status: 'open', first: 0, last: 100, age: 3 },
        { key: '2', status: 'cleared', age: 2 },
      ],
    });
  });

  it('before any seal, and twice in a row', async () => {
    const cluster = await running(0, PRIVATE);
    expect([await recover(cluster), await recover(cluster)]).toEqual([1, 2]);
    await expectSeal(cluster, 2);
    expect(await resultsUpTo(cluster, 'a', 2)).toEqual([2]);
  });

  it('with a seal in the gap that the link does not name', async () => {
    const cluster = await running(1);
    const { from, confirm } = await prepare(cluster);
    await cluster.start('abc');
    await cluster.seal(1, 'abc');
    cluster.kill();
    await confirm();
    await cluster.start();
    await expectSeal(cluster, from);
    expect(await resultsUpTo(cluster, 'a', from)).toEqual([0, 1, 2]);
    expect(await resultsUpTo(cluster, 'd', from)).toEqual([0, 2]);
    await expect(cluster.node('d').handle!.result(1)).rejects.toMatchObject({ code: 'RESULT_UNAVAILABLE' });
    expect(await auditLedger(cluster, cluster.node('a'))).toMatchObject({ seals: 3, missing: 0 });
  });

  it('if a removed bank confirms in place of a member that does not', async () => {
    const cluster = await running(1);
    const { from, code, confirm } = await prepare(cluster, undefined, { remove: ['d'] });
    const file = `successors/recovery-${code}.json`;
    cluster.node('d').write(file, cluster.node('a').read(file)!);
    await confirm('abd');
    await expect(cluster.start('d')).rejects.toThrow(coded('CONFIG_INVALID'));
    await confirm('c');
    await cluster.start('abc');
    await expectSeal(cluster, from, 'abc');
  });

  it('and an ordinary successor can follow it', async () => {
    const cluster = await running(1, PRIVATE);
    const from = await recover(cluster);
    new RecoveryAttempt(cluster).adopt('a');
    await cluster.seal(from);
    await cluster.change(BANKS, { rotate: ['c'] });
    await expectSeal(cluster, from + 1);
  });
});

describe('a power cut at any write can be resumed', () => {
  it('in the second step', { tags: 'long', timeout: 400_000 }, async () => {
    const cluster = await running(1, PRIVATE);
    const rewind = checkpoint(cluster);
    const attempt = new RecoveryAttempt(cluster);
    for (let change = 1; attempt.interruptions === change - 1; change++) {
      rewind();
      attempt.powerCuts.set('a', change);
      const codes = await Promise.all([...BANKS].map((bank) => attempt.prepare(bank, { from: 2 })));
      await Promise.all([...'abc'].map((bank) => attempt.confirm(bank, codes[3]!)));
      // A node refuses to start without its store, and reports a missing share.
      await cluster.start('a');
      expect(cluster.problems('a'), `change ${change}`).not.toMatch(/lost|share/);
    }
    expect(attempt.interruptions).toBeGreaterThan(50);
  });

  it('in the third step, and a bank that has published its signature never runs the old manifest', async () => {
    const cluster = await running(1, { machine: MACHINE });
    damageFiles(cluster, { damage: 'restored-backup', victims: ['a', 'b'] });
    await cluster.start('ab');
    const { attempt, from, confirm } = await prepare(cluster);
    await expect(confirm('bc')).rejects.toThrow('no valid confirmation yet from a, d');
    const rewind = checkpoint(cluster);
    attempt.onReboot = async (node) => {
      const epoch = await node.start().then(
        (handle) => handle.status().epoch,
        () => null,
      );
      if (cluster.has('b', `exchange/recover-from-${from}/a.confirmation.json`))
        expect([null, from]).toContain(epoch);
      cluster.kill('a');
    };
    for (let change = 1; attempt.interruptions === change - 1; change++) {
      rewind();
      attempt.powerCuts.set('a', change);
      await confirm('a');
      cluster.node('a').computer.crash('power');
      await cluster.start('a');
      expect(cluster.node('a').handle!.status().epoch, `change ${change}`).toBe(from);
      expect(cluster.problems('a'), `change ${change}`).not.toContain(LOST_LOG);
    }
    expect(attempt.interruptions).toBeGreaterThan(50);
    await confirm('bcd');
    await cluster.start();
    await expectSeal(cluster, from);
  });
});

describe('an unconfirmed attempt', () => {
  it('lets the old manifest seal, and an ordinary successor begin at the same epoch', async () => {
    const cluster = await running(1, PRIVATE);
    const { from, confirm } = await prepare(cluster);
    await cluster.start();
    await cluster.seal(1);
    await cluster.change(BANKS, {});
    expect(cluster.firstEpochs).toEqual([0, from]);
    await expectSeal(cluster, from);
    cluster.kill();
    await expect(confirm('a')).rejects.toThrow('does not replace the manifest in force');
  });

  it('has a stale code once the chain has gone on', async () => {
    const cluster = await running(1);
    const { confirm } = await prepare(cluster);
    await cluster.start();
    for (const epoch of [1, 2]) await cluster.seal(epoch);
    cluster.kill();
    await expect(confirm('a')).rejects.toThrow('cannot confirm this recovery');
    await cluster.start();
    await expectSeal(cluster, 3);
  });

  it('cannot be confirmed after another, but is followed if the others complete it', async () => {
    const cluster = await running(1);
    const first = await prepare(cluster, 'first');
    const second = await prepare(cluster, 'second', { from: 5 });
    await expect(second.confirm('a')).rejects.toThrow('waiting until 3 old banks');
    await expect(first.confirm('a')).rejects.toThrow('never signs a second one');
    await expect(cluster.start('a')).rejects.toThrow(`--confirm ${second.code}`);
    await first.confirm('bcd');
    await first.confirm('a');
    const { link } = readSimulatedNode(cluster.node('a'), cluster.options.suite).consortium;
    expect(link!.signatures.map(({ bank }) => bank)).toEqual([1, 2, 3]);
    await cluster.start();
    await expectSeal(cluster, first.from);
  });
});

describe('a bank that has missed a recovery and a later change rejoins as the runbook says', () => {
  async function missBoth() {
    const cluster = await running(1);
    const prepared = await prepare(cluster);
    await prepared.confirm('abc');
    await cluster.start('abc');
    prepared.attempt.adopt('a');
    await cluster.seal(prepared.from, 'abc');
    await cluster.change('abc', {});
    return { ...prepared, cluster, a: cluster.node('a'), d: cluster.node('d') };
  }

  it('with the third step before it copies the later change', async () => {
    const { cluster, a, d, from, confirm } = await missBoth();
    const link = `successors/${from}.succession.json`;
    d.write(link, a.read(link)!);
    await confirm('d');
    d.copyReconfigurations(a);
    await cluster.start('d');
    await cluster.seal(from + 1);
    expect(cluster.about('d', from + 1).state).toBe('complete');
  });

  it('without the third step, if it was restored from before the second', async () => {
    const { cluster, a, d, from, confirm } = await missBoth();
    d.replaceDisk();
    loseFiles(d, /^successors\//);
    d.copyReconfigurations(a);
    await expect(confirm('d')).rejects.toThrow('has prepared no recovery');
    await cluster.start('d');
    await cluster.seal(from + 1);
    expect(cluster.events).toContain('recovered');
  });
});

describe('the new store counts as a lost log', () => {
  it('if it is missing, even when the third step is repeated', async () => {
    const cluster = await running(1);
    const { confirm } = await prepare(cluster);
    await confirm();
    loseFiles(cluster.node('d'), /^state\/from-2/);
    await confirm('d');
    await expect(cluster.start('d')).rejects.toThrow("writeAheadLog: 'lost'");
  });

  it.each(['before', 'after'])(
    'if a backup from the second step is restored, and the loss is stated %s the third is repeated',
    async (order) => {
      const cluster = await running(1);
      const { from, confirm } = await prepare(cluster);
      const backup = cluster.node('d').backUp();
      await confirm();
      await cluster.start();
      await cluster.seal(from);
      cluster.node('d').replaceDisk(backup);
      loseFiles(cluster.node('d'), /^successors\/(2\.succession|after-0\.retired)\.json/);
      if (order === 'before') {
        await cluster.start('d');
        cluster.kill('d');
      }
      await confirm('d');
      if (order === 'before') await expect(cluster.start('d')).rejects.toThrow("writeAheadLog: 'lost'");
      cluster.node('d').statedLog = 'lost';
      await cluster.start('d');
      expect(cluster.problems('d')).toContain(LOST_LOG);
      await expectSeal(cluster, from + 1, 'abc');
    },
  );
});

describe('after a recovery', () => {
  it('the replicated log begins anew, and its old store is kept', async () => {
    const cluster = await running(1, { machine: MACHINE });
    const append = async (byte: number) => {
      const { log } = cluster.node('a').handle!;
      await log.submit([{ kind: 'append', schema: 1, payload: Uint8Array.of(byte) }]);
      return [...(await log.get('list'))!];
    };
    expect(await append(1)).toEqual([1]);
    damageFiles(cluster, { damage: 'lost-disk', victims: ['c', 'd'] });
    await cluster.start('cd');
    const oldStore = () => filesOf(cluster.node('a'), 'state').get('state/replica.sqlite')!;
    const before = oldStore();
    await recover(cluster);
    expect(await append(2)).toEqual([2]);
    expect(oldStore().equals(before)).toBe(true);
  });

  it('decisions are handed over, and lost votes stay lost', async () => {
    const cluster = await running(1, { machine: MACHINE });
    const decisionsOf = (bank: string) => cluster.node(bank).handle!.decisions;
    const vote = (bank: string, id: string) => decisionsOf(bank).vote({ id, subject: id, choice: 'approve' });
    for (const bank of 'abc') await vote(bank, 'final');
    await vote('a', 'open');
    await cluster.scheduler.advance(2000);
    damageFiles(cluster, { damage: 'lost-disk', victims: ['d'] });
    await cluster.start('d');
    await recover(cluster);
    await cluster.scheduler.advance(5000);
    expect(await decisionsOf('a').get('final')).toMatchObject({ outcome: 'approved' });
    await expect(vote('d', 'open')).rejects.toMatchObject({ code: 'DECISION_VOTES_LOST' });
    for (const bank of 'bc') await vote(bank, 'open');
    await cluster.scheduler.advance(5000);
    expect(await decisionsOf('a').get('open')).toMatchObject({ outcome: 'approved' });
  });
});
