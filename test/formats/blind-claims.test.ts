// The seeded encodings in releases/ have no tags and no vouchers, because those depend on a whole draft. These bytes are frozen too.

import { sha256 } from '@noble/hashes/sha2.js';
import { expect, it } from 'vitest';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { encode } from '../../src/crypto/encoding/encoding.js';
import { tagOf } from '../../src/protocol/model/conflict/blind-claims.js';
import { buildConflictTable, encodeConflictTable } from '../../src/protocol/model/conflict/conflict.js';
import { tableRule } from '../../src/protocol/model/draft/draft.js';
import { messageCodec } from '../../src/protocol/wire/message-codec.js';
import { consortium, LEDGER } from '../protocol/fixtures/network.js';

const filled = (length: number, byte: number): Uint8Array => new Uint8Array(length).fill(byte);
const slot = { view: 0, index: 1 };

it('protocol 13 keeps the tags of a leader and of a late bank', () => {
  const tags = [undefined, 3].map((late) =>
    toHex(tagOf(filled(32, 1), [filled(32, 2), filled(32, 3)], late)),
  );
  expect(tags).toMatchInlineSnapshot(`
    [
      "c35e83353f6e770a",
      "87e2f66defa7b28e",
    ]
  `);
});

it('protocol 13 keeps the bytes of a table with a voucher, a closed row and a tag', async () => {
  const schema = { ...LEDGER, absence: 'abstain' } as const;
  const { manifest } = await consortium(4, 1, { protocol: 13, profile: 'guarded', schema });
  const chain = { disclosurePenalties: [0, 0, 0, 0], schedule: [0, 1, 2, 3] };
  const rule = tableRule(manifest, chain, { inputs: [0, 1, 2, 3], includedByRequest: [3], slot });
  const version = filled(16, 9);
  const holdings = [
    [filled(8, 1), [version, version, null, version]],
    [filled(8, 2), [version, null, version, version]],
  ] as const;
  const table = buildConflictTable(4, holdings, rule, { ownTag: () => filled(8, 0xaa), vouchers: [[1]] });
  expect(toHex(encodeConflictTable(table, rule))).toMatchInlineSnapshot(
    `"0201010101010101010101010200020202020202020201010101000209090909090909090909090909090909aaaaaaaaaaaaaaaa"`,
  );
});

it('protocol 13 keeps the bytes of a request with a tag, and of a refusal that vouches', () => {
  const commitment = {
    bank: 3,
    epoch: 1,
    baseRoot: filled(32, 1),
    records: 2,
    statistics: filled(32, 2),
    signature: filled(64, 3),
  };
  const claims = { dataRoot: filled(32, 4), rows: [filled(24, 5)], symbols: filled(3, 6), opening: [] };
  const request = { epoch: 1, slot, commitment, ...claims, signature: filled(64, 7) };
  const grounds = { certificate: null, inclusionRequests: [request], acknowledgements: [] };
  const messages = [
    { type: 'inclusion-request', ...request, tag: filled(8, 8) },
    { type: 'refusal', epoch: 1, slot, ...grounds, vouchesFor: [3] },
  ] as const;
  const digests = messages.map((message) => toHex(sha256(encode(messageCodec(4), message))));
  expect(digests).toMatchInlineSnapshot(`
    [
      "f28b3b513f7caae1fbd60c175725d7a26b52c11aa74e759471fd9a965f46155d",
      "0d2c5f805556fda6551cd719e6b615fd6ed5d87a3bd4d359ac232b3178a94658",
    ]
  `);
});
