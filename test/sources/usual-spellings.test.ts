// Settings as people type them, in schemas, dialects and a node's files.
import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { encode } from '../../src/crypto/encoding/encoding.js';
import { optionalSchemaCodec } from '../../src/data/schema/schema.js';
import { parseSchema } from '../../src/index.js';
import { readConfig } from '../../src/node/service/config.js';
import { invitedSettings } from '../../src/node/setup/setting-shapes.js';
import { defineDialect } from '../../src/sources/index.js';

const schemaWith = (field: object, others = {}) =>
  parseSchema({
    name: 't',
    version: 1,
    absence: 'vote',
    key: ['id'],
    fields: { id: { type: 'integer' }, x: field },
    ...others,
  });

const FORMATS = [
  ['DD.MM.YYYY', 'dd.MM.yyyy'],
  ['m/d/yy', 'M/d/yy'],
  ['YYYYMMDD', 'yyyyMMdd'],
  ['DD-MON-YY', 'dd-MMM-yy'],
  ['dd mmm yyyy', 'dd MMM yyyy'],
  ['%d.%m.%Y', 'dd.MM.yyyy'],
  ['%-d %b %y', 'd MMM yy'],
] as const;

describe('a schema', () => {
  it.each<[object, object]>([
    [
      { type: 'Decimal', scale: 2, resolve: 'Trimmed_Mean' },
      { type: 'decimal', scale: 2, resolve: 'trimmed-mean' },
    ],
    [
      { type: 'INT', leadingZeros: 'Refuse' },
      { type: 'integer', leadingZeros: 'refuse' },
    ],
    [
      { type: 'bool', optional: true, empty: 'Abstain' },
      { type: 'boolean', optional: true, empty: 'abstain' },
    ],
    [
      { type: 'text', normalise: ['NFC', 'collapseSpaces', { dropPrefix: 'Trim' }, 'uppercase'] },
      { type: 'string', normalise: ['nfc', 'collapse-spaces', { dropPrefix: 'Trim' }, 'upper'] },
    ],
    ...FORMATS.map((pair) => pair.map((format) => ({ type: 'date', formats: [format] })) as [object, object]),
  ])('with %j has the id and the signed bytes of the canonical spelling', (typed, canonical) => {
    const [first, second] = [schemaWith(typed, { absence: 'VOTE' }), schemaWith(canonical)];
    expect(first.digest).toEqual(second.digest);
    expect(encode(optionalSchemaCodec, first)).toEqual(encode(optionalSchemaCodec, second));
  });

  it('keeps the spelling of its own names, and of a format that is valid as it is', () => {
    expect(schemaWith({ type: 'Enum', values: ['Vote', 'INT'] }).fields[1]).toMatchObject({
      values: ['Vote', 'INT'],
    });
    expect(schemaWith({ type: 'date', formats: ['%d.MM.yyyy'] }).fields[1]).toMatchObject({
      formats: ['%d.MM.yyyy'],
    });
  });

  it.each([
    [{ type: 'decimel' }, 'decimal'],
    [{ type: 'decimal', scael: 2 }, 'scale'],
    [{ type: 'string', normalize: [] }, 'normalise'],
    [{ type: 'string', max_length: 9 }, 'maxLength'],
    [{ type: 'string', normalise: ['trimm'] }, 'trim'],
    [{ type: 'integer', resolve: 'medain' }, 'median'],
  ])('with %j is refused with the right word', (field, word) => {
    expect(() => schemaWith(field)).toThrow(`did you mean "${word}"?`);
  });
});

describe('a dialect', () => {
  it.each<[object, object]>([
    ...['utf8', 'UTF_8', 'utf-8-sig'].map((encoding): [object, object] => [
      { encoding },
      { encoding: 'utf-8' },
    ]),
    [{ encoding: 'Latin-1' }, { encoding: 'iso-8859-1' }],
    [{ encoding: 'ISO8859_15' }, { encoding: 'iso-8859-15' }],
    [{ encoding: 'Shift-JIS' }, { encoding: 'shift_jis' }],
    [{ encoding: 'WIN1252' }, { encoding: 'windows-1252' }],
    [{ delimiter: 'TAB' }, { delimiter: '\t' }],
    [{ delimiter: '\\t' }, { delimiter: '\t' }],
    [
      { decimal: 'comma', thousands: 'space' },
      { decimal: ',', thousands: ' ' },
    ],
    [
      { thousands: '’', negative: ['Parentheses', 'dr'] },
      { thousands: "'", negative: ['parentheses', 'DR'] },
    ],
    [
      { floats: 'Round', zone: 'utc' },
      { floats: 'round', zone: 'UTC' },
    ],
    [{ normalise: { x: ['Trim'] } }, { normalise: { x: ['trim'] } }],
    [{ dateFormats: FORMATS.map(([typed]) => typed) }, { dateFormats: FORMATS.map(([, format]) => format) }],
  ])('with %j has the canonical spelling', (typed, canonical) => {
    expect(defineDialect(typed)).toMatchObject(canonical);
  });

  it.each([
    [{ delimeter: ';' }, 'did you mean "delimiter"?'],
    [{ date_formats: [] }, 'did you mean "dateFormats"?'],
    [{ encoding: 'windos-1252' }, 'is not the name of an encoding'],
    [{ encoding: 'ANSI' }, 'is not the name of an encoding'],
    [{ dateFormats: ['YYYY-DD-MM'] }, 'contradicts the ISO form'],
    [{ dateFormats: ['%j.%Y'] }, 'invalid format'],
    [{ dateFormats: ['DD.MM.YYYY HH:mm'] }, '"H" is none of'],
  ])('with %j is refused', (json, reason) => {
    expect(() => defineDialect(json)).toThrow(reason);
  });
});

describe('the settings of a node', () => {
  const configWith = (members: object) =>
    readConfig({ value: { bank: 'a', keys: { keystore: 'k' }, ...members }, folder: '.' }).orThrow();

  it('get their canonical spelling', () => {
    expect(configWith({ transport: 'TLS', logLevel: 'Warn' })).toMatchObject({
      transport: 'tls',
      logLevel: 'warn',
    });
    expect(v.parse(invitedSettings, { profile: 'Guarded' })).toEqual({ profile: 'guarded' });
  });

  it.each([
    [{ loglevel: 'warn' }, 'logLevel'],
    [{ logLevel: 'warning' }, 'warn'],
    [{ epochs: { timeZone: 'UTC' } }, 'timezone'],
  ])('with %j are refused with the right word', (members, word) => {
    expect(() => configWith(members)).toThrow(`did you mean "${word}"?`);
  });
});
