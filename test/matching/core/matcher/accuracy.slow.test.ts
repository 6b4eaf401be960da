import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { match } from '../../../../src/matching/index.js';
import { Random } from '../../../../src/protocol/local/random.js';
import { generateBooks } from '../../../../tools/bench/matching/generate-books.js';
import { scoreMatcher } from '../../../../tools/bench/matching/score.js';
import { describeWithExternalData, externalPath, readExternal } from '../../../external-data.js';

describe('the ready nostro rules on generated books', () => {
  // The least coverage is that of rules which closed on a unique amount and date, rounded down. It is higher where the
  // references are in the text, in which those rules found none of this shape.
  it.each([
    ['field', 0.25, 0.87, 0.9841],
    ['field', 0.8, 0.87, 0.9721],
    ['text', 0.25, 0.79, 0.96],
    ['text', 0.8, 0.79, 0.9],
    ['nowhere', 0.25, 0.005, 0.7505],
    ['nowhere', 0.8, 0.005, 0.2563],
  ] as const)(
    'close at most one match in a thousand wrongly, with references: %s, and round amounts: %d',
    (references, roundShare, matchedShare, coverage) => {
      const random = new Random(20_000);
      const score = scoreMatcher(
        generateBooks({ banks: ['a', 'b'], payments: 20_000, references, roundShare, random }),
      );
      expect(score.precision).toBeGreaterThanOrEqual(0.999);
      expect(score.matchedShare).toBeGreaterThanOrEqual(matchedShare);
      expect(score.coverage).toBeGreaterThanOrEqual(coverage);
    },
  );
});

/** Reads lines that begin with a party and its counterparty, into the remaining cells by `party,counterparty`. */
function rowsByLink(csv: string): Map<string, Record<string, string>[]> {
  const [header, ...lines] = csv.trim().split(/\r?\n/);
  const names = header!.split(',').slice(2);
  const links = new Map<string, Record<string, string>[]>();
  for (const line of lines) {
    const [party, counterparty, ...cells] = line.split(',');
    const link = `${party},${counterparty}`;
    if (!links.has(link)) links.set(link, []);
    links.get(link)!.push(Object.fromEntries(names.map((name, i) => [name, cells[i]!])));
  }
  return links;
}
const reversed = (link: string): string => link.split(',').reverse().join();

describeWithExternalData('the matcher on real data', () => {
  it('classifies the hourly flows between grid operators', () => {
    const rules = parseSchema({
      name: 'interchange',
      version: 1,
      fields: { hour: { type: 'string' }, flow: { type: 'integer' } },
      matching: {
        amount: 'flow',
        mirror: { flow: 'negate' },
        passes: [{ key: ['hour'], tolerance: { flow: { absolute: '1', relative: '0.01' } } }],
      },
    });
    const links = rowsByLink(
      gunzipSync(readFileSync(externalPath('data/interchange/flows.csv.gz'))).toString(),
    );
    const counts: Record<string, number> = {};
    for (const [link, ours] of links) {
      if (link > reversed(link)) continue;
      for (const { kind } of match({ rules, ours, theirs: links.get(reversed(link)) ?? [] }).matches)
        counts[kind] = (counts[kind] ?? 0) + 1;
    }
    expect(counts).toEqual({ exact: 24_537, 'within-tolerance': 2662, 'with-differences': 7023 });
  });

  it.each([
    [0, 74],
    [7, 237],
    [30, 330],
  ])('pairs transfers within %i days, %i of them, in any order and from either side', (day, expected) => {
    const rules = parseSchema({
      name: 'transfers',
      version: 1,
      fields: { direction: { type: 'string' }, day: { type: 'date' }, amount: { type: 'decimal', scale: 2 } },
      matching: {
        amount: 'amount',
        mirror: { direction: { map: { paid: 'received', received: 'paid' } } },
        passes: [{ equal: ['direction', 'amount'], window: { day } }],
      },
    });
    const links = rowsByLink(readExternal('data/transfers/transfers.csv'));
    const random = new Random(day);
    const seenBy = { paid: [] as string[], received: [] as string[] };
    for (const [link, rows] of links) {
      const theirRows = random.shuffle(links.get(reversed(link)) ?? []);
      for (const { ours, theirs } of match({ rules, ours: random.shuffle(rows), theirs: theirRows })
        .matches) {
        const [our, their] = [ours[0], theirs[0]] as Record<string, string>[];
        if (our!.direction === 'paid') seenBy.paid.push(`${link} ${our!.amount} ${our!.day} ${their!.day}`);
        else seenBy.received.push(`${reversed(link)} ${their!.amount} ${their!.day} ${our!.day}`);
      }
    }
    expect(seenBy.paid).toHaveLength(expected);
    expect(seenBy.received.sort()).toEqual(seenBy.paid.sort());
  });
});
