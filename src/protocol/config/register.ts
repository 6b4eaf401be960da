import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import {
  bool,
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  nullable,
  struct,
  text,
  u16,
  varint,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { extended } from '../../crypto/encoding/extended.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type Override, readOverride } from '../../data/outcome/override.js';
import { reasonsOf } from '../../data/schema/schema.js';
import type { Suite } from '../signing/suite.js';
import type { Manifest } from './manifest.js';

/** Why a register of overrides was refused. */
export type OverrideSetError = { readonly code: 'OVERRIDE_SET_INVALID'; readonly reason: string };

/** Names an edition of the register. */
export interface OverrideSetId {
  /** From 1. */
  readonly number: number;
  /** What its banks signed, 32 bytes. */
  readonly digest: Uint8Array;
}

/** An edition of the register of overrides as a seal carries it. It tells nothing of keys or values. */
export interface OverrideSetVersion {
  /** From 1. */
  readonly number: number;
  /** Digest of the edition that it replaces, 32 bytes; of the first, the consortium's id. */
  readonly previous: Uint8Array;
  /** The last epoch in which it can come into force. Once it has, it holds until it is replaced. */
  readonly until: number;
  /** The highest number that an override has had. */
  readonly issued: number;
  /** Numbers of the overrides that stand, ascending; the others up to `issued` were reversed. */
  readonly active: readonly number[];
  /** Salted digest of those overrides, 32 bytes. */
  readonly contents: Uint8Array;
  /** By ascending bank. */
  readonly signatures: readonly {
    /** Its index. */
    readonly bank: number;
    /** Ed25519 over the digest of {@link overrideSetId}, 64 bytes. */
    readonly signature: Uint8Array;
  }[];
}

/** An edition with its overrides, as banks have it. */
export interface OverrideSet {
  /** What seals show of it. */
  readonly version: OverrideSetVersion;
  /** 32 random bytes, without which a seal would be a test of guesses. */
  readonly salt: Uint8Array;
  /** All that stand, by ascending number. */
  readonly overrides: readonly Override[];
}

const MAX_OVERRIDES = 1024;
const MAX_OVERRIDE_SET_BYTES = 1 << 16;
const listOf = <T>(item: Codec<T>, most: number, what: string) =>
  list(item, most, what) as Codec<readonly T[]>;

const terms = {
  number: varint,
  previous: fixed(32, 'previous edition'),
  until: varint,
  issued: varint,
  active: listOf(varint, MAX_OVERRIDES, 'overrides'),
};
const termsCodec = struct<Omit<OverrideSetVersion, 'contents' | 'signatures'>>(terms);
const overridesCodec = listOf(
  extended<Override, 'oprfElement'>(
    'oprfElement',
    fixed(32, 'witness'),
    struct<Omit<Override, 'oprfElement'>>({
      number: varint,
      exists: bool,
      cells: listOf(nullable(text(MAX_OVERRIDE_SET_BYTES, 'cell')), MAX_OVERRIDE_SET_BYTES, 'cells'),
      reason: text(32, 'reason'),
    }),
  ),
  MAX_OVERRIDES,
  'overrides',
);

export const overrideSetIdCodec = struct<OverrideSetId>({
  number: varint,
  digest: fixed(32, 'edition digest'),
});
export const overrideSetVersionCodec = struct<OverrideSetVersion>({
  ...terms,
  contents: fixed(32, 'contents'),
  signatures: listOf(
    struct<OverrideSetVersion['signatures'][number]>({ bank: u16, signature: fixed(64, 'signature') }),
    256,
    'signatures',
  ),
});
const wholeCodec = struct<OverrideSet>({
  version: overrideSetVersionCodec,
  salt: fixed(32, 'salt'),
  overrides: overridesCodec,
});
const bounded = bytes(MAX_OVERRIDE_SET_BYTES, 'register');

/** Strict encoding of a register: at most 1,024 overrides and 64 KiB. */
export const overrideSetCodec: Codec<OverrideSet> = {
  write: (writer, register) => bounded.write(writer, encode(wholeCodec, register)),
  read: (reader) => decode(wholeCodec, bounded.read(reader)),
};

/** The name of an edition in a consortium. Its signatures are not under it. */
export function overrideSetId(consortiumId: Uint8Array, edition: OverrideSetVersion): OverrideSetId {
  return {
    number: edition.number,
    digest: hash('overrides', consortiumId, encode(termsCodec, edition), edition.contents),
  };
}

const contentsOf = (salt: Uint8Array, overrides: readonly Override[]) =>
  hash('overrides', salt, encode(overridesCodec, overrides));

/** k: how many banks must sign an edition. */
export const requiredOverrideSigners = ({ faults, schema }: Manifest): number =>
  Math.max(faults + 1, schema.breaks?.overrideBanks ?? 0);

/** Whether `least` different banks signed it, and it has no other signature. */
export function isCertified(
  manifest: Manifest,
  suite: Suite,
  edition: OverrideSetVersion,
  least = requiredOverrideSigners(manifest),
): boolean {
  const { digest } = overrideSetId(manifest.consortiumId, edition);
  const { signatures } = edition;
  return (
    signatures.length >= least &&
    signatures.every(
      ({ bank, signature }, i) =>
        bank > (signatures[i - 1]?.bank ?? -1) &&
        bank < manifest.size &&
        suite.identity.verify(manifest.banks[bank]!.identity, digest, signature),
    )
  );
}

/** Whether an edition may hold in an epoch: it is the one that was sealed last, or replaces that very one, in time. */
export function mayApply(
  { consortiumId }: Manifest,
  chain: { readonly epoch: number; readonly overrides?: OverrideSetId | undefined },
  edition: OverrideSetVersion,
): boolean {
  const last = chain.overrides ?? { number: 0, digest: consortiumId };
  if (equalBytes(overrideSetId(consortiumId, edition).digest, last.digest)) return true;
  return (
    edition.number === last.number + 1 &&
    equalBytes(edition.previous, last.digest) &&
    chain.epoch <= edition.until
  );
}

/**
 * Checks that a register has the overrides that its edition names, and that they are of this schema; not its signatures.
 * @throws {@link OverrideSetError}, `VALUE_INVALID`, `ENCODING_TOO_LARGE`
 */
export function checkOverrideSet({ schema, oprf: guessing }: Manifest, register: OverrideSet): OverrideSet {
  const { version: edition, salt, overrides } = register;
  encode(overrideSetCodec, register);
  if (!equalBytes(contentsOf(salt, overrides), edition.contents))
    refuse('its overrides are not those that were signed');
  const numbers = overrides.map(({ number }) => number);
  if (
    numbers.join() !== edition.active.join() ||
    numbers.some((n, i) => n <= (numbers[i - 1] ?? 0) || n > edition.issued)
  )
    refuse('its overrides are misnumbered');
  if (overrides.some(({ reason }) => !reasonsOf(schema).includes(reason)))
    refuse(`a reason is none of ${reasonsOf(schema).join(', ')}`);
  if (overrides.some(({ oprfElement: witness }) => !witness !== !guessing))
    refuse('an override has the witness of its key under the private profile, and only there');
  if (
    new Set(overrides.map(({ oprfElement: _, ...plain }) => toHex(readOverride(schema, plain).keyDigest)))
      .size < overrides.length
  )
    refuse('a key has two overrides: reverse the first');
  return register;
}

/** What an edition changes. */
export interface OverrideSetChange {
  /** New overrides, which get the next numbers. */
  readonly add?: readonly Omit<Override, 'number'>[];
  /** Numbers of those that end. */
  readonly reverse?: readonly number[];
  /** See {@link OverrideSetVersion.until}. */
  readonly until: number;
  /** 32 fresh random bytes. */
  readonly salt: Uint8Array;
}

/**
 * The edition after `last`, which is null before the first; nobody has signed it yet.
 * @throws {@link OverrideSetError}, `VALUE_INVALID`, `ENCODING_TOO_LARGE`
 */
export function nextOverrideSet(
  manifest: Manifest,
  last: OverrideSet | null,
  change: OverrideSetChange,
): OverrideSet {
  const { add = [], reverse = [], until, salt } = change;
  const issued = last?.version.issued ?? 0;
  for (const number of reverse)
    if (!last?.version.active.includes(number)) refuse(`override ${number} does not stand`);
  const overrides = [
    ...(last?.overrides ?? []).filter(({ number }) => !reverse.includes(number)),
    ...add.map((each, i) => ({ ...each, number: issued + 1 + i })),
  ];
  const edition = {
    number: (last?.version.number ?? 0) + 1,
    previous: last ? overrideSetId(manifest.consortiumId, last.version).digest : manifest.consortiumId,
    until,
    issued: issued + add.length,
    active: overrides.map(({ number }) => number),
    contents: contentsOf(salt, overrides),
    signatures: [],
  };
  return checkOverrideSet(manifest, { version: edition, salt, overrides });
}

/** What a register adds to the one before it, and what it reverses. */
export function overrideSetChange(last: OverrideSet | null, { version: edition, overrides }: OverrideSet) {
  const add = overrides.filter(({ number }) => number > (last?.version.issued ?? 0));
  const reverse = (last?.version.active ?? []).filter((number) => !edition.active.includes(number));
  return { add, reverse };
}

/**
 * The register with one bank's signature more. It must follow from `last` by reversals and new numbers alone, so that no number
 * comes back or changes its meaning.
 * @param sign Ed25519 with the bank's identity key
 * @throws as {@link nextOverrideSet} does
 */
export function signOverrideSet(
  manifest: Manifest,
  last: OverrideSet | null,
  register: OverrideSet,
  bank: number,
  sign: (digest: Uint8Array) => Uint8Array,
): OverrideSet {
  const { version: edition, salt } = checkOverrideSet(manifest, register);
  const due = nextOverrideSet(manifest, last, {
    ...overrideSetChange(last, register),
    salt,
    until: edition.until,
  }).version;
  const { digest } = overrideSetId(manifest.consortiumId, edition);
  if (!equalBytes(overrideSetId(manifest.consortiumId, due).digest, digest))
    refuse('it does not follow from the edition in force');
  const signatures = [
    ...edition.signatures.filter((each) => each.bank !== bank),
    { bank, signature: sign(digest) },
  ];
  return { ...register, version: { ...edition, signatures: signatures.sort((a, b) => a.bank - b.bank) } };
}

function refuse(reason: string): never {
  throw new ConcordatError<OverrideSetError>(
    { code: 'OVERRIDE_SET_INVALID', reason },
    `register refused: ${reason}`,
  );
}
