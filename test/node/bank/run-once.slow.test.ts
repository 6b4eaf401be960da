import { describe, expect, it, onTestFinished } from 'vitest';
import { defaultDelta } from '../../../src/consortium/manifest/parameters.js';
import { decodeFrame, encodeFrame } from '../../../src/host/transport/channels.js';
import { runOnce } from '../../../src/node/bank/run-once.js';
import type { StartedBank } from '../../../src/node/bank/running-bank.js';
import { decodeBarrierStatus, encodeBarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import { textOf } from '../../package/documents.js';
import { EmbeddedWorld, ROWS } from './embedded-world.js';
import { SCHEMA, TableCluster } from './table-cluster.js';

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

  it('names itself in a mistake of its options, and says where a signal belongs', async () => {
    const options = await optionsOfLoneBank();
    const { signal } = new AbortController();
    const remedy = 'as in runOnce(options, { signal })';
    await expect(runOnce({ ...options, signal } as typeof options)).rejects.toMatchObject({
      code: 'USAGE_INVALID',
      message: `runOnce: options.signal belongs in the second argument, ${remedy}`,
    });
    await expect(runOnce({ ...options, records: ROWS as never })).rejects.toThrow(
      /^runOnce: options.records must be a function/,
    );
    await expect(runOnce(options, signal as object)).rejects.toThrow(remedy);
    await expect(runOnce(options, { signal: 5000 as never })).rejects.toThrow('signal is not an AbortSignal');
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

  it('stops waiting for the other banks when its signal aborts', async () => {
    const reason = new Error('out of time');
    const controller = new AbortController();
    const events: string[] = [];
    const log = (_: object, event: string) => {
      events.push(event);
      if (event === 'in service') setTimeout(() => controller.abort(reason), 300);
    };
    const logger = { debug: log, info: log, warn: log, error: log };
    const running = runOnce({ ...(await optionsOfLoneBank()), logger }, { signal: controller.signal });
    await expect(running).rejects.toBe(reason);
    expect(events.at(-1)).toBe('stopped');
  });
});

describe('the one result of a bank', () => {
  const records = () => [{ k: 1, v: 'x' }];
  const startOnce = async (cluster: TableCluster, bank: string) =>
    (await cluster.node(bank).start({ once: true })) as StartedBank;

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

  it('is refused after the time that the guide states, if such a late bank has the defaults', {
    tags: 'long',
  }, async () => {
    const cluster = new TableCluster({ records, delta: defaultDelta(SCHEMA), config: { epochs: {} } });
    await cluster.start('abc');
    await cluster.request(0, 'abc');
    await cluster.node('a').handle!.result(0);
    const startedAt = cluster.scheduler.now;
    await expect((await startOnce(cluster, 'd')).onlyResult()).rejects.toMatchObject({
      code: 'EPOCH_HALTED',
    });
    const minutes = Math.round((cluster.scheduler.now - startedAt) / 60_000);
    expect(textOf('docs/guides/nightly-jobs.md').match(/fails after about (\d+) minutes/)?.[1]).toBe(
      `${minutes}`,
    );
  });

  it('is neither replaced nor pruned if the services seal further epochs while the bank lingers', async () => {
    const cluster = new TableCluster({ records, banks: 'abcdef', delta: 1000, config: { keepResults: 1 } });
    // Bank f keeps telling bank a that it is in epoch 0, so a stays open to serve it.
    const lingering = cluster.generations[0]!.manifest.indexOf('a');
    cluster.node('f').wrapLinks = (links) => {
      const send = links.send.bind(links);
      links.send = (to, frame) => {
        const { channel, message } = decodeFrame(frame);
        const status = to === lingering && channel === 'start-barrier' ? decodeBarrierStatus(message) : null;
        if (!status) return send(to, frame);
        return send(
          to,
          encodeFrame('start-barrier', encodeBarrierStatus({ ...status, epoch: 0 }, status.sentAt)),
        );
      };
      return links;
    };
    await cluster.start('bcdef');
    const bank = await startOnce(cluster, 'a');
    // A bank that is one epoch behind waits for the rows. Once it is two behind, it takes the seal at once.
    for (const epoch of [0, 1, 2]) await cluster.seal(epoch, 'bcdef');

    expect(await bank.onlyResult()).toMatchObject({ epoch: 0, isClean: true });
    expect(await cluster.node('a').outcome).toBe(true);
    expect(cluster.about('a', 1).notCompared).toMatchObject([{ bank: 'a', cause: 'left-out' }]);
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
