import {
  type Codec,
  encodingError,
  list,
  nullable,
  oneOf,
  struct,
  text,
  u16,
} from '../../crypto/encoding/encoding.js';

/** How much harm data can do in wrong hands, least first. */
export const CLASSIFICATIONS = ['public', 'internal', 'confidential', 'restricted'] as const;
/** One of {@link CLASSIFICATIONS}. */
export type Classification = (typeof CLASSIFICATIONS)[number];

/** What some banks may submit as replicated operations. It stands in the manifest, so that all banks enforce the same. */
export interface Role {
  /** Unique in the manifest, 1 to 64 bytes. An operation can ask for it by name. */
  readonly name: string;
  /** Indexes of the banks that have it, ascending. */
  readonly banks: readonly number[];
  /** Kinds of operations that it may submit, ascending; null for all. */
  readonly kinds: readonly string[] | null;
  /** The highest classification of what it may submit. */
  readonly clearance: Classification;
  /** Regimes, such as `gdpr` or `pci-dss`, under which it may submit data, ascending. */
  readonly compliance: readonly string[];
}

/** What an operation demands of who submits it. */
export interface RequiredPermissions {
  /** Its kind. */
  readonly kind: string;
  /** How much harm its data can do. */
  readonly classification: Classification;
  /** The regimes that its data falls under, ascending. */
  readonly compliance: readonly string[];
  /** A role that who submits it must have; null when any that covers the rest will do. */
  readonly access: string | null;
}

/** Which demand is not met: the named role, the kind, the classification, or the regimes. */
export type Denial = 'access' | 'kind' | 'classification' | 'compliance';

/** Longest name of a role, a kind or a regime in bytes. */
export const MAX_LABEL = 64;
/** Most roles of a manifest, and most kinds, regimes or banks of one. */
const MAX_OF_EACH = 256;

/** A name of 1 to {@link MAX_LABEL} bytes. */
export const labelCodec: Codec<string> = nonEmpty(text(MAX_LABEL, 'label'));

function nonEmpty(codec: Codec<string>): Codec<string> {
  const expect = (value: string): string =>
    value === '' ? encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'empty label' }) : value;
  return {
    write: (writer, value) => codec.write(writer, expect(value)),
    read: (reader) => expect(codec.read(reader)),
  };
}

/** A list whose items ascend by `key`, none twice: one set has one form. */
export function ascending<T>(
  item: Codec<T>,
  limit: number,
  what: string,
  key: (value: T) => string | number = (value) => value as string | number,
): Codec<readonly T[]> {
  const codec = list(item, limit, what);
  const expect = (values: readonly T[]): readonly T[] => {
    for (let i = 1; i < values.length; i++)
      if (!(key(values[i - 1]!) < key(values[i]!)))
        encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: `order of ${what}` });
    return values;
  };
  return {
    write: (writer, values) => codec.write(writer, expect(values) as T[]),
    read: (reader) => expect(codec.read(reader)),
  };
}

const roleCodec: Codec<Role> = struct<Role>({
  name: labelCodec,
  banks: ascending(u16, MAX_OF_EACH, 'banks'),
  kinds: nullable(ascending(labelCodec, MAX_OF_EACH, 'kinds')),
  clearance: oneOf(CLASSIFICATIONS),
  compliance: ascending(labelCodec, MAX_OF_EACH, 'compliance'),
});

/** Roles ascending by name. */
export const rolesCodec: Codec<readonly Role[]> = ascending(
  roleCodec,
  MAX_OF_EACH,
  'roles',
  ({ name }) => name,
);

/**
 * Why a bank may not submit an operation with these demands, or null when it may. One of its roles has to cover kind,
 * classification and regimes alone: two halves of two roles do not make one that was granted.
 * @param roles of the manifest; null when it has none, and then banks may submit everything that asks for no role by name
 */
export function denialOf(
  roles: readonly Role[] | null,
  bank: number,
  required: RequiredPermissions,
): Denial | null {
  const { kind, classification, compliance, access } = required;
  const own = (roles ?? []).filter(({ banks }) => banks.includes(bank));
  if (access !== null && !own.some(({ name }) => name === access)) return 'access';
  if (roles === null) return null;
  const level = CLASSIFICATIONS.indexOf(classification);
  const ofKind = own.filter(({ kinds }) => kinds === null || kinds.includes(kind));
  if (ofKind.length === 0) return 'kind';
  const cleared = ofKind.filter(({ clearance }) => CLASSIFICATIONS.indexOf(clearance) >= level);
  if (cleared.length === 0) return 'classification';
  return cleared.some((role) => compliance.every((regime) => role.compliance.includes(regime)))
    ? null
    : 'compliance';
}
