/** The real links of the banks a and b over a simulated path, on Vitest's fake clock. */

import { onTestFinished, vi } from 'vitest';
import type { LinkLimits } from '../../../src/host/transport/limits.js';
import type { LinkEvent, Membership } from '../../../src/host/transport/types.js';
import { testBanks } from './conformance/test-banks.js';
import { type LinkLayer, SimulatedNetwork, type SimulatedPath } from './simulated-network.js';

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
/** The turns of the microtask queue that a dial takes. */
const DIAL_TURNS = 6;

/** How one of the two banks differs from the defaults. */
interface EndOptions extends Pick<Membership, 'maxIdleMs'> {
  readonly layer?: LinkLayer;
  readonly limits?: Partial<LinkLimits>;
}

/** Advances the fake clock. Promises settle only between steps, so a dial takes up to one step longer. */
export async function pass(ms: number, stepMs = 100): Promise<void> {
  for (let left = ms; left > 0; left -= stepMs) {
    vi.advanceTimersByTime(Math.min(left, stepMs));
    for (let turn = 0; turn < DIAL_TURNS; turn++) await null;
  }
}

/** Advances the fake clock in steps that are long enough for hours to pass quickly. */
export const idle = (ms: number): Promise<void> => pass(ms, SECOND);

/** Links a and b, lets `ageMs` pass, and then forgets their events and the connections so far. */
export async function linkedPair(
  changes: Partial<SimulatedPath> = {},
  options: { a?: EndOptions; b?: EndOptions; ageMs?: number } = {},
) {
  const banks = await testBanks();
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const network = new SimulatedNetwork(['a', 'b']);
  const path = Object.assign(network.pathBetween('a', 'b'), changes);

  const start = async (bank: 'a' | 'b') => {
    const { layer, limits, maxIdleMs } = options[bank] ?? {};
    const events: LinkEvent[] = [];
    const links = network.transportOf(bank, limits, layer).links({
      manifest: banks.manifest,
      bank,
      identity: banks.secrets(bank),
      maxIdleMs,
      onEvent: (event) => events.push(event),
    });
    /** The length of each message that has arrived. */
    const received: number[] = [];
    await links.start((_, bytes) => received.push(bytes.length));
    return {
      links,
      events,
      received,
      send: (length: number) => links.send(bank === 'a' ? 1 : 0, new Uint8Array(length)),
      peer: () => links.status().peers[0]!,
      /** Returns the events other than refusals, each as its type and its reason. */
      changes: () =>
        events
          .filter(({ type }) => type !== 'refused')
          .map((event) => (event.type === 'down' ? `down ${event.reason}` : event.type)),
    };
  };
  const b = await start('b');
  const a = await start('a');
  await pass(options.ageMs ?? 15 * SECOND);
  for (const list of [path.opened, a.events, b.events]) list.length = 0;
  return { path, a, b, start };
}

/** Lets time pass, and returns the kilobytes a day of the busier direction, and the new connections. */
export async function costOf(path: SimulatedPath, ms: number) {
  const bytes = () => path.banks.map((bank) => path.trafficFrom(bank).bytes);
  const before = bytes();
  const opened = path.opened.length;
  await idle(ms);
  const most = Math.max(...bytes().map((total, side) => total - before[side]!));
  return { kB: Math.round((most / 1000) * (DAY / ms)), connections: path.opened.length - opened };
}
