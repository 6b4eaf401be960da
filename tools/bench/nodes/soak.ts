import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Consortium } from './consortium.js';
import { residentBytes } from './usage.js';

const MINUTE = 60_000;
/** A node is killed in every fifth minute. The first node never is, so that its memory covers the whole time. */
const KILL_EVERY = 5;

/** What happened in a soak. */
export interface Soak {
  /** The seconds from each scheduled minute to the first node's written result, or null if the minute has no seal. */
  readonly delays: readonly (number | null)[];
  /** The first node's resident bytes after each minute's epoch. */
  readonly resident: readonly number[];
  readonly kills: number;
  /** The highest peak of any node's process. */
  readonly peakBytes: number;
}

const untilTime = (time: number) => sleep(Math.max(0, time - Date.now()));

/**
 * Lets a consortium with a schedule of every minute run, changes the rows before each epoch, and kills nodes at
 * various points of an epoch. Throws if two nodes have different seals, or a node lacks the last result.
 */
export async function soak(consortium: Consortium, minutes: number): Promise<Soak> {
  while (!consortium.processes.every((_, bank) => consortium.result(bank, 1))) await sleep(1000);
  const start = MINUTE * Math.ceil(Date.now() / MINUTE + 0.5);
  const resident: number[] = [];
  let kills = 0;
  let peakBytes = 0;
  for (let minute = 0; minute < minutes; minute++) {
    const time = start + minute * MINUTE;
    await untilTime(time - 20_000);
    await consortium.change();
    peakBytes = Math.max(peakBytes, ...consortium.processes.map(({ pid }) => residentBytes(pid!, 'VmHWM')));
    if (minute % KILL_EVERY === 1) {
      const bank = 1 + (kills % 3);
      await untilTime(time + 1000 * (1 + kills++));
      consortium.processes[bank]!.kill('SIGKILL');
      await once(consortium.processes[bank]!, 'close');
      consortium.startBank(bank);
    }
    await untilTime(time + 38_000);
    resident.push(residentBytes(consortium.processes[0]!.pid!, 'VmRSS'));
    console.error(`minute ${minute}: ${resident.at(-1)} bytes`);
  }
  await untilTime(start + minutes * MINUTE - 2000);
  const written = writtenTimes(consortium);
  const delays = resident.map((_, minute) => {
    const time = start + minute * MINUTE;
    return written.has(time) ? (written.get(time)! - time) / 1000 : null;
  });
  return { delays, resident, kills, peakBytes };
}

/** Compares the nodes' seals, and returns when the first node wrote the result of each scheduled time. */
function writtenTimes(consortium: Consortium): Map<number, number> {
  const written = new Map<number, number>();
  for (let epoch = 0; consortium.result(0, epoch); epoch++) {
    const own = consortium.result(0, epoch)!;
    const all = consortium.processes.map((_, bank) => consortium.result(bank, epoch));
    if (all.some((each) => each?.seal.root !== own.seal.root))
      throw new Error(`a node lacks the seal of epoch ${epoch}, or has another`);
    if (!consortium.result(0, epoch + 1) && all.some((each) => each!.state !== 'complete'))
      throw new Error('a node lacks the last result');
    if (own.scheduled) written.set(Date.parse(own.scheduled), Date.parse(own.written));
  }
  return written;
}
