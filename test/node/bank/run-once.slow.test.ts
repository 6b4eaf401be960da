import { describe, expect, it, onTestFinished } from 'vitest';
import { runOnce } from '../../../src/node/bank/run-once.js';
import type { RunningBank } from '../../../src/node/bank/running-bank.js';
import { EmbeddedWorld, ROWS } from './embedded-world.js';
import { TableCluster } from './table-cluster.js';

describe('runOnce', () => {
  async function optionsOfLoneBank() {
    const world = new EmbeddedWorld();
    onTestFinished(async () => {
      await world.closeAll();
      world.remove();
    });
    await world.configure();
    return { config: world.at('a/node.json'), records: () => ROWS, writeAheadLog: 'new' } as const;
  }

  it('refuses a bank without records, and a misspelt option', async () => {
    const options = await optionsOfLoneBank();
    await expect(runOnce({ ...options, records: undefined })).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringContaining('"data"'),
    });
    await expect(runOnce(options, { singal: null } as object)).rejects.toMatchObject({
      code: 'OPTION_INVALID',
    });
  });

  it('throws the reason of its signal, and has closed the bank by then', async () => {
    const options = await optionsOfLoneBank();
    const reason = new Error('out of time');
    await expect(runOnce(options, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason);

    // The second call would find the log locked, or the port taken, if the first had left the bank open.
    for (const writeAheadLog of ['new', undefined] as const) {
      const controller = new AbortController();
      const log = (_: object, event: string) => event === 'in service' && controller.abort(reason);
      const logger = { debug: log, info: log, warn: log, error: log };
      await expect(
        runOnce({ ...options, writeAheadLog, logger }, { signal: controller.signal }),
      ).rejects.toBe(reason);
    }
  });
});

describe('the one result of a bank', () => {
  const records = () => [{ k: 1, v: 'x' }];
  const startOnce = async (cluster: TableCluster, bank: string) =>
    (await cluster.node(bank).start({ once: true })) as RunningBank;

  it('is refused with the facts of the halt if the other banks are down', async () => {
    const cluster = new TableCluster({ records, config: { stopMs: 1000 } });
    await cluster.start();
    await cluster.seal(0);
    cluster.kill();
    await expect((await startOnce(cluster, 'd')).onlyResult()).rejects.toMatchObject({
      detail: { code: 'EPOCH_HALTED', epoch: 1, cause: 'unreachable', banks: ['a', 'b', 'c'] },
    });
  });

  it('is not the missed epoch if the bank starts after the services have sealed', async () => {
    const cluster = new TableCluster({ records, config: { stopMs: 1000 } });
    await cluster.start('abc');
    await cluster.seal(0, 'abc');
    await expect((await startOnce(cluster, 'd')).onlyResult()).rejects.toMatchObject({
      detail: { code: 'EPOCH_HALTED', epoch: 1, cause: 'not-requested' },
    });
    expect(cluster.about('d', 0)).not.toBeNull();
  });

  it('is refused with the true cause if the bank learns that it is no longer a member', async () => {
    const cluster = new TableCluster({ records });
    await cluster.start();
    await cluster.seal(0);
    cluster.kill('d');
    await cluster.change('abc', { remove: ['d'] });
    const bank = await startOnce(cluster, 'd');
    cluster.node('d').copyReconfigurations(cluster.node('a'));
    await expect(bank.onlyResult()).rejects.toMatchObject({
      code: 'BANK_CLOSED',
      message: expect.stringContaining('not a member from epoch 1'),
    });
  });
});
