import { describe, expect, it } from 'vitest';
import { DEFAULT_PARAMETERS, parametersCodec } from '../../../src/consortium/manifest/parameters.js';
import { expectTerms } from '../../../src/consortium/manifest/terms.js';
import { emptyStartReason } from '../../../src/consortium/reconfiguration/inheritance.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { type OwnerCodes, Owners } from '../../../src/data/owners/owners.js';
import { schemaCodec } from '../../../src/data/schema/schema.js';
import { parseSchema } from '../../../src/index.js';

const BANKS = ['north', 'south', 'east', 'west'];
const IBAN = { field: 'code', from: 5, to: 12 };

const schemaWith = (code: object, owner: unknown = 'code', more = {}) =>
  parseSchema({
    name: 'directory',
    version: 1,
    absence: 'vote',
    key: ['code'],
    owner,
    fields: { code, day: { type: 'date' } },
    ...more,
  });

function check(schema: ReturnType<typeof schemaWith>, owners: unknown, protocol = 15): void {
  const parameters = { ...DEFAULT_PARAMETERS, owners: owners as OwnerCodes };
  expectTerms({ protocol, name: 'test', faults: 1, schema, profile: 'shared', parameters }, BANKS);
}

describe('a schema with an owner', () => {
  it.each(['code', IBAN])('keeps %j in its bytes and its JSON', (owner) => {
    const schema = schemaWith({ type: 'string' }, owner);
    expect(decode(schemaCodec, encode(schemaCodec, schema))).toEqual(schema);
    expect(JSON.parse(JSON.stringify(schema)).owner).toEqual(owner);
    expect(schema.digest).not.toEqual(schemaWith({ type: 'string' }, { ...IBAN, to: 11 }).digest);
  });

  it.each([
    [{ type: 'string' }, 'day', {}, 'in the key'],
    [{ type: 'string' }, 'nothing', {}, 'not a field'],
    [{ type: 'boolean' }, 'code', {}, 'a string, an enum or an integer'],
    [{ type: 'string', sensitive: true }, 'code', {}, 'sensitive'],
    [{ type: 'integer' }, IBAN, {}, 'must be a string'],
    [{ type: 'string', maxLength: 11 }, IBAN, {}, 'maxLength'],
    [{ type: 'string' }, { ...IBAN, from: 0 }, {}, 'from'],
    [{ type: 'string' }, { ...IBAN, from: 13 }, {}, 'from'],
    [{ type: 'string' }, { field: 'code' }, {}, 'from'],
    [{ type: 'string' }, 'code', { absence: 'abstain' }, '"absence": "vote"'],
    [{ type: 'string' }, 'code', { asOf: 'day' }, 'asOf'],
    [{ type: 'string' }, 'code', { partition: { index: 0, count: 2 } }, 'partitions'],
  ])('is refused with the field %j, the owner %j and %j', (code, owner, more, cause) => {
    expect(() => schemaWith(code, owner, more)).toThrow(cause);
  });
});

describe('the owner of a key', () => {
  it('follows from the characters of its range, which are code points', () => {
    const owners = new Owners(schemaWith({ type: 'string' }, IBAN), BANKS, { east: ['37040044'] });
    const keys = ['DE89370400440532013000', 'DE8937040044', '😀E\n937040044', 'DE893704004', 'DE8370400440'];
    expect(keys.map((key) => owners.nameOf([key]))).toEqual(['east', 'east', 'east', undefined, undefined]);
  });

  it('follows from the digits of an integer', () => {
    const owners = new Owners(schemaWith({ type: 'integer' }), BANKS, { south: ['7'], west: ['-7'] });
    expect([7n, -7n, 70n].map((key) => owners.nameOf([key]))).toEqual(['south', 'west', undefined]);
  });
});

describe('the term owners', () => {
  const text = schemaWith({ type: 'string' });
  const steps = ['trim', 'upper', { replace: ' ', with: '' }];

  it.each([
    [text, undefined, 'takes the owner of a row from "code"'],
    [text, {}, 'lists no code'],
    [text, { north: 'A' }, 'as texts'],
    [text, { north: [1] }, 'as texts'],
    [text, new Map([['north', ['A']]]), 'as texts'],
    [text, { North: ['A'] }, 'the banks are'],
    [text, { north: ['A'], west: ['B', 'A'] }, 'to both north and west'],
    [text, { north: ['A', 'A'] }, 'twice'],
    [text, { north: [''] }, '1 to 64 bytes'],
    [text, { north: ['Zoe\u0308'] }, 'turns it into'],
    [schemaWith({ type: 'string', maxLength: 3 }), { north: ['ABCD'] }, 'longer'],
    [schemaWith({ type: 'string', normalise: steps }), { north: ['abc'] }, 'turns it into "ABC"'],
    [schemaWith({ type: 'string', normalise: [{ pad: 4, with: '0' }] }), { north: ['1'] }, '"0001"'],
    [schemaWith({ type: 'string' }, IBAN), { north: ['3704004'] }, '8 characters, from 5 to 12'],
    [schemaWith({ type: 'string', normalise: steps }, IBAN), { north: ['3704 004'] }, 'changes it'],
    [schemaWith({ type: 'enum', values: ['N', 'S'] }), { north: ['n'] }, 'not a value'],
    [schemaWith({ type: 'integer' }), { north: ['007'] }, 'without leading zeros'],
    [schemaWith({ type: 'integer', max: '99' }), { north: ['100'] }, 'bounds'],
    [schemaWith({ type: 'string' }, 'code', { owner: undefined }), { north: ['A'] }, 'needs a schema whose'],
  ])('is refused in case %#', (schema, owners, cause) => {
    expect(() => check(schema, owners)).toThrow(
      expect.objectContaining({ code: 'TERMS_INVALID', message: expect.stringContaining(cause) }),
    );
  });

  it('takes a code in a range whatever the steps do to the other characters', () => {
    const normalise = [...steps, { pad: 22, with: '0' }, { dropPrefix: '9' }, { replace: '8', with: '' }];
    expect(() =>
      check(schemaWith({ type: 'string', normalise }, IBAN), { north: ['37040044'] }),
    ).not.toThrow();
  });

  it('needs protocol 15', () => {
    expect(() => check(text, { north: ['A'] }, 14)).toThrow('needs protocol 15');
  });

  it('has one encoding, however it is written', () => {
    const bytesOf = (owners: OwnerCodes) =>
      encode(parametersCodec, { ...DEFAULT_PARAMETERS, owners, maxOwnedRows: 5 });
    const bytes = bytesOf({ west: ['B', 'A'], east: [], north: ['C'] });
    expect(bytes).toEqual(bytesOf({ north: ['C'], west: ['A', 'B'] }));
    expect(decode(parametersCodec, bytes)).toMatchObject({
      owners: { north: ['C'], west: ['A', 'B'] },
      maxOwnedRows: 5,
    });
  });

  it('keeps the table when it changes, unless an owner loses a code under private', () => {
    const termsOf = (owners: OwnerCodes, isPrivate: boolean) => ({
      schema: text,
      faults: 1,
      banks: BANKS.map((id) => ({ id })),
      parameters: { ...DEFAULT_PARAMETERS, owners },
      ...(isPrivate && { oprf: { version: 1 } }),
    });
    const keeps = (owners: OwnerCodes, isPrivate: boolean) =>
      emptyStartReason(termsOf({ north: ['A'] }, isPrivate), termsOf(owners, isPrivate)) === null;
    const changes: OwnerCodes[] = [{ north: ['A', 'B'], west: ['C'] }, { west: ['A'] }, {}];
    expect(changes.map((owners) => keeps(owners, false))).toEqual([true, true, true]);
    expect(changes.map((owners) => keeps(owners, true))).toEqual([true, false, false]);
  });
});
