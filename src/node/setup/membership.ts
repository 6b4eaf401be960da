/**
 * Adding a bank to a consortium, removing one, and changing its terms. The banks of the successor manifest run the
 * three rounds of the setup again. Each derives the terms from its own copy of the manifest in force, so that only
 * what its operator asked for can change on the way.
 */

import { nextKeyVersion } from '../../consortium/dkg/resharing-rules.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { maxFaults } from '../../consortium/manifest/quorum.js';
import { expectTerms } from '../../consortium/manifest/terms.js';
import type { TableTerms } from '../../consortium/reconfiguration/inheritance.js';
import type { SetupKeys } from '../../consortium/setup/setup.js';
import { equalBytes, joinBytes, toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { sha256 } from '../../crypto/hashes/sha256.js';
import type { BankPublicKeys } from '../../crypto/keys/keys.js';
import { trustedBanks } from '../../data/schema/field.js';
import { usageError } from '../../system/errors.js';
import { expectCanSucceed } from '../jobs/registry.js';
import type { Settings, Spelling } from '../service/consortium-rules.js';
import type { AgreedSettings } from './exchange.js';
import { proposedTerms, readTableSchema } from './terms.js';

/** A change of a consortium's members. A bank that is added gets the named roles of the manifest. */
export type MembershipChange =
  | { readonly type: 'add'; readonly bank: string; readonly roles: readonly string[] }
  | {
      readonly type: 'remove';
      readonly bank: string;
      /**
       * The file of a new schema, which is needed to remove an authority. A change of terms beforehand would need
       * the signature of the bank that is to be removed.
       */
      readonly schema?: string | undefined;
    };

/** A change of the schema, given as a file, or of other settings. The members stay. */
export interface TermsChange {
  readonly type: 'terms';
  readonly settings: Settings & { readonly schema?: string };
  readonly spell: Spelling;
}

/** Returns the name of the folder for a change's files, such as `add-north`. */
export const changeName = ({ type, bank }: Pick<MembershipChange, 'type' | 'bank'>): string =>
  `${type}-${bank}`;

/** Returns the digest of a bank's name and long-term public keys in hexadecimal, for people to compare. */
export const fingerprintOf = (id: string, { bls, identity, vrf, x25519 }: BankPublicKeys): string =>
  toHex(hash('bank-keys', utf8(id), bls, identity, vrf, x25519));

/**
 * Returns the banks and the terms of the successor. It keeps the parameters, the OPRF limits, the roles, the proof
 * keys and, unless the change names another, the schema. If the consortium tolerated as many Byzantine banks as
 * possible, it still does.
 * @param fingerprint the fingerprint that the keys of an added bank must have
 * @throws `USAGE_INVALID`, `INPUT_UNREADABLE`, or the errors of `expectTerms`
 */
export function successorTerms(
  inForce: Manifest,
  change: MembershipChange,
  fingerprint?: string,
): { readonly ids: readonly string[] } & AgreedSettings {
  const { protocol, name, parameters, proofs, oprf } = inForce.body;
  const file = change.type === 'remove' ? change.schema : undefined;
  const schema = file === undefined ? inForce.schema : readTableSchema(file);
  expectCanSucceed(inForce.schema, schema);
  if (change.type === 'remove' && schema.fields.flatMap(trustedBanks).includes(change.bank))
    usageError(`${change.bank} is an authority in the schema: give --schema with one that does not name it`);
  const before = inForce.banks.map(({ id }) => id);
  const ids = change.type === 'add' ? [...before, change.bank] : before.filter((id) => id !== change.bank);
  const most = maxFaults(ids.length);
  const faults = inForce.faults === maxFaults(inForce.size) ? most : Math.min(inForce.faults, most);
  const terms = { protocol, name, faults, schema, parameters, profile: inForce.profile };
  expectTerms(terms, ids);
  const roles = successorRoles(inForce, change, ids);
  const contributors = proofs?.contributors.map((phase) => phase.filter((id) => ids.includes(id)));
  return {
    ids,
    inForce,
    settings: {},
    agreed: {
      ...terms,
      ...(oprf && { oprf: {} }),
      ...(roles && { roles }),
      ...(proofs && { proofs: { ...proofs, contributors: contributors! } }),
    },
    keysProblem: (keys) => keysProblem(inForce, keys, fingerprint),
  };
}

/**
 * Returns the banks and the terms of a successor that keeps whatever the change does not name.
 * @throws as `proposedTerms`
 */
export function changedTerms(inForce: Manifest, { settings, spell }: TermsChange) {
  const { banks } = inForce;
  const ids = banks.map(({ id }) => id);
  const schema = settings.schema === undefined ? inForce.schema : readTableSchema(settings.schema);
  const agreed = proposedTerms(settings, { schema, banks, predecessor: inForce, spell });
  // Under a new schema every row is evaluated again anyway, and a new key starts with a full budget to pay for that.
  const newKey = !equalBytes(schema.digest, inForce.schema.digest);
  return {
    ids,
    inForce,
    settings,
    agreed,
    newKey,
    keysProblem: (keys: SetupKeys) => keysProblem(inForce, keys),
  };
}

/**
 * Returns the name of the folder for a change of terms. It has a digest of the resulting terms, so banks that ask for
 * different ones never meet, and a mistyped command leaves nothing to clean up.
 */
export function termsName(inForce: Manifest, change: TermsChange): string {
  const { schema, ...agreed } = changedTerms(inForce, change).agreed;
  const { ceremony, provingTime, provenRows } = change.settings;
  const rest = utf8(JSON.stringify([agreed, ceremony !== undefined, provingTime, provenRows]));
  return `terms-${toHex(sha256(joinBytes([inForce.consortiumId, schema.digest, rest]))).slice(0, 12)}`;
}

/** Returns the terms that decide whether a successor keeps the table, before any keys have been exchanged. */
export function tableTermsOf(
  { body }: Manifest,
  ids: readonly string[],
  { agreed, newKey }: AgreedSettings,
): TableTerms {
  // Members keep their keys, and any key makes the added bank a newcomer.
  const banks = ids.map(
    (id) => body.banks.find((bank) => bank.id === id) ?? { id, identity: new Uint8Array() },
  );
  const version = nextKeyVersion(body, { banks, faults: agreed.faults }, newKey);
  return { ...agreed, banks, oprf: agreed.oprf && { version } };
}

/** Returns the roles of the manifest in force, with the banks given by their positions in `ids`. */
function successorRoles({ banks, body }: Manifest, change: MembershipChange, ids: readonly string[]) {
  const names = (body.roles ?? []).map(({ name }) => name);
  const granted = change.type === 'add' ? change.roles : [];
  const known = names.length > 0 ? `there are ${names.join(', ')}` : 'it has no roles';
  for (const name of granted)
    if (!names.includes(name)) usageError(`--role: the manifest has no role ${name}; ${known}`);
  return body.roles?.map((role) => {
    const holders = role.banks.map((index) => banks[index]!.id);
    if (granted.includes(role.name)) holders.push(change.bank);
    return { ...role, banks: holders.map((id) => ids.indexOf(id)).filter((index) => index >= 0) };
  });
}

/**
 * Returns why published keys cannot be accepted, or null. Whoever carries the files could replace a bank's keys,
 * and would then take its place and receive its share of the OPRF key.
 */
function keysProblem(inForce: Manifest, keys: SetupKeys, fingerprint?: string): string | null {
  const { id } = keys;
  const member = inForce.banks[inForce.indexOf(id)];
  if (!member)
    return fingerprintOf(id, keys) === fingerprint
      ? null
      : `its keys do not have the fingerprint that was given: ask ${id} whether the file is theirs`;
  const isSame = (['bls', 'identity', 'vrf', 'x25519'] as const).every((key) =>
    equalBytes(keys[key], member[key]),
  );
  return isSame ? null : `its keys are not those of ${id} in the manifest in force`;
}
