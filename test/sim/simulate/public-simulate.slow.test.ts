import { describe, expect, expectTypeOf, it } from 'vitest';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { verifySeal } from '../../../src/protocol/model/seal/verify-seal.js';
import type { MessageType } from '../../../src/protocol/wire/messages.js';
import { reconcile } from '../../../src/reconcile.js';
import { adversaries } from '../../../src/sim/adversaries/adversaries.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import type { ProtocolMessageType } from '../../../src/sim/adversaries/protocol-message.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { generateDatasets } from '../../../src/sim/simulate/generate-datasets.js';
import { planOnGeneratedData } from '../../../src/sim/simulate/generated-plan.js';
import { runConsortium } from '../../../src/sim/simulate/measured-consortium.js';
import { simulate } from '../../../src/sim/simulate/simulate.js';
import { Simulation } from '../../../src/sim/simulate/simulation.js';
import { simulationResult } from '../../../src/sim/simulate/simulation-result.js';
import { countSurvivors } from '../../garbage.js';

const { schema, datasets, truth } = generateDatasets({
  banks: ['a', 'b', 'c', 'd'],
  records: 30,
  divergence: 0.2,
});
const own = { schema, datasets, seed: 1 };
const refusal = (run: Promise<unknown>) => run.then(String, (error) => `${error.code} ${error.message}`);

describe('simulate', () => {
  it('returns the same table and seal as reconcile', async () => {
    const { rows, partialRows, breaks, explanations, seal } = await reconcile(own);
    const result = await simulate(own);
    expect(breaks.length).toBeGreaterThan(0);
    expect(result).toMatchObject({ rows, partialRows, breaks, explanations, seal });
    expect(result.report.naive.bytes).toBeGreaterThan(result.report.lowerBoundBytes);
    expectTypeOf(result.rows).toEqualTypeOf(rows);
  });

  it('returns the same shape for generated data, typed and fit for JSON', async () => {
    const result = await simulate({ banks: 4, records: 10, divergence: 0 });
    expect(Object.keys(result)).toEqual(Object.keys(await simulate(own)));
    expectTypeOf(result.rows[0]!.payment).toEqualTypeOf<bigint>();
    expect(JSON.parse(JSON.stringify(result)).rows).toHaveLength(10);
  });

  it('returns a manifest and a seal that verify after a round trip through JSON', async () => {
    const { manifest, seal } = JSON.parse(JSON.stringify(await simulate(own)));
    await expect(verifySeal(manifest, seal)).resolves.toMatchObject({ epoch: 0 });
  });

  it('returns a result that does not keep the simulated banks in memory', async () => {
    const run = async () => {
      const finished = await runConsortium(await planOnGeneratedData({ banks: 4, records: 10 }));
      return { result: simulationResult(finished), simulation: new WeakRef(finished.simulation) };
    };
    const { result, simulation } = await run();
    expect(await countSurvivors([simulation])).toBe(0);
    expect(result.manifest.banks).toHaveLength(4);
  });

  it('runs on a network model of the caller', async () => {
    const network = {
      ...networkPreset('synchronous', { banks: 4 }),
      name: 'mine',
      latencyMs: { min: 7, max: 7 },
    };
    const { report, timeline } = await simulate({ ...own, network });
    expect(report.network).toMatchObject({ name: 'mine', latencyMaxMs: 7 });
    expect(timeline.flows[0]!.arrivedMs).toBeLessThan(20);
  });

  it('refuses mistakes at compile time and at run time', async () => {
    const refusals = await Promise.all(
      [
        // @ts-expect-error The option is misspelt.
        simulate({ record: 5 }),
        // @ts-expect-error The adversary is misspelt.
        simulate({ adversaries: ['falsfy'] }),
        // @ts-expect-error Given datasets have no size to choose.
        simulate({ schema, datasets, records: 5 }),
        // @ts-expect-error The datasets are missing.
        simulate({ schema }),
        // @ts-expect-error The schema is missing.
        simulate({ datasets }),
        // @ts-expect-error Named banks take their adversaries by name.
        simulate({ schema, datasets, adversaries: ['silent'] }),
        // @ts-expect-error Generated banks take a list.
        simulate({ adversaries: { a: 'silent' } }),
        // @ts-expect-error The baseline is always measured.
        simulate({ schema, datasets, baseline: false }),
        // @ts-expect-error The model is incomplete.
        simulate({ network: { name: 'mine' } }),
        // @ts-expect-error The hook is misspelt.
        simulate({ adversaries: [{ name: 'mine', accepts: () => true, atack: () => [] }] }),
      ].map(refusal),
    );
    expect(refusals).toEqual(
      [
        'OPTION_INVALID record is not an option',
        'ADVERSARY_UNKNOWN',
        'OPTION_INVALID records is not an option',
        'OPTION_INVALID datasets',
        'OPTION_INVALID schema',
        'OPTION_INVALID adversaries must be given by bank',
        'OPTION_INVALID adversaries is not a list',
        'OPTION_INVALID baseline is not an option',
        'OPTION_INVALID network lacks latencyMs',
        'ADVERSARY_INVALID invalid adversary: "atack"',
      ].map((start) => expect.stringContaining(start)),
    );
  });
});

describe('a custom adversary', () => {
  it('controls the only bank that is not honest, also on the datasets of a user', async () => {
    const { report } = await simulate({ ...own, adversaries: { b: adversaries.silent } });
    expect(report.perBank.filter((bank) => !bank.honest).map(({ id }) => id)).toEqual(['b']);
  });

  it('knows every built-in strategy and type of message by its name', () => {
    expect(Object.values(adversaries).map(({ name }) => name)).toEqual(Object.keys(adversaries));
    expectTypeOf<ProtocolMessageType>().toEqualTypeOf<MessageType>();
  });

  it.each([{ attack: () => undefined }, { attack: () => [{ to: 'a' }] }, { records: () => [] }])(
    'gets an error if a hook returns the wrong thing: %o',
    async (hook) => {
      const run = simulate({ ...own, adversaries: { a: { name: 'mine', ...hook } as never } });
      expect(await refusal(run)).toMatch(/^ADVERSARY_INVALID .* of "mine" must return/);
    },
  );

  it('signs an unchanged message as the bank did, and sees what it receives', async () => {
    const signed = new Set<string>();
    const wrong: string[] = [];
    const watcher = defineAdversary({
      name: 'watcher',
      attack(outgoing, context) {
        const { incoming, receivedType } = context;
        if (receivedType !== (incoming && context.decode(incoming.bytes).type)) wrong.push('received');
        for (const { bytes } of outgoing) {
          const message = context.decode(bytes);
          try {
            if (!equalBytes(context.signAndEncode(message as never), bytes)) wrong.push(message.type);
            signed.add(message.type);
          } catch (error) {
            expect(error).toMatchObject({ code: 'ADVERSARY_INVALID' });
          }
        }
        return outgoing;
      },
    });
    await simulate({
      banks: 4,
      actualFaults: 3,
      records: 1500,
      divergence: 0.5,
      adversaries: [watcher],
      seed: 2,
    });
    expect(wrong).toEqual([]);
    expect([...signed]).toEqual(
      expect.arrayContaining(['new-view', 'commitment', 'sketch-request', 'draft', 'vote', 'result']),
    );
  });
});

describe('a Simulation', () => {
  it('keeps the datasets that do not change, and brings back a bank after its outage', async () => {
    const simulation = await Simulation.create({ ...own, outages: [{ bank: 'd', from: 1, until: 2 }] });
    expect(() => simulation.runEpoch({ a: truth })).toThrow('first epoch');
    const results = [simulation.runEpoch(), simulation.runEpoch({ a: truth, b: truth, c: truth })];
    expect(() => simulation.runEpoch({ z: truth })).toThrow('none of a, b, c, d');
    results.push(simulation.runEpoch({ d: truth }));
    expect(results.map(({ breaks }) => breaks.length > 0)).toEqual([true, false, false]);
    expect(results.map(({ report }) => [report.epochs, report.agreement, report.violations])).toEqual(
      [1, 2, 3].map((epochs) => [epochs, true, []]),
    );
    expect(results.map(({ report }) => report.perBank[3]!.state)).toEqual(['agreed', 'behind', 'agreed']);
  });

  it('refuses to go on after an epoch that did not end', async () => {
    const simulation = await Simulation.create({ ...own, adversaries: { a: 'silent', b: 'silent' } });
    expect(simulation.runEpoch()).toMatchObject({
      isClean: false,
      seal: null,
      rows: [],
      report: { agreement: false },
    });
    expect(() => simulation.runEpoch()).toThrow('did not end');
  });
});

it('points from the private constructors to the functions that replace them', () => {
  expect(() => Reflect.construct(Simulation, [{}])).toThrow(/await Simulation.create/);
  expect(() => Reflect.construct(Dataset, [{}, []])).toThrow(/call Dataset.fromObjects/);
});
