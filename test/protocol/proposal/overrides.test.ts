import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { readOverride } from '../../../src/data/outcome/override.js';
import { sortedRows } from '../../../src/data/outcome/result.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { buildSchema, schemaCodec } from '../../../src/data/schema/schema.js';
import {
  isCertified,
  nextOverrideSet,
  type OverrideSet,
  signOverrideSet,
} from '../../../src/protocol/config/override-set.js';
import { Epoch } from '../../../src/protocol/epoch.js';
import { bareCommitmentCodec } from '../../../src/protocol/proposal/commitment.js';
import { sealDocument } from '../../../src/protocol/seal/documents.js';
import { checkReceipt } from '../../../src/protocol/seal/receipts/check-receipt.js';
import { signRoot } from '../../../src/protocol/seal/receipts/cose.js';
import { ReceiptIssuer } from '../../../src/protocol/seal/receipts/issuer.js';
import { overrideAttacks } from '../../mutation/attacks/overrides.js';
import { consortium, LEDGER, Net } from '../fixtures/network.js';

const attacks = await overrideAttacks();
const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
const { manifest, suite, secrets } = fixture;
const terms = { until: 3, salt: new Uint8Array(32).fill(7) };
const of = (...cells: (string | null)[]) => ({ cells, exists: true, reason: 'other' });
const signed = (overrideSet: OverrideSet, last: OverrideSet | null = null, under = manifest) =>
  [0, 1].reduce(
    (each, bank) =>
      signOverrideSet(under, last, each, bank, (digest) =>
        suite.identity.sign(secrets[bank]!.identity, digest),
      ),
    overrideSet,
  );

describe('overrides', () => {
  it.each(Object.keys(attacks))('withstand the attack: %s', (name) => expect(attacks[name]!()).toEqual([]));

  it.each(['as an input', 'by its inclusion request'])(
    'that one bank brings %s decide for all what is open, and nothing else',
    (how) => {
      // By key, the amounts of the four: unanimous, settled, unvouched, disputed, and three of which it is open whether they exist.
      const amounts = ['1111', '1112', '1---', '1122', '11--', '11--', '11--'];
      const add = amounts.map((_, key) => ({
        ...of(String(key), '9', key === 6 ? null : 'by people'),
        exists: key !== 5,
      }));
      const overrideSet = signed(nextOverrideSet(manifest, null, { ...terms, add }));
      const net: Net = new Net(fixture, {
        delay: ({ from, message }) =>
          how !== 'as an input' && from === net.leader(3) && message.type === 'commitment' ? null : 100,
      });
      for (const bank of secrets.keys()) {
        const dataset = Dataset.fromRecords(
          LEDGER,
          amounts.flatMap((row, key) => (row[bank] === '-' ? [] : [[BigInt(key), BigInt(row[bank]!), 'n']])),
        );
        net.input(bank, {
          type: 'start',
          dataset,
          overrideSets: bank === net.leader(3) ? [overrideSet] : [],
        });
      }
      net.run();
      for (const bank of secrets.keys()) {
        const { outcome, seal, draft } = net.output(bank, 'sealed')[0]!;
        expect(seal.header.includedByRequest.length).toBe(how === 'as an input' ? 0 : 1);
        expect(outcome!.root).toEqual(seal.root);
        expect(
          sortedRows(outcome!)
            .map(({ values }) => values.join())
            .sort(),
        ).toEqual(['0,1,n', '1,1,n', '3,9,n', '4,9,by people', '6,9,']);
        expect(seal.totals.unresolved).toBe(1);
        expect(new Set(outcome!.breaks.flatMap(({ override }) => override ?? []))).toEqual(
          new Set([4, 5, 6, 7]),
        );
        expect(net.banks[bank]!.next.overrides?.number).toBe(1);
        const shown =
          sealDocument(manifest, seal).canonical +
          draft!.commitments.map((each) => toHex(encode(bareCommitmentCodec, each))).join();
        for (const secret of [terms.salt, Buffer.from('by people')])
          expect(shown).not.toContain(toHex(secret));
      }

      // Receipts tell what people decided from what the datasets did.
      const { outcome, seal } = net.output(0, 'sealed')[0]!;
      const issuer = new ReceiptIssuer(
        { manifest, seal, ...outcome! },
        [0, 1].map((bank) => signRoot(manifest, seal, bank, secrets[bank]!, suite)!),
        suite,
      );
      for (const [key, due] of Object.entries({ 0: undefined, 1: undefined, 3: 4, 4: 5, 6: 7 }))
        for (const override of [due, 1, due ? undefined : 2]) {
          const receipt = issuer.receipt([key]);
          const told = JSON.parse(JSON.stringify({ ...receipt, claim: { ...receipt.claim, override } }));
          if (override === due) expect(checkReceipt(manifest, told, suite).claim).toEqual(receipt.claim);
          else expect(() => checkReceipt(manifest, told, suite)).toThrow('do not prove');
        }
      expect(checkReceipt(manifest, issuer.receipt(['5'], { absence: true }), suite).absentByOverride).toBe(
        1,
      );
    },
  );

  it('still apply after the banks have freed the memory of the large epoch that agreed them', () => {
    const isLarge = vi.spyOn(Epoch.prototype, 'claimCount', 'get').mockReturnValue(1_000_000);
    onTestFinished(() => isLarge.mockRestore());
    const overrideSet = signed(nextOverrideSet(manifest, null, { ...terms, add: [of('1', '9', null)] }));
    const net = new Net(fixture);
    for (const bank of secrets.keys())
      net.input(bank, { type: 'start', dataset: net.dataset(bank), overrideSets: [overrideSet] });
    net.run();
    expect(net.banks.map(({ chain }) => chain.epoch)).toEqual([1, 1, 1, 1]);
    net.start().run();
    expect(net.output(0, 'sealed').map(({ seal }) => seal.header.overrides?.number)).toEqual([1, 1]);
  });

  it('are not signed where a number comes back, a key has two, or a value is none', () => {
    const first = nextOverrideSet(manifest, null, { ...terms, add: [of('1', '9', null)] });
    const reversal = nextOverrideSet(manifest, first, { ...terms, reverse: [1] });
    const version = {
      ...nextOverrideSet(manifest, reversal, terms).version,
      active: [1],
      contents: first.version.contents,
    };
    expect(() => signed({ ...first, version }, reversal)).toThrow('does not follow');
    expect(() => nextOverrideSet(manifest, first, { ...terms, add: [of('1', '8', null)] })).toThrow(
      'two overrides',
    );
    expect(() => nextOverrideSet(manifest, reversal, { ...terms, reverse: [1] })).toThrow('is not active');
    expect(() => nextOverrideSet(manifest, null, { ...terms, add: [of('1', 'x', null)] })).toThrow('amount');
    expect(() => nextOverrideSet(manifest, null, { ...terms, add: [of(null, '1', null)] })).toThrow('"id"');
  });

  it('are refused for a key of another partition, where they would do nothing', () => {
    const schema = buildSchema({ ...LEDGER, partition: { index: 0, count: 2, bounds: ['5'] } });
    expect(() => readOverride(schema, { ...of('7', '9', null), number: 1 })).toThrow('partition 1');
  });

  it('take as many banks as the schema says, and hold in one consortium', async () => {
    const schema = decode(
      schemaCodec,
      encode(schemaCodec, buildSchema({ ...LEDGER, breaks: { reasons: ['other'], overrideBanks: 3 } })),
    );
    const strict = (await consortium(4, 1, { schema })).manifest;
    const { version } = signed(nextOverrideSet(strict, null, terms), null, strict);
    expect([
      isCertified(strict, suite, version, 2),
      isCertified(strict, suite, version),
      isCertified(manifest, suite, version),
    ]).toEqual([true, false, false]);
    for (const reasons of [[], ['a', 'a'], ['=a']])
      expect(() => buildSchema({ ...LEDGER, breaks: { reasons, overrideBanks: 1 } })).toThrow(
        'breaks.reasons',
      );
  });
});
