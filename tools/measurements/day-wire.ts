/** Replays the calls of nodes over the real link layer, on a fake clock, and counts the bytes on the wire. */

import { promisify } from 'node:util';
import { install } from '@sinonjs/fake-timers';
import type { PeerTransport } from '../../src/host/transport/types.js';
import { SimulatedNetwork, type WireTraffic } from '../../test/host/transport/simulated-network.js';
import type { Trace } from './day-trace.js';

/** Resolves in a later turn of the real event loop, once all promises have settled. */
const nextTurn = promisify(setImmediate);

/** The time for which the links connect before the first call. */
const CONNECT_MS = 2000;
const CONNECT_STEP_MS = 20;
/** The clocks and timers that the link layer uses. */
const FAKED = [
  'setTimeout',
  'clearTimeout',
  'setInterval',
  'clearInterval',
  'setImmediate',
  'clearImmediate',
  'queueMicrotask',
  'performance',
  'Date',
] as const;

/**
 * Returns what all banks have put on the wire by each of these ascending times. The bytes include the
 * headers of TLS, TCP, IPv4 and Ethernet, and TCP's acknowledgements, but no handshake of TCP or TLS.
 * @throws if a link is ever replaced, because that would take such handshakes
 */
export async function wireTrafficBy(
  { manifest, secrets, calls }: Trace,
  times: number[],
): Promise<WireTraffic[]> {
  const banks = manifest.banks.map(({ id }) => id);
  const network = new SimulatedNetwork(banks);
  const sum = (counts: number[]): number => counts.reduce((a, b) => a + b, 0);
  const trafficSoFar = (): WireTraffic => {
    const all = network.paths.flatMap((path) => path.banks.map((bank) => path.trafficFrom(bank)));
    return { bytes: sum(all.map(({ bytes }) => bytes)), packets: sum(all.map(({ packets }) => packets)) };
  };
  const connectionsSoFar = (): number => sum(network.paths.map(({ opened }) => opened.length));

  const clock = install({ toFake: [...FAKED] });
  try {
    const links: PeerTransport[] = banks.map((bank, index) =>
      network.transportOf(bank).links({ manifest, bank, identity: secrets[index]! }),
    );
    await Promise.all(links.map((each) => each.start(() => {})));
    for (; clock.now < CONNECT_MS; await nextTurn()) clock.tick(CONNECT_STEP_MS);
    const connections = connectionsSoFar();

    // The messages of one moment share a write, as those of one turn of a node do.
    const advanceTo = (at: number): void => {
      if (CONNECT_MS + at > clock.now) clock.tick(CONNECT_MS + at - clock.now);
    };
    const totals = times.map((time, i) => {
      for (const call of calls.filter(({ at }) => at >= (times[i - 1] ?? 0) && at < time)) {
        advanceTo(call.at);
        if (call.type === 'check') links[call.from]!.check?.();
        else links[call.from]!.send(call.to, new Uint8Array(call.length));
      }
      advanceTo(time);
      return trafficSoFar();
    });

    await nextTurn();
    const isLinked = links.every((each) => each.status().peers.every(({ state }) => state === 'up'));
    if (!isLinked || connectionsSoFar() > connections) throw new Error('a link was lost');
    return totals;
  } finally {
    clock.uninstall();
  }
}
