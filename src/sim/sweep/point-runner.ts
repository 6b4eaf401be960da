import type { BankKeys } from '../../protocol/local/consortium.js';
import type { SweepPoint, SweepRow } from '../../report/model/sweep.js';
import { BaselineCounter } from '../baseline/baseline-counter.js';
import { TruthCache } from '../datasets/generate.js';
import { lowerBounds } from '../metrics/measure.js';
import { planOnGeneratedData } from '../simulate/generated-plan.js';
import { runConsortium } from '../simulate/measured-consortium.js';

/**
 * Measures points of a sweep, and keeps what the next point can use again: the banks' keys, the generated table and
 * its compressed size. None of them changes a figure, so a row does not depend on the points that were measured before it.
 */
export class PointRunner {
  readonly #keys = new Map<string, BankKeys>();
  readonly #truths = new TruthCache();
  readonly #baselines = new BaselineCounter();

  constructor(private readonly seed: number) {}

  /** Runs one epoch under the invariant checker, and counts the baselines on the same datasets. */
  async measure(point: SweepPoint): Promise<SweepRow> {
    const { adversary, ...settings } = point;
    const adversaries = adversary === 'none' ? [] : [adversary];
    const plan = await planOnGeneratedData({ ...settings, adversaries, seed: this.seed }, this.#truths);
    const { report, last } = runConsortium({
      ...plan,
      baseline: false,
      keyCache: this.#keys,
      // Recomputing the result is expensive, so it is kept for runs under attack.
      skipsRecomputation: adversary === 'none',
    });
    const honest = [...last.datasets.keys()].filter((bank) => !plan.adversaries.has(bank));
    const lowerBoundBytes = lowerBounds(last, honest).reduce<number>((sum, bytes) => sum + (bytes ?? 0), 0);
    // As in `simulate`, a bank that sent nothing in the protocol is silent in the baselines too.
    const sent = last.datasets
      .filter((_, bank) => last.traffic.sent[bank]!.messages > 0)
      .map((dataset) => dataset.oprf?.plain ?? dataset);
    const { naiveBytes, naiveCompressedBytes, uploadBytes } = this.#baselines.count(sent, point.banks);
    return {
      ...point,
      agreement: report.agreement,
      violations: report.violations,
      bytes: report.bytes.total,
      messages: report.messages.total,
      rounds: report.rounds,
      oprfBytes: report.oprf?.bytes ?? 0,
      naiveBytes,
      naiveCompressedBytes,
      hubBytes: uploadBytes === null ? null : uploadBytes + lowerBoundBytes,
      lowerBoundBytes,
    };
  }
}
