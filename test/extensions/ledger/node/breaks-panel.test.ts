import { expect, it } from 'vitest';
import { Ledger } from '../../../../src/extensions/ledger/ledger.js';
import { breakDialog } from '../../../../src/extensions/ledger/node/break-dialog.js';
import { served } from '../../../node/operator/served.js';
import { suite } from '../../../node/service/world.js';

it('the dialog of a missed epoch shows the command for that epoch as code', async () => {
  // The served folder has a seal, but no observations.
  const { manifest, monitor, folder, close } = await served();
  try {
    const folders = { results: folder.path, ledger: folder.at('ledger') };
    const ledger = new Ledger({ bank: monitor.bank, ...folders, suite, manifestAt: () => manifest });
    await ledger.refresh();
    const { markup } = breakDialog(ledger, ledger.breaks()[0]!.id);
    expect(markup).toContain('<code>concordat export --epoch 0</code>');
  } finally {
    await close();
  }
});
