// Writes and reads the files that receipts are made from. With tree.json, the exact rows and the Merkle tree
// of a result can be rebuilt from reconciled.csv. signers.json has the executors' signatures of the root.

import { dirname, join, resolve } from 'node:path';
import * as v from 'valibot';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { memoryBases } from '../../data/base/base-store.js';
import { hashEncodedLeaves } from '../../data/base/leaf.js';
import type { WireRecordFormat } from '../../data/oprf/wire-record.js';
import { type Result, resultListCodec, resultRows } from '../../data/outcome/result.js';
import { hex } from '../../protocol/config/document-shapes.js';
import { MAX_BANKS, type Manifest } from '../../protocol/config/manifest.js';
import type { RootSignature } from '../../protocol/seal/receipts/cose.js';
import { receiptError } from '../../protocol/seal/receipts/receipt.js';
import { inputError } from '../../system/errors.js';
import { readInput, readJsonText } from '../../system/input.js';
import { jsonText } from './formats.js';
import type { CellStyle } from './result-texts.js';
import { reconciledCsv } from './table-csv.js';

/** The names of the files that accompany reconciled.csv. */
export const TREE_FILE = 'tree.json';
export const SIGNERS_FILE = 'signers.json';

/**
 * Returns the path of the signers.json for a node's result folder. The file lies outside the folder, because
 * signatures arrive after the folder has been written, and the folder never changes.
 */
export const signersPathOf = (folder: string): string => `${resolve(folder)}.${SIGNERS_FILE}`;

/**
 * The maximum size of tree.json and signers.json in bytes, enough for the OPRF elements of four million keys.
 */
const MAX_BYTES = 1 << 28;

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const treeShape = v.strictObject({
  format: v.literal('concordat-tree'),
  version: v.literal(1),
  base: v.strictObject({ root: hex(32), leaves: whole, rows: whole }),
  leaves: v.array(v.string()),
  list: v.string(),
  neutralised: v.boolean(),
});
const signersShape = v.strictObject({
  format: v.literal('concordat-root-signatures'),
  version: v.literal(1),
  signatures: v.pipe(
    v.array(v.strictObject({ bank: v.string(), signature: hex(64) })),
    v.maxLength(MAX_BANKS),
  ),
});

function readShaped<T>(file: string, name: string, shape: v.GenericSchema<unknown, T>): T {
  const read = v.safeParse(shape, readJsonText(file, MAX_BYTES).json, { abortEarly: true });
  return read.success
    ? read.output
    : inputError(file, `it is not a ${name} as it is written beside a result`);
}

/** Returns the text of `tree.json`: the leaves of the result's base, and its list. */
export function treeJson({ base, list }: Result, { isNeutral }: CellStyle): string {
  const document: v.InferInput<typeof treeShape> = {
    format: 'concordat-tree',
    version: 1,
    base: { ...base.summary, root: toHex(base.summary.root) },
    leaves: base.encodedLeaves(0, base.summary.leaves).map((leaf) => toHex(leaf)),
    list: toHex(encode(resultListCodec(base.format.schema), list)),
    neutralised: isNeutral,
  };
  return `${JSON.stringify(document)}\n`;
}

/**
 * Reads reconciled.csv and tree.json, and returns a function that rebuilds the result. That function throws
 * `RESULT_NOT_SEALED` unless writing the result's rows reproduces reconciled.csv byte for byte. It does not check the
 * result against a seal.
 * @throws `INPUT_UNREADABLE`
 */
export function readResult(
  format: WireRecordFormat,
  table: string,
  treeFile = join(dirname(table), TREE_FILE),
): () => Result {
  const read = readInput(table);
  const bytes = Buffer.from(read.buffer, read.byteOffset, read.length);
  const tree = readShaped(treeFile, TREE_FILE, treeShape);
  const refuse = (where: string): never =>
    receiptError('RESULT_NOT_SEALED', `${where} is not as a result is written`);
  return () => {
    const store = memoryBases(format);
    const receiver = store.receive(tree.base, store.empty);
    const leaves = tree.leaves.map((leaf) => fromHex(leaf));
    if (!hashEncodedLeaves(format, 0, leaves)) refuse(TREE_FILE);
    receiver.add(0, leaves);
    const base = receiver.finish() ?? refuse(TREE_FILE);
    const result = { base, list: decode(resultListCodec(format.schema), fromHex(tree.list)) };
    let at = 0;
    for (const piece of reconciledCsv(format.schema, resultRows(result), { isNeutral: tree.neutralised })) {
      const expected = Buffer.from(piece);
      if (!expected.equals(bytes.subarray(at, at + expected.length))) refuse('a row');
      at += expected.length;
    }
    if (at !== bytes.length) refuse('its end');
    return result;
  };
}

/** Returns the text of `signers.json`, which is not confidential. */
export const signaturesJson = (
  banks: readonly { readonly id: string }[],
  signatures: readonly RootSignature[],
): string =>
  jsonText({
    format: 'concordat-root-signatures',
    version: 1,
    signatures: signatures.map(({ bank, signature }) => ({
      bank: banks[bank]!.id,
      signature: toHex(signature),
    })),
  });

/**
 * Reads `signers.json` without verifying the signatures.
 * @throws `INPUT_UNREADABLE`
 */
export const readSignatures = (manifest: Manifest, file: string): RootSignature[] =>
  readShaped(file, SIGNERS_FILE, signersShape).signatures.map(({ bank, signature }) => ({
    bank: manifest.indexOf(bank),
    signature,
  }));
