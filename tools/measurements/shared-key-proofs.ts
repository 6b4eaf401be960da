import { ProvenKey } from '../../src/crypto/bls/bls.js';
import { getOrInsert } from '../../src/data/maps.js';

const { proveAll } = ProvenKey;
const provenKeys = new Map<string, ProvenKey[]>();

/** Makes all simulated nodes share one verification of the banks' keys, which saves time and changes no message. */
export function shareKeyProofs(): void {
  ProvenKey.proveAll = (batch, weightedSum) =>
    getOrInsert(provenKeys, batch.map(({ publicKey }) => publicKey).join(), () =>
      proveAll(batch, weightedSum),
    );
}
