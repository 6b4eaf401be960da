// The vectors of every kind for tables with owners. They have files of their own.

import { parentOf } from '../../../src/consortium/manifest/chain.js';
import { canonicalOwners } from '../../../src/consortium/manifest/owner-terms.js';
import {
  type ProtocolParameters,
  parametersCodec,
  parameterValues,
} from '../../../src/consortium/manifest/parameters.js';
import { statementDigest } from '../../../src/consortium/signing/statement.js';
import { compareBytes, fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { LEAF_STATE } from '../../../src/data/base/opening.js';
import { encodeRecord } from '../../../src/data/schema/record.js';
import { type Schema, schemaCodec } from '../../../src/data/schema/schema.js';
import { ConfigurationHistory, manifestDocument, sealDocument } from '../../../src/protocol/index.js';
import { digestOfKey } from '../../../src/protocol/model/seal/receipts/receipt.js';
import { reconfigurationDocument } from '../../../src/protocol/model/seal/reconfiguration-document.js';
import { resultStatement, type Seal } from '../../../src/protocol/model/seal/seal.js';
import { marked } from '../../../src/protocol/model/sketch/owner-marks.js';
import { keyIdUnder } from '../../../src/protocol/model/sketch/sketch-key.js';
import {
  ACCOUNTS,
  aggregate,
  consortiumOf,
  DIRECTORY,
  OWNED,
  owned,
  range,
  signLink,
  signManifest,
  solo,
  suite,
} from '../signing.js';
import { vectorsOf } from './describe.js';
import { oneShareTranscript, withBodyBytes, withKnownOprf } from './forgeries.js';
import { idKey, resultOf } from './receipts.js';
import { type SealChanges, sealOf } from './seal-builder.js';
import { leafOf, tableOf } from './tables.js';

const manifests = vectorsOf('manifest');
const seals = vectorsOf('seal');
const histories = vectorsOf('history');
const receipts = vectorsOf('receipt');
const tables = vectorsOf('table');

// Manifests

const single = consortiumOf('solo', 'a', { protocol: 15 });
const termsHex = (schema: Schema, parameters: ProtocolParameters) =>
  toHex(encode(schemaCodec, schema)) + toHex(encode(parametersCodec, parameters));

/** Signs a manifest of one bank, whose terms have passed no check. `edit` changes their bytes. */
function withTerms(changes: object, terms: Partial<ProtocolParameters> = {}, edit = (hex: string) => hex) {
  const schema: Schema = { ...DIRECTORY, ...changes };
  const parameters = { ...single.manifest.parameters, owners: { a: ['10'] }, ...terms };
  const original = termsHex(ACCOUNTS, single.manifest.parameters);
  const digest = toHex(hash('schema', encode(schemaCodec, schema)));
  return {
    manifest: {
      ...withBodyBytes(manifestDocument(single.manifest), original, edit(termsHex(schema, parameters))),
      schema: { name: schema.name, version: schema.version, digest },
      partition: schema.partition,
      parameters: parameterValues(parameters),
      owners: parameters.owners && canonicalOwners(parameters.owners),
    },
  };
}

const [account, branch, name] = DIRECTORY.fields;
const withAccount = (changes: object) => ({ fields: [{ ...account, ...changes }, branch, name] });
const withName = (changes: object) => ({ fields: [account, branch, { ...name, ...changes }] });
const UNOWNED = withAccount({ owner: undefined });
const BY_BRANCH = { fields: [UNOWNED.fields[0], { ...branch, owner: true, max: 99n }, name] };
const BY_ENUM = withAccount({ type: 'enum', values: ['10', '20'], owner: true });
const DATE = { type: 'date', formats: [], pivot: 50 };
const codes = (...a: string[]) => ({ owners: { a } });
const withParameters = (changes: Partial<ProtocolParameters>, protocol = 15) => {
  const { body, parameters } = owned.manifest;
  return {
    manifest: manifestDocument(
      signManifest(owned, { ...body, protocol, parameters: { ...parameters, ...changes } }),
    ),
  };
};
const document = manifestDocument(owned.manifest);

manifests.valid('owners-range', 'Two of three banks own codes in a range of a string.', {
  manifest: document,
});
manifests.valid(
  'owners-integer',
  'The codes are integers, which ascend as texts.',
  withTerms(BY_BRANCH, codes('-1', '10', '9')),
);
manifests.valid('owners-enum', 'The code is the value of an enum.', withTerms(BY_ENUM));
manifests.valid(
  'owners-code-points',
  'Each code has two code points, and they ascend by UTF-16.',
  withTerms({}, codes('𝄞0', '\uFFFD0')),
);
manifests.valid(
  'owners-none-left',
  'No bank has a code, as after the last owner has left.',
  withTerms({}, { owners: {} }),
);
manifests.valid(
  'owners-every-term',
  'It has all four optional parameters.',
  withParameters({
    maxOwnedRows: 300,
    maxUnreadableRows: 7,
    reconcileFunction: { name: 'f', version: 1, timeLimitMs: 1000 },
  }),
);

for (const [label, reason, input] of [
  ['protocol-14', 'Protocol 14 allows no owners.', withParameters({}, 14)],
  [
    'without-term',
    'The schema has an owner field, but the term is missing.',
    withTerms({}, { owners: undefined }),
  ],
  ['without-field', 'The schema has no owner field.', withTerms(UNOWNED)],
] as const) {
  manifests.wellSigned(`owners-${label}`, 'TERMS_INVALID', reason, input);
}

for (const [label, reason, input] of [
  [
    'limit-alone',
    'It has maxOwnedRows, but no owners.',
    withTerms(UNOWNED, { owners: undefined, maxOwnedRows: 1 }),
  ],
  ['rate-limit-0', 'It has owners, but disclosureRateLimit is 0.', withTerms({}, { disclosureRateLimit: 0 })],
  ['stranger', 'An owner is not a bank.', withTerms({}, { owners: { z: ['10'] } })],
  ['shared-code', 'Two banks have the same code.', withParameters({ owners: { a: ['10'], b: ['10'] } })],
  ['empty-code', 'A code is empty.', withTerms(withAccount({ owner: true }), codes(''))],
  ['wide-code', 'A code has more code points than the range.', withTerms({}, codes('100'))],
  ['long-code', 'A code is longer than its field.', withTerms(withAccount({ owner: true, maxLength: 1 }))],
  ['padded-code', 'An integer code has a leading zero.', withTerms(BY_BRANCH, codes('01'))],
  ['large-code', 'An integer code exceeds the bound of its field.', withTerms(BY_BRANCH, codes('100'))],
  ['unknown-code', 'A code is no value of its enum.', withTerms(BY_ENUM, codes('30'))],
] as const) {
  manifests.wellSigned(`owners-${label}`, 'TERMS_INVALID', reason, input, 'terms');
}

for (const [label, reason, changes] of [
  ['two-fields', 'Two fields name the owner.', { fields: [account, { ...branch, owner: true }, name] }],
  ['outside-key', 'The owner field is not in the key.', { key: ['branch'] }],
  ['date', 'The owner field is a date.', withAccount({ ...DATE, owner: true })],
  ['range-of-integer', 'An integer has a range.', withAccount({ type: 'integer' })],
  ['range-from-0', 'The range begins at 0.', withAccount({ owner: { from: 0, to: 1 } })],
  ['range-reversed', 'The range ends before it begins.', withAccount({ owner: { from: 4, to: 3 } })],
  ['range-beyond', 'The range ends after the longest text.', withAccount({ maxLength: 3 })],
  ['abstain', 'Absence is an abstention.', { absence: 'abstain' }],
  ['as-of', 'The schema has an as-of field.', withName({ ...DATE, asOf: true })],
] as const) {
  manifests.wellSigned(`owners-${label}`, 'SCHEMA_INVALID', reason, withTerms(changes), 'terms');
}

// The term has the bank a (0161) with the code 10 (023130), and sometimes the bank b or the code 11.
const replacing = (from: string, to: string) => (hex: string) => hex.replace(from, to);
const TWO_BANKS = { owners: { a: ['10'], b: ['11'] } };
const withoutCodes = withTerms({}, codes(), replacing('800200', '800201016100')).manifest;
const limitOf0 = withTerms({}, { maxOwnedRows: 1 }, replacing('800300000001', '800300000000')).manifest;
const descending = withTerms({}, codes('10', '11'), replacing('023130023131', '023131023130')).manifest;
for (const [label, reason, manifest] of [
  ['no-codes', 'An owner has an empty list of codes.', { ...withoutCodes, owners: { a: [] } }],
  ['codes-descend', 'The codes descend.', { ...descending, owners: { a: ['11', '10'] } }],
  [
    'banks-descend',
    'The owners descend.',
    withTerms({}, TWO_BANKS, replacing('016101023130016201023131', '016201023131016101023130')).manifest,
  ],
  ['limit-0', 'maxOwnedRows is 0.', { ...limitOf0, parameters: { ...limitOf0.parameters, maxOwnedRows: 0 } }],
] as const) {
  manifests.wellSigned(`owners-${label}`, 'ENCODING_OUT_OF_RANGE', reason, { manifest });
}

for (const [label, reason, owners] of [
  ['false', 'The summary gives a code to another bank.', { a: ['10'], c: ['11', '30'] }],
  ['omitted', 'The summary omits the owners.', undefined],
] as const) {
  manifests.damaged(`owners-summary-${label}`, 'DOCUMENT_SUMMARY_MISMATCH', reason, {
    manifest: { ...document, owners },
  });
}

// Seals and histories

const inputOf = (seal: Seal, { manifest } = owned) => ({
  manifest: manifestDocument(manifest),
  seal: sealDocument(manifest, seal),
});
const complete = sealOf(owned);
const pending = sealOf(owned, { pendingOwners: [0, 2] });

seals.valid('owners-complete', 'No owner is pending, so that member takes no bytes.', inputOf(complete));
seals.valid('owners-pending', 'Both owners are pending.', inputOf(pending));
for (const [label, reason, input] of [
  ['no-owner', 'A pending bank has no code.', inputOf(sealOf(owned, { pendingOwners: [1] }))],
  ['no-bank', 'A pending index is that of no bank.', inputOf(sealOf(owned, { pendingOwners: [3] }))],
  [
    'without-owners',
    'A bank is pending, but the manifest has no owners.',
    inputOf(sealOf(solo, { pendingOwners: [0] }), solo),
  ],
] as const) {
  seals.wellSigned(`owners-pending-${label}`, 'SEAL_RESULT_INVALID', reason, input);
}
for (const [label, reason, seal] of [
  ['removed', 'The pending owners were removed after the signing.', { ...pending, pendingOwners: undefined }],
  ['changed', 'One pending owner was removed after the signing.', { ...pending, pendingOwners: [2] }],
] as const) {
  seals.damaged(`owners-pending-${label}`, 'SEAL_RESULT_INVALID', reason, inputOf(seal));
}

/** Signs a seal whose `pendingOwners` have these bytes, in place of those of `[0, 2]`. */
function withPendingBytes(hex: string) {
  const replace = replacing('80000200000002', hex);
  const statement = resultStatement(0, { ...pending, value: pending.commit.value });
  const body = fromHex(replace(toHex(statement.body)));
  const digest = statementDigest(owned.manifest.consortiumId, { ...statement, body });
  const { manifest, seal } = inputOf({ ...pending, signature: aggregate(owned, pending.executors, digest) });
  return { manifest, seal: { ...seal, canonical: replace(seal.canonical) } };
}
for (const [label, reason, hex] of [
  ['empty', 'The list of pending owners is present, but empty.', '800000'],
  ['descend', 'The pending owners descend.', '80000200020000'],
] as const) {
  seals.wellSigned(`owners-pending-${label}`, 'ENCODING_OUT_OF_RANGE', reason, withPendingBytes(hex));
}

/** Returns a history in which the code 30 passes from c to b, and whose second seal has these pending owners. */
function afterHandover(pendingOwners: number[]) {
  const successor = consortiumOf('owned', 'abc', {
    ...OWNED,
    parameters: { owners: { a: ['10', '11'], b: ['30'] } },
  });
  const terms = {
    predecessor: owned.manifest.consortiumId,
    epoch: 1,
    successor: successor.manifest,
    signatures: [],
  };
  const end = { parent: parentOf(0, pending.commit.value, pending.root), base: pending.base };
  const link = signLink(owned, terms, range(owned.manifest.quorum), end);
  const history = new ConfigurationHistory(owned.manifest, suite);
  history.addEpoch({ seal: pending });
  history.reconfigure(link);
  const first = sealDocument(owned.manifest, pending);
  const second = sealDocument(successor.manifest, sealOf(successor, { pendingOwners }, history.chain));
  return { manifest: document, links: [reconfigurationDocument(link, first)], seals: [first, second] };
}
histories.valid('owners-change', 'A code passes to another bank, which is then pending.', afterHandover([1]));
histories.wellSigned(
  'owners-former',
  'SEAL_RESULT_INVALID',
  'A bank is pending that has lost its last code.',
  afterHandover([2]),
);

// Receipts. Bank a has the index 0, and c the index 2.

const keyOf = (text: string): string[] => ['7', text];
const digestOf = (text: string) => digestOfKey(DIRECTORY, keyOf(text));
const plainId = (text: string) => keyIdUnder(idKey, digestOf(text));
const idOf = (text: string, owner?: number) => marked(plainId(text), owner);
const rowOf = (text: string, state: number = LEAF_STATE.live) => ({
  state,
  keyDigest: digestOf(text),
  bytes: encodeRecord(DIRECTORY, [text, 7n, 'Ada']),
});
const present = (text: string) => ({
  key: keyOf(text),
  claim: { state: 'present', row: { account: text, branch: '7', name: 'Ada' } },
});
const absent = (text: string) => ({ key: keyOf(text), claim: { state: 'absent' } });
const undecided = (text: string) => ({ key: keyOf(text), claim: { state: 'undecided', class: 'disputed' } });

const OF_A = 'DE10001';
const OF_C = 'DE30001';
/** The code 30 follows two code points, which are three UTF-16 code units. */
const OF_C_AFTER_CLEF = '𝄞E30001';
/** A key whose code nobody has, and whose plain id looks like that of an owned key. */
const OF_NOBODY = range(64)
  .map((number) => `DE99${number}`)
  .find((text) => plainId(text)[7]! & 0x40)!;
const C_PENDING: SealChanges = { pendingOwners: [2] };

const empty = resultOf(owned, []);
const absentWhile = (text: string, changes: SealChanges) =>
  empty.receipt(absent(text), empty.gap([0], 0), empty.sealed(changes));
const withId = (id: Uint8Array) => resultOf(owned, [], { undecidedIds: [{ name: id, unvouched: false }] });
function undecidedUnder(text: string, id: Uint8Array, changes: SealChanges = {}) {
  const result = withId(id);
  return result.receipt(undecided(text), result.listed(0, 1), result.sealed(changes));
}
/** Calls a key absent that the result lists under `id`, and shows that id as a neighbour. */
function absentBeside(text: string, id: Uint8Array) {
  const result = withId(id);
  return result.receipt(absent(text), result.gap([0, 1], 0));
}
const live = resultOf(owned, [rowOf(OF_C)]);
const suspended = resultOf(owned, [rowOf(OF_C, LEAF_STATE.suspended)], {
  undecidedRows: [{ name: digestOf(OF_C), unvouched: false }],
  inheritsRows: true,
});

for (const [label, description, input] of [
  ['row', 'A pending owner has this row.', live.receipt(present(OF_C), live.row(1), live.sealed(C_PENDING))],
  ['absent', 'An owned key is absent while another owner is pending.', absentWhile(OF_A, C_PENDING)],
  [
    'absent-unowned',
    'A key without an owner is absent while an owner is pending.',
    absentWhile(OF_NOBODY, C_PENDING),
  ],
  ['absent-short', 'A key is too short to have a code.', absentWhile('DE3', C_PENDING)],
  [
    'absent-beside-other-mark',
    'An id with the mark of another owner is only a neighbour.',
    absentBeside(OF_C, idOf(OF_C, 0)),
  ],
  ['undecided', 'The id of an owned key states the index 2.', undecidedUnder(OF_C, idOf(OF_C, 2))],
  ['undecided-index-0', 'The id of an owned key states the index 0.', undecidedUnder(OF_A, idOf(OF_A, 0))],
  [
    'undecided-unowned',
    'The id of a key without an owner has its flag cleared.',
    undecidedUnder(OF_NOBODY, idOf(OF_NOBODY)),
  ],
  ['undecided-row', 'An owned row is suspended.', suspended.receipt(undecided(OF_C), suspended.listed(1))],
] as const) {
  receipts.valid(`owners-${label}`, description, input);
}

for (const [label, reason, input] of [
  ['absent-pending', 'The owner of the absent key is pending.', absentWhile(OF_C, C_PENDING)],
  [
    'absent-pending-index-0',
    'The owner is pending, and has the index 0.',
    absentWhile(OF_A, { pendingOwners: [0] }),
  ],
  [
    'absent-pending-code-points',
    'The owner is pending, if the range counts code points.',
    absentWhile(OF_C_AFTER_CLEF, C_PENDING),
  ],
  [
    'undecided-pending',
    'The owner of the undecided key is pending.',
    undecidedUnder(OF_C, idOf(OF_C, 2), C_PENDING),
  ],
  [
    'undecided-row-pending',
    'The owner of the suspended row is pending.',
    suspended.receipt(undecided(OF_C), suspended.listed(1), suspended.sealed(C_PENDING)),
  ],
  ['undecided-unmarked', 'The listed id lacks the mark of the owner.', undecidedUnder(OF_C, plainId(OF_C))],
  ['undecided-other-mark', 'The listed id states another owner.', undecidedUnder(OF_C, idOf(OF_C, 0))],
  [
    'undecided-flag-kept',
    'The listed id of a key without an owner keeps the flag.',
    undecidedUnder(OF_NOBODY, plainId(OF_NOBODY)),
  ],
  ['absent-but-listed', 'The key is undecided under its marked id.', absentBeside(OF_C, idOf(OF_C, 2))],
  [
    'absent-unowned-but-listed',
    'The key is undecided under its id without the flag.',
    absentBeside(OF_NOBODY, idOf(OF_NOBODY)),
  ],
] as const) {
  receipts.wellSigned(`owners-${label}`, 'RECEIPT_NOT_PROVEN', reason, input);
}

const { name: trueName, element } = oneShareTranscript(digestOf(OF_C));
const hidden = resultOf(withKnownOprf(consortiumOf('owned', 'abcd', { ...OWNED, oprf: {} })), [
  { ...rowOf(OF_C), keyDigest: trueName },
]);
function absentPrivately(text: string) {
  const { name: output, transcript } = oneShareTranscript(digestOf(text));
  return hidden.receipt(absent(text), hidden.gap([0], compareBytes(output, trueName) < 0 ? 0 : 1), {
    transcript,
  });
}
receipts.valid(
  'owners-oprf-row',
  'An owned row has a receipt under the private profile.',
  hidden.receipt(present(OF_C), hidden.row(1), { witness: toHex(element) }),
);
receipts.valid(
  'owners-oprf-absent-unowned',
  'A key without an owner is absent under the private profile.',
  absentPrivately(OF_NOBODY),
  'oprf',
);
receipts.wellSigned(
  'owners-oprf-absent',
  'RECEIPT_NOT_PROVEN',
  'Under the private profile, an owned key is never proven absent.',
  absentPrivately(OF_A),
);

tables.valid(
  'owners',
  'It has an owned row, a row without an owner, and a marked id.',
  tableOf(
    owned,
    [leafOf(owned, [OF_C, 7n, 'Ada']), leafOf(owned, ['DE99001', 1n, 'Bob'])],
    `account,branch,name\nDE99001,1,Bob\n${OF_C},7,Ada\n`,
    { undecidedIds: [{ name: idOf(OF_A, 0), unvouched: false }] },
  ),
);

export const ownersVectors = [manifests, seals, histories, receipts, tables].flatMap(
  ({ vectors }) => vectors,
);
