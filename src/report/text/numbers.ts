// Formats numbers, sizes and durations for messages and pages, independently of the locale.

/** Formats a whole number with thousands separators: `1,234,567`. */
export const grouped = (value: number): string => groupedText(String(value));

/** Adds thousands separators to a decimal number in text: `-1,234,567.80`. */
export function groupedText(value: string): string {
  const [whole = '', fraction] = value.split('.');
  const shown = whole.replace(/\B(?=([0-9]{3})+$)/g, ',');
  return fraction === undefined ? shown : `${shown}.${fraction}`;
}

const DAY = 86_400;

/**
 * Formats the difference between two values, such as `0.05` or `90 s`, with thousands separators. A number of
 * seconds that amounts to two days or more is shown as whole days.
 */
export function distance(text: string): string {
  const [figure = '', unit] = text.split(' ');
  if (unit === undefined) return groupedText(figure);
  const isLong = unit === 's' && Number(figure) >= 2 * DAY;
  return isLong ? `${grouped(Math.floor(Number(figure) / DAY))} days` : `${groupedText(figure)} ${unit}`;
}

const UNITS = ['kB', 'MB', 'GB', 'TB'] as const;

/** Formats bytes in decimal units with three significant digits: `812 B`, `4.31 kB`, `98.1 MB`. */
export function byteSize(bytes: number): string {
  if (bytes < 1000) return `${bytes} B`;
  let value = bytes;
  let unit = -1;
  // 999.5 would round to 1000, so it moves to the next unit.
  while (value >= 999.5 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${value.toFixed(value < 9.995 ? 2 : value < 99.95 ? 1 : 0)} ${UNITS[unit]}`;
}

/** Formats `more / less` as `43×` or `1.7×`. Returns null unless both are positive. */
export function ratio(more: number, less: number): string | null {
  if (more <= 0 || less <= 0) return null;
  const ratio = more / less;
  return `${ratio < 9.95 ? ratio.toFixed(1) : grouped(Math.round(ratio))}×`;
}

/**
 * Compares bytes with a baseline. Returns the figure and the word that links it to the baseline's name, such
 * as `43× less` and `than`, or `about the same` and `as` if the ratio rounds to 1.0. Returns null unless both
 * are positive.
 */
export function comparison(bytes: number, baseline: number): [figure: string, link: string] | null {
  const more = Math.max(bytes, baseline);
  const less = Math.min(bytes, baseline);
  if (less <= 0) return null;
  if (more / less < 1.05) return ['about the same', 'as'];
  return [`${ratio(more, less)} ${bytes < baseline ? 'less' : 'more'}`, 'than'];
}

/** Puts a {@link comparison} into a phrase: `43× less than naive broadcast`. */
export const comparedWith = (bytes: number, baseline: number, name: string): string | null =>
  comparison(bytes, baseline)?.concat(name).join(' ') ?? null;

/** Formats a count with its noun in singular or plural: `1 view`, `3 views`. */
export function counted(count: number, noun: string, nouns = `${noun}s`): string {
  return `${grouped(count)} ${count === 1 ? noun : nouns}`;
}

/** Formats a share as `99.7 %`. It never rounds up to 100 % or down to 0 %. */
export function percent(share: number): string {
  const tenths = Math.round(share * 1000);
  const shown = share < 1 && tenths === 1000 ? 999 : share > 0 && tenths === 0 ? 1 : tenths;
  return `${(shown / 10).toFixed(1)} %`;
}

/** Formats milliseconds as `840 ms`, `12.4 s` or `3 min 20 s`. */
export function duration(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 59_950) return `${(ms / 1000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

/**
 * Returns the first `most` texts, followed by one that counts the rest, if any: `and 3 more`.
 * @param noun makes that `and 3 other banks`
 */
export function firstFew(texts: readonly string[], most: number, noun?: string): string[] {
  const rest = texts.length - most;
  if (rest <= 0) return [...texts];
  return [...texts.slice(0, most), `and ${noun ? counted(rest, `other ${noun}`) : `${grouped(rest)} more`}`];
}

/** Joins texts into a phrase: `a, b and c`. */
export function allInWords(texts: readonly string[]): string {
  return texts.length > 1 ? `${texts.slice(0, -1).join(', ')} and ${texts.at(-1)}` : texts.join('');
}

/** Joins {@link firstFew} into a phrase: `a, b and 3 more`. */
export function fewInWords(texts: readonly string[], most: number, noun?: string): string {
  return [texts.slice(0, most).join(', '), ...firstFew(texts, most, noun).slice(most)].join(' ');
}
