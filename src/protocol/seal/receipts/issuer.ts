import { compareBytes, equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../../crypto/encoding/error.js';
import { MerkleTree } from '../../../crypto/merkle/merkle.js';
import { keyDigestOrOprfOutput } from '../../../data/oprf/wire-record.js';
import type { OutcomeRow } from '../../../data/outcome/outcome.js';
import { ResultLeaves, rowDigest, type TreeOpening } from '../../../data/outcome/result-tree.js';
import { keyDigest } from '../../../data/records/record.js';
import { formatValue, type Value } from '../../../data/schema/value.js';
import { keyIdUnder } from '../../../data/sketch/sketch-key.js';
import type { Manifest } from '../../config/manifest.js';
import type { Suite } from '../../signing/suite.js';
import type { Seal } from '../seal.js';
import { provenOprfOutput } from './check-receipt.js';
import { encodeCose, isRootSigned, type RootSignature, type SealedRoot } from './cose.js';
import {
  digestOfKey,
  expectNormalKey,
  type ReceiptClaim,
  type ReceiptDocument,
  type ReceiptError,
  receiptError,
} from './receipt.js';

/** A sealed result with everything needed to issue receipts for it. */
export interface SealedResult {
  /** The manifest under which the result was sealed. */
  readonly manifest: Manifest;
  /** The seal, which is not verified here. */
  readonly seal: Seal;
  /** All rows, in any order. */
  readonly rows: readonly Pick<OutcomeRow, 'values' | 'oprfElement'>[];
  /** The data that rebuilds the Merkle tree from the rows: the `tree` member of the epoch's outcome. */
  readonly tree: TreeOpening;
}

/**
 * Rebuilds the Merkle tree of a result.
 * @throws `RESULT_NOT_SEALED` if its root is not the seal's; `ValueError`
 */
export function sealedTree({ manifest: { schema }, seal, rows: given, tree }: SealedResult) {
  const rows = given
    .map(({ values, oprfElement }) => {
      const plain = keyDigest(schema, values as Value[]);
      return {
        values,
        oprfElement,
        plain,
        keyDigest: keyDigestOrOprfOutput(plain, oprfElement),
        digest: rowDigest(schema, values),
      };
    })
    .sort((a, b) => compareBytes(a.keyDigest, b.keyDigest));
  const leaves = new ResultLeaves(tree, rows);
  const merkle = new MerkleTree(leaves.hashes());
  if (!equalBytes(merkle.root, seal.root))
    receiptError(
      'RESULT_NOT_SEALED',
      `these rows and their tree are not the result of epoch ${seal.header.epoch}`,
    );
  return { rows, leaves, merkle };
}

/**
 * Finds a name in a sorted list by binary search. Returns its index or, if it is missing, the indices of its
 * neighbours.
 */
function search<T>(list: readonly T[], nameOf: (item: T) => Uint8Array, name: Uint8Array): number | number[] {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const order = compareBytes(nameOf(list[middle]!), name);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle;
  }
  return [low - 1, low].filter((index) => index >= 0 && index < list.length);
}

/**
 * Issues the receipts for one sealed result. It needs no secret key, and no other bank learns which receipts
 * were issued.
 */
export class ReceiptIssuer {
  readonly #sealed: SealedRoot;
  readonly #opening: TreeOpening;
  readonly #tree: ReturnType<typeof sealedTree>;
  readonly #signatures: RootSignature[] = [];
  #byPlainKey: ReturnType<typeof sealedTree>['rows'] | undefined;

  /**
   * Rebuilds the result's tree, which hashes every row once.
   * @param signatures root signatures, of which the first f + 1 valid ones of distinct banks are used
   * @throws {@link ReceiptError} `RECEIPT_NOT_SIGNED` or `RESULT_NOT_SEALED`; `ValueError`
   */
  constructor(result: SealedResult, signatures: readonly RootSignature[], suite: Suite) {
    const { manifest, seal } = result;
    this.#sealed = { manifest, epoch: seal.header.epoch, root: seal.root };
    const taken = this.#signatures;
    for (const each of signatures)
      if (
        taken.length <= manifest.faults &&
        taken.every(({ bank }) => bank !== each.bank) &&
        isRootSigned(this.#sealed, each, suite)
      )
        taken.push(each);
    if (taken.length <= manifest.faults)
      receiptError(
        'RECEIPT_NOT_SIGNED',
        `the root has ${taken.length} of the ${manifest.faults + 1} signatures that a receipt needs`,
      );
    this.#opening = result.tree;
    this.#tree = sealedTree(result);
  }

  /**
   * Returns a receipt that proves what the result says about a key.
   * @param key the text of each key field, as `formatValue` writes it
   * @param options `absence` permits a proof that the key is absent. That proof reveals the digests of up to
   * two other keys and the ids of up to two undecided ones, so a reader can test guesses of those keys. It
   * reveals none of their values. Under the `private` profile it reveals OPRF outputs instead. There, a key
   * without a row also needs `transcript`, the proof of its OPRF output; the error gives the `digest` to
   * request it for.
   * @throws {@link ReceiptError} `RECEIPT_KEY_ABSENT`, `RECEIPT_NEEDS_TRANSCRIPT` or `RECEIPT_NOT_PROVEN`;
   * `OprfProtocolError`; `ValueError`
   */
  receipt(
    key: readonly string[],
    options: { readonly absence?: boolean; readonly transcript?: Uint8Array | undefined } = {},
  ): ReceiptDocument {
    const { manifest } = this.#sealed;
    const { absence = false, transcript } = options;
    const digest = digestOfKey(manifest.schema, key);
    if (!manifest.oprf) return this.#receiptFor(key, digest, absence);
    this.#byPlainKey ??= this.#tree.rows.toSorted((a, b) => compareBytes(a.plain, b.plain));
    const index = search(this.#byPlainKey, ({ plain }) => plain, digest);
    const row = typeof index === 'number' ? this.#byPlainKey[index] : undefined;
    if (row?.oprfElement)
      return { ...this.#receiptFor(key, row.keyDigest, absence), witness: toHex(row.oprfElement) };
    if (!transcript) {
      const reason = 'the key has no row, so its receipt needs a transcript of its OPRF output from a quorum';
      throw new ConcordatError<ReceiptError>({ code: 'RECEIPT_NEEDS_TRANSCRIPT', reason, digest }, reason);
    }
    return {
      ...this.#receiptFor(key, provenOprfOutput(manifest, digest, transcript), absence),
      transcript: toHex(transcript),
    };
  }

  /** @param digest the key's name in the tree: its digest, or under the `private` profile its OPRF output */
  #receiptFor(key: readonly string[], digest: Uint8Array, absence: boolean): ReceiptDocument {
    const { schema, oprf } = this.#sealed.manifest;
    const { rows } = this.#tree;
    const { undecided, idKey } = this.#opening;
    const row = search(rows, (each) => each.keyDigest, digest);
    if (typeof row === 'number') {
      const cells = schema.fields.flatMap((field, f) => {
        const value = rows[row]!.values[f];
        return value === undefined ? [] : [[field.name, value === null ? null : formatValue(field, value)]];
      });
      const override = this.#tree.leaves.overrides.get(row);
      return this.#document(
        key,
        { state: 'present', row: Object.fromEntries(cells), ...(override && { override }) },
        [1 + row],
      );
    }
    const open = search(undecided, ({ id }) => id, keyIdUnder(idKey, digest));
    const first = 1 + rows.length;
    if (typeof open === 'number')
      return this.#document(
        key,
        { state: 'undecided', class: undecided[open]!.unvouched ? 'unvouched' : 'disputed' },
        [0, first + open],
      );
    expectNormalKey(schema, key);
    if (!absence)
      receiptError(
        'RECEIPT_KEY_ABSENT',
        `the key is absent, and a proof of that ${oprf ? 'was not asked for' : 'lets up to four neighbouring keys be guessed'}`,
      );
    return this.#document(key, { state: 'absent' }, [
      0,
      ...row.map((i) => 1 + i),
      ...open.map((i) => first + i),
    ]);
  }

  #document(key: readonly string[], claim: ReceiptClaim, indices: readonly number[]): ReceiptDocument {
    const { manifest, epoch, root } = this.#sealed;
    const { leaves, merkle } = this.#tree;
    return {
      format: 'concordat-receipt',
      version: 1,
      consortiumId: toHex(manifest.consortiumId),
      epoch,
      resultRoot: toHex(root),
      key,
      claim,
      salt: claim.state === 'absent' ? null : toHex(leaves.salt(indices.at(-1)!)),
      leaves: indices.map((index) => {
        const inclusion = { size: leaves.size, index, proof: merkle.proof(index) };
        const receipts = this.#signatures.map((each) =>
          toHex(encodeCose(this.#sealed, { ...each, ...inclusion })),
        );
        return { entry: toHex(leaves.entry(index)), receipts };
      }),
    };
  }
}
