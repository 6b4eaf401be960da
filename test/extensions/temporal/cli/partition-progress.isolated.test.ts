import { afterEach, expect, it, vi } from 'vitest';
import * as output from '../../../../src/cli/output.js';
import { partitionReporter } from '../../../../src/extensions/temporal/cli/partition-progress.js';
import type { PartitionProgress } from '../../../../src/extensions/temporal/progress.js';

afterEach(() => vi.restoreAllMocks());

function watch(remarkOn: (partition: number) => string | null = () => null) {
  const clock = { ms: 0 };
  const line = { show: vi.fn(), clear: vi.fn(), tick: vi.fn() };
  const warn = vi.spyOn(output, 'warn').mockReturnValue();
  const report = partitionReporter(line, remarkOn, () => clock.ms);
  return { clock, line, report, warnings: () => warn.mock.calls.flat() };
}

const inStates = (...states: PartitionProgress['state'][]) => states.map((state) => ({ state }));

it('the status line counts the sealed and queued partitions, and lists the others by state', () => {
  const { line, report } = watch();
  report(inStates('sealed', 'running', 'waiting', 'running', 'reading', 'queued', 'queued'));
  expect(line.show).toHaveBeenLastCalledWith(
    '1 of 7 partitions sealed, 2 queued; running: 1, 3; waiting: 2; reading: 4',
  );
});

it('each failure of each partition is printed once, with any remark on that partition', () => {
  const { report, warnings } = watch((partition) => (partition === 1 ? 'Remark' : null));
  const failing = (reason: string) => ({ state: 'failing', reason }) as const;
  report([failing('A'), { state: 'reading' }]);
  report([failing('B'), failing('A')]);
  report([failing('A'), failing('A')]);
  expect(warnings()).toEqual([
    'partition 0 is failing: A',
    'partition 0 is failing: B',
    'partition 1 is failing: A. Remark',
  ]);
});

it('a worker is missed only if no partition has been taken for 15 seconds', () => {
  const { clock, report, warnings } = watch();
  clock.ms = 15_000;
  report(inStates('queued', 'queued'));
  clock.ms = 60_000;
  // The node of a sealed partition may wait for an absent bank, and hold back the next partition.
  report(inStates('sealed', 'queued'));
  expect(warnings()).toEqual([]);
  report(inStates('queued', 'queued'));
  expect(warnings()).toEqual([expect.stringContaining('concordat partitions worker')]);
});
