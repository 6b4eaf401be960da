// Writes and reads the files that receipts are made from. With tree.json, the exact rows and the Merkle tree
// of a result can be rebuilt from reconciled.csv. signers.json has the executors' signatures of the root.
import { dirname, join, resolve } from 'node:path';
import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import type { TreeOpening } from '../../data/outcome/result-tree.js';
import type { Field } from '../../data/schema/field.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import { hex } from '../../protocol/config/document-shapes.js';
import { MAX_BANKS, type Manifest } from '../../protocol/config/manifest.js';
import type { RootSignature } from '../../protocol/seal/receipts/cose.js';
import type { SealedResult } from '../../protocol/seal/receipts/issuer.js';
import { parseCanonicalValue, receiptError } from '../../protocol/seal/receipts/receipt.js';
import { parseCsv } from '../../sources/readers/csv/parser.js';
import { inputError } from '../../system/errors.js';
import { readInput, readJsonText } from '../../system/input.js';
import { jsonText, neutralise } from './formats.js';
import { type CellStyle, compareKeys } from './result-texts.js';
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

type Rows = SealedResult['rows'];
const note = v.union([v.picklist(['undecided', 'empty']), v.array(v.number())]);
/**
 * A note in tree.json on a cell of reconciled.csv whose text is ambiguous. It says whether an empty cell is
 * undecided or an empty string, or lists the offsets at which "<U+" is literal text and not an escape.
 */
type Note = v.InferOutput<typeof note>;

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const treeShape = v.strictObject({
  format: v.literal('concordat-tree'),
  version: v.literal(1),
  secret: hex(32),
  idKey: hex(16),
  statisticsRoot: hex(32),
  undecided: v.array(v.strictObject({ id: hex(8), unvouched: v.boolean() })),
  overridden: v.exactOptional(v.strictObject({ rows: v.array(v.tuple([whole, whole])), absent: whole })),
  /**
   * The OPRF element of each row's key, in the order of reconciled.csv. The name `witnesses` is fixed by the
   * file format.
   */
  witnesses: v.exactOptional(v.array(hex(32))),
  neutralised: v.boolean(),
  cells: v.array(v.tuple([v.number(), v.number(), note])),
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

function noteOf(field: Field, value: Value | undefined): Note | null {
  if (value === undefined) return field.optional ? 'undecided' : null;
  if (value === '') return 'empty';
  return typeof value === 'string' && value.includes('<U+')
    ? [...value.matchAll(/<U\+/g)].map(({ index }) => index)
    : null;
}

/** Returns the text of `tree.json`. It contains no value of any row. */
export function treeJson(schema: Schema, rows: Rows, tree: TreeOpening, { isNeutral }: CellStyle): string {
  const { fields } = schema;
  const cells: [number, number, Note][] = [];
  const inOrder = () => [...rows].sort((a, b) => compareKeys(schema, a, b));
  if (rows.some(({ values }) => fields.some((field, f) => noteOf(field, values[f]))))
    for (const [row, { values }] of inOrder().entries())
      for (const [f, field] of fields.entries()) {
        const noted = noteOf(field, values[f]);
        if (noted) cells.push([row, f, noted]);
      }
  const document: Omit<v.InferInput<typeof treeShape>, 'overridden'> & Pick<TreeOpening, 'overridden'> = {
    format: 'concordat-tree',
    version: 1,
    secret: toHex(tree.secret),
    idKey: toHex(tree.idKey),
    statisticsRoot: toHex(tree.statisticsRoot),
    undecided: tree.undecided.map(({ id, unvouched }) => ({ id: toHex(id), unvouched })),
    ...(tree.overridden && { overridden: tree.overridden }),
    ...(rows[0]?.oprfElement && { witnesses: inOrder().map(({ oprfElement }) => toHex(oprfElement!)) }),
    neutralised: isNeutral,
    cells,
  };
  return `${JSON.stringify(document)}\n`;
}

/** Parses a cell by undoing the escapes of `csvLine` and `neutralise`. */
function cellValue(
  field: Field,
  cell: string,
  noted: Note | undefined,
  isNeutral: boolean,
): Value | undefined {
  if (cell === '') return noted === 'empty' ? '' : field.optional && !noted ? null : undefined;
  const text = isNeutral && cell.startsWith("'") && neutralise(cell.slice(1)) === cell ? cell.slice(1) : cell;
  if (!text.includes('<U+')) return parseCanonicalValue(field, text);
  const literal = new Set(Array.isArray(noted) ? noted : []);
  let saved = 0;
  const restore = (written: string, point: string, at: number): string => {
    const character = literal.has(at - saved) ? written : String.fromCodePoint(Number.parseInt(point, 16));
    saved += written.length - character.length;
    return character;
  };
  return parseCanonicalValue(field, text.replace(/<U\+([0-9A-F]{4,5})>/g, restore));
}

/**
 * Returns a function that decodes CSV piece by piece, because a table can exceed the maximum length of a
 * string. Each call returns the next whole rows, or null at the end.
 */
function piecesOf(bytes: Buffer): () => string | null {
  let at = 0;
  return () => {
    const from = at;
    for (let isQuoted = false; at < bytes.length && at - from < 2 ** 24; ) {
      const byte = bytes[at++];
      if (byte === 0x22) isQuoted = !isQuoted;
      else if (byte === 0x0a && !isQuoted && at - from > 2 ** 14) break;
    }
    return at > from ? bytes.toString('utf8', from, at) : null;
  };
}

/**
 * Reads reconciled.csv and tree.json, and returns a function that rebuilds the rows. That function throws
 * `RESULT_NOT_SEALED`, `CSV_…` or `VALUE_INVALID` unless writing the rebuilt rows reproduces reconciled.csv
 * byte for byte. It does not check the rows against a seal.
 * @throws `INPUT_UNREADABLE`
 */
export function readResult(
  schema: Schema,
  table: string,
  treeFile = join(dirname(table), TREE_FILE),
): () => Pick<SealedResult, 'rows' | 'tree'> {
  const read = readInput(table);
  const bytes = Buffer.from(read.buffer, read.byteOffset, read.length);
  const { cells, witnesses, neutralised: isNeutral, ...tree } = readShaped(treeFile, TREE_FILE, treeShape);
  const { fields } = schema;
  const notes = new Map(cells.map(([row, f, noted]) => [row * fields.length + f, noted]));
  const refuse = (where: string): never =>
    receiptError('RESULT_NOT_SEALED', `${where} is not as a result is written`);
  return () => {
    const rows: Rows[number][] = [];
    const lines = parseCsv('', undefined, 0, piecesOf(bytes));
    lines.next();
    for (const { cells, line } of lines) {
      if (cells.length !== fields.length) refuse(`line ${line}`);
      const first = rows.length * fields.length;
      const oprfElement = witnesses?.[rows.length];
      rows.push({
        ...(oprfElement && { oprfElement }),
        values: fields.map((field, f) => cellValue(field, cells[f]!, notes.get(first + f), isNeutral)),
      });
    }
    let at = 0;
    let row = 0;
    for (const line of reconciledCsv(schema, rows, { isNeutral })) {
      const expected = Buffer.from(line);
      if (!expected.equals(bytes.subarray(at, at + expected.length)))
        refuse(row === 0 ? 'the header' : `row ${row}`);
      at += expected.length;
      row++;
    }
    if (at !== bytes.length) refuse('its end');
    return { rows, tree };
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
