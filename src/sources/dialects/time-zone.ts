/**
 * The time zones that a dialect can name: a fixed UTC offset, or a zone of the IANA database as the runtime's
 * `Intl` knows it. All times are milliseconds since 1970-01-01T00:00, in UTC or on the zone's clocks.
 */

import { getOrInsert } from '../../data/maps.js';
import { partitionIndex } from '../../data/schema/integer.js';

const DAY = 86_400_000;
const FIXED_OFFSET = /^(Z|UTC|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$/;
/** The number of days whose offsets one zone keeps, which is about 180 years. */
const MAX_CACHED_DAYS = 2 ** 16;

/** The offsets of one UTC day, during which a zone changes its offset at most once. */
interface DayOffsets {
  readonly before: number;
  readonly after: number;
  /** The first instant at which `after` applies. */
  readonly change: number;
}

/** Converts between instants and local times. `Intl` is slow, so it is asked once for each day. */
export class TimeZone {
  readonly #lookUp: (instant: number) => number;
  readonly #days = new Map<number, DayOffsets>();

  /** @throws a `RangeError` if the runtime does not know the zone */
  constructor(name: string) {
    if (FIXED_OFFSET.test(name)) {
      this.#lookUp = () => trailingOffset(name);
      return;
    }
    const formatter = new Intl.DateTimeFormat('en-US', { timeZone: name, timeZoneName: 'longOffset' });
    this.#lookUp = (instant) => trailingOffset(formatter.format(instant));
  }

  /** Returns the milliseconds by which the zone's clocks are ahead of UTC at an instant. */
  offsetAt(instant: number): number {
    const day = Math.floor(instant / DAY);
    const { before, after, change } = this.#days.get(day) ?? this.#load(day);
    return instant < change ? before : after;
  }

  /** Returns the day, since 1970-01-01, that the zone's calendars show at an instant. */
  dayAt(instant: number): bigint {
    return BigInt(Math.floor((instant + this.offsetAt(instant)) / DAY));
  }

  /**
   * Returns the offsets with which the zone's clocks show a local time. There is none if the clocks skip the
   * time, and there are two, the earlier instant's first, if they repeat it.
   */
  offsetsOf(local: number): number[] {
    const before = this.offsetAt(local - DAY);
    const after = this.offsetAt(local + DAY);
    const candidates = before === after ? [before] : [before, after];
    return candidates.filter((offset) => this.offsetAt(local - offset) === offset);
  }

  #load(day: number): DayOffsets {
    const start = day * DAY;
    const before = this.#lookUp(start);
    const after = this.#lookUp(start + DAY);
    const isUnchanged = (elapsed: number): boolean => this.#lookUp(start + elapsed) === before;
    const change = start + (before === after ? DAY : partitionIndex(DAY, isUnchanged));
    if (this.#days.size === MAX_CACHED_DAYS) this.#days.clear();
    const offsets = { before, after, change };
    this.#days.set(day, offsets);
    return offsets;
  }
}

/** Parses the offset at the end of a text such as `GMT-00:44:30`. A text without one stands for UTC. */
function trailingOffset(text: string): number {
  const match = /([-+\u2212])([0-9]{2}):([0-9]{2})(?::([0-9]{2}))?$/.exec(text);
  if (!match) return 0;
  const seconds = 3600 * Number(match[2]) + 60 * Number(match[3]) + Number(match[4] ?? 0);
  return (match[1] === '+' ? 1000 : -1000) * seconds;
}

const zones = new Map<string, TimeZone>();

/** Returns the zone with a name that {@link zoneProblem} accepts. */
export function timeZone(name: string): TimeZone {
  return getOrInsert(zones, name, () => new TimeZone(name));
}

/**
 * Validates a dialect's `zone`, and returns the problem or null. Two kinds of name that `Intl` accepts are
 * refused because they mislead: it takes `BST` for Bangladesh, and `Etc/GMT+1` is an hour behind UTC.
 */
export function zoneProblem(name: unknown): string | null {
  if (name === null || (typeof name === 'string' && FIXED_OFFSET.test(name))) return null;
  const expected =
    'write the IANA name of a place, such as "Europe/Berlin", or "Z" or an offset such as "+05:30" for clocks that never change';
  if (typeof name !== 'string' || !name.includes('/') || /GMT[+-]/i.test(name)) {
    return `is not an unambiguous time zone: ${expected}`;
  }
  try {
    timeZone(name);
    return null;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return `is not a known time zone: ${expected}`;
  }
}
