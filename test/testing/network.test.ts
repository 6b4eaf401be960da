import { expect, it } from 'vitest';
import type { Membership } from '../../src/host/transport/types.js';
import { SimulatedComputer } from '../../src/testing/computer.js';
import { SimulatedNetwork } from '../../src/testing/network.js';
import { Scheduler } from '../../src/testing/scheduler.js';
import { Random } from '../../src/virtual/random.js';

const BANKS = ['a', 'b', 'c'];
const manifest = {
  consortiumId: new Uint8Array(32),
  banks: BANKS.map((id) => ({ id })),
  indexOf: (bank: string) => BANKS.indexOf(bank),
};

/** Links three banks with a latency of 1 ms. `arrivals` returns the sender, receiver and time of each frame. */
function connect() {
  const scheduler = new Scheduler();
  const network = new SimulatedNetwork(scheduler, new Random(1));
  network.maxLatencyMs = 1;
  const received: string[] = [];
  const computers = BANKS.map((bank) => new SimulatedComputer(bank, scheduler, new Random(bank), 0));
  const links = BANKS.map((bank, i) => {
    const own = network.transportOf(computers[i]!.process).links({ manifest, bank } as unknown as Membership);
    void own.start((from) => received.push(`${BANKS[from]}${bank} ${scheduler.now}`));
    return own;
  });
  const send = (from: string, to: string, bytes: number) =>
    links[BANKS.indexOf(from)]!.send(BANKS.indexOf(to), new Uint8Array(bytes));
  async function arrivals(): Promise<string[]> {
    await scheduler.advance(60_000);
    return received;
  }
  return { scheduler, network, computers, send, arrivals };
}

it('a frame waits for the earlier frames of its link, but only for one packet of another link', async () => {
  const { network, send, arrivals } = connect();
  network.setRate('a', { up: 1000 });
  send('a', 'b', 5000);
  send('a', 'b', 10);
  send('a', 'c', 100);
  expect(await arrivals()).toEqual(['ac 1561', 'ab 5101', 'ab 5111']);
});

it('peers share a downlink, which delays nothing that the bank itself sends', async () => {
  const { network, send, arrivals } = connect();
  network.setRate('a', { down: 1000 });
  for (const from of BANKS) send(from, 'a', 1000);
  send('a', 'b', 1000);
  expect(await arrivals()).toEqual(['aa 1', 'ab 1', 'ba 1001', 'ca 2001']);
});

it('a new connection sends an interrupted frame from its start', async () => {
  const { scheduler, network, send, arrivals } = connect();
  network.setRate('a', { up: 1000 });
  send('a', 'b', 5000);
  scheduler.after(4000, () => network.setCut('a', 'b', true));
  scheduler.after(10_000, () => network.heal());
  expect(await arrivals()).toEqual(['ab 15000']);
});

it('the queue of a crashed sender is lost, and no longer occupies the downlink', async () => {
  const { scheduler, network, computers, send, arrivals } = connect();
  network.setRate('b', { down: 1000 });
  send('a', 'b', 20_000);
  scheduler.after(1000, () => computers[0]!.crash('kill'));
  scheduler.after(2000, () => send('c', 'b', 100));
  expect(await arrivals()).toEqual(['cb 2101']);
});
