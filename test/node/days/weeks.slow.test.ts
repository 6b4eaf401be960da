// Runs generated weeks of a daily table that is set up as docs/guides/daily-tables.md says. The verdict comes
// from what was written into the exports, and shares no code with the node's calendar.
import { describe, expect, it } from 'vitest';
import type { LedgerBreak } from '../../../src/extensions/ledger/contract.js';
import { Random } from '../../../src/virtual/random.js';
import { addDays, DailyCluster, HOUR_MS, PREVIOUS_DAY } from './daily-cluster.js';

/** Zones with a day on which, or just after which, their clocks change. All but Berlin's change at midnight. */
const CLOCK_CHANGES = [
  ['Africa/Cairo', '2030-10-31'],
  ['America/Santiago', '2030-09-08'],
  ['Africa/Cairo', '2030-04-26'],
  ['America/Havana', '2030-11-03'],
  ['Asia/Beirut', '2030-10-26'],
  ['Europe/Berlin', '2030-03-31'],
] as const;
const INCIDENTS = ['no export', 'late export', 'outage', 'crash in the epoch'] as const;
/** The time that a returning bank needs among four, which is 67Δ. */
const RETURN_MS = 14_000;
/** The time after each event in which the banks do all that they can. */
const SETTLING_MS = 2 * RETURN_MS;

/** Draws the settings of a consortium. Consecutive seeds go through all ways of running and of selecting a day. */
function drawSetup(seed: number, random: Random) {
  const [timezone, change] = CLOCK_CHANGES[seed % CLOCK_CHANGES.length]!;
  const isBatch = seed % 2 === 1;
  const selectsDay = seed % 4 >= 2;
  const workingDays = selectsDay ? [2, 3, 4, 5, 6] : [1, 2, 3, 4, 5];
  const leadHours = 1 + random.int(6);
  return {
    banks: random.pick(['ab', 'abc', 'abcd', 'abcd']),
    timezone,
    firstDay: addDays(change, -2 - random.int(3)),
    time: random.pick(['00:00', '00:30', '06:00', '18:30', isBatch ? '22:00' : '23:30']),
    weekdays: random.pick([workingDays, [0, 1, 2, 3, 4, 5, 6]]),
    isBatch,
    selectsDay,
    hasHistory: selectsDay && random.int(2) === 0,
    leadHours,
    maxAgeSeconds: (leadHours + 2) * 3600,
  };
}

/** Returns the first instant at which a zone's clocks have reached a time of a day. */
function instantOf(day: string, time: string, timeZone: string): number {
  const format = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'short' });
  let instant = Date.parse(`${day}T${time}Z`) - 14 * HOUR_MS;
  while (format.format(instant) < `${day} ${time}`) instant += HOUR_MS / 2;
  return instant;
}

/** One scheduled day. One bank has a wrong amount among the rows that are due. */
interface Day {
  readonly due: string;
  readonly booked: string;
  readonly at: number;
  readonly wrongBank: string | null;
  readonly incident: (typeof INCIDENTS)[number] | null;
  /** The banks that the incident strikes. */
  readonly struck: string;
  /** The hours after the scheduled time at which the incident ends, or null if it lasts until the next day. */
  readonly repairHours: number | null;
  /** The time from the start of the epoch to a crash. */
  readonly crashMs: number;
}

class Weeks {
  readonly setup: ReturnType<typeof drawSetup>;
  readonly days: Day[] = [];
  readonly cluster: DailyCluster;

  constructor(seed: number, length: number, isOrdinary: boolean) {
    const random = new Random(seed);
    this.setup = drawSetup(seed, random);
    const { banks, timezone, firstDay, time, weekdays, selectsDay, maxAgeSeconds } = this.setup;

    for (let due = firstDay; this.days.length < length; due = addDays(due, 1)) {
      if (!weekdays.includes(new Date(due).getUTCDay())) continue;
      // The count begins with the first seal, and a lost day is listed by a later one.
      const isCalm = isOrdinary || this.days.length === 0 || this.days.length >= length - 2;
      const struck = [...banks].filter(() => random.int(3) > 0).join('');
      this.days.push({
        due,
        booked: addDays(due, selectsDay ? -1 : 0),
        at: instantOf(due, time, timezone),
        wrongBank: isOrdinary ? null : random.pick([...banks]),
        incident: isCalm || random.int(5) < 2 ? null : random.pick(INCIDENTS),
        struck,
        repairHours: random.int(3) === 0 ? null : 0.5 + random.int(14),
        crashMs: random.int(400),
      });
    }

    const [hour, minute] = time.split(':').map(Number);
    this.cluster = new DailyCluster(banks, {
      epochs: { cron: `${minute} ${hour} * * ${weekdays}`, timezone, gatherMs: RETURN_MS },
      minRows: 1,
      data: { maxAgeSeconds, ...(selectsDay && PREVIOUS_DAY) },
    });
  }

  async run(): Promise<void> {
    for (const [i, day] of this.days.entries()) await this.#runDay(day, this.days[i - 1]);
  }

  async #runDay(day: Day, previous: Day | undefined): Promise<void> {
    const { cluster } = this;
    const { banks, isBatch, leadHours } = this.setup;
    const { at, incident, repairHours } = day;
    const sparedBy = (...kinds: Day['incident'][]) =>
      [...banks].filter((bank) => !kinds.includes(incident) || !day.struck.includes(bank)).join('');
    const stopped = () => [...banks].filter((bank) => !cluster.node(bank).isRunning).join('');

    cluster.setClocks(at - leadHours * HOUR_MS);
    this.#deliver(sparedBy('no export', 'late export'), day);
    if (!isBatch) {
      await cluster.start(stopped());
      await cluster.scheduler.advance(SETTLING_MS);
      if (incident === 'outage') cluster.kill(day.struck);
    } else if (previous?.incident === 'no export') {
      // The operators repeat the failed jobs as soon as there are exports again.
      await cluster.startJobs(banks);
      await this.#settle();
    }

    cluster.setClocks(at);
    if (isBatch) await cluster.startJobs(sparedBy('outage'));
    if (incident === 'crash in the epoch') {
      await cluster.scheduler.advance(day.crashMs);
      cluster.kill(day.struck);
    }
    await this.#settle();
    if (incident === null || incident === 'no export' || repairHours === null) return;

    cluster.setClocks(at + repairHours * HOUR_MS);
    if (incident === 'late export') this.#deliver(day.struck, day);
    if (isBatch) await cluster.startJobs(banks);
    else await cluster.start(stopped());
    await this.#settle();
  }

  /** Lets the banks work. A job that has not ended by then is killed, as by its scheduler. */
  async #settle(): Promise<void> {
    await this.cluster.scheduler.advance(SETTLING_MS);
    if (this.setup.isBatch) this.cluster.kill(this.setup.banks);
  }

  #deliver(banks: string, today: Day): void {
    const days = this.setup.hasHistory ? this.days.filter(({ due }) => due <= today.due) : [today];
    for (const bank of banks) {
      const isWrong = (day: string) => days.some((each) => each.booked === day && each.wrongBank === bank);
      const bookingDays = days.map(({ booked }) => booked);
      this.cluster.deliver(bank, bookingDays, isWrong);
    }
  }

  /** Says how a ledger leads its bank to a day's wrong amount, or that it does not. */
  findingOf({ due, booked, wrongBank }: Day, entries: readonly LedgerBreak[]): string {
    if (entries.some(({ key, field }) => key === booked && field === 'amount')) return 'break';

    const isWithin = (day: string, text: string) => {
      const [, first, last = first] = /(\d{4}-\d\d-\d\d)(?: to ([\d-]{10}))?/.exec(text)!;
      return first! <= day && day <= last!;
    };
    const listedDays = entries.filter(({ field }) => field === '(not run)');
    if (listedDays.some(({ key, advice }) => isWithin(due, key) && isWithin(booked, advice!))) return 'day';

    const format = new Intl.DateTimeFormat('sv', { timeZone: this.setup.timezone });
    const isOfThatDay = (epoch: number) =>
      this.cluster.daysAddedIn(epoch).includes(booked) ||
      format.format(this.cluster.about(wrongBank!, epoch).run) === due;
    const epochs = entries
      .filter(({ key }) => /^epochs? /.test(key))
      .flatMap(({ first, last }) => Array.from({ length: last - first + 1 }, (_, i) => first + i));
    return epochs.some(isOfThatDay) ? 'epoch' : 'hidden';
  }
}

/** Checks that each wrong amount is found, and returns how. */
async function expectNothingHidden(seed: number, length: number): Promise<string[]> {
  const weeks = new Weeks(seed, length, false);
  await weeks.run();

  const lists = new Map<string, LedgerBreak[]>();
  for (const bank of weeks.setup.banks) lists.set(bank, await weeks.cluster.listOf(bank));
  const findings = weeks.days.map((day) => weeks.findingOf(day, lists.get(day.wrongBank!)!));
  const story = JSON.stringify({ ...weeks.setup, days: weeks.days, findings });
  expect(findings, story).not.toContain('hidden');

  // Otherwise a node could pass by listing every day.
  const calm = weeks.days.filter(({ incident }) => incident === null).map(({ due }) => due);
  const listed = [...lists.values()].flat().filter(({ field }) => field === '(not run)');
  const needless = listed.filter(({ key }) => calm.some((day) => key.includes(day)));
  expect(needless, story).toEqual([]);
  return findings;
}

async function expectQuiet(seed: number, length: number): Promise<void> {
  const weeks = new Weeks(seed, length, true);
  await weeks.run();

  const { cluster, setup, days } = weeks;
  const story = JSON.stringify(setup);
  for (const bank of setup.banks) expect(await cluster.listOf(bank), story).toEqual([]);
  const sealed = Array.from({ length: 2 * length }, (_, epoch) => cluster.daysAddedIn(epoch)).flat();
  expect(new Set(sealed), story).toEqual(new Set(days.map(({ booked }) => booked)));
  // Each bank learns once that its export has a column without a field.
  const warned = cluster.warnings.map(({ bank, event }) => `${bank}: ${event}`).sort();
  expect(warned, story).toEqual([...setup.banks].map((bank) => `${bank}: export notice`));
}

it('among outages, late exports and crashes, each wrong amount is a break, or its day or epoch is listed', async () => {
  const findings: string[] = [];
  for (const seed of [0, 1, 2, 3]) findings.push(...(await expectNothingHidden(seed, 8)));
  expect(new Set(findings)).toEqual(new Set(['break', 'day', 'epoch']));
});

it.each([0, 1, 2, 3])('an ordinary week across a change of clocks lists nothing (seed %i)', (seed) =>
  expectQuiet(seed, 5),
);

describe('more weeks', { tags: 'long' }, () => {
  const seeds = Array.from({ length: 48 }, (_, i) => 4 + i);
  it.each(seeds)('hide no wrong amount (seed %i)', async (seed) => {
    await expectNothingHidden(seed, 15);
  });
  it.each(seeds.slice(0, 24))('list nothing if they are ordinary (seed %i)', (seed) => expectQuiet(seed, 7));
});
