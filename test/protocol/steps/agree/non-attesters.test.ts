import fc from 'fast-check';
import { beforeAll, describe, expect, it } from 'vitest';
import { equalBytes, toHex } from '../../../../src/crypto/encoding/bytes.js';
import {
  type Commitment,
  commitmentStatement,
} from '../../../../src/protocol/model/commitment/commitment.js';
import type { VersionDifferences } from '../../../../src/protocol/model/commitment/data-tree.js';
import { OwnData } from '../../../../src/protocol/model/commitment/own-data.js';
import { buildConflictTable, encodeConflictTable } from '../../../../src/protocol/model/conflict/conflict.js';
import type { NonAttester } from '../../../../src/protocol/model/draft/attestations.js';
import {
  type Attestations,
  AttestationTally,
  verifyAttestations,
} from '../../../../src/protocol/model/draft/attestations.js';
import type { DecodedDraft } from '../../../../src/protocol/model/draft/decoded-draft.js';
import { classRule, draftSalt, tableDigest } from '../../../../src/protocol/model/draft/draft.js';
import { matchesSignedColumn } from '../../../../src/protocol/steps/compare/draft-checks.js';
import { makeSketchPart, SketchCollector } from '../../../../src/protocol/steps/compare/sketch-exchange.js';
import {
  acknowledgement,
  attestation,
  draftOf,
  openView,
  signDraft,
  type TestBank,
  testBankOf,
} from '../../fixtures/drafting.js';
import { dealingConsortium, type Fixture, sampleDataset } from '../../fixtures/network.js';
import { KEY, placeOf } from '../../fixtures/slice-fixture.js';
import { wholeClaims } from '../../fixtures/whole-claims.js';

const ALL = [0, 1, 2, 3];
const SILENT = 3;
let fixture: Fixture;
let members: TestBank[];
let decoded: DecodedDraft;
let silent: NonAttester;
beforeAll(async () => {
  fixture = await dealingConsortium(4, 1, { initialSymbols: 64 });
  // Bank 3 errs alone on one record, with bank 2 on another, and has one that nobody else has: of none is its version shown.
  const datasets = [
    sampleDataset(),
    sampleDataset({ 0: 7 }),
    sampleDataset({ 5: 7 }),
    sampleDataset({ 5: 7, 9: 7 }, 25),
  ];
  members = ALL.map((bank) => testBankOf(fixture, bank, datasets[bank]!));
  ({ decoded } = draftOf(fixture, members, ALL));
  silent = standing(0);
});

/** Returns the entry that a leader presents for the non-attesting bank, after collecting its sketch. */
function standing(leader: number): NonAttester {
  const { opened } = openView(fixture);
  const own = members[leader]!.context.own.keyed(opened.sketchKey);
  const collection = new SketchCollector(leader, own, 100);
  collection.addOwn(members[leader]!.commitment);
  const { context, commitment } = members[SILENT]!;
  const sketch = makeSketchPart(context, opened, 0, 0, 64);
  expect(collection.add(SILENT, commitment, sketch)).toEqual({ state: 'decoded' });
  return collection.nonAttester(SILENT, decoded.table.rows, SILENT, () => sketch);
}

describe('the column of an input that attests nothing', () => {
  const fits = (input: NonAttester, of = decoded) =>
    [0, 1, 2].map((bank) => matchesSignedColumn(members[bank]!.context, of, input));

  it('is confirmed by every other input against its signed digest, whichever bank leads', () => {
    expect(silent.versions.length).toBeGreaterThan(0);
    for (const leader of [0, 1, 2]) expect(fits(standing(leader))).toEqual([true, true, true]);
  });

  it('is refused if it is altered in any row of the table', () => {
    const { inputs } = decoded.draft.header;
    const rule = classRule(fixture.manifest);
    for (const [at, row] of decoded.table.rows.entries()) {
      const rows = decoded.table.rows.map(({ id, column, digests }, i) => {
        const held = column.map((version) =>
          version === 0 ? null : (digests[version - 1] ?? new Uint8Array(16).fill(version)),
        );
        // It holds what the first bank holds, or nothing where both held the same.
        if (i === at) held[SILENT] = column[SILENT] === column[0] ? null : held[0]!;
        return [id, held] as const;
      });
      const table = encodeConflictTable(buildConflictTable(inputs.length, rows, rule), rule);
      const salt = draftSalt(decoded.draft.saltProof);
      const header = { ...decoded.draft.header, tableDigest: tableDigest(salt, table) };
      const lie = signDraft(fixture, { ...decoded.draft, header, table }).decoded;
      expect(fits(silent, lie), toHex(row.id)).toEqual([false, false, false]);
    }
  });

  it('counts only with a commitment that it signed for this epoch, run and base, and that the draft lists', () => {
    const listing = (statistics: Uint8Array) => ({
      ...decoded,
      draft: { ...decoded.draft, commitments: decoded.draft.commitments.with(SILENT, { statistics }) },
    });
    const resigned = (change: Partial<Commitment>) => {
      const changed = { ...silent.commitment, ...change };
      return {
        ...silent,
        commitment: { ...changed, signature: fixture.sign(SILENT, commitmentStatement(changed)) },
      };
    };
    const zeros = new Uint8Array(32);
    const shortened = listing(silent.commitment.statistics);
    expect(fits(silent, shortened)).toEqual([true, true, true]);
    const verdicts = {
      misquoted: fits(silent, listing(zeros)),
      unsigned: fits({ ...silent, commitment: { ...silent.commitment, statistics: zeros } }, listing(zeros)),
      'a second commitment': fits(resigned({ statistics: zeros })),
      'another epoch': fits(resigned({ epoch: 1 }), shortened),
      'another run': fits(resigned({ run: 1 }), shortened),
      'another base': fits(resigned({ baseRoot: zeros }), shortened),
      'another count': fits(resigned({ records: 1 }), shortened),
    };
    for (const [what, verdict] of Object.entries(verdicts))
      expect(verdict, what).toEqual([false, false, false]);
  });

  it('is refused with altered, missing or extra versions', () => {
    const { versions, dataRoot: records } = silent;
    const flipped = versions.map((byte, i) => (i === 20 ? byte ^ 1 : byte));
    const shown = decoded.table.rows.flatMap(({ digests }) =>
      digests.filter((digest) => digest !== null),
    )[0]!;
    for (const other of [
      new Uint8Array(0),
      versions.subarray(16),
      versions.subarray(0, versions.length - 1),
      Uint8Array.of(...versions, ...versions.subarray(0, 16)),
      flipped,
      Uint8Array.of(...shown, ...versions.subarray(16)),
    ])
      expect(fits({ ...silent, versions: other })).toEqual([false, false, false]);
    expect(fits({ ...silent, dataRoot: records.map((byte) => byte ^ 1) })).toEqual([false, false, false]);
  });
});

describe('attestations of a quorum', () => {
  const holdings = [{ dealer: 0, root: new Uint8Array(32).fill(1) }];
  const tally = (...banks: number[]) => {
    const votes = new AttestationTally(fixture.manifest, fixture.suite, decoded.draft.header);
    for (const bank of banks) votes.add(bank, attestation(fixture, bank, decoded.draft.header, holdings));
    return votes;
  };
  const verified = (attestations: Attestations) =>
    verifyAttestations(fixture.manifest, fixture.suite, decoded.draft.header, attestations);

  it('suffice only together with the signed data of the non-attesters, and fewer never suffice', () => {
    expect(tally(0, 1, 2).bundle([])).toBeNull();
    expect(tally(0, 1).bundle([], () => silent)).toBeNull();
    const bundle = tally(0, 1, 2).bundle([], () => silent)!;
    expect(verified(bundle)!.agreed.holdings).toEqual(holdings);
    expect(verified({ ...bundle, nonAttesters: [] })).toBeNull();
  });

  it('count the holdings that a non-attesting bank has acknowledged', () => {
    const said = acknowledgement(fixture, SILENT, decoded.draft.header, []);
    const bundle = tally(0, 1, 2).bundle([said], () => silent)!;
    expect([...verified(bundle)!.lists.keys()]).toEqual(ALL);
    // Who attested needs no second word.
    const attester = acknowledgement(fixture, 1, decoded.draft.header, []);
    expect(tally(0, 1, 2).bundle([attester], () => silent)!.acknowledged).toEqual([]);
    const [own] = bundle.acknowledged;
    expect(
      verified({ ...bundle, acknowledged: [{ ...own!, bank: 1, signature: attester.signature }] }),
    ).toBeNull();
  });

  it('are refused with anything altered of what a non-attesting bank signed', () => {
    const bundle = tally(0, 1, 2).bundle([], () => silent)!;
    const flip = (bytes: Uint8Array) => bytes.map((byte, i) => (i === 3 ? byte ^ 1 : byte));
    const bad: Record<string, readonly NonAttester[]> = {
      'other records': [{ ...silent, dataRoot: flip(silent.dataRoot) }],
      'other symbols': [{ ...silent, symbolsDigest: flip(silent.symbolsDigest) }],
      'another signature': [{ ...silent, signature: flip(silent.signature) }],
      'in the name of another bank': [{ ...silent, commitment: members[2]!.commitment }],
      'of an unknown bank': [{ ...silent, commitment: { ...silent.commitment, bank: 4 } }],
      twice: [silent, silent],
    };
    for (const [what, each] of Object.entries(bad))
      expect(verified({ ...bundle, nonAttesters: each }), what).toBeNull();
  });
});

describe('the digest of all records of a bank', () => {
  const keyed = (errors: Record<number, number>, records: number) =>
    new OwnData(wholeClaims(sampleDataset(errors, records)), KEY, placeOf(fixture, 0, 0)).keyed(KEY);

  it('can be computed from any other dataset and the differences, and differs for different records', () => {
    const dataset = fc.record({
      errors: fc.dictionary(fc.nat(90).map(String), fc.integer({ min: 1000, max: 1009 }), { maxKeys: 5 }),
      records: fc.integer({ min: 0, max: 90 }),
    });
    fc.assert(
      fc.property(dataset, dataset, (a, b) => {
        const [one, other] = [keyed(a.errors, a.records), keyed(b.errors, b.records)];
        const differences = new Map<string, Uint8Array | null>();
        for (const id of new Set([...one.ids, ...other.ids])) {
          const [mine, theirs] = [one.find(id)?.version, other.find(id)?.version];
          if (!mine || !theirs || !equalBytes(mine, theirs)) differences.set(id, theirs ?? null);
        }
        expect(one.dataTree.summarise(differences)).toEqual(other.dataTree.summarise());
        expect(equalBytes(one.dataTree.summarise().root, other.dataTree.summarise().root)).toBe(
          differences.size === 0,
        );
      }),
      { numRuns: 60 },
    );
  });

  it('is unaffected by differences that change nothing', () => {
    const own = keyed({}, 40);
    const none: VersionDifferences = new Map([
      [own.ids[3]!, own.find(own.ids[3]!)!.version],
      ['00'.repeat(8), null],
    ]);
    expect(own.dataTree.summarise(none)).toEqual(own.dataTree.summarise());
  });
});
