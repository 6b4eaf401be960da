import { expect, it, vi } from 'vitest';
import { build } from '../../cli/built.js';
import { hasSqlite } from './ledger-api.js';
import { NodeProcesses, Submitters } from './node-processes.js';
import { BANKS, until } from './world.js';

it.skipIf(!hasSqlite)(
  'real nodes keep one ledger, and execute every acknowledged operation exactly once',
  { timeout: 300_000 },
  async ({ onTestFinished, onTestFailed }) => {
    build();
    const nodes = new NodeProcesses();
    const submitters = new Submitters();
    onTestFailed(() =>
      console.log(
        nodes.lines
          .slice(-80)
          .map((line) => JSON.stringify(line))
          .join('\n'),
      ),
    );
    onTestFinished(async () => {
      submitters.abort();
      await nodes.kill();
      nodes.remove();
    });
    const members = [...BANKS];

    /** Waits until each member has had a few more of its own operations acknowledged. */
    const progress = async (banks = members): Promise<void> => {
      const targets = banks.map((bank) => submitters.countAt(bank) + 3);
      await until(() => banks.every((bank, i) => submitters.countAt(bank) >= targets[i]!));
    };

    await nodes.configure();
    await nodes.spawn(members, '--log', 'new');
    for (const bank of members) submitters.add(bank, nodes.apis.get(bank)!);
    await progress();

    await submitters.stop();
    const { acknowledged, unexpected } = submitters;
    expect(unexpected).toEqual([]);
    // Each position in the order was acknowledged for one operation, and none is missing.
    expect([...acknowledged.values()].sort((a, b) => a - b)).toEqual([...acknowledged].map((_, i) => i + 1));
    for (const bank of members) {
      const api = nodes.apis.get(bank)!;
      const total = async () => (await api.request('/log/state/total')).body.value;
      await vi.waitUntil(async () => (await total()) >= acknowledged.size, { timeout: 60_000 });
      expect(await total()).toBe(acknowledged.size);
    }
  },
);
