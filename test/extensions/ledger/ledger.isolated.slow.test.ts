import { existsSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { openLedger } from '../../../src/extensions/ledger/open-ledger.js';
import * as signals from '../../../src/system/signals.js';
import { served } from '../../node/operator/served.js';
import { suite } from '../../node/service/world.js';

it('installs no signal handler when it writes, so that a node still stops gracefully', async () => {
  const bank = await served();
  // Only the first call in a process installs handlers, so counting them could miss this one.
  const deferSignals = vi.spyOn(signals, 'deferSignals');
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
    expect(deferSignals).not.toHaveBeenCalled();
    expect(process.listenerCount('SIGTERM')).toBe(handlers);
  } finally {
    deferSignals.mockRestore();
    await bank.close();
  }
});
