import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { type Authenticator, SIGNATURE_LENGTH } from '../../../src/replication/engine/authenticator.js';

/**
 * Signatures for campaigns, as long as real ones and far cheaper: a checksum of 128 bits over statement and signer. Nobody in a simulation
 * makes one for another, having only his own authenticator, and one that is moved to another statement or signer does not verify. Outside
 * of a simulation they prove nothing.
 */
export function simulatedAuthenticators(replicas: number): readonly Authenticator[] {
  const expected = new Uint8Array(SIGNATURE_LENGTH);
  return Array.from({ length: replicas }, (_, own) => ({
    sign: (statement) => checksum(own, statement, new Uint8Array(SIGNATURE_LENGTH)),
    verify: (replica, statement, signature) =>
      replica >= 0 && replica < replicas && equalBytes(checksum(replica, statement, expected), signature),
  }));
}

function checksum(replica: number, statement: Uint8Array, out: Uint8Array): Uint8Array {
  const { length } = statement;
  let a = 0x1e3779b9;
  let b = Math.imul(replica + 1, 0x2c1b3c6d);
  let c = length;
  let d = 0x05ebca6b;
  for (let i = 0; i < length + out.length; i++) {
    const mixed = Math.imul((a ^ (i < length ? statement[i]! : 0)) + d, 0x297a2d39);
    a = b;
    b = c;
    c = d;
    d = mixed ^ (mixed >>> 15);
    if (i >= length) out[i - length] = d;
  }
  return out;
}
