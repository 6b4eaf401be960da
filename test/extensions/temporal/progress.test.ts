import { expect, it } from 'vitest';
import type { LogLine } from '../../../src/extensions/temporal/job-process.js';
import {
  type PartitionProgress,
  type PendingActivity,
  progressAfter,
  progressOf,
} from '../../../src/extensions/temporal/progress.js';

const RUNNING: PartitionProgress = { state: 'running' };
const SCHEDULED = 1;
const STARTED = 2;

const activity = (partition: number, state: number, beat?: PartitionProgress): PendingActivity => ({
  activityId: `partition-${partition}`,
  state,
  heartbeatDetails: beat ? { payloads: [{ data: Buffer.from(JSON.stringify(beat)) }] } : null,
});

it('a partition follows its node from reading to running, also after a failed read', () => {
  const unreadable = { code: 'INPUT_UNREADABLE', fact: 'the export is missing' };
  const lines: LogLine[] = [
    { level: 'info', event: 'in service', fields: {} },
    { level: 'error', event: 'records unreadable', fields: unreadable },
    { level: 'info', event: 'link up', fields: {} },
    { level: 'info', event: 'waiting', fields: {} },
    { level: 'info', event: 'epoch begun', fields: {} },
  ];
  let progress: PartitionProgress = { state: 'starting' };
  const seen = lines.map((line) => {
    progress = progressAfter(progress, line);
    return progress.reason ?? progress.state;
  });
  const missing = 'the export is missing (INPUT_UNREADABLE)';
  expect(seen).toEqual(['reading', missing, missing, 'waiting', 'running']);
});

it.each([
  ['error', 'results not written', { code: 'OUTPUT_FAILED' }, 'results not written (OUTPUT_FAILED)'],
  ['error', 'epoch halted', { cause: 'too-different' }, 'epoch halted (too-different)'],
  ['warn', 'rejected by peers', {}, 'rejected by peers'],
] as const)('the %s "%s" is reported without its reason or file', (level, event, fields, reason) => {
  const line = { level, event, fields: { ...fields, reason: 'key 4711 in secret.csv', file: 'secret.csv' } };
  expect(progressAfter(RUNNING, line)).toEqual({ state: 'failing', reason });
});

it('missing OPRF outputs are a failure only if the bank has too few tokens', () => {
  const after = (shortfall: number) =>
    progressAfter(RUNNING, { level: 'warn', event: 'OPRF outputs missing', fields: { shortfall } });
  expect(after(1)).toEqual({ state: 'failing', reason: expect.stringContaining('too few OPRF tokens') });
  expect(after(0)).toBe(RUNNING);
});

it('evidence against another bank is no failure of the partition', () => {
  expect(progressAfter(RUNNING, { level: 'error', event: 'evidence', fields: {} })).toBe(RUNNING);
});

it('each partition gets the state of its own activity, or else of its result', () => {
  const pending = [activity(4, SCHEDULED), activity(3, STARTED, RUNNING), activity(2, STARTED, RUNNING)];
  expect(progressOf(pending, [true, false, true, false, false, false])).toEqual([
    { state: 'sealed' },
    { state: 'failing', reason: 'the workflow has given it up' },
    { state: 'sealed' },
    RUNNING,
    { state: 'queued' },
    { state: 'queued' },
  ]);
});

it('the last failure shows until a new attempt is in service, even if an earlier call left a result', () => {
  const lastFailure = { message: 'LOG_LOCKED: the log of the worker says more' };
  const failing = [{ state: 'failing', reason: lastFailure.message }];
  expect(progressOf([{ ...activity(0, SCHEDULED, RUNNING), lastFailure }], [true])).toEqual(failing);
  expect(progressOf([{ ...activity(0, STARTED, { state: 'starting' }), lastFailure }], [false])).toEqual(
    failing,
  );
  expect(progressOf([{ ...activity(0, STARTED, RUNNING), lastFailure }], [false])).toEqual([RUNNING]);
});

it('a missed heartbeat is blamed on the worker', () => {
  const lastFailure = { message: 'activity Heartbeat timeout', timeoutFailureInfo: {} };
  const [progress] = progressOf([{ ...activity(0, SCHEDULED, RUNNING), lastFailure }], [false]);
  expect(progress!.reason).toContain('worker');
});
