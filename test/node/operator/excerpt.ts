import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { breaksByKey } from '../../../src/corrections/changes.js';
import { correctionLists } from '../../../src/corrections/lists.js';
import { finish } from '../../../src/data/steps.js';
import { type BreakExcerpt, breakExcerpt } from '../../../src/node/operator/break-excerpt.js';
import {
  type CorrectionsExcerpt,
  correctionsExcerpt,
} from '../../../src/node/operator/corrections-excerpt.js';
import { rowFinder } from '../../../src/protocol/model/outcome/explanations.js';
import type { OutcomeDescription } from '../../../src/protocol/model/outcome/outcome.js';
import type { Result } from '../../../src/protocol/model/outcome/result.js';

/** Returns the excerpt of an outcome that is in memory. */
export async function excerptOf(
  manifest: Manifest,
  bank: string,
  { breaks, explanations }: OutcomeDescription,
): Promise<BreakExcerpt> {
  const outlines = breaks.map((each) => ({
    ...each,
    values: each.entry?.values ?? null,
    decode: () => each,
  }));
  return finish(breakExcerpt(manifest, bank, outlines, rowFinder(explanations)));
}

/** Counts the corrections of an outcome that is in memory, as those of a first epoch. */
export function correctionsOf(
  manifest: Manifest,
  bank: string,
  outcome: Result & Pick<OutcomeDescription, 'breaks'>,
  breakNames: readonly string[],
): CorrectionsExcerpt {
  const keys = [...breaksByKey(outcome.breaks)];
  const parts = () => [{ manifest, epoch: 0, result: { base: outcome.base, list: outcome.list, keys } }];
  const lists = finish(correctionLists({ bank, parts, notCompared: [], isLatest: () => true }));
  return finish(correctionsExcerpt(lists, keys, breakNames));
}
