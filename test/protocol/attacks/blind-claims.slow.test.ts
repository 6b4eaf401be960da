// The rules against blind claims among six banks, where a quorum may lack a key's holders, and two banks can be late.

import { afterEach, describe, expect, it, vi } from 'vitest';
import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { OwnData } from '../../../src/protocol/model/commitment/own-data.js';
import { InclusionTracker } from '../../../src/protocol/steps/compare/inclusion.js';
import { covers } from '../../../src/protocol/steps/compare/vouching.js';
import { consortium, DELTA, LEDGER, Net, type NetOptions, sampleDataset } from '../fixtures/network.js';

const LATENCY = DELTA / 10;

/** Starts an epoch. Banks are named by their place in the schedule, and those in `holders` have one more record. */
async function start(
  protocol: number,
  holders: readonly number[],
  delay: (place: (bank: number) => number) => NetOptions['delay'],
) {
  const fixture = await consortium(6, 1, {
    protocol,
    profile: 'guarded',
    parameters: { statistics: 'none' },
  });
  const { schedule } = genesisChain(fixture.manifest);
  const place = (bank: number) => schedule.indexOf(bank);
  const datasets = fixture.secrets.map((_, bank) => sampleDataset({}, holders.includes(place(bank)) ? 5 : 4));
  return { net: new Net(fixture, { datasets, delay: delay(place)! }).start(), schedule };
}

describe('an honest leader whose two witnesses attest late', () => {
  it.each([
    [12, 2],
    [13, 1],
  ])('decides in its view under protocol %i, with %i of them missing', async (protocol, missing) => {
    const { net, schedule } = await start(protocol, [0, 1, 2], (place) => ({ from, message }) => {
      if (message.type !== 'vote' || !message.electorate) return LATENCY;
      if (place(from) === 2) return null;
      return place(from) === 1 ? 7 * DELTA : LATENCY;
    });
    net.run(100 * DELTA, () => net.sealed(schedule));
    expect(net.packets('proposal')[0]!.message.attestations.nonAttesters).toHaveLength(missing);
    expect(net.output(0, 'sealed')[0]!.seal.header.slot.view).toBe(0);
  });
});

describe('a wrong tag', () => {
  afterEach(() => vi.restoreAllMocks());

  /** Runs an epoch of disputed rows, in which these witnesses compute other tags than the leader. */
  async function run(doubters: readonly number[]) {
    const fixture = await consortium(6, 1, {
      profile: 'guarded',
      schema: { ...LEDGER, absence: 'abstain' },
      parameters: { statistics: 'none' },
    });
    const { schedule } = genesisChain(fixture.manifest);
    const datasets = schedule.map((_, bank) => {
      const place = schedule.indexOf(bank);
      return sampleDataset({ 4: place }, place < 3 ? 5 : 4);
    });
    const { tag } = OwnData.prototype;
    vi.spyOn(OwnData.prototype, 'tag').mockImplementation(function (this: OwnData, ...args) {
      const { values } = this.claims.records.entries.find((entry) => entry.values[0] === 4n)!;
      return doubters.includes(Number(values[1])) ? new Uint8Array(8) : tag.apply(this, args);
    });
    const net = new Net(fixture, { datasets }).start();
    net.run(25 * DELTA, () => net.sealed(schedule));
    return net.output(0, 'sealed').find(({ seal }) => seal.header.slot.view === 0)?.seal;
  }

  it('does not keep a witness from dealing, because the other may hold another key with that id', async () => {
    expect((await run([2]))!.unopened).toEqual([0, 0, 0, 0, 0, 0]);
  });

  it('keeps the draft from being decided if both witnesses find it wrong', async () => {
    expect(await run([1, 2])).toBeUndefined();
  });
});

describe('two late holders of a key', () => {
  afterEach(() => vi.restoreAllMocks());

  /** Runs an epoch in which the first leader misses the commitments of the last two banks. */
  async function run(protocol: number, holders: readonly number[]) {
    const fixture = await consortium(6, 1, {
      protocol,
      profile: 'guarded',
      schema: { ...LEDGER, absence: 'abstain' },
      parameters: { statistics: 'none' },
    });
    const { schedule } = genesisChain(fixture.manifest);
    const late = schedule.slice(4).sort();
    const datasets = schedule.map((_, bank) =>
      sampleDataset({}, holders.includes(schedule.indexOf(bank)) ? 5 : 4),
    );
    const delay: NetOptions['delay'] = ({ from, message }) =>
      message.type === 'commitment' && message.sketch.view === 0 && late.includes(from) ? null : LATENCY;
    const net = new Net(fixture, { datasets, delay }).start();
    net.run(200 * DELTA, () => net.sealed(schedule));
    const { header, base } = net.output(0, 'sealed')[0]!.seal;
    return { net, late, outcome: { view: header.slot.view, rows: base.rows } };
  }

  it.each([12, 13])('count under protocol %i, and send tags only from 13', async (protocol) => {
    const { net, late, outcome } = await run(protocol, [1, 4, 5]);
    const tags = net.packets('inclusion-request').map(({ message }) => message.tag?.length);
    expect(new Set(tags)).toEqual(new Set([protocol === 13 ? 8 : undefined]));
    expect(net.packets('refusal')[0]!.message.vouchesFor).toEqual(protocol === 13 ? late : undefined);
    expect(outcome).toEqual({ view: 0, rows: 5 });
  });

  it.each([
    [[1, 4, 5], 1],
    [[1, 2, 4, 5], 0],
  ])('among the holders %j are sealed in view %i, if the leader ignores vouchers', async (holders, view) => {
    const { addVoucher } = InclusionTracker.prototype;
    vi.spyOn(InclusionTracker.prototype, 'addVoucher').mockImplementation(function (
      this: InclusionTracker,
      ...args
    ) {
      // Only a request from its own bank has a tag.
      if ('tag' in args[1]) addVoucher.apply(this, args);
    });
    expect((await run(13, holders)).outcome).toEqual({ view, rows: 5 });
  });
});

describe('a late holder whose every message takes exactly Δ', () => {
  it.each([
    ['has the draft', true],
    ['must ask for the draft', false],
  ])('is vouched for if it %s', async (_, getsDraft) => {
    const fixture = await consortium(4, 1, {
      profile: 'guarded',
      schema: { ...LEDGER, absence: 'abstain' },
      parameters: { statistics: 'none' },
    });
    const { schedule } = genesisChain(fixture.manifest);
    const [leader, late] = [schedule[0]!, schedule[3]!];
    const delay: NetOptions['delay'] = ({ from, to, message }) => {
      if (message.type === 'commitment' && from === late) return null;
      if (message.type === 'draft' && to === late && !getsDraft) return null;
      return from === late || to === late ? DELTA : LATENCY;
    };
    const datasets = schedule.map((_, bank) => sampleDataset({}, bank === leader ? 4 : 5));
    const net = new Net(fixture, { datasets, delay }).start();
    net.run(200 * DELTA, () => net.sealed(schedule));
    const { header, base } = net.output(leader, 'sealed')[0]!.seal;
    expect([header.slot.view, header.includedByRequest, base.rows]).toEqual([0, [late], 5]);
  });
});

describe('a refusal that vouches', () => {
  it.each([
    [12, ['inclusion-request-invalid']],
    [13, []],
  ])('is under protocol %i refused with %j', async (protocol, codes) => {
    const { net, schedule } = await start(protocol, [], () => () => LATENCY);
    const [leader, sender] = [schedule[0]!, schedule[5]!];
    const grounds = { certificate: null, inclusionRequests: [], acknowledgements: [], vouchesFor: [sender] };
    net.post({
      from: sender,
      to: leader,
      message: { type: 'refusal', epoch: 0, slot: { view: 0, index: 0 }, ...grounds },
    });
    net.run(2 * LATENCY);
    expect(net.output(leader, 'refused').map(({ code }) => code)).toEqual(codes);
  });

  it('is compared with the stored request only up to the first key that it lacks', () => {
    const stored = ['00', '01'];
    Object.defineProperty(stored, 1, { get: () => expect.unreachable() });
    expect(covers({ rows: [] }, stored)).toBe(false);
  });
});
