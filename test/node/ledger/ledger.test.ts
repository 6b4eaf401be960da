import { existsSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { served } from '../operator/served.js';
import { suite } from '../service/world.js';

it('installs no signal handler when it writes, so that a node still stops gracefully', async () => {
  const bank = await served();
  // Signals are deferred once per module instance, so an earlier write must not hide this one.
  vi.resetModules();
  const { openLedger } = await import('../../../src/node/jobs/open-ledger.js');
  const { manifest } = bank.monitor.status();
  const handlers = process.listenerCount('SIGTERM');
  try {
    await openLedger({
      bank: bank.monitor.bank,
      results: bank.folder.path,
      ledger: bank.folder.at('ledger'),
      suite,
      manifestAt: () => manifest,
    });
    expect(existsSync(bank.folder.at('ledger/secret.json'))).toBe(true);
    expect(process.listenerCount('SIGTERM')).toBe(handlers);
  } finally {
    await bank.close();
  }
});
