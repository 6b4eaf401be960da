import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import type { Parameters } from '../../../src/protocol/consortium/parameters.js';
import { checkPayload, leanPayloadCodec, payloadCodec } from '../../../src/protocol/slices/slice-payload.js';
import { consortium, ledger, Net, others } from '../fixtures/network.js';
import { commitmentOf, dealers, idsOf, KEY, ownData } from '../fixtures/slice-fixture.js';

// Record 5 is disputed: banks 0 and 1 hold one version, 2 and 3 one each.
const datasets = [1, 1, 2, 3].map((amount) => ledger({ 5: amount }));
const among = (parameters: Partial<Parameters> = {}) =>
  consortium(4, 1, { parameters: { statistics: 'none', openings: 'lean', ...parameters } });
const opened = (net: Net) =>
  others(net.fixture).map((bank) =>
    [...net.output(bank, 'reconcile')[0]!.request.versions.values()]
      .flat()
      .map((entry) => entry && toHex(entry.bytes))
      .sort(),
  );
const senders = (net: Net, type: 'slices' | 'records') => new Set(net.letters(type).map(({ from }) => from));

describe('lean openings', () => {
  it('open what proven ones do, and deal only what f or fewer hold', async () => {
    const lean = new Net(await among(), { datasets }).start().run();
    const proven = new Net(await among({ openings: 'proven' }), { datasets }).start().run();
    expect(opened(lean)).toEqual(opened(proven));
    expect(senders(lean, 'slices')).toEqual(new Set([2, 3]));
    expect(senders(lean, 'records')).toEqual(new Set([0]));
    expect(senders(proven, 'records').size).toBe(0);
  });

  it('give all the same versions though a holder serves one bank only', async () => {
    const net = new Net(await among(), {
      datasets,
      delay: ({ from, to, message }) => (from === 0 && to === 3 && message.type === 'records' ? null : 100),
    });
    for (const versions of opened(net.start().run())) expect(new Set(versions.filter(Boolean)).size).toBe(3);
    expect(net.letters('fetch').map(({ from, to }) => [from, to])).toEqual([[3, 1]]);
  });

  it('hand out nothing beyond the quota', async () => {
    const net = new Net(await among({ disclosureRateLimit: 0 }), { datasets }).start().run();
    expect(net.sealed(others(net.fixture))).toBe(true);
    expect([...net.letters('records'), ...net.letters('slices')]).toEqual([]);
  });

  it('take no payload with a byte changed, nor one of the other mode', async () => {
    const [proven, lean] = [await dealers(4, 1, 'none'), await among()];
    const openings = { ...ownData(proven, 1).openings(KEY, idsOf(proven, 1, [5, 6])), statistics: null };
    const commitment = commitmentOf(proven, 1);
    const verdict = (bytes: Uint8Array, manifest = lean.manifest) =>
      checkPayload(manifest, commitment, { key: KEY, items: openings.items }, bytes).verdict;
    const payload = encode(leanPayloadCodec(2), openings);
    expect(verdict(payload)).toBe('opened');
    for (const [at, byte] of payload.entries())
      expect(verdict(payload.with(at, byte ^ 1))).not.toBe('opened');
    expect(verdict(payload, proven.manifest)).toBe('malformed');
    expect(verdict(encode(payloadCodec(2), openings))).toBe('malformed');
  });
});
