import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Short files that run for a long time. If one started last, the other workers would be idle meanwhile. */
const LONGEST = ['test/matching/sim/interchange.test.ts', 'test/package/figures.test.ts'];

const rankOf = ({ moduleId }: TestSpecification): number =>
  LONGEST.some((file) => moduleId.endsWith(file)) ? 0 : 1;

/** Starts the longest files first within their project. In a fresh clone, vitest can only guess from the sizes of the files. */
export class LongestFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return sorted.sort((a, b) => a.project.name.localeCompare(b.project.name) || rankOf(a) - rankOf(b));
  }
}
