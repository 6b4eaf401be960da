// The bytes that tables with owners add to protocol 15, beside those in the specification's worked examples. Each is
// written out from docs/reference/signed-bytes.md.

import { deflateRawSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { chainCodec } from '../../src/consortium/manifest/chain.js';
import { DEFAULT_PARAMETERS, parametersCodec } from '../../src/consortium/manifest/parameters.js';
import { fromHex, toHex } from '../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { fieldCodec } from '../../src/data/schema/field-codec.js';
import { decodePayload } from '../../src/protocol/model/slices/slice-payload.js';
import { messageCodec } from '../../src/protocol/wire/message-codec.js';
import { BANKS } from './codecs.js';

const schema = parseSchema({
  name: 'table',
  version: 1,
  absence: 'vote',
  key: ['id'],
  owner: 'id',
  fields: { id: { type: 'integer' }, note: { type: 'string' } },
});
const DIGEST = '11'.repeat(32);
const PENDING = '80000200000002';

describe('the pending owners', () => {
  it('precede the unopened versions of a result', () => {
    const hex = [
      '19',
      '07',
      DIGEST,
      DIGEST,
      DIGEST,
      '0201',
      '0100000000',
      PENDING,
      '020005',
      '22'.repeat(96),
    ].join('');
    const message = decode(messageCodec(BANKS), fromHex(hex));
    expect(message).toMatchObject({ type: 'result', epoch: 7, pendingOwners: [0, 2], unopened: [0, 5] });
    expect(toHex(encode(messageCodec(BANKS), message))).toBe(hex);
  });

  it('precede a chain state', () => {
    const hex = `${PENDING}0000000000000007${DIGEST}${DIGEST}000000`;
    const chain = decode(chainCodec, fromHex(hex));
    expect(chain).toMatchObject({ epoch: 7, pendingOwners: [0, 2], base: null });
    expect(toHex(encode(chainCodec, chain))).toBe(hex);
  });
});

it('a payload begins with a column for each field, and one for the rests', () => {
  const note = `40${'61'.repeat(64)}`;
  const ids = fromHex('01050106');
  const notes = deflateRawSync(fromHex(note + note));
  const rests = fromHex('000103');
  // Each column has its inflated length, and one block. 130 is the varint 82 01.
  const columns = [
    [4, ids.length, ...ids],
    [0x82, 0x01, notes.length, ...notes],
    [3, rests.length, ...rests],
  ].flatMap((column) => [column.length, ...column]);

  const { own, voted } = decodePayload(schema, 2, Uint8Array.of(2, ...columns, 0, 0));
  expect(own.map(toHex)).toEqual([`0105${note}`, `0106${note}03`]);
  expect(voted.records).toEqual([]);
});

// Owners have no protocol version of their own. Release 3.0.0 must refuse such a manifest, or it would decide by vote.
describe('a manifest with owners has what release 3.0.0 cannot decode:', () => {
  it('a trait after the eight that it knows', () => {
    // The name `id` and the list of its one column come first.
    const traits = encode(fieldCodec, schema.fields[0]!)[3 + 4];
    expect(traits).toBe(8);
  });

  it('parameters that it would take for a delta of 2^31 or more', () => {
    for (const owners of [{}, { north: ['1'] }]) {
      expect(toHex(encode(parametersCodec, { ...DEFAULT_PARAMETERS, owners }))).toMatch(/^8002/);
    }
  });
});
