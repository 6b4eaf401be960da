import { describe, expect, it } from 'vitest';
import { consortium, type Packet } from '../protocol/fixtures/network.js';
import { StopNet, stopAttacks } from './stop.js';

describe.each(['all', 'leader'] as const)('with votes to %s', async (votes) => {
  it.each(Object.entries(await stopAttacks(votes)))('no rule is broken if %s', (_, attack) => {
    expect(attack()).toEqual([]);
  });
});

it.each([
  [1, 0],
  [2, 0],
  [3, 0],
  [6, 1],
  [17, 5],
])('%i banks stop although %i are absent, the first leader among them', async (size, faults) => {
  const fixture = await consortium(size, faults);
  const { schedule } = new StopNet(fixture).banks[0]!.chain;
  const absent = faults > 0 ? [schedule[0]!, ...schedule.slice(size - faults + 1)] : [];
  const present = schedule.filter((bank) => !absent.includes(bank));
  expect(new StopNet(fixture, { absent }).wantStop(present).expectStop(present)).toEqual([]);
});

it('17 banks stop although their leader shows the decision to one of them alone', async () => {
  const fixture = await consortium(17, 5);
  const [leader, ...honest] = new StopNet(fixture).banks[0]!.chain.schedule;
  const hide = (packet: Packet): Packet[] => {
    const { to, message } = packet;
    const isDecision = message.type === 'certificate' && message.certificate.phase === 'commit';
    return isDecision && to !== honest.at(-1) ? [] : [packet];
  };
  const net = new StopNet(fixture, { byzantine: { [leader!]: hide } }).wantStop([leader!, ...honest]);
  expect(net.expectStop(honest)).toEqual([]);
});
