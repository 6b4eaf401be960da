import {
  type Codec,
  list,
  nullable,
  oneOf,
  restricted,
  struct,
  text,
  u16,
} from '../../crypto/encoding/encoding.js';

/** The levels of data sensitivity, lowest first. */
export const CLASSIFICATIONS = [
  'public',
  'internal',
  'confidential',
  'restricted',
] as const satisfies readonly Classification[];
/**
 * The sensitivity of an operation's data, from `public`, the lowest, to `restricted`. A role may submit data
 * up to its clearance.
 *
 * @category Writing a state machine
 * @experimental
 */
export type Classification = 'public' | 'internal' | 'confidential' | 'restricted';

/**
 * A permission for some banks to submit replicated operations. Roles are part of the manifest, so all banks
 * enforce the same.
 */
export interface Role {
  /** The role's name, unique in the manifest, 1 to 64 bytes. An operation can require a role by name. */
  readonly name: string;
  /** The indices of the banks that have the role, ascending. */
  readonly banks: readonly number[];
  /** The kinds of operations that the role may submit, ascending; null for all kinds. */
  readonly kinds: readonly string[] | null;
  /** The highest classification that the role may submit. */
  readonly clearance: Classification;
  /** The compliance regimes, such as `gdpr` or `pci-dss`, under which the role may submit data, ascending. */
  readonly compliance: readonly string[];
}

/**
 * The permissions that a bank needs in order to submit an operation.
 *
 * @category Writing a state machine
 * @experimental
 */
export interface RequiredPermissions {
  /** The kind of the operation. */
  readonly kind: string;
  /** The sensitivity of its data. */
  readonly classification: Classification;
  /** The compliance regimes that its data falls under, ascending. */
  readonly compliance: readonly string[];
  /**
   * The name of a role that the submitter must have; null if any role that permits the kind, classification
   * and regimes suffices.
   */
  readonly access: string | null;
}

/** The requirement that a bank does not meet: the named role, the kind, the classification or the regimes. */
export type Denial = 'access' | 'kind' | 'classification' | 'compliance';

/** The most bytes in the name of a role, a kind or a regime. */
export const MAX_LABEL = 64;
/** The most roles in a manifest, and the most kinds, regimes or banks in a role. */
const MAX_OF_EACH = 256;

/** A name of 1 to {@link MAX_LABEL} bytes. */
export const labelCodec: Codec<string> = restricted(
  text(MAX_LABEL, 'label'),
  'empty label',
  (label) => label !== '',
);

/**
 * Returns the codec of a list that is strictly ascending by `key`, so that each set has exactly one encoding.
 */
export function ascending<T>(
  item: Codec<T>,
  limit: number,
  what: string,
  key: (value: T) => string | number = (value) => value as string | number,
): Codec<readonly T[]> {
  const isAscending = (values: readonly T[]) =>
    values.every((value, i) => i === 0 || key(values[i - 1]!) < key(value));
  return restricted<readonly T[]>(list(item, limit, what), `order of ${what}`, isAscending);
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
 * Returns the reason why a bank may not submit an operation, or null if it may. A single role must cover the
 * kind, the classification and the regimes: permissions of different roles do not combine.
 * @param roles the manifest's roles. With null, banks may submit every operation that requires no role by
 * name.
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
