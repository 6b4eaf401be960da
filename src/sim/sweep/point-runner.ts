import type { BankKeys } from '../../protocol/local/consortium.js';
import { wasSilent } from '../../protocol/local/epoch-record.js';
import type { SweepPoint, SweepRow } from '../../report/model/sweep.js';
import { BaselineCounter, ChangesCounter } from '../baseline/baseline-counter.js';
import { TruthCache } from '../datasets/generate.js';
import { lowerBounds } from '../metrics/measure.js';
import { planOnGeneratedData } from '../simulate/generated-plan.js';
import { MeasuredConsortium } from '../simulate/measured-consortium.js';
import type { PointSettings } from './grid.js';

/**
 * Measures points of a sweep, and keeps what the next point can use again: the banks' keys, the generated table and
 * its compressed size. None of them changes a figure, so a row does not depend on the points that were measured before it.
 */
export class PointRunner {
  readonly #keys = new Map<string, BankKeys>();
  readonly #truths = new TruthCache();
  readonly #baselines = new BaselineCounter();

  constructor(private readonly settings: PointSettings) {}

  /** Runs the epochs of a point under the invariant checker, and counts the baselines on the same datasets. */
  async measure(point: SweepPoint): Promise<SweepRow[]> {
    const { seed, epochs, churn } = this.settings;
    const { adversary, ...options } = point;
    const adversaries = adversary === 'none' ? [] : [adversary];
    const plan = await planOnGeneratedData(
      { ...options, adversaries, seed, epochs, change: churn },
      this.#truths,
    );
    const consortium = new MeasuredConsortium({
      ...plan,
      baseline: false,
      keyCache: this.#keys,
      // Recomputing the result is expensive, so it is kept for runs under attack.
      skipsRecomputation: adversary === 'none',
    });
    const changes = new ChangesCounter();
    const rows: SweepRow[] = [];
    let earlierViolations = 0;
    for (const banks of plan.epochs) {
      const record = consortium.startEpoch(banks)();
      const { report } = consortium.finish();
      const honest = [...banks.keys()].filter((bank) => !plan.adversaries.has(bank));
      const lowerBoundBytes = lowerBounds(record, honest).reduce<number>(
        (sum, bytes) => sum + (bytes ?? 0),
        0,
      );
      const sent = record.datasets.map((dataset, bank) =>
        wasSilent(record, bank) ? null : (dataset.oprf?.plain ?? dataset),
      );
      const { naiveBytes, naiveCompressedBytes, uploadBytes } = this.#baselines.count(
        sent.filter((dataset) => dataset !== null),
        point.banks,
      );
      rows.push({
        ...point,
        epoch: rows.length + 1,
        agreement: report.agreement,
        violations: report.violations.slice(earlierViolations),
        bytes: report.bytes.total,
        messages: report.messages.total,
        rounds: report.rounds,
        oprfBytes: report.bytes.byStep.oprf ?? 0,
        naiveBytes,
        naiveCompressedBytes,
        naiveChangesBytes: changes.count(sent, naiveBytes),
        hubBytes: uploadBytes === null ? null : uploadBytes + lowerBoundBytes,
        lowerBoundBytes,
      });
      earlierViolations = report.violations.length;
      if (!record.complete || !report.agreement) break;
    }
    return rows;
  }
}
