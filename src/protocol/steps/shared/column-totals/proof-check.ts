import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { decode } from '../../../../crypto/encoding/encoding.js';
import { ORDER } from '../../../../crypto/groups/babyjubjub.js';
import { figuresOf } from '../../../../crypto/proofs/chunk.js';
import type { Claim, Verifier } from '../../../../crypto/proofs/groth16.js';
import {
  chunkProofs,
  linksTo,
  rowCommitment,
  statisticsProofCodec,
} from '../../../../crypto/proofs/statistics-proof.js';
import { getOrInsert } from '../../../../data/maps.js';
import type { Entry } from '../../../../data/records/entry.js';
import { statisticsFields } from '../../../../data/records/statistics.js';
import { unlessRefused } from '../../../../errors/error.js';
import type { OwnData } from '../../../model/commitment/own-data.js';
import type { ConflictRow } from '../../../model/conflict/conflict-row.js';
import { commitmentIn, type DecodedDraft } from '../../../model/draft/decoded-draft.js';
import { baseEntry } from '../../../model/sketch/numbered-claims.js';
import type { ProofStatus } from '../../../wire/proofs.js';
import {
  areProofsDue,
  type HeldRow,
  namedRow,
  namedRowsDigest,
  numbersOf,
  ownRows,
  proofSubjectOf,
  rowsHeldBy,
} from './rows.js';

/** The values from a bank's own records against which it checks other dealers' proofs under one draft. */
export interface ProofCheckContext {
  readonly decoded: DecodedDraft;
  readonly own: OwnData;
  /** The statistics of the common records, as scalars. */
  readonly common: readonly bigint[];
  /**
   * This bank's version and row commitment for each row in which the conflict table shows that version's
   * digest (see {@link HeldRow.named}).
   */
  readonly named: ReadonlyMap<ConflictRow, { readonly version: number; readonly commitment: Uint8Array }>;
}

/**
 * Builds the context for checking proofs. The time depends only on the size of the conflict table, because
 * the statistics of the common records are the bank's own statistics minus those of its other records.
 */
export function proofCheckContextOf(own: OwnData, decoded: DecodedDraft, self: number): ProofCheckContext {
  const { schema } = own.claims.records;
  const rows = ownRows(own, decoded, self);
  const colliding = own
    .keyed(decoded.newView.sketchKey)
    .colliding.map((entry) => ({ values: numbersOf(schema, entry) }));
  const outsideCommon = figuresOf([...rows, ...colliding], statisticsFields(schema).length);
  return {
    decoded,
    own,
    common: own.statistics('on').values.map((all, i) => (all + ORDER - outsideCommon[i]!) % ORDER),
    named: new Map(
      rows
        .filter(({ named }) => named)
        .map((each) => [each.row, { version: each.version, commitment: rowCommitment(each) }]),
    ),
  };
}

/**
 * The faults that {@link checkProof} finds. An honest dealer has none, but only a bank that holds the records
 * can detect them.
 */
export type ProofFault =
  | 'a malformed proof'
  | 'a proof of too few rows'
  | 'a false row commitment'
  | 'statistics that are not those of its records';

/** A proof that has passed {@link checkProof}. */
interface CheckedProof {
  /** The claims whose pairings the host must still verify. */
  readonly claims: readonly Claim[];
  /** The `namedRowsDigest` of the proof's row commitments. */
  readonly namedRows: Uint8Array;
}

/** Returns whether {@link checkProof} has rejected the proof. */
export const isProofFault = (result: CheckedProof | ProofFault): result is ProofFault =>
  typeof result === 'string';

/**
 * Checks everything in a dealer's proof except the Groth16 pairings. Returns the fault, or the claims (one
 * Groth16 proof per chunk of rows) that the host must still verify. Never throws.
 */
export function checkProof(
  manifest: Manifest,
  { decoded, own, common, named }: ProofCheckContext,
  dealer: number,
  encoded: Uint8Array,
): CheckedProof | ProofFault {
  const subject = proofSubjectOf(manifest, decoded, dealer, own);
  const rows = rowsHeldBy(decoded, dealer);
  const proof = unlessRefused(() =>
    decode(statisticsProofCodec(rows.length, subject.columns.length), encoded),
  );
  const claims = proof && chunkProofs(subject, proof);
  if (!proof || !claims) return 'a malformed proof';
  if (proof.rows.length !== rows.length) return 'a proof of too few rows';
  for (const [i, { row, version }] of rows.entries()) {
    const mine = named.get(row);
    if (mine?.version === version && !equalBytes(mine.commitment, proof.rows[i]!)) {
      return 'a false row commitment';
    }
  }
  if (!linksTo(subject, proof, commitmentIn(decoded, dealer), common)) {
    return 'statistics that are not those of its records';
  }
  return { claims, namedRows: namedRowsDigest(proof.rows.filter((_, i) => rows[i]!.named)) };
}

/**
 * Answers a `verify` request: returns the index of an invalid claim, or null if all are valid. It verifies
 * all claims in one batch. If that fails, it finds the claim by bisection, which at most doubles the number
 * verified.
 * @param secret 32 bytes that the provers do not know
 */
export function findFalseClaim(
  verifier: Verifier,
  claims: readonly Claim[],
  secret: Uint8Array,
): number | null {
  if (verifier.verifyBatch(claims, secret)) return null;
  let from = 0;
  let to = claims.length;
  while (to - from > 1) {
    const middle = (from + to) >> 1;
    if (verifier.verifyBatch(claims.slice(from, middle), secret)) from = middle;
    else to = middle;
  }
  return from;
}

/**
 * Returns the status of each input's proof. It checks the row commitments that each dealer signed (see
 * `namedRowsDigest`) against the records opened after the decision. It uses only agreed and opened data, so
 * every executor gets the same result.
 * @param signed returns the digest in a dealer's agreed header, or undefined if its slices were not agreed
 */
export function proofStatuses(
  manifest: Manifest,
  decoded: DecodedDraft,
  versions: ReadonlyMap<ConflictRow, readonly (Entry | null)[]>,
  signed: (dealer: number) => Uint8Array | undefined,
): ProofStatus[] {
  const due = areProofsDue(manifest, decoded);
  const commitments = new Map<Entry, Uint8Array>();
  const commitmentOf = (entry: Entry): Uint8Array =>
    getOrInsert(commitments, entry, () => rowCommitment(namedRow(manifest.schema, decoded, entry)));
  const baseEntries = new Map(
    [...decoded.baseRows].map(([row, held]) => [row, baseEntry(manifest.schema, held)]),
  );
  const recordOf = ({ row, version }: HeldRow): Entry | null | undefined =>
    version === row.baseVersion ? baseEntries.get(row) : versions.get(row)?.[version - 1];
  const stateOf = (signedDigest: Uint8Array | undefined, named: readonly HeldRow[]): ProofStatus['state'] => {
    if (!due) return 'not-asked';
    if (!signedDigest) return 'unproven';
    const entries = named.flatMap((held) => recordOf(held) ?? []);
    if (entries.length < named.length) return 'unopened-rows';
    // A Byzantine bank's record may contain a number that is too large for a row commitment.
    const digest = unlessRefused(() => namedRowsDigest(entries.map(commitmentOf)));
    return digest && equalBytes(digest, signedDigest) ? 'proven' : 'false-rows';
  };
  return decoded.draft.header.inputs.map((bank) => {
    const rows = rowsHeldBy(decoded, bank);
    const named = rows.filter((each) => each.named);
    return {
      bank,
      state: stateOf(signed(bank), named),
      rows: rows.length,
      unchecked: rows.length - named.length,
    };
  });
}
