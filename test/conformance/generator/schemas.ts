// Manifests for each rule of section 4.2 of docs/reference/signed-bytes.md.
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { NO_TABLE, type Schema, schemaCodec } from '../../../src/data/schema/schema.js';
import { manifestDocument } from '../../../src/protocol/index.js';
import { ACCOUNTS, solo } from '../signing.js';
import { vectorsOf } from './describe.js';
import { withBodyBytes } from './forgeries.js';

const { vectors, valid, wellSigned } = vectorsOf('manifest');
export const schemaVectors = vectors;

const hexOf = (schema: Schema) => toHex(encode(schemaCodec, schema));

/** Signs a manifest whose schema has passed no check. `edit` changes the schema's bytes. */
function withSchema(changes: object, edit = (hex: string) => hex) {
  const schema: Schema = { ...ACCOUNTS, ...changes };
  const { name, version, partition } = schema;
  const hex = edit(hexOf(schema));
  const digest = toHex(hash('schema', fromHex(hex)));
  const signed = withBodyBytes(manifestDocument(solo.manifest), hexOf(ACCOUNTS), hex);
  return { manifest: { ...signed, schema: { name, version, digest }, partition } };
}

const id = ACCOUNTS.fields[0]!;
const keyField = (changes: object) => ({ fields: [{ ...id, ...changes }] });
/** Returns the key field and further fields f0, f1 and so on, which are integers unless they are changed. */
const fields = (...changes: object[]) => ({
  fields: [id, ...changes.map((each, i) => ({ ...id, name: `f${i}`, columns: [`f${i}`], ...each }))],
});
const STRING = { type: 'string', maxLength: 8 };
const DATE = { type: 'date', formats: [], pivot: 50 };
const formats = (...texts: string[]) => fields({ ...DATE, formats: texts });
const step = (only: object) => fields({ ...STRING, normalise: [only] });
const reasons = (...codes: string[]) => ({ breaks: { reasons: codes } });
const part = (index: number, count: number, ...bounds: string[]) => ({ partition: { index, count, bounds } });

valid('no-table', 'It has the schema that stands for no table.', withSchema(NO_TABLE));
valid(
  'schema-limits',
  'The schema has every kind of step and rule, and the greatest scale, length and pivot.',
  withSchema({
    ...reasons('own-error'),
    key: ['id', 'f0'],
    ...fields(
      { occurrence: true },
      { type: 'decimal', scale: 38, min: 1n, max: 1n, tolerance: 0n, resolve: 'trimmed-mean' },
      { ...DATE, asOf: true, pivot: 100, formats: ['dMMMyy', 'yyyyMMdd'], resolve: { latest: 'f2' } },
      { ...STRING, maxLength: 16_384, resolve: { with: 'f2' } },
      {
        ...STRING,
        resolve: { authority: ['a'] },
        normalise: [
          'trim',
          { map: new Map([['a', 'b']]) },
          { dropPrefix: 'a' },
          { replace: 'a', with: '' },
          { pad: 256, with: '𝄞' },
        ],
      },
    ),
  }),
);
valid(
  'partition',
  'Its bounds ascend as numbers, but not as texts.',
  withSchema(part(2, 3, '9', '10')),
  'partitions',
);

const FAULTS: [name: string, reason: string, changes: object][] = [
  ['version', 'The version is 0.', { version: 0 }],
  ['no-fields', 'A schema other than "none" has no fields.', { ...NO_TABLE, version: 1 }],
  ['field-twice', 'Two fields have one name.', fields({}, { name: 'f0' })],
  ['field-name', 'A field is named "#unresolved".', fields({ name: '#unresolved' })],
  ['no-key', 'The key is empty.', { key: [] }],
  ['key-twice', 'The key names a field twice.', { key: ['id', 'id'] }],
  ['key-unknown', 'The key names an unknown field.', { key: ['other'] }],
  ['key-optional', 'A key field is optional.', keyField({ optional: true })],
  ['key-tolerance', 'A key field has a tolerance.', keyField({ tolerance: 1n })],
  ['key-rule', 'A key field has the rule median.', keyField({ resolve: 'median' })],
  ['with-key', 'A rule "with" names a key field.', fields({ resolve: { with: 'id' } })],
  ['no-reasons', 'The list of reasons is empty.', reasons()],
  ['reason-twice', 'A reason is repeated.', reasons('late', 'late')],
  ['reason-text', 'A reason has a space.', reasons('too late')],
  ['as-of-twice', 'Two fields are as-of.', fields({ ...DATE, asOf: true }, { ...DATE, asOf: true })],
  ['as-of-type', 'An integer is as-of.', fields({ asOf: true })],
  [
    'occurrence-twice',
    'Two fields are occurrences.',
    { ...fields({ occurrence: true }, { occurrence: true }), key: ['f0', 'f1'] },
  ],
  ['occurrence-type', 'The occurrence is a string.', keyField({ ...STRING, occurrence: true })],
  ['occurrence-no-key', 'The occurrence is not in the key.', fields({ occurrence: true })],
  ['no-columns', 'A field has no column.', fields({ columns: [] })],
  ['column-twice', 'A column is repeated.', fields({ columns: ['a', 'a'] })],
  ['column-blank', 'A column is only white space.', fields({ columns: ['\u00a0'] })],
  ['value-twice', 'An enum repeats a value.', fields({ type: 'enum', values: ['a', 'a'] })],
  ['value-empty', 'An enum has an empty value.', fields({ type: 'enum', values: [''] })],
  ['no-authority', 'The list of authorities is empty.', fields({ resolve: { authority: [] } })],
  ['format-twice', 'A date format is repeated.', formats('d.M.yy', 'd.M.yy')],
  ['scale', 'A scale is 39.', fields({ type: 'decimal', scale: 39 })],
  ['length-zero', 'A maxLength is 0.', fields({ ...STRING, maxLength: 0 })],
  ['length', 'A maxLength is 16,385.', fields({ ...STRING, maxLength: 16_385 })],
  ['pivot', 'A pivot is 101.', fields({ ...DATE, pivot: 101 })],
  ['min-above-max', 'A min exceeds its max.', fields({ min: 2n, max: 1n })],
  ['format-length', 'A date format has 33 characters.', formats('d.M.yy'.padEnd(33, '.'))],
  ['format-no-day', 'A date format has no day.', formats('MM.yyyy')],
  ['format-two-years', 'A date format has two years.', formats('d.M.yy.yyyy')],
  ['format-letter', 'A date format has another letter.', formats('d.M.yyT')],
  ['format-touching', 'In a date format, d touches MM.', formats('dMMyy')],
  ['format-iso', 'A date format reads an ISO date as another day.', formats('yyyy-dd-MM')],
  ['map', 'A map is empty.', step({ map: new Map() })],
  ['prefix', 'A dropPrefix is empty.', step({ dropPrefix: '' })],
  ['replace', 'A step replaces the empty text.', step({ replace: '', with: 'a' })],
  ['pad-zero', 'A pad has the length 0.', step({ pad: 0, with: '0' })],
  ['pad-length', 'A pad has the length 257.', step({ pad: 257, with: '0' })],
  ['pad-filler', 'A filler has two code points.', step({ pad: 4, with: '00' })],
  ['tolerance-type', 'A string has a tolerance.', fields({ ...STRING, tolerance: 1n })],
  ['median-type', 'A string has the rule median.', fields({ ...STRING, resolve: 'median' })],
  ['mean-type', 'A string has the rule trimmed-mean.', fields({ ...STRING, resolve: 'trimmed-mean' })],
  ['tolerance-sign', 'A tolerance is negative.', fields({ tolerance: -1n })],
  ['latest-type', 'A rule "latest" names a string.', fields(STRING, { resolve: { latest: 'f0' } })],
  ['with-unknown', 'A rule "with" names an unknown field.', fields({ resolve: { with: 'other' } })],
  [
    'with-tolerance',
    'A field has the rule "with" and a tolerance.',
    fields({}, { resolve: { with: 'f0' }, tolerance: 1n }),
  ],
  [
    'with-chain',
    'A rule "with" names a field with that rule.',
    fields({}, { resolve: { with: 'f0' } }, { resolve: { with: 'f1' } }),
  ],
  [
    'with-cycle',
    'The rules "with" and "latest" form a cycle.',
    fields({ resolve: { latest: 'f1' } }, { resolve: { with: 'f0' } }),
  ],
  // Without a partition, an empty name would be read as the marker of one.
  ['name', 'The name is empty.', { ...part(0, 1), name: '' }],
  ['partition-index', 'The index of the partition equals the count.', part(2, 2)],
  ['partition-count', 'There are 1,025 partitions.', part(0, 1025)],
  ['bounds-count', 'Three partitions have one bound.', part(0, 3, '1')],
  ['bounds-text', 'A bound has a leading zero.', part(0, 2, '01')],
  ['bounds-order', 'The bounds descend.', part(0, 3, '10', '9')],
];
for (const [name, reason, changes] of FAULTS)
  wellSigned(`schema-${name}`, 'SCHEMA_INVALID', reason, withSchema(changes), 'terms');

/** Signs a schema whose last field has these bytes in place of its `max` of 1. */
const withMax = (max: string) => withSchema(fields({ max: 1n }), (hex) => hex.replace(/010101$/, max));
wellSigned(
  'schema-no-bounds',
  'ENCODING_NOT_CANONICAL',
  'A bounded field has no bound.',
  withMax('00'),
  'terms',
);
wellSigned(
  'schema-padded-int',
  'ENCODING_NOT_CANONICAL',
  'A bound is not in its shortest form.',
  withMax('01020001'),
);
wellSigned(
  'schema-matching',
  'ENCODING_NOT_CANONICAL',
  'The schema begins with the marker of a removed member.',
  withSchema({}, (hex) => `8100027b7d${hex}`),
);
