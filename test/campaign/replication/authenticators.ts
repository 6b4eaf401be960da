import { MAX_BANKS } from '../../../src/consortium/manifest/manifest.js';
import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import {
  type Authenticator,
  SIGNATURE_LENGTH,
} from '../../../src/extensions/replication/core/engine/authenticator.js';

/**
 * Returns fake signatures for simulations: as long as real ones, but only a cheap 128-bit checksum over the
 * statement and the signer. Simulated replicas cannot forge them, because each has only its own
 * authenticator, and a signature fails for any other statement or signer. They prove nothing outside a
 * simulation.
 * @param manifest the number of the manifest, from 0. Each has its own keys.
 */
export function simulatedAuthenticators(replicas: number, manifest = 0): readonly Authenticator[] {
  const first = manifest * MAX_BANKS;
  const expected = new Uint8Array(SIGNATURE_LENGTH);
  return Array.from({ length: replicas }, (_, own) => ({
    sign: (statement) => checksum(first + own, statement, new Uint8Array(SIGNATURE_LENGTH)),
    verify: (replica, statement, signature) =>
      replica >= 0 &&
      replica < replicas &&
      equalBytes(checksum(first + replica, statement, expected), signature),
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
