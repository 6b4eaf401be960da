import { bitmapCodec } from '../../crypto/encoding/bitmap.js';
import { concatBytes, equalBytes, joinBytes, utf8 } from '../../crypto/encoding/bytes.js';
import {
  bytes,
  type Codec,
  encode,
  fixed,
  list,
  struct,
  u16,
  varint,
} from '../../crypto/encoding/encoding.js';
import { extended } from '../../crypto/encoding/extended.js';
import { scalar } from '../../crypto/groups/group-codec.js';
import { hash } from '../../crypto/hashes/hash.js';
import { MAX_VALUES } from '../../crypto/sharing/pedersen.js';
import type { TableRule } from '../../data/conflict/conflict.js';
import type { ClassRule } from '../../data/conflict/key-class.js';
import type { Entry } from '../../data/records/dataset.js';
import { mayAbstain } from '../../data/schema/field.js';
import type { ChainState } from '../config/chain.js';
import { MAX_BANKS, type Manifest } from '../config/manifest.js';
import { type OverrideSetVersion, overrideSetVersionCodec } from '../config/register.js';
import { type Slot, shortSlotCodec } from '../signing/slot.js';
import type { Statement } from '../signing/statement.js';
import { type SignedCommitment, signedCommitmentCodec } from './commitment.js';
import { type AgreedSlices, agreedCodec } from './value.js';

/**
 * The part of a draft that is hashed into the agreed value. It covers the commitments and the conflict table
 * by digest. The seal contains it, so that anyone can recompute the value and read the epoch's schedule
 * offline.
 */
export interface DraftHeader {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot in which the draft was first proposed. */
  readonly slot: Slot;
  /** The hash that links to the previous epoch. */
  readonly parent: Uint8Array;
  /** The order of leaders in this epoch, as bank indices. */
  readonly schedule: readonly number[];
  /**
   * The public VRF proof of the leader's new-view message. It seeds the next epoch, and reveals nothing about
   * the sketch key.
   */
  readonly vrfProof: Uint8Array;
  /** The common set: the banks whose data is an input of the epoch, ascending. */
  readonly inputs: readonly number[];
  /**
   * The inputs that joined by an inclusion request, ascending. The other inputs check their columns against
   * those requests, so they need not attest.
   */
  readonly includedByRequest: readonly number[];
  /**
   * The salted Merkle root over the digests of the common records, those that all inputs hold alike, in
   * key-digest order.
   */
  readonly commonRoot: Uint8Array;
  /** The number of common records. */
  readonly commonRecords: number;
  /** The salted digest of the encoded conflict table. */
  readonly table: Uint8Array;
  /** The digest of the inputs' signed commitments. */
  readonly commitments: Uint8Array;
  /** The salted digest of the draft's `symbols`, which are empty unless the draft is partial. */
  readonly symbols: Uint8Array;
  /** The version of the override set that applies in this epoch, if any. */
  readonly overrides?: OverrideSetVersion;
}

/**
 * A leader's draft proposal: the banks that are inputs, and how their datasets differ. Together with
 * attestations it becomes a proposal.
 */
export interface DraftProposal {
  /** The part that is hashed into the agreed value. */
  readonly header: DraftHeader;
  /**
   * The second VRF proof of the leader's new-view message. The sketch key, the salts of the header's digests
   * and the salt of the result root derive from it. It is kept out of the seal, because it would let
   * outsiders test guesses of records.
   */
  readonly saltProof: Uint8Array;
  /** The signed commitments of the inputs, in the order of `header.inputs`. */
  readonly commitments: readonly SignedCommitment[];
  /**
   * The encoded conflict table. In a `draft` message it may be abridged for the receiver, who must restore
   * it.
   */
  readonly table: Uint8Array;
  /**
   * The first symbols of the sketch of the common records if the draft is partial, and otherwise empty. A
   * bank that was left out estimates its difference from them.
   */
  readonly symbols: Uint8Array;
}

/** The codec of statistics as scalars, with the blinding factor last. */
export const scalarsCodec = list(scalar, MAX_VALUES + 1, 'statistics') as Codec<readonly bigint[]>;

/** The most bytes of symbols of one sketch in one message. */
export const MAX_SKETCH_BYTES = 1 << 26;
/** The most bytes of a conflict table, whatever the manifest's limit on rows. */
export const MAX_TABLE_BYTES = 1 << 25;

/**
 * The most rows of any conflict table. A decoded row takes about 500 bytes, and a Byzantine leader can send a
 * table of made-up rows.
 */
export const MAX_TABLE_ROWS = 1 << 19;

/**
 * Returns the most keys on which an input may differ from the leader. It is `maxDifferences`, or less if f
 * Byzantine banks with that many could fill the longest table and leave no room for honest banks.
 */
export function differenceLimit({ faults, parameters }: Pick<Manifest, 'faults' | 'parameters'>): number {
  return Math.min(parameters.maxDifferences, Math.floor(MAX_TABLE_ROWS / (faults + 2)));
}

/**
 * Returns the most rows of a conflict table: {@link differenceLimit} each for the leader, for f Byzantine
 * banks, and for all honest banks together. A leader whose table would be longer leaves out the banks that
 * differ most.
 */
export function maxTableRows(manifest: Pick<Manifest, 'faults' | 'parameters'>): number {
  return (manifest.faults + 2) * differenceLimit(manifest);
}

export function draftHeaderCodec(banks: number): Codec<DraftHeader> {
  const plain = struct<Omit<DraftHeader, 'overrides'>>({
    epoch: varint,
    slot: shortSlotCodec,
    parent: fixed(32, 'parent'),
    schedule: list(u16, MAX_BANKS, 'schedule') as Codec<readonly number[]>,
    vrfProof: fixed(80, 'opening'),
    inputs: bitmapCodec(banks) as Codec<readonly number[]>,
    includedByRequest: bitmapCodec(banks) as Codec<readonly number[]>,
    commonRoot: fixed(32, 'common root'),
    commonRecords: varint,
    table: fixed(32, 'table digest'),
    commitments: fixed(32, 'commitments digest'),
    symbols: fixed(32, 'symbols digest'),
  });
  return extended<DraftHeader, 'overrides'>('overrides', overrideSetVersionCodec, plain);
}

export function draftCodec(banks: number): Codec<DraftProposal> {
  return struct<DraftProposal>({
    header: draftHeaderCodec(banks),
    saltProof: fixed(80, 'salt proof'),
    commitments: commitmentsCodec as Codec<readonly SignedCommitment[]>,
    table: bytes(MAX_TABLE_BYTES, 'conflict table'),
    symbols: bytes(MAX_SKETCH_BYTES, 'symbols'),
  });
}

/** The preimage of a value: the draft, and the agreed slices that were dealt under it. */
export interface ProposalContents {
  /** The draft with its commitments and its conflict table. */
  readonly draft: DraftProposal;
  /** The agreed slices and summed statistics. Both lists are empty if nothing was dealt. */
  readonly agreed: AgreedSlices;
}

export function contentsCodec(banks: number): Codec<ProposalContents> {
  return struct<ProposalContents>({ draft: draftCodec(banks), agreed: agreedCodec });
}

const commitmentsCodec = list(signedCommitmentCodec, MAX_BANKS, 'commitments');

/** Returns the digest of the signed commitments for a draft header. */
export function commitmentsDigest(commitments: readonly SignedCommitment[]): Uint8Array {
  return hash('draft', concatBytes(Uint8Array.of(1), encode(commitmentsCodec, [...commitments])));
}

/** Derives the salt of a header's digests over records, 32 bytes. */
export function draftSalt(saltProof: Uint8Array): Uint8Array {
  return hash('draft-salt', saltProof);
}

/**
 * Derives the salt of the result root, 32 bytes. It is a separate salt, so that showing somebody a result
 * reveals nothing of the draft.
 */
export function resultSalt(saltProof: Uint8Array): Uint8Array {
  return hash('draft-salt', saltProof, utf8('result'));
}

/**
 * Derives the salt of the result root under the `private` profile. Leaves commit to plain values, so the salt
 * must depend on the OPRF outputs of all records in the result. Otherwise a bank with the draft, and with the
 * keys' OPRF outputs from earlier epochs, could test values against the root.
 */
export function oprfResultSalt(
  saltProof: Uint8Array,
  common: readonly Entry[],
  versions: Iterable<readonly (Entry | null)[]>,
): Uint8Array {
  const digests = [...common, ...[...versions].flat()].flatMap((entry) => (entry ? [entry.digest] : []));
  return hash('draft-salt', saltProof, utf8('result'), joinBytes(digests));
}

/** Returns the digest of the encoded conflict table for a draft header. */
export function tableDigest(salt: Uint8Array, table: Uint8Array): Uint8Array {
  return hash('draft', salt, concatBytes(Uint8Array.of(2), table));
}

/** Returns the digest of the common records' symbols for a draft header. */
export function symbolsDigest(salt: Uint8Array, symbols: Uint8Array): Uint8Array {
  return hash('draft', salt, concatBytes(Uint8Array.of(3), symbols));
}

/**
 * Salts the Merkle root of the common records for a draft header. Without the salt, somebody who knows all
 * but a few records could test guesses of the rest.
 */
export function saltedRoot(salt: Uint8Array, root: Uint8Array): Uint8Array {
  return hash('draft', salt, concatBytes(Uint8Array.of(4), root));
}

/**
 * Returns the digest that identifies a draft, 32 bytes. The agreed value also covers the slices: see {@link
 * agreedValue}.
 */
export function draftDigest(header: DraftHeader): Uint8Array {
  return hash(
    'draft',
    concatBytes(Uint8Array.of(0), encode(draftHeaderCodec(header.schedule.length), header)),
  );
}

/**
 * Whether a draft is partial: it leaves out a bank and has fewer than q + f inputs. With so few, f Byzantine
 * inputs could keep an honest dealer's slices from being agreed, and with 2f + 1 they break the bound that
 * reconciliation rests on. The banks that a partial draft leaves out are therefore asked first.
 */
export function isPartial(manifest: Manifest, inputs: readonly number[]): boolean {
  return inputs.length < Math.min(manifest.size, manifest.quorum + manifest.faults);
}

/** Returns the inputs whose attestations together certify a draft: all but those included by request. */
export function electorateOf({
  inputs,
  includedByRequest: included,
}: Pick<DraftHeader, 'inputs' | 'includedByRequest'>): readonly number[] {
  return inputs.filter((bank) => !included.includes(bank));
}

/** Whether a draft's commitments, conflict table and symbols match the digests in its header. */
export function matchesHeader(draft: DraftProposal): boolean {
  const { header, commitments, table } = draft;
  const salt = draftSalt(draft.saltProof);
  return (
    commitments.length === header.inputs.length &&
    commitments.every((commitment, i) => commitment.bank === header.inputs[i]) &&
    equalBytes(tableDigest(salt, table), header.table) &&
    equalBytes(commitmentsDigest(commitments), header.commitments) &&
    equalBytes(symbolsDigest(salt, draft.symbols), header.symbols)
  );
}

/**
 * Returns the statement that a leader signs to propose in a slot.
 * @param subject the digest of a fresh draft, or the value if the draft was attested or prepared before
 */
export function proposalStatement(epoch: number, slot: Slot, subject: Uint8Array): Statement {
  return { type: 'proposal', epoch, slot, body: subject };
}

/**
 * Returns the rule that decides which rows of a draft's conflict table are closed, and so which digests the
 * table shows.
 */
export function tableRule(
  manifest: Manifest,
  { disclosureDebt: owed }: Pick<ChainState, 'disclosureDebt'>,
  { inputs }: Pick<DraftHeader, 'inputs'>,
): TableRule & Required<Pick<TableRule, 'disclosure'>> {
  const { faults, profile } = manifest;
  const disclosure = {
    minHolders: profile === 'private' ? 2 * faults + 1 : faults + 1,
    rateLimit: manifest.disclosureRateLimit,
    owed: inputs.map((bank) => owed[bank]!),
  };
  return { ...classRule(manifest), disclosure };
}

/** Returns the rule that classifies the keys of this consortium's conflict tables. */
export function classRule(manifest: Manifest): ClassRule {
  const { faults, schema } = manifest;
  return { faults, absence: schema.absence, abstains: mayAbstain(schema) };
}
