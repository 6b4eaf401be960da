import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { StateFile } from '../../../src/host/storage/state-file.js';
import { Session } from '../../../src/node/reconciliation/session.js';
import { MANIFEST, suite } from './world.js';

it('a bank that cannot get its base logs the remedy and the stall, and is not ready for both reasons', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'concordat-stall-'));
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => {
    clock.mockRestore();
    rmSync(directory, { recursive: true });
  });
  const alert = vi.fn();
  const dependencies = {
    config: { bank: 'a', directory, epochs: { follow: [] } },
    log: { alert },
    monitor: { output() {} },
    results: { state: new StateFile(directory), progress: { served: 0 } },
    schedule: { due: () => 0 },
    isRequested: () => true,
    wake() {},
  };
  const consortium = { manifest: MANIFEST, chain: genesisChain(MANIFEST), earlierEpochs: [] };
  const session = new Session(consortium as never, dependencies as never, suite);
  session.step({ type: 'sealed', next: 1, run: 0 });
  const connected = {
    node: { next: { epoch: 1 }, base: null, mayAbandon: true },
    linked: () => [1, 2],
    announce() {},
  };
  await session.tick(connected as never, true);
  expect(session.notReadyReason).toMatch(/^it is fetching/);

  const base = memoryBases(MANIFEST).empty.summary;
  session.onOutput({ type: 'base-unavailable', base, lacking: [1, 2] });
  expect(session.notReadyReason).toMatch(/bring back d or/);
  alert.mockClear();
  session.onOutput({ type: 'base-unavailable', base, lacking: [1, 2, 3] });
  clock.mockReturnValue(600_000);
  await session.tick(connected as never, true);
  expect(alert.mock.calls).toMatchObject([
    [
      'error',
      'sealed table unavailable',
      { reason: expect.stringMatching(/^no bank has the .* new manifest .* --empty-start/) },
    ],
    ['warn', 'epoch not begun', { reason: expect.stringContaining('a (wish none, stage unavailable)') }],
  ]);
  expect(session.notReadyReason).toBe(alert.mock.calls.map(([, , { reason }]) => reason).join('; '));
});
