import { describe, expect, it } from 'vitest';
import { memoryBases } from '../../../../src/data/base/base-store.js';
import { changesAgainstBase } from '../../../../src/data/base/claims.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { StartBarrier } from '../../../../src/protocol/bank/barrier/start-barrier.js';
import { Schedule } from '../../../../src/protocol/bank/barrier/time.js';
import type { HostFacts, MachineInput, MachineStep } from '../../../../src/protocol/bank/machine/effects.js';
import { EpochMachine } from '../../../../src/protocol/bank/machine/epoch-machine.js';
import type { Input } from '../../../../src/protocol/effects/effects.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { consortium, DELTA, sampleDataset } from '../../fixtures/network.js';

const { manifest, secrets, suite } = await consortium(4, 1, { parameters: { statistics: 'none' } });
const ALL = [0, 1, 2, 3];
const ZERO = { elapsed: 0, wall: 0 };

const factsOf = (self: number): HostFacts => ({
  linked: ALL.filter((bank) => bank !== self),
  mayEnter: true,
  isRequested: true,
  successor: null,
});

function createMachine(
  self: number,
  facts: (epoch: number) => HostFacts | null = () => factsOf(self),
  bank = new Bank({ manifest, index: self, secrets: secrets[self]!, suite, bases: memoryBases(manifest) }),
): EpochMachine {
  const core = new StartBarrier({
    thresholds: manifest,
    self,
    firstEpoch: bank.next.epoch,
    delta: DELTA,
    provingTime: 0,
    lingerMs: DELTA,
    pollMs: DELTA,
    follow: [],
    schedule: new Schedule(() => Number.POSITIVE_INFINITY, 0),
    served: 0,
    verify: () => false,
  });
  return new EpochMachine({
    manifest,
    bank,
    oprf: null,
    barrier: { core, pauseMs: 5, facts },
    loadRun: () => null,
  });
}

const stateOf = ({ state: { epoch, base, records, run } }: EpochMachine): string =>
  `${epoch} ${base.name} ${records.name} ${run.name}`;

/** Runs four machines until they have sealed epoch 0. Returns the states and the steps of bank 0. */
function runEpoch() {
  const machines = ALL.map((self) => createMachine(self, (epoch) => (epoch === 0 ? factsOf(self) : null)));
  const queue = ALL.map((bank): [number, MachineInput] => [bank, { type: 'decide' }]);
  const states = new Set([stateOf(machines[0]!)]);
  const own: MachineStep[] = [];
  for (const [bank, input] of queue) {
    const steps = machines[bank]!.step(input, ZERO);
    if (bank === 0) own.push(...steps);
    states.add(stateOf(machines[0]!));
    for (const { channel, send, timers, output } of steps) {
      for (const { to, bytes } of send) queue.push([to, { type: 'message', channel, from: bank, bytes }]);
      if (timers.some(({ after }) => after === 5)) queue.push([bank, { type: 'decide' }]);
      for (const each of output) {
        if (each.type === 'reconcile-by-rules')
          queue.push([bank, { type: 'reconciled', epoch: 0, outcome: reconcileByRules(each.request) }]);
        if (each.type !== 'read') continue;
        const snapshot = {
          claims: changesAgainstBase(each.base, sampleDataset()),
          expiresAt: null,
          isCurrent: () => true,
        };
        queue.push([bank, { type: 'records', epoch: each.epoch, run: each.run, snapshot }]);
      }
    }
  }
  return { states: [...states], steps: own };
}

describe('the machine of an epoch', () => {
  it('goes through the states that the architecture page draws', () => {
    expect(runEpoch().states).toEqual([
      '0 fetching none none',
      '0 held none none',
      '0 held reading none',
      '0 held ready none',
      '0 held none running',
      '1 held none none',
    ]);
  });

  it('stores the claims with the barrier’s promise, before the bank signs anything about them', () => {
    const { steps } = runEpoch();
    const storing = steps.findIndex(({ output }) => output.some(({ type }) => type === 'store'));
    expect(steps[storing]!.persist).toHaveLength(1);
    expect(
      steps.findIndex(({ channel, persist }) => channel === 'epochs' && persist.length > 0),
    ).toBeGreaterThan(storing);
  });

  it('does not let a stream of messages postpone a decision', () => {
    const machine = createMachine(0);
    const noise = { type: 'message', channel: 'start-barrier', from: 3, bytes: new Uint8Array() } as const;
    const timers = ALL.flatMap(() => machine.step(noise, ZERO).flatMap((step) => step.timers));
    expect(timers).toEqual([{ id: 'decide', after: 5 }]);
  });

  it('announces nothing until the host has facts about the epoch', () => {
    let facts: HostFacts | null = null;
    const machine = createMachine(0, () => facts);
    const sent = () => machine.step({ type: 'decide' }, ZERO).flatMap(({ send }) => send);
    expect(sent()).toEqual([]);
    facts = factsOf(0);
    expect(sent()).toHaveLength(3);
  });

  it('without a base reports the stall, and tells the bank to go on serving', () => {
    const inputs: Input[] = [];
    const step = (input: Input) => {
      inputs.push(input);
      return { persist: [], send: [], timers: [], output: [] };
    };
    const machine = createMachine(0, undefined, {
      next: { epoch: 1 },
      base: null,
      step,
    } as never);
    machine.step({ type: 'decide' }, ZERO);
    const steps = machine.step({ type: 'decide' }, { elapsed: 600_000, wall: 600_000 });
    expect(steps[0]!.output).toMatchObject([{ type: 'stalled' }]);
    expect(inputs.at(-1)).toMatchObject({ type: 'stalled', epoch: 1 });
  });
});
