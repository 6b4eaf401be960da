// Recognises the members with which an API says that its answer is one page of a table. No standard names
// them, so an unknown total counts rows: a wrong refusal has a remedy, and a missed page has none.

/** Matches a count of rows or pages, as in `total`, `totalSize`, `@odata.count` or `numFound`. */
const COUNT = /total|(?<!ac|dis)count(?!r|er)|num(ber)?(of)?(found|rows|records|results|items|pages)/;
/** Matches a sum of money, as in `total_amount` or `totals.debit`. */
const MONEY =
  /amount|amt|balance|sum(?!mary)|value|debit|credit|fee(?!d)|charge|price|cost|tax|gross|net|cents/;
/** Matches a name that ends as a count, whatever else it has, as `credit_count` does. */
const CERTAIN_COUNT = /((?<!ac|dis)count|pages|rows|records|results|items|entries)$/;
/** Matches a flag or a token for the next page, as in `has_more`, `continuationToken` or `LastEvaluatedKey`. */
const NEXT_PAGE =
  /more|next|cursor|truncated|incomplete|continu|marker|bookmark|scrollid|lastevaluated|(pag[a-z]*|resum[a-z]*|skip)(token|state|key)/;
/** Matches a flag that is true on the last page. */
const LAST_PAGE = /(^|\.)(done|(is)?last(page)?|(is)?complete)$/;
/** Matches the number of the page, which may count from 0 or 1, and that of the last one. */
const PAGE_NUMBER = /(^|\.)(current|last)?page(s|no|num|number|index)?$/;
/** Matches the number of rows before the page, or a token in its place. */
const OFFSET = /(^|\.)(offset|startat)$/;

const plainName = (path: string): string => path.toLowerCase().replace(/[-_ ]/g, '');

/**
 * Returns whether a member beside the array of records suggests that the table has other pages.
 * @param path the member's dotted name
 * @param value its value, or the text of a number
 * @param array the dotted name of the array
 * @param rows the number of records in the array
 */
export function suggestsOtherPages(path: string, value: unknown, array: string, rows: number): boolean {
  const name = plainName(path);
  // Some programs write every number as a float.
  const digits = CERTAIN_COUNT.test(name) ? /^-?\d+(\.0+)?$/ : /^-?\d+$/;
  const whole = typeof value === 'string' && digits.test(value) ? Number(value) : null;
  if (whole !== null && PAGE_NUMBER.test(name)) return whole > 1;
  if (whole !== null && COUNT.test(name)) {
    // The words that name the table say nothing of its total, as in `balances.total` or `total_fees`.
    const ownWords = array.split('.').reduce((rest, part) => rest.replace(plainName(part), ''), name);
    const isMoney = MONEY.test(ownWords) && !CERTAIN_COUNT.test(name);
    const countsPages = /pages|pagecount/.test(name);
    return !isMoney && whole > (countsPages ? 1 : rows);
  }
  if (LAST_PAGE.test(name)) return value === false;
  return (NEXT_PAGE.test(name) || OFFSET.test(name)) && Boolean(whole ?? value);
}
