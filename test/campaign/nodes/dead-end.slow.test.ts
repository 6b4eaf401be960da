import { afterEach, describe, expect, it, vi } from 'vitest';
import { adversaries } from '../../../src/sim/adversaries/adversaries.js';
import type { Cluster } from '../../../src/testing/cluster.js';
import { loadCryptography } from './cryptography.js';
import type { DeadEnd } from './dead-end.js';
import { loseFiles } from './files.js';
import { RecoveryAttempt } from './recovery-attempt.js';
import { RecoveryChecker } from './recovery-checker.js';
import { runNodes } from './run.js';
import { type NodeScenario, PERIOD_MS } from './scenario.js';
import { tableOf } from './tables.js';

const cryptography = await loadCryptography();
const { adopt, confirm, prepare } = RecoveryAttempt.prototype;

afterEach(() => vi.restoreAllMocks());

/** Runs four banks without any fault but a dead end, by default one in which two restore a backup. */
const run = (deadEnd: Partial<DeadEnd> = {}, scenario: Partial<NodeScenario> = {}) =>
  runNodes(
    {
      seed: 1,
      banks: [...'abcd'],
      profile: 'shared',
      hasStatistics: false,
      replicates: false,
      source: 'function',
      trigger: 'requests',
      prunes: false,
      maxLatencyMs: 5,
      skewsMs: [],
      byzantine: null,
      mistaken: null,
      changes: [],
      faults: [],
      healMs: PERIOD_MS,
      deadEnd: {
        damage: 'restored-backup',
        victims: ['b', 'c'],
        gone: null,
        consenting: [],
        afterMs: 0,
        afterLinkMs: 0,
        saboteur: null,
        abandonsAttempt: false,
        restartsNodes: false,
        powerCuts: [],
        ...deadEnd,
      },
      ...scenario,
    },
    cryptography,
  );

describe('operators who follow the advice of their nodes recover', () => {
  it('without a bank that deals a wrong share', async () => {
    const { violations, coverage } = await run(
      { saboteur: { bank: 'd', sabotage: 'bad-dealing' } },
      { profile: 'private' },
    );
    expect([violations, coverage['a recovery with a newcomer']]).toEqual([[], true]);
  });

  it('beside a bank that signs an invented declaration', async () => {
    const { violations, coverage } = await run({ saboteur: { bank: 'd', sabotage: 'invented-successor' } });
    expect(violations).toEqual([]);
    expect(coverage).toMatchObject({ 'a recovery': true, 'a recovery with a newcomer': false });
  });

  it('if a member is gone just after all have signed for a successor', async () => {
    const { violations, coverage } = await run({
      gone: 'd',
      victims: ['c'],
      consenting: [...'abcd'],
      afterMs: PERIOD_MS,
    });
    expect([violations, coverage['a recovery with a void successor']]).toEqual([[], true]);
  });
});

describe('the checks notice', { tags: 'long' }, () => {
  async function expectViolation(guarantee: string, ...scenario: Parameters<typeof run>) {
    expect((await run(...scenario)).violations).toContainEqual(expect.stringMatching(`^${guarantee}: `));
  }

  function afterRecovery(damage: (cluster: Cluster) => unknown) {
    vi.spyOn(RecoveryAttempt.prototype, 'adopt').mockImplementation(function (this: RecoveryAttempt, bank) {
      adopt.call(this, bank);
      damage(this.cluster);
    });
  }

  it('a bank that forgets its retirement, runs on, and confirms a second recovery', async () => {
    vi.spyOn(RecoveryAttempt.prototype, 'confirm').mockImplementationOnce(async function (
      this: RecoveryAttempt,
      bank,
      code,
    ) {
      const node = this.cluster.nodes.get(bank)!;
      await confirm.call(this, bank, code).catch(() => loseFiles(node, /.*(succession|retired)\.json/));
      await node.start();
      await this.cluster.scheduler.advance(PERIOD_MS);
      node.computer.crash('kill');
    });
    const { violations } = await run({ abandonsAttempt: true });
    expect(violations.join('\n')).toMatch(/^retirement: .*\nuniqueness: /);
  });

  it('a second step that changes the state', async () => {
    vi.spyOn(RecoveryAttempt.prototype, 'prepare').mockImplementationOnce(function (
      this: RecoveryAttempt,
      bank,
      terms,
    ) {
      this.cluster.nodes.get(bank)!.write('state/replica.new', '');
      return prepare.call(this, bank, terms);
    });
    await expectViolation('attempt');
  });

  it('a first epoch that does not skip the one in which the banks have voted', async () => {
    const { checkOldVotes } = RecoveryChecker.prototype;
    vi.spyOn(RecoveryChecker.prototype, 'checkOldVotes').mockImplementation(function (
      this: RecoveryChecker,
      old,
      epoch,
    ) {
      checkOldVotes.call(this, old, epoch - 1);
    });
    await expectViolation('overlap', { damage: 'false-result' });
  });

  it('a wrong table after the recovery', async () => {
    afterRecovery(({ options }) => Object.assign(options, { records: () => tableOf(0) }));
    await expectViolation('validity');
  });

  it('evidence against a bank that should be honest', async () => {
    afterRecovery(({ nodes }) => {
      const node = nodes.get('d')!;
      node.adversary = adversaries['double-vote'];
      void node.start();
    });
    await expectViolation('integrity');
  });

  it('an earlier result that is lost', async () => {
    afterRecovery(({ nodes }) => loseFiles(nodes.get('a')!, /^results\/000000/));
    await expectViolation('durability');
  });

  it('a seal that does not belong in its place', async () => {
    afterRecovery(({ nodes }) =>
      nodes
        .get('d')!
        .write('results/seals/000001/seal.json', nodes.get('d')!.read('results/000000/seal.json')!),
    );
    await expectViolation('history');
  });

  it('the advice to recover from faults that should be tolerated', async () => {
    const faults = [...'bc'].map((bank) => ({ type: 'lost-disk', bank, atMs: 2000, forMs: 1 }) as const);
    await expectViolation('advice', {}, { faults });
  });
});
