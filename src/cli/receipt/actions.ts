import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { listedNames } from '../../data/resolve/names.js';
import { MASK } from '../../data/schema/sensitive.js';
import {
  readResult,
  readSignatures,
  SIGNERS_FILE,
  signersBeside,
  TREE_FILE,
} from '../../node/service/result-files.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { readManifest, readSeal } from '../../protocol/seal/documents.js';
import { checkReceipt } from '../../protocol/seal/receipts/check-receipt.js';
import { ReceiptIssuer, sealedTree } from '../../protocol/seal/receipts/issuer.js';
import type { ReceiptDocument } from '../../protocol/seal/receipts/receipt.js';
import { type ReceiptError, readReceipt } from '../../protocol/seal/receipts/receipt.js';
import type { Seal } from '../../protocol/seal/seal.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { neutral } from '../../report/csv-text.js';
import { printable } from '../../report/terminal/printable.js';
import { attributed } from '../../system/encoding-fault.js';
import { usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { expectFile, expectNoInput, writeFile } from '../../system/output.js';
import { REHEARSAL_FACT } from '../terminal/say.js';

/** Options of `concordat receipt`. */
export interface ReceiptFlags {
  readonly key: readonly string[];
  readonly manifest?: string;
  readonly absent?: boolean;
  readonly node?: string;
  readonly tag?: string;
  readonly signers?: readonly string[];
  readonly out: string;
  readonly json?: boolean;
}

/** Writes a receipt, after checking it as its reader will. @throws `InputOutputError` */
export async function issue(folder: string, flags: ReceiptFlags): Promise<void> {
  const { manifest: manifestFile = join(folder, 'manifest.json'), out } = flags;
  const [sealFile, table, own] = [
    join(folder, 'seal.json'),
    join(folder, 'reconciled.csv'),
    join(folder, SIGNERS_FILE),
  ];
  const signerFiles = [
    ...[own, signersBeside(folder)].filter((file) => existsSync(file)),
    ...(flags.signers ?? []),
  ];
  expectFile(out);
  expectNoInput(
    dirname(out),
    [basename(out)],
    [manifestFile, sealFile, table, join(folder, TREE_FILE), ...signerFiles],
  );
  const [sealJson, manifestJson] = [readJson(sealFile), readJson(manifestFile)];
  const suite = defaultSuite(await loadBls());
  const manifest = attributed(manifestFile, () => readManifest(manifestJson, suite));
  const seal = attributed(sealFile, () => readSeal(sealJson, manifest));
  const signatures = signerFiles.flatMap((file) => readSignatures(manifest, file));
  const result = attributed(table, readResult(manifest.schema, table));
  const issuer = attributed(
    folder,
    () => new ReceiptIssuer({ manifest, seal, ...result }, signatures, suite),
  );
  const receipt = await receiptFor(issuer, flags, flags.tag ? transcriptIn(flags.tag) : undefined);
  const { json } = toldReceipt(manifest, receipt, suite);
  writeFile(out, jsonText(receipt));
  const shows = {
    present: 'It shows all values of that row, and nothing of other rows.',
    undecided: manifest.guessing
      ? 'It shows no values, and the tag of this key alone.'
      : 'It shows no values; its reader can tell the id of any key in this epoch.',
    absent: manifest.guessing
      ? 'Of neighbouring keys it shows tags, against which its reader can test no guess.'
      : 'It lets up to four neighbouring keys be guessed, and none of their values.',
  }[receipt.claim.state];
  process.stdout.write(
    flags.json
      ? jsonText({ ...json, file: out })
      : `${printable(out)}: the key is ${receipt.claim.state} in epoch ${receipt.epoch}.\n${shows}\n`,
  );
}

function transcriptIn(file: string): Uint8Array {
  const json = readJson(file);
  const { transcript } = attributed(file, () => readReceipt(json));
  return fromHex(transcript ?? usageError(`--tag: ${file} has no transcript of a tag`));
}

async function receiptFor(
  issuer: ReceiptIssuer,
  flags: ReceiptFlags,
  transcript?: Uint8Array,
): Promise<ReceiptDocument> {
  const { key, absent = false, node } = flags;
  try {
    return issuer.receipt(key, { absence: absent, transcript });
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    const { digest } = error.detail as ReceiptError;
    if (digest) {
      if (!node) usageError(`${error.message}: --node buys one, --tag takes that of an earlier receipt`);
      const { askNodeForTag } = await import('./ask-node.js');
      return receiptFor(issuer, flags, await askNodeForTag(node, digest));
    }
    return usageError(
      error.code === 'RECEIPT_KEY_ABSENT' ? `${error.message}: --absent makes it` : `--key: ${error.message}`,
    );
  }
}

/** Checks a receipt, and says it for programs and for people, without sensitive values. @throws as `checkReceipt` */
export function toldReceipt(
  manifest: Manifest,
  document: unknown,
  suite: Suite,
): { json: object; verdict: string; facts: [string, string][] } {
  const verified = checkReceipt(manifest, document, suite);
  const { fields, keyIndexes } = manifest.schema;
  const { claim, undecidedFields } = verified;
  const key = verified.key.map((text, i) => (fields[keyIndexes[i]!]!.sensitive ? MASK : text));
  const cells = fields.flatMap(({ name, sensitive }) =>
    claim.state === 'present' && !undecidedFields.includes(name)
      ? [[name, sensitive ? MASK : claim.row[name]] as const]
      : [],
  );
  // Quoted, and what cannot be seen written out: a key that only looks like another must not pass for it.
  const quoted = (text: unknown): string => neutral(JSON.stringify(text));
  const facts: [string, string][] = [
    ['Consortium', manifest.body.name],
    ['Epoch', String(verified.epoch)],
    ['Result', verified.resultRoot],
    ['Signed by', listedNames(verified.signers)],
    ['Key', key.map(quoted).join(', ')],
    ...cells.map(([name, text], i): [string, string] => [i === 0 ? 'Row' : '', `${name}: ${quoted(text)}`]),
  ];
  if (undecidedFields.length > 0) facts.push(['Undecided', undecidedFields.join(', ')]);
  if (claim.state === 'undecided') facts.push(['Class', claim.class]);
  if (claim.state === 'present' && claim.override)
    facts.push(['Override', `number ${claim.override} decided what the books left open of this row`]);
  if (verified.absentByOverride)
    facts.push([
      'Overrides',
      `made ${verified.absentByOverride} of this epoch’s keys absent; this may be one`,
    ]);
  if (verified.rehearsal) facts.unshift(REHEARSAL_FACT);
  const told = claim.state === 'present' ? { ...claim, row: Object.fromEntries(cells) } : claim;
  return {
    json: { valid: true, ...verified, key, claim: told },
    verdict: `✔ the receipt is valid: its key is ${claim.state}`,
    facts,
  };
}

/** Proves that a file is the result of a seal that was checked. @throws `NOT_VERIFIED`, `INPUT_UNREADABLE` */
export function sealedTable(
  manifest: Manifest,
  seal: Seal,
  file: string,
  treeFile?: string,
): { file: string; rows: number; undecidedKeys: number } {
  const result = attributed(file, readResult(manifest.schema, file, treeFile));
  attributed(file, () => sealedTree({ manifest, seal, ...result }));
  return { file, rows: result.rows.length, undecidedKeys: result.tree.undecided.length };
}
