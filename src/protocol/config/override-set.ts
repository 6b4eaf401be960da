/**
 * The override set: the manual decisions on breaks that the banks have approved. It changes in numbered
 * versions, each of which names its predecessor and needs the signatures of more than f banks. This is our
 * own construction.
 */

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
  withOptionalMember,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type Override, readOverride } from '../../data/outcome/override.js';
import { reasonsOf } from '../../data/schema/schema.js';
import type { Suite } from '../signing/suite.js';
import type { Manifest } from './manifest.js';

/** The error for an invalid override set. */
export type OverrideSetError = { readonly code: 'OVERRIDE_SET_INVALID'; readonly reason: string };

/** Identifies one version of the override set. */
export interface OverrideSetId {
  /** The version number, from 1. */
  readonly number: number;
  /** The digest that the banks signed, 32 bytes. */
  readonly digest: Uint8Array;
}

/** A version of the override set as it appears in a seal. It reveals no keys or values. */
export interface OverrideSetVersion {
  /** The version number, from 1. */
  readonly number: number;
  /** The digest of the version that it replaces, 32 bytes; the consortium's id for the first version. */
  readonly previous: Uint8Array;
  /**
   * The last epoch in which this version can first take effect. Once it has, it applies until it is replaced.
   */
  readonly until: number;
  /** The highest number given to an override so far. Overrides are numbered from 1. */
  readonly issued: number;
  /** The numbers of the active overrides, ascending. The others up to `issued` were reversed. */
  readonly active: readonly number[];
  /** The salted digest of the active overrides, 32 bytes. */
  readonly contents: Uint8Array;
  /** The approvals, by ascending bank index. */
  readonly signatures: readonly {
    /** The index of the signer. */
    readonly bank: number;
    /** The Ed25519 signature over the digest that identifies this version, 64 bytes. */
    readonly signature: Uint8Array;
  }[];
}

/**
 * One version of a consortium's overrides: values for disputed keys on which f + 1 or more banks have agreed outside
 * the protocol. Seals show only `version`. The rest is as confidential as the records.
 *
 * @category Overrides
 * @stable
 */
export interface OverrideSet {
  /** The public part, which appears in seals. */
  readonly version: OverrideSetVersion;
  /** A random salt of 32 bytes. Without it, anybody with a seal could test guesses of the overrides. */
  readonly salt: Uint8Array;
  /** All active overrides, by ascending number. */
  readonly overrides: readonly Override[];
}

const MAX_OVERRIDES = 1024;
const MAX_OVERRIDE_SET_BYTES = 1 << 16;

const terms = {
  number: varint,
  previous: fixed(32, 'previous version'),
  until: varint,
  issued: varint,
  active: list(varint, MAX_OVERRIDES, 'overrides'),
};
const termsCodec = struct<Omit<OverrideSetVersion, 'contents' | 'signatures'>>(terms);
const overridesCodec = list(
  withOptionalMember<Override, 'oprfElement'>(
    'oprfElement',
    fixed(32, 'OPRF element'),
    struct<Omit<Override, 'oprfElement'>>({
      number: varint,
      exists: bool,
      cells: list(nullable(text(MAX_OVERRIDE_SET_BYTES, 'cell')), MAX_OVERRIDE_SET_BYTES, 'cells'),
      reason: text(32, 'reason'),
    }),
  ),
  MAX_OVERRIDES,
  'overrides',
);

export const overrideSetIdCodec = struct<OverrideSetId>({
  number: varint,
  digest: fixed(32, 'version digest'),
});
export const overrideSetVersionCodec = struct<OverrideSetVersion>({
  ...terms,
  contents: fixed(32, 'contents'),
  signatures: list(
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
const bounded = bytes(MAX_OVERRIDE_SET_BYTES, 'override set');

/** The strict codec of an override set: at most 1,024 overrides and 64 KiB. */
export const overrideSetCodec: Codec<OverrideSet> = {
  write: (writer, overrideSet) => bounded.write(writer, encode(wholeCodec, overrideSet)),
  read: (reader) => decode(wholeCodec, bounded.read(reader)),
};

/** Returns the id of a version within a consortium. It does not depend on the signatures. */
export function overrideSetId(consortiumId: Uint8Array, version: OverrideSetVersion): OverrideSetId {
  return {
    number: version.number,
    digest: hash('overrides', consortiumId, encode(termsCodec, version), version.contents),
  };
}

const contentsOf = (salt: Uint8Array, overrides: readonly Override[]) =>
  hash('overrides', salt, encode(overridesCodec, overrides));

/** Returns the number of banks that must sign a version. */
export const requiredOverrideSigners = ({ faults, schema }: Manifest): number =>
  Math.max(faults + 1, schema.breaks?.overrideBanks ?? 0);

/** Whether at least `least` different banks signed a version, and all of its signatures are valid. */
export function isCertified(
  manifest: Manifest,
  suite: Pick<Suite, 'identity'>,
  version: OverrideSetVersion,
  least = requiredOverrideSigners(manifest),
): boolean {
  const { digest } = overrideSetId(manifest.consortiumId, version);
  const { signatures } = version;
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

/**
 * Whether a version may apply in an epoch: it is the last sealed one, or it directly replaces that one and
 * has not expired.
 */
export function mayApply(
  { consortiumId }: Manifest,
  chain: { readonly epoch: number; readonly overrides?: OverrideSetId | undefined },
  version: OverrideSetVersion,
): boolean {
  const last = chain.overrides ?? { number: 0, digest: consortiumId };
  if (equalBytes(overrideSetId(consortiumId, version).digest, last.digest)) return true;
  return (
    version.number === last.number + 1 &&
    equalBytes(version.previous, last.digest) &&
    chain.epoch <= version.until
  );
}

/**
 * Checks that the overrides match the version's digest and fit the schema. It does not check signatures.
 * @throws {@link OverrideSetError}, `VALUE_INVALID`, `ENCODING_TOO_LARGE`
 * @internal
 */
export function checkOverrideSet({ schema, oprf }: Manifest, overrideSet: OverrideSet): OverrideSet {
  const { version, salt, overrides } = overrideSet;
  encode(overrideSetCodec, overrideSet);
  if (!equalBytes(contentsOf(salt, overrides), version.contents))
    refuse('its overrides are not those that were signed');
  const numbers = overrides.map(({ number }) => number);
  if (
    numbers.join() !== version.active.join() ||
    numbers.some((n, i) => n <= (numbers[i - 1] ?? 0) || n > version.issued)
  )
    refuse('its overrides are misnumbered');
  if (overrides.some(({ reason }) => !reasonsOf(schema).includes(reason)))
    refuse(`every reason must be one of ${reasonsOf(schema).join(', ')}`);
  if (overrides.some(({ oprfElement }) => !oprfElement !== !oprf))
    refuse('an override must have the OPRF element of its key under the private profile, and only there');
  if (
    new Set(overrides.map(({ oprfElement: _, ...plain }) => toHex(readOverride(schema, plain).keyDigest)))
      .size < overrides.length
  )
    refuse('a key has two overrides: reverse the first');
  return overrideSet;
}

/** The changes from one version of the override set to the next. */
export interface OverrideSetChange {
  /** New overrides, which get the next numbers. */
  readonly add?: readonly Omit<Override, 'number'>[];
  /** The numbers of the overrides to reverse. */
  readonly reverse?: readonly number[];
  /** The last epoch in which the new version can take effect. */
  readonly until: number;
  /** A fresh random salt of 32 bytes. */
  readonly salt: Uint8Array;
}

/**
 * Builds the next version of the overrides, without signatures. Banks then sign it with {@link signOverrideSet}.
 *
 * @param last the last sealed version, or null if there is none
 * @throws `OVERRIDE_SET_INVALID`, `VALUE_INVALID`, or `ENCODING_TOO_LARGE` beyond 1,024 overrides or 64 KiB
 * @category Overrides
 * @experimental
 */
export function nextOverrideSet(
  manifest: Manifest,
  last: OverrideSet | null,
  change: OverrideSetChange,
): OverrideSet {
  const { add = [], reverse = [], until, salt } = change;
  const issued = last?.version.issued ?? 0;
  for (const number of reverse)
    if (!last?.version.active.includes(number)) refuse(`override ${number} is not active`);
  const overrides = [
    ...(last?.overrides ?? []).filter(({ number }) => !reverse.includes(number)),
    ...add.map((each, i) => ({ ...each, number: issued + 1 + i })),
  ];
  const version = {
    number: (last?.version.number ?? 0) + 1,
    previous: last ? overrideSetId(manifest.consortiumId, last.version).digest : manifest.consortiumId,
    until,
    issued: issued + add.length,
    active: overrides.map(({ number }) => number),
    contents: contentsOf(salt, overrides),
    signatures: [],
  };
  return checkOverrideSet(manifest, { version, salt, overrides });
}

/** Returns the overrides that a set adds to the previous one, and the numbers that it reverses. */
export function overrideSetChange(last: OverrideSet | null, { version, overrides }: OverrideSet) {
  const add = overrides.filter(({ number }) => number > (last?.version.issued ?? 0));
  const reverse = (last?.version.active ?? []).filter((number) => !version.active.includes(number));
  return { add, reverse };
}

/**
 * Adds one bank's signature to an override set. The set may differ from `last` only by reversed overrides and
 * by new ones with unused numbers, so that no number is reused or changes its meaning.
 * @param sign signs with the bank's Ed25519 identity key
 * @throws the errors of {@link nextOverrideSet}
 * @category Overrides
 * @experimental
 */
export function signOverrideSet(
  manifest: Manifest,
  last: OverrideSet | null,
  overrideSet: OverrideSet,
  bank: number,
  sign: (digest: Uint8Array) => Uint8Array,
): OverrideSet {
  const { version, salt } = checkOverrideSet(manifest, overrideSet);
  const due = nextOverrideSet(manifest, last, {
    ...overrideSetChange(last, overrideSet),
    salt,
    until: version.until,
  }).version;
  const { digest } = overrideSetId(manifest.consortiumId, version);
  if (!equalBytes(overrideSetId(manifest.consortiumId, due).digest, digest))
    refuse('it does not follow from the current version');
  const signatures = [
    ...version.signatures.filter((each) => each.bank !== bank),
    { bank, signature: sign(digest) },
  ];
  return { ...overrideSet, version: { ...version, signatures: signatures.sort((a, b) => a.bank - b.bank) } };
}

function refuse(reason: string): never {
  throw new ConcordatError<OverrideSetError>(
    { code: 'OVERRIDE_SET_INVALID', reason },
    `override set refused: ${reason}`,
  );
}
