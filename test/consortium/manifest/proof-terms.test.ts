import { expect, it } from 'vitest';
import { manifestDocument, readManifest } from '../../../src/consortium/manifest/documents.js';
import { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { defaultProvingTime, type ProofTerms } from '../../../src/consortium/manifest/proof-terms.js';
import { developmentKey } from '../../../src/crypto/proofs/development-key.js';
import { totalsWithheldByProofs } from '../../../src/report/model/proofs-report.js';
import { simulationReport } from '../../../src/sim/simulate/generated-plan.js';
import { LEDGER } from '../../protocol/fixtures/network.js';
import { otherKey, proving } from '../../protocol/steps/shared/column-totals/proving-fixture.js';

const real = {
  key: otherKey(),
  transcript: new Uint8Array(32),
  contributors: [
    ['bank-0', 'bank-1'],
    ['bank-2', 'bank-3'],
  ],
};

it('terms of proofs are signed with the manifest, and read back', async () => {
  const { manifest, suite } = await proving(real, { dryRun: false });
  expect(readManifest(manifestDocument(manifest), suite).proofs).toEqual(manifest.proofs);
  for (const proofs of [undefined, { ...manifest.proofs!, maxRows: 7 }])
    expect(() => Manifest.assemble({ ...manifest.body, proofs }, manifest.signatures, suite)).toThrow(
      /signature/,
    );
});

it.each<[RegExp, Partial<ProofTerms>]>([
  [/development keys/, { key: developmentKey().bytes }],
  [/development keys/, { transcript: null }],
  [/and 2 must/, { contributors: [['bank-0', 'bank-1'], ['bank-2']] }],
  [/and 2 must/, { contributors: [['bank-0', 'bank-1']] }],
  [
    /order of contributors/,
    {
      contributors: [
        ['bank-0', 'bank-0'],
        ['bank-0', 'bank-1'],
      ],
    },
  ],
  [
    /not one of its banks/,
    {
      contributors: [
        ['bank-0', 'x'],
        ['bank-0', 'x'],
      ],
    },
  ],
  [/another circuit/, { circuit: new Uint8Array(32) }],
  [/verification key/, { key: real.key.subarray(0, 256) }],
  [/verification key/, { key: new Uint8Array(1600) }],
  [/maxRows/, { maxRows: 0 }],
  [/provingTime/, { provingTime: 0 }],
])('outside a dry run, a manifest is refused: %s (%#)', (reason, terms) =>
  expect(proving({ ...real, ...terms }, { dryRun: false })).rejects.toThrow(reason),
);

it('proofs need statistics', async () => {
  const other = { statistics: 'none' } as const;
  await expect(proving({}, { parameters: other })).rejects.toThrow(/cannot be used with/);
  await expect(
    simulationReport({ records: 1, proofs: 'required', prover: 'stand-in', ...other }),
  ).rejects.toMatchObject({ code: 'OPTION_INVALID' });
});

it('a simulation never uses the stand-in prover by default', () =>
  expect(simulationReport({ records: 1, proofs: 'required' })).rejects.toThrow(/prover is needed/));

it('the default proving time grows with the number of rows above a minimum', () => {
  expect([1, 1024, 1025, 4096].map((rows) => defaultProvingTime(LEDGER, rows))).toEqual([
    180_000, 180_000, 185_625, 720_000,
  ]);
});

it('withheld totals are blamed on the bank with false rows, not on the holder of an unopened version', () => {
  const told = (...states: string[]) =>
    totalsWithheldByProofs(
      { banks: [{ id: 'honest' }, { id: 'byzantine' }] } as never,
      {
        proofs: states.map((state, bank) => ({ bank, state })),
        seal: { agreed: { summed: [0, 1] } },
      } as never,
    );
  expect(told('unopened-rows', 'false-rows')).toMatch(/rows of byzantine/);
  expect(told('unopened-rows', 'proven')).not.toMatch(/honest/);
});
