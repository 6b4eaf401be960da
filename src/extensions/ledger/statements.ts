/** The formats of the ledger's signed statements: policies, and actions on breaks. */

import * as v from 'valibot';
import type { Suite } from '../../consortium/signing/suite.js';
import { fromHex, toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../errors/error.js';
import { hex32, naturalNumber } from '../../node/storage/shapes.js';
import type { SignFunction } from './contract.js';

/** A statement is invalid, or violates the policy. */
export type LedgerError = { readonly code: 'LEDGER_REFUSED'; readonly reason: string };

export function throwLedgerError(reason: string): never {
  throw new ConcordatError<LedgerError>({ code: 'LEDGER_REFUSED', reason }, reason);
}

const name = v.pipe(v.string(), v.minLength(1), v.maxLength(64));
const comment = v.pipe(v.string(), v.maxLength(2000));

/**
 * The people in a policy: their names, their Ed25519 public keys, and whether each may propose or approve
 * resolutions.
 */
export const peopleShape = v.pipe(
  v.array(v.strictObject({ name, key: hex32, may: v.array(v.picklist(['propose', 'approve'])) })),
  v.maxLength(256),
);

/**
 * The members of every statement. The time `at` is only the signer's claim. `epoch` and `root` name the last
 * seal, which proves that the statement was made after that seal.
 */
const headerFields = {
  consortium: hex32,
  bank: v.string(),
  at: v.pipe(v.string(), v.isoTimestamp()),
  epoch: naturalNumber,
  root: hex32,
  previous: v.nullable(hex32),
};
const personal = { ...headerFields, by: name, break: name, facts: name, comment };

/** An entry of a bank's journal. The bank signs policies, and people sign the other entries. */
export const actionShape = v.variant('type', [
  v.strictObject({ type: v.literal('policy'), ...headerFields, people: peopleShape }),
  v.strictObject({ type: v.literal('assign'), ...personal, owner: name }),
  v.strictObject({ type: v.literal('propose'), ...personal, reason: name }),
  v.strictObject({ type: v.literal('approve'), ...personal, proposal: hex32 }),
  v.strictObject({ type: v.picklist(['comment', 'reopen']), ...personal }),
]);
export type JournalAction = v.InferOutput<typeof actionShape>;

/**
 * A statement's exact JSON text, with an Ed25519 signature over {@link STATEMENT_PREFIX} followed by that
 * text.
 */
export const signedShape = v.strictObject({
  text: v.pipe(v.string(), v.maxLength(2 ** 17)),
  signature: v.pipe(v.string(), v.regex(/^[\da-f]{128}$/)),
});
export type SignedStatementText = v.InferOutput<typeof signedShape>;

/**
 * The domain separation tag of statements. It makes every signed statement longer than the 32-byte digests
 * that the protocol signs with the same key, so neither can pass for the other.
 */
export const STATEMENT_PREFIX = 'concordat/1/ledger-of-breaks/statement\n';

export function signStatement(statement: object, sign: SignFunction): SignedStatementText {
  const text = JSON.stringify(statement);
  return { text, signature: toHex(sign(utf8(STATEMENT_PREFIX + text))) };
}

/**
 * Verifies the signature on a statement, whose text must be valid JSON.
 * @throws {@link LedgerError}
 */
export function expectSigned(
  suite: Suite,
  key: Uint8Array | undefined,
  { text, signature }: SignedStatementText,
  who: string,
): void {
  // With a duplicate member, people and programs could read the statement differently.
  if (JSON.stringify(JSON.parse(text)) !== text) {
    throwLedgerError('the statement is not compact JSON with each member once');
  }
  if (!key || !suite.identity.verify(key, utf8(STATEMENT_PREFIX + text), fromHex(signature))) {
    throwLedgerError(`the signature is not that of ${who}`);
  }
}
