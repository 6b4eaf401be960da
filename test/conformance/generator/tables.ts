// The trees are put together by hand, and the tables are written out, so that no formatter vouches for itself.
import { concatBytes, fromHex, toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { bytes, encode, list, u32 } from '../../../src/crypto/encoding/encoding.js';
import { rootOfLeaves } from '../../../src/crypto/merkle/layers.js';
import { hashLeaves } from '../../../src/data/base/leaf.js';
import { LEAF_STATE } from '../../../src/data/base/opening.js';
import { encodeRecord, keyDigest } from '../../../src/data/schema/record.js';
import type { Value } from '../../../src/data/schema/value.js';
import { defineSchema } from '../../../src/index.js';
import { manifestDocument, sealDocument } from '../../../src/protocol/index.js';
import { type ResultList, resultListCodec } from '../../../src/protocol/model/outcome/result.js';
import { resultRoot } from '../../../src/protocol/model/outcome/result-tree.js';
import { readSeal } from '../../../src/protocol/model/seal/documents.js';
import { bytesOf, consortiumOf, four, guarded, range, solo, typed } from '../signing.js';
import { vectorsOf } from './describe.js';
import { knownOprf, oneShareTranscript } from './forgeries.js';
import { longRows, rowOfLength } from './long-rows.js';
import { resolvedBy, sealOf } from './seal-builder.js';

const { vectors, valid, wellSigned, damaged } = vectorsOf('table');
export const tableVectors = vectors;

type Consortium = typeof solo;

const ZEROS = '00'.repeat(32);
const other = bytesOf('other');
const lineOf = (version: number) => toHex(utf8(`concordat-tree ${version}\n`));
const frame = (hex: string) => toHex(encode(u32, hex.length / 2)) + hex;

function listedRow({ manifest }: Consortium, values: (Value | undefined)[]) {
  const digest = keyDigest(manifest.schema, values as Value[]);
  if (!manifest.oprf) return { values, keyDigest: digest };
  const { name, element } = oneShareTranscript(digest);
  return { values, keyDigest: name, oprfElement: element };
}

export function leafOf(consortium: Consortium, values: Value[], state: number = LEAF_STATE.live) {
  const { keyDigest: name, oprfElement = new Uint8Array() } = listedRow(consortium, values);
  return {
    state,
    name: toHex(name),
    body: toHex(encodeRecord(consortium.manifest.schema, values)) + toHex(oprfElement),
  };
}
type Leaf = ReturnType<typeof leafOf>;

/** Puts leaf 0 before some leaves, and encodes each with its salts and its gap. */
function encodeLeaves(leaves: Leaf[]): Uint8Array[] {
  const all = [{ state: LEAF_STATE.sentinel, name: ZEROS, body: toHex(bytesOf('base secret')) }, ...leaves];
  const names = all.map(({ name }) => name).sort();
  const nextOf = new Map(names.map((name, i) => [name, names[i + 1] ?? 'ff'.repeat(32)]));
  return all.map(({ state, name, body }, i) => {
    const next = state === LEAF_STATE.tombstone ? ZEROS : nextOf.get(name);
    return concatBytes(bytesOf(`row ${i}`), bytesOf(`gap ${i}`), fromHex(`${next}0${state}${name}${body}`));
  });
}

interface Options extends Partial<ResultList> {
  /** Whether the result is the one before the reconcile function, and the seal has no resolution. */
  readonly isUnresolved?: boolean;
  /** Leaves that follow the sealed ones in the file. */
  readonly unsealed?: Leaf[];
}

/** Seals a result, and returns it with this table. Under a reconcile function, the result is the resolution. */
export function tableOf(consortium: Consortium, leaves: Leaf[], table: string, options: Options = {}) {
  const { manifest } = consortium;
  const { isUnresolved = false, unsealed = [], ...changes } = options;
  const encoded = encodeLeaves(leaves);
  const base = {
    root: rootOfLeaves(hashLeaves(manifest, range(encoded.length), encoded)),
    leaves: encoded.length,
    rows: leaves.filter(({ state }) => state !== LEAF_STATE.tombstone).length,
  };
  const listed = {
    rows: [],
    undecidedIds: [],
    undecidedRows: [],
    inheritsRows: false,
    secret: bytesOf('secret'),
    idKey: bytesOf('id key').slice(0, 16),
    statisticsRoot: bytesOf('statistics'),
    ...changes,
  };
  const root = resultRoot({ base: { format: manifest, summary: base }, list: listed });
  const { resolution } = resolvedBy([0, 1, 2]);
  resolution.claim.root = root;
  const seal = sealOf(
    consortium,
    manifest.parameters.reconcileFunction && !isUnresolved ? { base, resolution } : { base, root },
  );

  const frames = [toHex(encode(resultListCodec(manifest.schema), listed))];
  encoded.push(...encodeLeaves(unsealed).slice(1));
  while (encoded.length > 0) frames.push(toHex(encode(list(bytes(65_697), 4096), encoded.splice(0, 4096))));
  const tree = lineOf(2) + frames.map(frame).join('');
  return { manifest: manifestDocument(manifest), seal: sealDocument(manifest, seal), tree, table };
}

/** Returns a valid table with this number of rows. */
export function tableOfLength(count: number) {
  const leaves = range(count).map((id) => leafOf(solo, [BigInt(id), 1250n]));
  return tableOf(solo, leaves, ['id,balance\n', ...range(count).map((id) => `${id},12.50\n`)].join(''));
}

const undecidedId = other.slice(0, 8).with(7, 0);
function everyLeaf(consortium: Consortium) {
  const suspended = leafOf(consortium, [11n, 100n], LEAF_STATE.suspended);
  const leaves = [
    leafOf(consortium, [10n, 1250n]),
    { state: LEAF_STATE.tombstone, name: ZEROS, body: '' },
    suspended,
  ];
  return tableOf(consortium, leaves, 'id,balance,#unresolved\n9,,balance\n10,12.50,\n', {
    rows: [listedRow(consortium, [9n, undefined])],
    undecidedIds: [{ name: undecidedId, unvouched: true }],
    undecidedRows: [{ name: fromHex(suspended.name), unvouched: false }],
    inheritsRows: true,
  });
}

const mixed = everyLeaf(solo);
const hidden = everyLeaf(knownOprf);
valid('shared', 'It has every kind and state of leaf.', mixed);
valid('guarded', 'It has the same leaves under the guarded profile.', everyLeaf(guarded));
valid('oprf', 'It has the same leaves under the private profile.', hidden);
valid('empty', 'It has no rows.', tableOfLength(0));
valid(
  'resolved',
  'A reconcile function has decided a row, which is in the list.',
  tableOf(four, [], 'id,balance\n1,0.00\n', { rows: [listedRow(four, [1n, 0n])] }),
);

const typedValues = [-(2n ** 64n), 'A', -5n, -1n, 250n, true, 'savings', null];
const TYPED_HEADER = 'id,code,balance,opened,changed,active,kind,note';
const TYPED_LINE = '-18446744073709551616,A,-0.05,1969-12-31,1970-01-01T00:00:00.250Z,true,savings,';
const typedLeaf = leafOf(typed, typedValues);
valid(
  'all-types',
  'It has every type of field, and empty and undecided cells.',
  tableOf(
    typed,
    [typedLeaf],
    `${TYPED_HEADER},#unresolved\n1,0,,,1970-01-01T00:00:00Z,false,current,,balance;opened\n${TYPED_LINE},\n`,
    { rows: [listedRow(typed, [1n, '0', undefined, undefined, 0n, false, 'current', null])] },
  ),
);

const keyed = consortiumOf('keyed', 'a', {
  schema: defineSchema({
    name: 'keys',
    version: 1,
    absence: 'abstain',
    key: ['kind', 'time'],
    fields: { kind: { type: 'enum', values: ['b', 'a'] }, time: { type: 'timestamp' } },
  }),
});
valid(
  'key-order',
  'Enums sort as texts, and timestamps as numbers.',
  tableOf(
    keyed,
    [leafOf(keyed, ['b', 0n]), leafOf(keyed, ['a', 1n]), leafOf(keyed, ['a', 0n])],
    'kind,time\na,1970-01-01T00:00:00Z\na,1970-01-01T00:00:00.001Z\nb,1970-01-01T00:00:00Z\n',
  ),
);

const texts = consortiumOf('texts', 'a', {
  schema: defineSchema({
    name: 'texts',
    version: 1,
    absence: 'abstain',
    key: ['text'],
    fields: { text: { type: 'string' } },
  }),
});
/** Texts in the order of UTF-16, each with its plain cell and one that is escaped for spreadsheets. */
const CELLS = [
  ['\ta', '"\ta"', "'\ta"],
  ['\va\x85', '<U+000B>a<U+0085>', '<U+000B>a<U+0085>'],
  ["'=1", "'=1", "''=1"],
  ['+1.5', '+1.5', '+1.5'],
  ['=1,2', '"=1,2"', `"'=1,2"`],
  ['a\r\nb', '"a\r\nb"', '"a\r\nb"'],
  ['a "b"', '"a ""b"""', '"a ""b"""'],
  ['a\u00a0', '"a\u00a0"', 'a<U+00A0>'],
  ['\u{e0001}', '\u{e0001}', '<U+E0001>'],
  ['\uff1d', '\uff1d', "'\uff1d"],
] as const;
const textLeaves = CELLS.map(([text]) => leafOf(texts, [text])).reverse();
const textTable = (column: number) => `text\n${CELLS.map((cells) => `${cells[column]}\n`).join('')}`;
valid(
  'texts',
  'Its texts need quotes and escapes, and sort by UTF-16.',
  tableOf(texts, textLeaves, textTable(1)),
);
damaged(
  'escaped-cells',
  'NOT_VERIFIED',
  'The cells are escaped for spreadsheets.',
  tableOf(texts, textLeaves, textTable(2)),
);

const one = tableOfLength(1);
const onlyLeaf = leafOf(solo, [0n, 1250n]);
const edited = (input: typeof one, file: 'tree' | 'table', from: string | RegExp, to: string) => ({
  ...input,
  [file]: input[file].replace(from, to),
});
const element = toHex(listedRow(knownOprf, [10n]).oprfElement!);
const lastFrame = (length: number) => `${toHex(bytesOf('statistics'))}${toHex(encode(u32, length))}`;
const REFUSED = 'NOT_VERIFIED';
for (const [name, reason, input] of [
  ['changed-cell', 'A digit of the table is changed.', edited(one, 'table', '12.50', '12.51')],
  [
    'changed-header',
    'The names of the columns are swapped.',
    edited(one, 'table', 'id,balance', 'balance,id'),
  ],
  ['missing-row', 'The last row is missing.', edited(one, 'table', '0,12.50\n', '')],
  ['crlf', 'The lines end in CR LF.', edited(one, 'table', /\n/g, '\r\n')],
  ['byte-order-mark', 'The table begins with a byte order mark.', edited(one, 'table', /^/, '\ufeff')],
  ['row-order', 'The keys are sorted as texts.', edited(mixed, 'table', /(9.*\n)(.*\n)/, '$2$1')],
  ['suspended-row', 'The table has the suspended row.', edited(mixed, 'table', /$/, '11,1.00,\n')],
  [
    'changed-leaf',
    'A balance is changed in both files.',
    edited(edited(one, 'table', '12.50', '12.51'), 'tree', /e2$/, 'e3'),
  ],
  [
    'changed-class',
    'An unvouched key is called disputed.',
    edited(mixed, 'tree', `${toHex(undecidedId)}01`, `${toHex(undecidedId)}00`),
  ],
  [
    'class-byte',
    'The byte isUnvouched of a disputed key is 2.',
    edited(mixed, 'tree', `0001${toHex(bytesOf('secret'))}`, `0201${toHex(bytesOf('secret'))}`),
  ],
  [
    'changed-element',
    'The OPRF element of a row in the base is changed.',
    edited(hidden, 'tree', element, toHex(other)),
  ],
  [
    'surplus-leaf',
    'Both files have a row after the sealed leaves.',
    tableOf(solo, [], one.table, { unsealed: [onlyLeaf] }),
  ],
  ['surplus-frame', 'A frame without leaves follows the last.', edited(one, 'tree', /$/, frame('00'))],
  [
    'frame-length',
    'The last frame states one byte more than it has.',
    edited(one, 'tree', lastFrame(299), lastFrame(300)),
  ],
] as const)
  damaged(name, REFUSED, reason, input);
for (const version of [1, 3])
  damaged(
    `version-${version}`,
    'VERSION_UNSUPPORTED',
    `The version of the tree is ${version}.`,
    edited(one, 'tree', lineOf(2), lineOf(version)),
  );
damaged('false-seal', 'SEAL_RESULT_INVALID', 'The seal has the signature of another result.', {
  ...one,
  seal: { ...one.seal, canonical: one.seal.canonical.slice(0, -194) + mixed.seal.canonical.slice(-194) },
});
wellSigned(
  'other-name',
  REFUSED,
  'A row has the name of another key.',
  tableOf(solo, [{ ...onlyLeaf, name: toHex(other) }], one.table),
);
wellSigned(
  'invalid-value',
  REFUSED,
  'A row has an empty string.',
  tableOf(
    typed,
    [{ ...typedLeaf, body: typedLeaf.body.replace(/00$/, '0100') }],
    `${TYPED_HEADER}\n${TYPED_LINE}\n`,
  ),
);
wellSigned('no-leaves', REFUSED, 'The seal counts no leaves, but its base is not the empty tree.', {
  ...edited(one, 'tree', new RegExp(`${lastFrame(299)}.*`), toHex(bytesOf('statistics'))),
  seal: sealDocument(solo.manifest, sealOf(solo, { base: { root: other, leaves: 0, rows: 0 } })),
});

function withRowOfLength(length: number) {
  const row = rowOfLength(length);
  const leaf = { state: LEAF_STATE.live, name: toHex(row.keyDigest), body: toHex(row.bytes) };
  return tableOf(longRows, [leaf], `${Object.keys(row.cells)}\n${Object.values(row.cells)}\n`);
}
valid('row-at-limit', 'A row of the base takes 65,536 bytes.', withRowOfLength(65_536));
wellSigned('row-too-long', REFUSED, 'A row of the base takes 65,537 bytes.', withRowOfLength(65_537));

const unresolved = tableOf(four, [], 'id,balance,#unresolved\n1,,balance\n', {
  rows: [listedRow(four, [1n, undefined])],
  isUnresolved: true,
});
const { base, root } = readSeal(unresolved.seal, four.manifest);
const resolvedSeal = sealOf(four, { ...resolvedBy([0, 1, 2]), base, root });
valid(
  'unresolved',
  'The seal has no resolution, so it verifies the table before the reconcile function.',
  unresolved,
);
wellSigned(
  'unresolved-under-resolution',
  REFUSED,
  'The seal has a resolution, but the table is the one before the reconcile function.',
  {
    ...unresolved,
    seal: sealDocument(four.manifest, resolvedSeal),
  },
);
