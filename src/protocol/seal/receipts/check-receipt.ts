import { loadBls } from '../../../crypto/bls/bls-load.js';
import { compareBytes, equalBytes, equalOrAbsent, fromHex, toHex } from '../../../crypto/encoding/bytes.js';
import { leafHash, verifyInclusion } from '../../../crypto/merkle/merkle.js';
import { tagOf } from '../../../crypto/oprf/voprf.js';
import {
  classContent,
  LEAF,
  leafCommitment,
  readEntry,
  readHead,
  rowContent,
  rowDigest,
  type TreeEntry,
} from '../../../data/outcome/result-tree.js';
import type { Schema } from '../../../data/schema/schema.js';
import { keyIdUnder } from '../../../data/sketch/sketch-key.js';
import type { Manifest } from '../../config/manifest.js';
import { defaultSuite } from '../../signing/default-suite.js';
import type { Suite } from '../../signing/suite.js';
import { readManifest } from '../documents.js';
import { decodeCose, isRootSigned, type SealedRoot } from './cose.js';
import {
  digestOfKey,
  expectNormalKey,
  parseCanonicalValue,
  provenOprfOutput,
  type ReceiptDocument,
  readReceipt,
  receiptError,
} from './receipt.js';

/** What a checked receipt says. */
export interface VerifiedReceipt
  extends Pick<ReceiptDocument, 'consortiumId' | 'epoch' | 'resultRoot' | 'key' | 'claim'> {
  /** Whether the manifest is that of a rehearsal: whoever ran it can make any receipt. */
  readonly dryRun: boolean;
  /** Names of the banks that signed the root, more than f. */
  readonly signers: readonly string[];
  /** Names of the fields of a present row that have no decided value. */
  readonly undecidedFields: readonly string[];
  /** Of an absent key: how many keys overrides made absent in that epoch, if any. It may be one of them. */
  readonly absentByOverride?: number;
}

/**
 * Checks a receipt offline. Guarantees, with at most f liars: the sealed result of that epoch says this of this key. Not that
 * the epoch is the latest, nor that the key is the one you asked about: compare both. An undecided key is known by 64 bits only.
 *
 * @param document parsed JSON of any shape
 * @throws `ReceiptError`; `MerkleError` for a path that does not lead to the root; `ValueError` for a value that is none;
 * `OprfProtocolError` or an encoding error for a transcript that proves nothing
 */
export function checkReceipt(manifest: Manifest, document: unknown, suite: Suite): VerifiedReceipt {
  const receipt = readReceipt(document);
  const { consortiumId, epoch, resultRoot, key, claim } = receipt;
  if (consortiumId !== toHex(manifest.consortiumId))
    receiptError('RECEIPT_WRONG_CONSORTIUM', 'the receipt belongs to another manifest');
  const sealed = { manifest, epoch, root: fromHex(resultRoot) };
  const signed = new Map<number, Uint8Array>();
  const entries = receipt.leaves.map((leaf) => provenEntry(sealed, leaf, signed, suite));
  if (!provesClaim(manifest.schema, receipt, leafNameOf(manifest, receipt), entries))
    receiptError('RECEIPT_NOT_PROVEN', 'the leaves of the receipt do not show what it says');
  const names = manifest.schema.fields.map(({ name }) => name);
  const undecidedFields =
    claim.state === 'present' ? names.filter((name) => !Object.hasOwn(claim.row, name)) : [];
  const signers = [...signed.keys()].map((bank) => manifest.banks[bank]!.id);
  const absentByOverride = claim.state === 'absent' ? readHead(entries[0]!).absent : 0;
  return {
    dryRun: manifest.dryRun,
    consortiumId,
    epoch,
    resultRoot,
    key,
    claim,
    undecidedFields,
    signers,
    ...(absentByOverride > 0 && { absentByOverride }),
  };
}

/**
 * Checks the document of a receipt against that of a manifest, both parsed JSON of any shape. {@link checkReceipt}
 * says what that guarantees.
 * @throws a `ConcordatError`, for a manifest or a receipt that does not hold
 */
export async function verifyReceipt(manifest: unknown, receipt: unknown): Promise<VerifiedReceipt> {
  const suite = defaultSuite(await loadBls());
  return checkReceipt(readManifest(manifest, suite), receipt, suite);
}

/** @param signed signatures that were found to hold, by bank: all leaves have the same */
function provenEntry(
  sealed: SealedRoot,
  leaf: ReceiptDocument['leaves'][number],
  signed: Map<number, Uint8Array>,
  suite: Suite,
): TreeEntry {
  const bytes = fromHex(leaf.entry);
  const entry = readEntry(bytes);
  const banks = new Set<number>();
  for (const text of leaf.receipts) {
    const cose = decodeCose(sealed, fromHex(text));
    if (!cose || cose.index !== entry.index || cose.size !== entry.size)
      receiptError('RECEIPT_MALFORMED', 'a COSE Receipt is not one of this consortium, epoch and entry');
    verifyInclusion({ ...cose, leaf: leafHash(bytes), root: sealed.root });
    const isKnown = equalOrAbsent(signed.get(cose.bank) ?? null, cose.signature);
    if (banks.has(cose.bank) || !(isKnown || isRootSigned(sealed, cose, suite)))
      receiptError(
        'RECEIPT_NOT_SIGNED',
        `the signature of ${sealed.manifest.banks[cose.bank]!.id} is false or repeated`,
      );
    signed.set(cose.bank, cose.signature);
    banks.add(cose.bank);
  }
  const { faults } = sealed.manifest;
  if (banks.size <= faults)
    receiptError('RECEIPT_NOT_SIGNED', `it has ${banks.size} of the ${faults + 1} signatures that it needs`);
  return entry;
}

/**
 * What the key goes by in the tree. A witness will do for a row, since rows stand under true tags. For nothing else: a made-up one
 * gives a tag that falls into a gap, or one that a liar had in its book and that is undecided.
 */
function leafNameOf(manifest: Manifest, { key, claim, witness, transcript }: ReceiptDocument): Uint8Array {
  const digest = digestOfKey(manifest.schema, key);
  const isRow = claim.state === 'present';
  if (!manifest.oprf) {
    if (!witness && !transcript) return digest;
  } else if (isRow && witness && !transcript) return tagOf(digest, fromHex(witness));
  else if (!isRow && transcript && !witness) return provenOprfOutput(manifest, digest, fromHex(transcript));
  return receiptError(
    'RECEIPT_NOT_PROVEN',
    'under the private profile, and only there, a row has a witness and any other key a transcript',
  );
}

function provesClaim(
  schema: Schema,
  { key, claim, salt }: ReceiptDocument,
  digest: Uint8Array,
  entries: readonly TreeEntry[],
): boolean {
  const opens = (
    [entry, ...more]: readonly TreeEntry[],
    kind: number,
    name: Uint8Array,
    content: Uint8Array,
  ): boolean =>
    salt !== null &&
    more.length === 0 &&
    entry?.kind === kind &&
    compareName(entry, name) === 0 &&
    equalBytes(entry.commitment, leafCommitment(fromHex(salt), content));
  if (claim.state === 'present') {
    const cells = new Map(Object.entries(claim.row));
    const values = schema.fields.map((field) => {
      const text = cells.get(field.name);
      cells.delete(field.name);
      return typeof text === 'string' ? parseCanonicalValue(field, text) : text;
    });
    return (
      cells.size === 0 &&
      opens(entries, LEAF.row, digest, rowContent(rowDigest(schema, values), claim.override))
    );
  }
  const [head, ...rest] = entries;
  if (head?.kind !== LEAF.head) return false;
  const { idKey, rows } = readHead(head);
  const id = keyIdUnder(idKey, digest);
  if (claim.state === 'undecided')
    return opens(rest, LEAF.undecided, id, classContent(claim.class === 'unvouched'));
  expectNormalKey(schema, key);
  /** Takes the neighbours off `rest`: whether no leaf is between them, in the part of the tree from `first` to before `end`. */
  const isGap = (kind: number, name: Uint8Array, first: number, end: number): boolean => {
    const below = rest[0]?.kind === kind && compareName(rest[0], name) < 0 ? rest.shift()!.index : first - 1;
    const above = rest[0]?.kind === kind && compareName(rest[0], name) > 0 ? rest.shift()!.index : end;
    return above === below + 1;
  };
  return (
    salt === null &&
    isGap(LEAF.row, digest, 1, 1 + rows) &&
    isGap(LEAF.undecided, id, 1 + rows, head.size - 1) &&
    rest.length === 0
  );
}

const compareName = (entry: TreeEntry, name: Uint8Array): number =>
  compareBytes(entry.name.subarray(0, name.length), name);
