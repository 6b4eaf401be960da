/** Two days of exported files on real nodes, under each declaration of what an export is. */

import { expect, it, onTestFinished } from 'vitest';
import type { ConcordatError } from '../../../src/crypto/encoding/error.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { readyRules } from '../../../src/data/matching-rules/ready-rules.js';
import type { BookError } from '../../../src/matching/core/book/types.js';
import type { BankConfig } from '../../../src/node/bank/bank-config.js';
import { MatchingWorld } from './world.js';

/** The rows of a and of b on one day. Each is `id reference amount`, then optionally a text, a state and an age in days. */
type Day = readonly [ours: string, theirs: string];

interface Case {
  /** The bank whose second export waits for confirmation. */
  readonly confirming?: string;
  readonly data?: Partial<NonNullable<BankConfig['data']>>;
  readonly days: readonly Day[];
  /** The total of a over the standing matches. */
  readonly matched: number;
  /** The references of the breaks, which both banks must have. */
  readonly breaks: readonly string[];
}

const ADDITIONS = { export: 'additions' } as const;
const FIRST: Day = ['1 P1 -100; 2 P2 -250', '1 P1 100; 2 P2 250'];

const CASES: Record<string, Case> = {
  'a new text makes no new payment, and a corrected row leaves no copy': {
    days: [
      ['1 P1 -100 rent; 2 P2 -2500', FIRST[1]],
      ['1 P1 -100 March; 2 P2 -250', FIRST[1]],
    ],
    matched: -350,
    breaks: [],
  },
  'a new text makes no new payment without ids': {
    days: [
      ['_ P1 -100 rent', '_ P1 100'],
      ['_ P1 -100 March', '_ P1 100'],
    ],
    matched: -100,
    breaks: [],
  },
  'a correction among additions replaces its open row after a confirmation': {
    confirming: 'b',
    data: ADDITIONS,
    days: [
      ['1 P7 -100', '1 P1 100 x live 40'],
      ['', '1 P7 100'],
    ],
    matched: -100,
    breaks: [],
  },
  'an open row that is filtered out is not matched later': {
    data: { where: ['State != void'] },
    days: [
      [FIRST[0], '1 P1 100'],
      ['1 P1 -100; 2 P2 -250 x void', FIRST[1]],
    ],
    matched: -100,
    breaks: ['P2'],
  },
  'a match does not outlive a row that is absent': {
    days: [FIRST, ['1 P1 -100', FIRST[1]]],
    matched: -100,
    breaks: ['P2'],
  },
  'among additions only a mark cancels': {
    data: { ...ADDITIONS, cancelledWhere: ['State = void'] },
    days: [FIRST, ['2 P2 -250 x void', '']],
    matched: -100,
    breaks: ['P2'],
  },
  'an amendment at both banks corrects the agreed balance': {
    days: [FIRST, ['1 P1 -100; 2 P2 -4000', '1 P1 100; 2 P2 4000']],
    matched: -4100,
    breaks: [],
  },
  'an amendment at one bank is a break at both': {
    days: [FIRST, ['1 P1 -100; 2 P2 -4000', FIRST[1]]],
    matched: -100,
    breaks: ['P2'],
  },
  'an amendment that is taken back matches again': {
    days: [FIRST, ['1 P1 -100; 2 P2 -4000', FIRST[1]], FIRST],
    matched: -350,
    breaks: [],
  },
  'a second debit on the next statement is a break': {
    data: ADDITIONS,
    days: [FIRST, ['3 P3 -15', '3 P1 100; 4 P3 15']],
    matched: -365,
    breaks: ['P1'],
  },
  'a statement that is read twice counts once': {
    data: ADDITIONS,
    days: [
      ['_ P1 -100', '_ P1 100'],
      ['', '_ P1 100'],
    ],
    matched: -100,
    breaks: [],
  },
};

const NOW = Date.now();

function csvOf(rows: string): string {
  const lines = rows
    .split('; ')
    .filter(Boolean)
    .map((row) => {
      const [id, reference, amount, text = '', state = 'live', age = '0'] = row.split(' ');
      const date = new Date(NOW - Number(age) * 86_400_000).toJSON().slice(0, 10);
      return `${id === '_' ? '' : id},ACC-1,EUR,${date},${amount}.00,${reference},,${text},${state}\n`;
    });
  return `id,account,currency,value_date,amount,owner_reference,batch,information,State\n${lines.join('')}`;
}

async function openBanks(data: Case['data']): Promise<MatchingWorld> {
  const world = new MatchingWorld();
  onTestFinished(async () => {
    await world.closeAll();
    world.remove();
  });
  await world.configureBanks(
    2,
    { data: { source: '{epoch}.csv', export: 'full', ...data } },
    parseSchema(readyRules('nostro')),
  );
  await world.open('ab', { records: undefined });
  return world;
}

async function deliver(world: MatchingWorld, number: number, day: Day): Promise<void> {
  for (const [side, bank] of [...'ab'].entries()) {
    world.write(`${bank}/${number}.csv`, csvOf(day[side]!));
    await world.bank(bank).periods.request();
  }
}

async function confirm(world: MatchingWorld, bank: string): Promise<void> {
  await world.said(bank, 'rows not offered');
  const { detail } = world.errors[0]!.error as ConcordatError<BookError & { digest: string }>;
  await world.bank(bank).periods.confirm(detail.digest);
}

it('a row that is left out as unreadable is not cancelled without a confirmation', async () => {
  const world = await openBanks({ skipBadRows: true });
  await deliver(world, 1, FIRST);
  for (const bank of 'ab') await world.summary(bank, 1);
  await deliver(world, 2, ['1 P1 -100; 2 P2 what', FIRST[1]]);
  await world.said('a', 'rows not offered');
  expect(world.errors[0]).toMatchObject({ error: { code: 'EXPORT_UNCONFIRMED' } });
  world.write('a/2.csv', csvOf(FIRST[0]));
  expect(await world.summary('a', 2)).toMatchObject({
    read: { added: 0, cancelled: 0 },
    reconciled: 0,
    open: 0,
  });
});

it('a missing statement waits for the operator, and is then a break', async () => {
  const world = await openBanks({ ...ADDITIONS, source: '{epoch}.sta' });
  for (const day of [1, 2]) {
    for (const bank of 'ab') {
      const balance = `C25090${day}EUR${bank === 'a' ? 100 * day : 0},00`;
      world.write(`${bank}/${day}.sta`, `:20:S\n:25:X\n:28C:${day}\n:60F:${balance}\n:62F:${balance}\n-\n`);
      await world.bank(bank).periods.request();
    }
    if (day === 1) for (const bank of 'ab') await world.summary(bank, day);
  }
  await confirm(world, 'a');
  await world.summary('a', 2);
  expect(world.text('a/results/000002/breaks.csv')).toContain('\n1,missing-statement,');
});

it('an amendment and a cancellation are listed', async () => {
  const world = await openBanks({});
  for (const [index, day] of [FIRST, ['1 P1 -7', FIRST[1]] as const].entries()) {
    await deliver(world, index + 1, day);
    for (const bank of 'ab') await world.summary(bank, index + 1);
  }
  expect(world.text('a/results/000002/amended.csv')).toMatch(
    /\n1,cancelled,b,-250.00,.*\n2,amended-from,b,-100.00,.*\n3,amended-to,b,-7.00,/,
  );
});

it.each(Object.entries(CASES))('%s', async (_, { data, days, matched, breaks, confirming }) => {
  const world = await openBanks(data);
  for (const [index, day] of days.entries()) {
    await deliver(world, index + 1, day);
    if (confirming && index === 1) await confirm(world, confirming);
    for (const bank of 'ab') await world.summary(bank, index + 1);
  }
  for (const [bank, total] of Object.entries({ a: matched, b: -matched })) {
    const { value } = await world
      .bank(bank)
      .periods.results({ after: days.length - 1 })
      .next();
    const rows = value!.breaks.flatMap(({ ours, theirs }) => [...ours, ...theirs]);
    expect([...new Set(rows.map((row) => row.owner_reference))]).toEqual(breaks);
    expect(world.json(`${bank}/results/00000${days.length}/balances.json`)).toMatchObject({
      balances: [{ matched: `${total}.00` }],
    });
  }
});
