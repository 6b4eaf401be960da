// Terminal pages that consist of labelled facts, such as those of `concordat verify`.

import { label } from './layout.js';
import type { Paint } from './paint.js';

/** A label and its text. A fact without a text is left out of the page. */
export type Fact = readonly [label: string, text: string | null | undefined];

/** The warning that is shown with everything that was made or verified under the manifest of a dry run. */
export const DRY_RUN_FACT: [string, string] = [
  'Dry run',
  'one process generated the keys of all banks, so this proves nothing to others',
];

/** Returns one fact for each text. Only the first carries the label. */
export const listed = (name: string, texts: readonly string[]): [string, string][] =>
  texts.map((text, i) => [i === 0 ? name : '', text]);

/** Formats facts as aligned, wrapped and escaped lines. */
export const labelledLines = (facts: readonly Fact[], paint: Paint): string[] =>
  facts.flatMap(([name, text]) => (typeof text === 'string' ? label(name, text, paint) : []));

/** Formats a page with a bold headline above its facts. */
export const headlinePage = (headline: string, facts: readonly Fact[], paint: Paint): string[] => [
  '',
  `  ${paint.bold(headline)}`,
  '',
  ...labelledLines(facts, paint),
];
