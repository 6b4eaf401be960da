import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Command } from 'commander';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { requestOprfTranscript } from '../../node/operator/client.js';
import { readManifest, readSeal } from '../../protocol/seal/documents.js';
import { ReceiptIssuer } from '../../protocol/seal/receipts/issuer.js';
import {
  type ReceiptDocument,
  type ReceiptError,
  readReceipt,
} from '../../protocol/seal/receipts/receipt.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { jsonText } from '../../report/artifacts.js';
import {
  readResult,
  readSignatures,
  SIGNERS_FILE,
  signersBeside,
  TREE_FILE,
} from '../../report/files/tree-file.js';
import { printable } from '../../report/terminal/printable.js';
import { asVerification } from '../../report/text/not-verified.js';
import { describeReceipt } from '../../report/text/receipt.js';
import { usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { expectFile, expectNoInput, writeFile } from '../../system/output.js';

const repeated = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];

/** `concordat receipt`: proof of what a sealed result says of one key. */
export function define(command: Command): void {
  command
    .argument('[folder]', 'what reconcile wrote, or an epoch’s folder of a node', 'out')
    .requiredOption('--key <value>', 'as in reconciled.csv; once for each field of the key', repeated)
    .option('--manifest <file>', 'of that epoch (default: manifest.json in the folder)')
    .option('--absent', 'prove absence too, which without tags lets up to four neighbouring keys be guessed')
    .option(
      '--node <config>',
      'under the private profile: this running node buys the tag of a key without a row',
    )
    .option('--oprf-from <receipt>', 'take that tag from an earlier receipt of the key instead')
    .option('--signers <file>', 'the signers.json of another bank; may be repeated', repeated)
    .option('--out <file>', 'where the receipt is written', 'receipt.json')
    .option('--json', 'print what it says as JSON')
    .action(async (folder: string, flags: ReceiptFlags) => issue(folder, flags));
}

/** Options of `concordat receipt`. */
export interface ReceiptFlags {
  readonly key: readonly string[];
  readonly manifest?: string;
  readonly absent?: boolean;
  readonly node?: string;
  readonly oprfFrom?: string;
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
  const manifest = asVerification(manifestFile, () => readManifest(manifestJson, suite));
  const seal = asVerification(sealFile, () => readSeal(sealJson, manifest));
  const signatures = signerFiles.flatMap((file) => readSignatures(manifest, file));
  const result = asVerification(table, readResult(manifest.schema, table));
  const issuer = asVerification(
    folder,
    () => new ReceiptIssuer({ manifest, seal, ...result }, signatures, suite),
  );
  const receipt = await receiptFor(issuer, flags, flags.oprfFrom ? transcriptIn(flags.oprfFrom) : undefined);
  const { json } = describeReceipt(manifest, receipt, suite);
  writeFile(out, jsonText(receipt));
  const shows = {
    present: 'It shows all values of that row, and nothing of other rows.',
    undecided: manifest.oprf
      ? 'It shows no values, and the tag of this key alone.'
      : 'It shows no values; its reader can tell the id of any key in this epoch.',
    absent: manifest.oprf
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
  const { transcript } = asVerification(file, () => readReceipt(json));
  return fromHex(transcript ?? usageError(`--oprf-from: ${file} has no transcript of a tag`));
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
      if (!node)
        usageError(`${error.message}: --node buys one, --oprf-from takes that of an earlier receipt`);

      return receiptFor(issuer, flags, await requestOprfTranscript(node, digest));
    }
    return usageError(
      error.code === 'RECEIPT_KEY_ABSENT' ? `${error.message}: --absent makes it` : `--key: ${error.message}`,
    );
  }
}
