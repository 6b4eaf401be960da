/** The readers of what another bank, or a stranger, sends in a call of a setup. */

import { encode } from '../../../src/crypto/encoding/encoding.js';
import { parcelCodec, setupHelloCodec } from '../../../src/node/setup/setup-links.js';
import { coded } from './target.js';

const filled = (length: number): Uint8Array => new Uint8Array(length).fill(length);
const keys = { bls: filled(48), identity: filled(32), vrf: filled(32), x25519: filled(32) };
const documents = ['b.pub.json', '../node.json', '/node.json', 'add-é/invitation.json'].map((name) => ({
  name,
  text: '{ "format": "concordat-public-keys", "version": 1 }',
}));

export const helloTarget = coded('hello of a setup', setupHelloCodec, [
  encode(setupHelloCodec, { bank: 'north', keys, endorsement: filled(110) }),
]);

export const parcelTarget = coded('parcel', parcelCodec, [
  encode(parcelCodec, { attempt: '', isDone: false, documents }),
  encode(parcelCodec, { attempt: 'ticket-17', isDone: true, documents: [] }),
]);
