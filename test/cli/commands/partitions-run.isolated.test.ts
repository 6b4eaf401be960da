import { Command } from 'commander';
import { afterEach, expect, it, vi } from 'vitest';
import { define } from '../../../src/cli/commands/partitions.js';
import * as output from '../../../src/cli/output.js';
import * as nodes from '../../../src/node/jobs/read-node.js';
import * as temporal from '../../../src/node/temporal/run-epoch.js';

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

// The tests of the workers run this command on a real Temporal service.
it.each([
  { leftOut: [], incomplete: [], code: 0, warnings: [] },
  { leftOut: [0, 2], incomplete: [], code: 1, warnings: ['this bank was left out of partitions 0, 2'] },
  { leftOut: [], incomplete: [1], code: 1, warnings: ['this bank lacks the sealed result of partitions 1'] },
])(
  'partitions run prints the seal and exits with $code, if it is left out of $leftOut and lacks $incomplete',
  async ({ code, warnings, ...partitions }) => {
    const keys = { total: 1, unanimous: 1, settled: 0, disputed: 0, unvouched: 0, unresolved: 0 };
    const differences = { rows: 1, breaks: 0, keys: 0, unresolved: 0, unvouched: 0, divergent: 0 };
    const summary = { isClean: code === 0, keys, differences, notCompared: [], notRewritten: [] };
    const result = { epoch: 0, root: 'ab', file: 'seals/000000.json', ...summary, ...partitions };
    const node = { consortium: { manifest: { schema: { absence: 'vote' } } } };
    vi.spyOn(nodes, 'readNode').mockResolvedValue(node as never);
    vi.spyOn(temporal, 'runEpoch').mockResolvedValue(result);
    const print = vi.spyOn(output, 'printPage').mockReturnValue();
    const warn = vi.spyOn(output, 'warn').mockReturnValue();
    const command = new Command();
    define(command);
    await command.parseAsync(['run', '--epoch', '0', '--cut', '2026-03-31T18:00Z'], { from: 'user' });
    expect(process.exitCode ?? 0).toBe(code);
    expect(warn.mock.calls.flat()).toEqual(warnings);
    expect(print.mock.lastCall![1]).toEqual({ ...result, beyondLimits: [] });
  },
);
