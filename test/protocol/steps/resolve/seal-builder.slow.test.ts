import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { resultStatement } from '../../../../src/protocol/model/seal/seal.js';
import {
  consortium,
  DELTA,
  type Fixture,
  Net,
  type NetOptions,
  others,
  type Packet,
  sampleDataset,
} from '../../fixtures/network.js';

const N = 7;
let fixture: Fixture;
let leader: number;
beforeAll(async () => {
  fixture = await consortium(N, 2);
  leader = new Net(fixture).leader(0);
});

/** Another result under the Byzantine bank's own signature. */
const lie = (packet: Packet, byzantine: number): Packet => {
  const { message } = packet;
  if (message.type !== 'result') return packet;
  const result = { ...message, root: new Uint8Array(32).fill(1) };
  return {
    ...packet,
    message: { ...result, signature: fixture.sign(byzantine, resultStatement(0, result)) },
  };
};
const roots = (net: Net, banks: readonly number[]): Set<string> =>
  new Set(banks.map((bank) => toHex(net.output(bank, 'sealed')[0]!.seal.root)));

describe('a seal', () => {
  it('is of the honest result, whatever f executors vote for', () => {
    const byzantineBanks = others(fixture, leader).slice(0, 2);
    const net = new Net(fixture, {
      byzantine: Object.fromEntries(
        byzantineBanks.map((byzantine) => [byzantine, (packet) => [lie(packet, byzantine)]]),
      ),
    });
    net.start().run();
    const honest = others(fixture, ...byzantineBanks);
    expect(net.sealed(honest)).toBe(true);
    const [outcome] = honest.map((bank) => net.output(bank, 'sealed')[0]!.outcome!.root);
    expect([...roots(net, honest)]).toEqual([toHex(outcome!)]);
  });

  it('is made by the next collector when one withholds it', () => {
    const net = new Net(fixture, {
      delay: ({ from, message }) =>
        from === leader && ['seal', 'compact-seal'].includes(message.type) ? null : 100,
    });
    net.start().run(12 * DELTA);
    expect(net.sealed(others(fixture))).toBe(true);
  });

  it('is not made if there is one executor too few', () => {
    const silent = others(fixture, leader).slice(0, 3);
    const net = new Net(fixture, {
      delay: ({ from, message }) =>
        silent.includes(from) &&
        (message.type === 'result' || ['seal', 'compact-seal'].includes(message.type))
          ? null
          : 100,
    });
    net.start().run(3 * DELTA);
    expect(net.outputs.flat().some(({ type }) => type === 'sealed')).toBe(false);
  });

  it('is refused by a bank when it is invalid, and changes nothing', () => {
    const good = new Net(fixture).start().run().packets('seal')[0]!.message.seal;
    const net = new Net(fixture).start();
    for (const seal of [
      { ...good, root: new Uint8Array(32) },
      { ...good, executors: good.executors.slice(1) },
      { ...good, header: { ...good.header, schedule: [] } },
      { ...good, header: { ...good.header, parent: new Uint8Array(32) } },
      { ...good, consortiumId: new Uint8Array(32) },
    ]) {
      const bytes = fixture.encode({ type: 'seal', seal });
      const effects = net.input(1, { type: 'message', from: 2, bytes })!;
      expect(effects.output.map((output) => output.type)).toEqual(['refused']);
      expect([effects.persist, effects.send, effects.timers]).toEqual([[], [], []]);
    }
  });
});

describe.each([
  { banks: 2, faults: 0, isSealed: false },
  { banks: 3, faults: 0, isSealed: true },
  { banks: 5, faults: 1, isSealed: true },
  { banks: 6, faults: 1, isSealed: true },
  { banks: 6, faults: 0, isSealed: true },
])('among $banks banks with f = $faults', ({ banks, faults, isSealed }) => {
  it.each(['stops', 'computes another result'])(
    `the others ${isSealed ? 'seal their result' : 'cannot seal'} if any one bank %s after the decision`,
    async (fault) => {
      const members = await consortium(banks, faults);
      const datasets = members.secrets.map(() => sampleDataset({}, 2));
      for (const faulty of others(members)) {
        const net = new Net(members, { datasets });
        const input = net.input.bind(net);
        net.input = (bank, given) => {
          if (bank !== faulty || given.type !== 'reconciled') return input(bank, given);
          if (fault === 'stops') net.crash(bank);
          return input(bank, { ...given, outcome: { ...given.outcome, root: new Uint8Array(32) } });
        };
        net.start().run(20 * DELTA);
        for (const bank of others(members, faulty)) {
          const sealed = net.output(bank, 'sealed');
          expect(sealed).toHaveLength(isSealed ? 1 : 0);
          for (const { seal, outcome } of sealed) {
            expect(seal.root).toEqual(outcome!.root);
            expect(seal.executors).not.toContain(faulty);
          }
        }
      }
    },
  );
});

it('one bank of three cannot get a false result endorsed by a bank that is still fetching the data', async () => {
  const three = await consortium(3, 0);
  const faulty = new Net(three).leader(0);
  const [honest, leftOut] = others(three, faulty) as [number, number];
  const net = new Net(three, {
    datasets: others(three).map((bank) => sampleDataset(bank === leftOut ? { 2: 1 } : {}, 3)),
    delay({ from, message: { type } }) {
      if (from === leftOut && ['commitment', 'inclusion-request'].includes(type)) return null;
      if (type === 'result' && from !== faulty) return 300;
      return type === 'records' ? 900 : 100;
    },
  });
  const input = net.input.bind(net);
  net.input = (bank, given) => {
    if (bank !== faulty || given.type !== 'reconciled') return input(bank, given);
    return input(bank, { ...given, outcome: { ...given.outcome, root: new Uint8Array(32) } });
  };
  const { seal, outcome } = net
    .start()
    .run(60 * DELTA)
    .output(honest, 'sealed')[0]!;
  expect(seal.header.inputs).not.toContain(leftOut);
  expect(seal).toMatchObject({ root: outcome?.root, executors: [honest, leftOut] });
});

describe('an executor that was left out and lacks the data', () => {
  /** Two banks are left out of the inputs and cannot catch up, and what two others vote is up to the test. */
  function leftOut(options: Pick<NetOptions, 'byzantine'> = {}, silent: readonly number[] = []): Net {
    const out = others(fixture, leader).slice(0, 2);
    return new Net(fixture, {
      datasets: others(fixture).map((bank) => sampleDataset(out.includes(bank) ? { [bank]: 1 } : {})),
      delay: ({ from, message }) =>
        (out.includes(from) && ['commitment', 'inclusion-request'].includes(message.type)) ||
        message.type === 'records' ||
        (silent.includes(from) &&
          (message.type === 'result' || ['seal', 'compact-seal'].includes(message.type)))
          ? null
          : 100,
      ...options,
    });
  }
  const out = (): number[] => others(fixture, leader).slice(0, 2);
  const inputs = (): number[] => others(fixture, ...out());

  it('signs the result that q − f executors signed, so that f silent ones cannot stop the seal', () => {
    const silent = inputs()
      .filter((bank) => bank !== leader)
      .slice(0, 2);
    const net = leftOut({}, silent).start();
    net.run(1_300_000);
    expect(net.sealed(others(fixture))).toBe(true);
    for (const bank of out()) {
      expect(net.output(bank, 'sealed')[0]!.outcome).toBeNull();
      expect(net.packets('result').some(({ from }) => from === bank)).toBe(true);
    }
  });

  it('signs only once it has stored the base of that result', () => {
    const silent = inputs()
      .filter((bank) => bank !== leader)
      .slice(0, 2);
    let isServed = false;
    const withholding = (packet: Packet) => (isServed || packet.message.type !== 'base-part' ? [packet] : []);
    const net = leftOut(
      { byzantine: Object.fromEntries(others(fixture).map((bank) => [bank, withholding])) },
      silent,
    );
    const signers = () => out().filter((bank) => net.packets('result').some(({ from }) => from === bank));
    net.start().run(20 * DELTA);
    expect(net.packets('base-request').length).toBeGreaterThan(0);
    expect(signers()).toEqual([]);
    isServed = true;
    net.run(60 * DELTA);
    expect(signers()).toEqual(out());
    const { base } = net.output(leader, 'sealed')[0]!.seal;
    for (const bank of out()) expect(net.output(bank, 'base-fetched')).toMatchObject([{ base }]);
  });

  it('does not sign what f executors made up', () => {
    const byzantineBanks = inputs()
      .filter((bank) => bank !== leader)
      .slice(0, 2);
    const honest = inputs().filter((bank) => !byzantineBanks.includes(bank));
    const net = leftOut({
      byzantine: Object.fromEntries(
        byzantineBanks.map((byzantine) => [byzantine, (packet) => [lie(packet, byzantine)]]),
      ),
    }).start();
    net.run(1_300_000);
    expect(net.sealed([...honest, ...out()])).toBe(true);
    const root = toHex(net.output(honest[0]!, 'sealed')[0]!.outcome!.root);
    expect([...roots(net, [...honest, ...out()])]).toEqual([root]);
    for (const { from, message } of net.packets('result'))
      if (out().includes(from)) expect(toHex(message.root)).toBe(root);
  });

  it('ignores result votes with invalid signatures', () => {
    const net = leftOut({}, inputs()).start();
    net.run(5 * DELTA);
    const [asked] = out() as [number];
    const vote = net.packets('result')[0]!.message;
    const before = net.packets('result').filter(({ from }) => from === asked).length;
    expect(before).toBe(0);
    for (const from of inputs()) {
      const forged = { ...vote, root: new Uint8Array(32).fill(9) };
      net.input(asked, { type: 'message', from, bytes: fixture.encode(forged) });
    }
    expect(net.packets('result').filter(({ from }) => from === asked)).toEqual([]);
  });
});
