import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { MAX_QUEUED_BYTES } from '../../../src/host/inbox.js';
import { StateFile } from '../../../src/host/storage/state-file.js';
import { Session } from '../../../src/node/reconciliation/session.js';
import { PAUSE_MS, TICK_MS } from '../../../src/node/service/schedule.js';
import { MANIFEST, suite } from './world.js';

/** Lets timers expire, and gives the host a turn. */
async function advance(milliseconds: number): Promise<void> {
  vi.advanceTimersByTime(milliseconds);
  await new Promise(setImmediate);
}

/** Opens the session of a bank that lacks the base of epoch 1. */
async function openSession() {
  const directory = mkdtempSync(join(tmpdir(), 'concordat-stall-'));
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => {
    vi.useRealTimers();
    clock.mockRestore();
    rmSync(directory, { recursive: true });
  });
  const alert = vi.fn();
  const throttled = vi.fn();
  const dependencies = {
    config: { bank: 'a', directory, successors: directory, epochs: { follow: [] } },
    log: { alert, throttled },
    monitor: { output() {} },
    results: { state: new StateFile(directory), progress: { served: 0 } },
    schedule: { due: () => 0 },
    isRequested: () => true,
    wake() {},
  };
  const consortium = { manifest: MANIFEST, chain: genesisChain(MANIFEST), earlierEpochs: [] };
  const session = new Session(consortium as never, dependencies as never, suite);
  onTestFinished(() => session.close());
  session.step({ type: 'sealed', next: 1, run: 0 });
  const connected = {
    node: { next: { epoch: 1 }, base: null, mayAbandon: true, reportStall: vi.fn() },
    linked: () => [1, 2],
    announce: vi.fn(),
  };
  await session.grantClearance(connected as never, true);
  await advance(PAUSE_MS);
  connected.announce.mockClear();
  return { session, connected, clock, alert, throttled };
}

it('a bank that cannot get its base logs the remedy and the stall, and is not ready for both reasons', async () => {
  const { session, connected, clock, alert } = await openSession();
  expect(session.notReadyReason).toMatch(/^it is fetching/);

  const base = memoryBases(MANIFEST).empty.summary;
  session.onOutput({ type: 'base-unavailable', base, lacking: [1, 2] });
  expect(session.notReadyReason).toMatch(/bring back d or/);
  alert.mockClear();
  session.onOutput({ type: 'base-unavailable', base, lacking: [1, 2, 3] });
  clock.mockReturnValue(600_000);
  // Only the host's timer makes the barrier look at the clock.
  await advance(TICK_MS);
  expect(alert.mock.calls).toMatchObject([
    [
      'error',
      'sealed table unavailable',
      { reason: expect.stringMatching(/^no bank has the .* new manifest .* --empty-start/) },
    ],
    ['warn', 'epoch not begun', { reason: expect.stringContaining('a (wish none, stage unavailable)') }],
  ]);
  expect(session.notReadyReason).toBe(alert.mock.calls.map(([, , { reason }]) => reason).join('; '));
  expect(connected.node.reportStall.mock.calls).toEqual([[1]]);
});

it('a stream of messages does not postpone the decisions of the barrier', async () => {
  const { session, connected } = await openSession();
  const receive = session.connect('message');
  session.step({ type: 'resend' });
  for (let i = 0; i < PAUSE_MS; i++) {
    receive(3, new Uint8Array());
    await advance(1);
  }
  expect(connected.announce).toHaveBeenCalled();
});

it('the barrier queues a bounded number of bytes for a peer', async () => {
  const { session, throttled } = await openSession();
  const receive = session.connect('message');
  const message = new Uint8Array(1024);
  for (let sent = 0; sent <= MAX_QUEUED_BYTES; sent += message.length) receive(3, message);
  expect(throttled.mock.calls).toEqual([['info', 'message refused', { peer: 'd', code: 'NODE_INBOX_FULL' }]]);
});

it('after a seal, the barrier waits for a new clearance', async () => {
  const { session, connected } = await openSession();
  session.step({ type: 'sealed', next: 2, run: 0 });
  session.step({ type: 'resend' });
  await advance(TICK_MS);
  expect(connected.announce).not.toHaveBeenCalled();
  await session.grantClearance(connected as never, true);
  expect(connected.announce).toHaveBeenCalled();
});
