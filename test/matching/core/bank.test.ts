import { describe, expect, it } from 'vitest';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { MatchingBank } from '../../../src/matching/core/bank.js';
import { DEADLINE } from '../../../src/matching/core/period/clock.js';
import { envelopeCodec, type PeriodMessage } from '../../../src/matching/core/period/messages.js';
import { RECENT_SEALS } from '../../../src/matching/core/period/state.js';
import { codeOf } from '../../code-of.js';
import { MemoryState } from './period/memory-state.js';
import { consortiumOf, Network, suite } from './period/network.js';

const ALL = [
  [1, 2, 3],
  [0, 2, 3],
  [0, 1, 3],
  [0, 1, 2],
];
const HONEST = [
  [1, 2],
  [0, 2],
  [0, 1],
];
const BOLDEST: PeriodMessage = {
  type: 'progress',
  participation: 'matches',
  voted: true,
  ticks: DEADLINE,
  asks: true,
};

function tell(network: Network, from: number, message: PeriodMessage, period = 1): void {
  const bytes = encode(envelopeCodec(network.size), { period, message });
  for (const to of network.hosts.keys()) network.step(to, { type: 'message', from, bytes });
}

/** Returns a network whose bank 3 sends signs of life, but neither matches nor posts anything. */
function withStaller(): Network {
  const network = new Network(4);
  network.drops = (from, _, { type }) => from === 3 && type !== 'progress';
  network.censors = (bank) => bank === 3;
  return network;
}

describe('a consortium of matching banks', () => {
  it('seals period after period with n statements, without a timeout or a close', () => {
    const network = new Network(4);
    for (const period of [1, 2]) {
      network.begin();
      network.run(20);
      expect(network.confirmed(period)).toEqual(ALL);
    }
    expect(network.executed.slice(0, 5)).toEqual([...new Array(4).fill('statement'), 'seal']);
    const [pair] = network.ends(0)[1]!.confirmed;
    expect(pair!.result.previous).toBe(1);
    expect(pair!.outcome.matches.matches).toHaveLength(1);
    expect(network.hosts[0]!.records).toHaveLength(1);
  });

  it('lets f banks neither start a period nor move its clock', () => {
    const network = new Network(4);
    network.crash(3);
    tell(network, 3, BOLDEST);
    network.begin([0]);
    network.run(700);
    expect(network.hosts[0]!.bank!.status.phase).toBe('waiting');
    expect(network.hosts[1]!.outputs.map(({ type }) => type)).toEqual(['idle', 'invited']);

    network.begin([1]);
    network.run(40);
    tell(network, 3, BOLDEST);
    network.begin([2]);
    network.run(100);
    expect(network.confirmed()).toEqual([...HONEST, null]);
  });

  it('waits 60Δ for a silent bank', () => {
    const network = new Network(4);
    network.crash(3);
    network.begin([0, 1, 2]);
    network.run(80);
    expect(network.confirmed()).toEqual([...HONEST, null]);
    expect(network.ends(0)[0]!.at).toBeGreaterThan(60);
    expect(network.ends(0)[0]!.unconfirmed).toEqual([{ peer: 3, counterparty: 'b3', reason: 'incomplete' }]);
  });

  it('does not wait for a bank that sits out, and sits out if the host gives no rows', () => {
    const network = new Network(4);
    network.step(3, { type: 'begin', period: 1, pairs: null });
    network.begin([0, 1, 2]);
    network.run(20);
    expect(network.confirmed()).toEqual([...HONEST, []]);
    expect(network.ends(0)[0]!.unconfirmed[0]!.reason).toBe('counterparty-sat-out');

    network.begin([0, 1, 2]);
    network.run(80);
    expect(network.confirmed(2)).toEqual([...HONEST, []]);
    expect(network.ends(3)[1]!.unconfirmed[0]!.reason).toBe('sat-out');
  });

  it('gives a slow pair until the cut-off, although a Byzantine bank closes at once', () => {
    const network = new Network(4);
    network.submit(3, { type: 'close', period: 1, relayed: [] });
    network.drops = (from, to, { type }) => type === 'pair' && from + to === 1 && network.now < 550;
    network.begin();
    network.run(600);
    expect(network.confirmed()).toEqual(ALL);
  });

  it('serves pairs in turn, one message in each step, however many one bank sends', () => {
    const network = new Network(4);
    const offers = new Map<number, PeriodMessage>();
    network.drops = (from, to, message) => {
      if (to === 0 && message.type === 'pair') offers.set(from, message);
      return message.type === 'pair';
    };
    network.begin();
    network.run(1);
    const bank = network.hosts[0]!.bank!;
    for (const from of [...new Array(100).fill(3), 1]) {
      const bytes = encode(envelopeCodec(4), { period: 1, message: offers.get(from)! });
      expect(bank.step({ type: 'message', from, bytes }).send).toEqual([]);
    }
    const turns = Array.from({ length: 9 }, () => bank.step({ type: 'timer', id: 'period/turn' }));
    expect(turns.slice(0, 2).map(({ send }) => send.map(({ to }) => to))).toEqual([[3], [1]]);
    expect(turns.findIndex(({ timers }) => timers.length === 0)).toBe(8);
  });

  it('confirms the pairs of a bank whose operations the leader censors', () => {
    const network = withStaller();
    network.censors = (bank, { type }) => bank === 3 || (bank === 0 && type === 'statement');
    network.begin();
    network.run(700);
    expect(network.confirmed().slice(0, 3)).toEqual(HONEST);
  });

  it('keeps the common cut-off after a restart', () => {
    const network = withStaller();
    network.begin();
    network.run(300);
    network.restart(0);
    network.run(400);
    expect(network.confirmed().slice(0, 3)).toEqual(HONEST);
  });

  it('seals although the collector withholds the certificate and a share is invalid', () => {
    const network = new Network(4);
    tell(network, 1, { type: 'share', signature: new Uint8Array(96) });
    network.censors = (bank, { type }) => bank === 1 && type === 'seal';
    network.begin();
    network.run(40);
    expect(network.confirmed()).toEqual(ALL);
  });

  it.each([0, 2, 4, 6, 9, 12])('resumes after all banks crash at %iΔ', (time) => {
    const network = new Network(4);
    network.begin();
    network.run(time);
    for (const bank of network.hosts.keys()) network.crash(bank);
    network.run(2);
    for (const bank of network.hosts.keys()) network.restart(bank);
    network.run(100);
    expect(network.confirmed()).toEqual(ALL);
  });

  it('reports an end again until the host has stored it', () => {
    const network = new Network(4);
    network.stores = false;
    network.begin();
    network.run(20);
    network.restart(0);
    const [before, after] = network.ends(0);
    expect({ ...after, at: 0 }).toEqual({ ...before, at: 0 });
    expect(network.hosts[0]!.bank!.status).toMatchObject({ period: 1, phase: 'ended' });
  });

  it('tells a bank that returns after many periods which of its results were confirmed', () => {
    const network = new Network(4);
    network.begin();
    while (network.executed.length < 4) network.run(1);
    network.crash(3);
    for (let period = 1; period <= RECENT_SEALS + 2; period++) {
      network.run(80);
      for (const bank of [0, 1, 2]) network.step(bank, { type: 'begin', period: period + 1, pairs: null });
    }
    network.run(80);
    expect([...network.log.values.keys()].filter((key) => key.startsWith('seal/'))).toHaveLength(
      RECENT_SEALS + 1,
    );
    network.restart(3);
    expect(network.confirmed()).toEqual(ALL);
    network.begin();
    network.run(20);
    expect(network.confirmed(RECENT_SEALS + 4)).toEqual(ALL);
    expect(network.log.get('seal/1')).toBeNull();
  });

  it.each([2, 4])('stops one of %i banks whose records are lost', (size) => {
    const network = new Network(size);
    network.begin();
    network.run(20);
    network.hosts[0]!.records = [];
    const restart = (): void => {
      network.restart(0);
      network.run(2);
    };
    expect(codeOf(restart)).toBe('MATCHING_RECORDS_LOST');
  });

  it.each([
    ['the open period', true],
    ['the seal', false],
  ])('stops a bank whose records lack its statement in %s', (_, isOpen) => {
    const network = new Network(4);
    network.stores = false;
    // No pair of bank 0 is confirmed, so only its statement shows that it took part.
    network.censors = (bank, { type }) => isOpen && bank > 0 && type === 'statement';
    network.begin([0]);
    for (const bank of [1, 2, 3]) network.step(bank, { type: 'begin', period: 1, pairs: null });
    network.run(20);
    network.hosts[0]!.records = [];
    expect(codeOf(() => network.restart(0))).toBe('MATCHING_RECORDS_LOST');
  });

  it('refuses the records and the log of another manifest', () => {
    const network = new Network(4);
    network.begin();
    network.run(20);
    const { manifest, secrets } = consortiumOf(4, 'successor');
    const options = { manifest, suite, index: 0, secrets: secrets[0]!, log: new MemoryState(), records: [] };
    const { records } = network.hosts[0]!;
    expect(codeOf(() => new MatchingBank({ ...options, records }))).toBe('MATCHING_MANIFEST_CHANGED');
    const bank = new MatchingBank({ ...options, log: network.log });
    expect(codeOf(() => bank.step({ type: 'start' }))).toBe('MATCHING_MANIFEST_CHANGED');
    expect(codeOf(() => new MatchingBank({ ...options, log: null }))).toBe('MATCHING_SETUP');
  });

  it('refuses malformed messages, and ignores those of other periods', () => {
    const network = new Network(4);
    network.step(0, { type: 'message', from: 3, bytes: Uint8Array.of(1, 99) });
    expect(network.hosts[0]!.outputs.at(-1)).toMatchObject({ type: 'refused', from: 3 });
    tell(network, 3, BOLDEST, 2 ** 30);
    tell(network, 3, { type: 'left', result: null });
    network.begin();
    network.run(20);
    expect(network.confirmed()).toEqual(ALL);
  });
});

describe('two parties without a log', () => {
  /** Returns a network in which party 0 has both signatures, and party 1 has missed the second. */
  function withMissedSignature(): Network {
    const network = new Network(2);
    // After the offer and the seed, only the signature is longer than 64 bytes.
    network.drops = (from, _, message) =>
      from === 0 &&
      (message.type === 'left' || (message.type === 'pair' && message.body.length > 64 && network.now > 2));
    network.begin();
    network.run(700);
    expect(network.confirmed()).toEqual([[1], null]);
    return network;
  }

  it('take the co-signed result as their seal', () => {
    const network = new Network(2);
    network.begin();
    network.run(10);
    expect(network.confirmed()).toEqual([[1], [0]]);
    expect(network.ends(0)[0]!.seal).toEqual(network.ends(1)[0]!.seal);
  });

  it('start only if both ask', () => {
    const network = new Network(2);
    tell(network, 1, BOLDEST);
    network.run(700);
    expect(network.hosts[0]!.bank!.status).toMatchObject({ period: 1, phase: 'idle' });
  });

  it('end without a seal if one sits out', () => {
    const network = new Network(2);
    network.step(1, { type: 'begin', period: 1, pairs: null });
    network.begin([0]);
    network.run(20);
    expect([0, 1].map((bank) => network.ends(bank)[0]!.seal)).toEqual([null, null]);
  });

  it('adopt a result whose second signature they missed, before they offer rows again', () => {
    const network = withMissedSignature();
    network.drops = () => false;
    network.stores = false;
    network.run(20);
    network.stores = true;
    network.restart(1);
    expect(network.ends(1).map(({ seal }) => seal)).toEqual(new Array(2).fill(network.ends(0)[0]!.seal));
    network.begin();
    network.run(10);
    expect(network.confirmed(2)).toEqual([[1], [0]]);
  });

  it('adopt no result without valid signatures, and give theirs up if the other disowns it', () => {
    const network = withMissedSignature();
    const { result, signatures } = network.ends(0)[0]!.confirmed[0]!;
    tell(network, 0, {
      type: 'left',
      result: { result, signatures: { ...signatures, first: signatures.second } },
    });
    expect(network.ends(1)).toEqual([]);
    tell(network, 0, { type: 'left', result: null });
    expect(network.ends(1)).toMatchObject([{ seal: null, confirmed: [] }]);
  });
});
