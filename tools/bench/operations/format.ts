import { grouped } from '../../../src/report/text/numbers.js';

/** Formats a Markdown table. */
export const table = (heads: readonly string[], rows: readonly (readonly string[])[]): string =>
  [heads, heads.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
export const whole = (value: number): string => grouped(Math.round(value));
