import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Short files that run for a long time. If one started last, the other workers would be idle meanwhile. */
export const LONGEST = [
  'test/attacks/corrections.slow.test.ts',
  'test/attacks/fetching.slow.test.ts',
  'test/attacks/owned-tables.slow.test.ts',
  'test/upgrade/rolling-upgrade.slow.test.ts',
  'test/package/figures.slow.test.ts',
];

const rankOf = ({ moduleId }: TestSpecification): number =>
  LONGEST.some((file) => moduleId.endsWith(file)) ? 0 : 1;

/** Starts the longest files first within their project. In a fresh clone, vitest can only guess from the sizes of the files. */
export class LongestFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    // In descending order each isolated project comes before its shared one, whose many short files end the run evenly.
    return sorted.sort((a, b) => b.project.name.localeCompare(a.project.name) || rankOf(a) - rankOf(b));
  }
}
