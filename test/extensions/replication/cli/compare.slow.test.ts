import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { comparisonLines } from '../../../../src/extensions/replication/report/comparison/lines.js';
import type { Comparison } from '../../../../src/extensions/replication/report/comparison/model.js';
import { compare } from '../../../../src/extensions/replication/sim/comparison/compare.js';
import { FAULTS } from '../../../../src/extensions/replication/sim/comparison/faults.js';
import { paintFor } from '../../../../src/report/text/paint.js';
import { concordat, refusal } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';
import { figuresIn, textOf } from '../../../package/documents.js';

const folder = new Folder();
let comparison: Comparison;
beforeAll(async () => {
  const run = await concordat(
    folder.path,
    ...'compare --banks 4 --operations 14 --batch 3 --records 20 --json --report page.html'.split(' '),
  );
  expect([run.code, run.stderr]).toEqual([0, '']);
  comparison = JSON.parse(run.stdout);
});
afterAll(() => folder.remove());
const row = (protocol: string, fault = 'none') =>
  comparison.operations.find((each) => each.protocol === protocol && each.fault === fault)!;

describe('concordat compare', () => {
  it('measures the delays that the textbooks have, and no fewer bytes than the operations take', () => {
    expect(['linear', 'pbft', 'raft'].map((engine) => row(engine).delays)).toEqual([6, 4, 4]);
    for (const engine of ['linear', 'pbft', 'raft'])
      expect(row(engine).bytes).toBeGreaterThan(3 * row(engine).payloadBytes);
    expect(row('pbft').messages).toBeGreaterThanOrEqual(row('pbft').textbook.messages!.value!);
    expect(row('pbft').certificateBytes).toBeGreaterThan(3 * 64);
    expect(row('linear').certificateBytes).toBe(99);
    expect(comparison.reconciliation).toHaveLength(6);
  });

  it('sends the messages of Concordat’s formula for equal tables, and only corrections beyond them', async () => {
    const messagesAt = async (divergence: string) => {
      const args = ['simulate', '--banks', '4', '--divergence', divergence, '--json'];
      return JSON.parse((await concordat(folder.path, ...args)).stdout).messages;
    };
    const { textbook } = comparison.reconciliation.find(({ protocol }) => protocol === 'concordat')!;
    const equal = await messagesAt('0');
    const differing = await messagesAt('0.01');
    expect(equal.total).toBe(textbook.messages!.value);
    expect(differing.total - differing.byStep.records).toBe(equal.total);

    const sentence = textOf('docs/explanation/costs.md')
      .split('. ')
      .find((text) => text.includes('Corrections'))!;
    expect(figuresIn(sentence).map(Number)).toEqual([equal.total, differing.total]);
  });

  it('reports a violation for Raft under every Byzantine fault, and no other violation', () => {
    const failed = comparison.operations.filter(({ violations }) => violations.length > 0);
    expect(
      failed.map((each) => [each.protocol, each.fault, each.agreement, each.violations[0]!.split(':')[0]]),
    ).toEqual([
      ['raft', 'equivocation', false, 'order'],
      ['raft', 'censorship', true, 'termination'],
      ['raft', 'forgery', true, 'validity'],
    ]);
  });

  it('does not let Raft pass as tolerating a Byzantine fault that a single batch did not trigger', async () => {
    const { operations } = await compare({ banks: [4], operations: 1, records: 0 });
    expect(
      operations.filter(({ promised }) => !promised).map(({ violations }) => violations.length > 0),
    ).toEqual([true, true, true]);
    expect(operations.filter(({ promised }) => promised).flatMap(({ violations }) => violations)).toEqual([]);
    expect(operations.filter(({ fault }) => fault === 'none').map(({ entries }) => entries)).toEqual([
      1, 1, 1,
    ]);
  });

  it('injects faults that force a change of leader', () => {
    for (const engine of ['linear', 'pbft'])
      for (const fault of ['leader-down', 'partition', 'censorship', 'forgery'])
        expect(row(engine, fault).viewChanges, `${engine} ${fault}`).toBeGreaterThan(0);
  });

  it('fits a terminal, and writes a page that loads no external resource', () => {
    const lines = comparisonLines(comparison, FAULTS, paintFor({}, {}));
    expect(lines.filter((line) => [...line].length > 80)).toEqual([]);
    for (const text of [lines.join(), folder.text('page.html')])
      expect(text).toMatch(/Reconciliation.*Replicated log.*2n\(n − 1\)e.*✘ disagreement/s);
    expect(folder.text('page.html').match(/<canvas data-figure/g)).toHaveLength(9);
    expect(folder.text('page.html')).toContain('default-src &#39;none&#39;');
  });

  it.each([
    '--banks 3',
    '--banks 4,,7',
    '--banks 101',
    '--batch 101',
    '--operations 0',
    '--report no/such.html',
  ])('refuses %s', async (words) => {
    expect(refusal(await concordat(folder.path, 'compare', ...words.split(' ')), 2)).toContain(
      words.split(' ')[1],
    );
  });
});
