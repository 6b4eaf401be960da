import * as v from 'valibot';
import { utf8 } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../errors/error.js';
import { CLASSIFICATIONS, MAX_LABEL, type Role } from '../manifest/roles.js';

/** The error for malformed roles. */
export type RolesError = {
  /** The roles of the replicated log are malformed. */
  readonly code: 'ROLES_MALFORMED';
  /** A description of the problem. */
  readonly reason: string;
};

const name = v.pipe(
  v.string(),
  v.check(
    (text) => text !== '' && text.isWellFormed() && utf8(text).length <= MAX_LABEL,
    `is not a name of 1 to ${MAX_LABEL} bytes`,
  ),
);
const names = v.pipe(v.array(name), v.maxLength(256));

/** The JSON schema of roles, in which banks are given by name. */
export const rolesShape = v.pipe(
  v.array(
    v.strictObject({
      name,
      banks: names,
      kinds: v.optional(v.nullable(names), null),
      clearance: v.optional(v.picklist(CLASSIFICATIONS), 'internal'),
      compliance: v.optional(names, []),
    }),
  ),
  v.minLength(1),
  v.maxLength(256),
);

/** The names of a consortium's banks, in the order of their indices. */
type Named = readonly { readonly id: string }[];

/**
 * Parses roles from JSON, and sorts them as a manifest requires.
 * @param json parsed JSON of any shape
 * @throws {@link RolesError}
 */
export function readRoles(json: unknown, banks: Named): readonly Role[] {
  const result = v.safeParse(rolesShape, json);
  if (!result.success) {
    const [issue] = result.issues;
    return throwMalformed(`${v.getDotPath(issue) ?? 'roles'}: ${issue.message}`);
  }
  const roles = result.output.map(({ kinds, compliance, ...role }) => ({
    ...role,
    banks: role.banks.map((id) => indexOf(banks, id)).sort((a, b) => a - b),
    kinds: kinds && [...kinds].sort(),
    compliance: [...compliance].sort(),
  }));
  const lists = roles.flatMap((role) => [role.banks, role.kinds ?? [], role.compliance]);
  for (const list of [roles.map((role) => role.name), ...lists]) {
    if (new Set<unknown>(list).size < list.length) throwMalformed('a name appears twice');
  }
  return roles.sort((a, b) => (a.name < b.name ? -1 : 1));
}

function indexOf(banks: Named, id: string): number {
  const index = banks.findIndex((bank) => bank.id === id);
  return index >= 0 ? index : throwMalformed(`there is no bank ${id}`);
}

function throwMalformed(reason: string): never {
  throw new ConcordatError<RolesError>(
    { code: 'ROLES_MALFORMED', reason },
    `the roles are invalid: ${reason}`,
  );
}
