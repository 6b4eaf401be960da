// Valid and forged documents for `concordat/verify`, as plain JSON. The same cases run from the sources, from bundles, on other
// runtimes and in a browser.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import type { Manifest } from '../../../../src/consortium/manifest/manifest.js';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import type { SealedOutput } from '../../../../src/protocol/effects/effects.js';
import { sealDocument } from '../../../../src/protocol/model/seal/documents.js';
import { ReceiptIssuer } from '../../../../src/protocol/model/seal/receipts/issuer.js';
import { createPrivateConsortium } from '../../../attacks/private-consortium.js';
import { RELEASES } from '../../../formats/releases.js';
import { type Fixture, Net } from '../../fixtures/network.js';
import { dealers } from '../../fixtures/slice-fixture.js';
import { forgedReceipt } from './receipts/forged-receipt.js';

/** A call of a function of `concordat/verify`. */
export interface AuditCase {
  readonly name: string;
  readonly call: 'verifySeal' | 'verifyReceipt' | 'verifyTable';
  readonly manifest: object;
  readonly document: object;
  /** The table for `verifyTable`, with the bytes of its tree as a list. */
  readonly table?: { readonly rows: object[]; readonly partialRows: object[]; readonly tree: number[] };
  readonly options?: { readonly successors: readonly object[] };
  /** Part of the result's JSON form, or `refused` with the code of the error. */
  readonly expected: object;
}

/** Returns an issuer of receipts for a sealed epoch. */
export function issuerOf(
  { manifest }: Pick<Fixture, 'manifest'>,
  { seal, outcome }: SealedOutput,
): ReceiptIssuer {
  return new ReceiptIssuer({ manifest, seal, ...outcome! });
}

const firstEpoch = (fixture: Fixture): SealedOutput => new Net(fixture).start().run().output(0, 'sealed')[0]!;

const caseMaker =
  (call: AuditCase['call'], manifest: Manifest) =>
  (name: string, document: object, expected: object): AuditCase => ({
    name,
    call,
    manifest: manifestDocument(manifest),
    document,
    expected,
  });

/** Returns the cases that need no more than signatures and Merkle proofs. */
export async function ordinaryCases(): Promise<AuditCase[]> {
  const fixture = await dealers(4, 1, 'none');
  const { manifest } = fixture;
  const sealed = firstEpoch(fixture);
  const { seal } = sealed;
  const issuer = issuerOf(fixture, sealed);
  const receipt = issuer.receipt(['9']);
  const row = { id: '9', amount: '90', note: 'payment 9' };
  const resultRoot = toHex(seal.root);
  const otherRoot = seal.root.with(0, seal.root[0]! ^ 1);
  const sealCase = caseMaker('verifySeal', manifest);
  const receiptCase = caseMaker('verifyReceipt', manifest);
  return [
    sealCase('a seal', sealDocument(manifest, seal), { epoch: 0, resultRoot }),
    sealCase('a seal with another root', sealDocument(manifest, { ...seal, root: otherRoot }), {
      refused: 'SEAL_RESULT_INVALID',
    }),
    receiptCase('a receipt', receipt, { resultRoot, key: { id: '9' }, claim: { state: 'present', row } }),
    receiptCase('a receipt of absence', issuer.receipt(['99'], { absent: true }), {
      claim: { state: 'absent' },
    }),
    receiptCase(
      'a receipt with another value',
      { ...receipt, claim: { state: 'present', row: { ...row, amount: '91' } } },
      { refused: 'RECEIPT_NOT_PROVEN' },
    ),
    receiptCase('a receipt that one bank signed', forgedReceipt(fixture, sealed.outcome!, 1), {
      refused: 'SEAL_RESULT_INVALID',
    }),
  ];
}

const recorded = (...path: string[]): Buffer => readFileSync(join(RELEASES[0]!.folder, ...path));

/** Returns the case of a recorded seal whose manifest is the successor of the trusted one. */
function successorCase(): AuditCase {
  const read = (file: string): object => JSON.parse(recorded('private', file).toString());
  return {
    name: 'a seal under a successor',
    call: 'verifySeal',
    manifest: read('manifest.json'),
    document: read('seal.json'),
    options: { successors: [read('successors/1.succession.json')] },
    expected: { epoch: 1 },
  };
}

/** Returns the cases of a table that an earlier release has sealed. That of `private` is under a successor. */
export function tableCases(profile: 'shared' | 'private'): AuditCase[] {
  const read = (file: string): object => JSON.parse(recorded(profile, file).toString());
  const successors = profile === 'private' ? [read('successors/1.succession.json')] : [];
  const sealedTree = [...recorded(profile, 'tree.bin')];
  const first = { account: '1', balance: '12.50' };
  // Under `shared`, the second balance is undecided.
  const partialRows = profile === 'shared' ? [{ account: '2' }] : [];
  const others = profile === 'shared' ? [] : [{ account: '2', balance: '7.00' }];
  const tableCase = (name: string, rows: object[], expected: object, tree = sealedTree): AuditCase => ({
    name: `${name} under ${profile}`,
    call: 'verifyTable',
    manifest: read('manifest.json'),
    document: read('seal.json'),
    table: { rows, partialRows, tree },
    options: { successors },
    expected,
  });
  const differs = { refused: 'TABLE_DIFFERS' };
  return [
    tableCase('a table', [...others, first], { rowCount: 2, partialRowCount: partialRows.length }),
    tableCase('a table with another value', [{ ...first, balance: '12.51' }, ...others], differs),
    tableCase('a table without a row', others, differs),
    tableCase(
      'a tree that is cut short',
      [first, ...others],
      { refused: 'RESULT_NOT_SEALED' },
      sealedTree.slice(0, -1),
    ),
  ];
}

/** Returns the cases whose checks are loaded on demand: successors, tables and OPRF transcripts. */
export async function onDemandCases(): Promise<AuditCase[]> {
  const { plain, under } = await createPrivateConsortium();
  const { manifest, run, transcript } = under(5n);
  const issuer = issuerOf({ manifest }, run(['1111', '2222']).sealed[0]!);
  const receipt = issuer.receipt(['99'], { absent: true, transcript: transcript(plain(99).keyDigest) });
  const receiptCase = caseMaker('verifyReceipt', manifest);
  return [
    successorCase(),
    ...tableCases('shared'),
    ...tableCases('private'),
    receiptCase('a private receipt of absence', receipt, { claim: { state: 'absent' } }),
    receiptCase(
      'a private receipt with the transcript of another key',
      { ...receipt, key: ['1'] },
      { refused: 'RECEIPT_NOT_PROVEN' },
    ),
  ];
}

/**
 * Returns the source of an expression that runs cases where `verify` is the module `concordat/verify`. It evaluates to the list of
 * their results, each in its JSON form.
 */
export const runningCases = (cases: readonly AuditCase[]): string =>
  `await Promise.all(${JSON.stringify(cases)}.map(({ call, manifest, document, table, options }) =>
    verify[call](manifest, document, ...(table ? [{ ...table, tree: Uint8Array.from(table.tree) }] : []), options).then((result) => JSON.parse(JSON.stringify(result))).catch((error) =>
      verify.isConcordatError(error) ? { refused: error.code } : { failed: String(error) })))`;
