import { expect, it } from 'vitest';
import { ProvenKey } from '../../../src/crypto/bls/bls.js';
import { provePossession } from '../../../src/crypto/bls/core.js';
import { deriveSecrets, generateMnemonic } from '../../../src/crypto/keys/keys.js';
import { dryRunSecrets } from '../../../src/protocol/local/dry-run-secrets.js';

const entropy = Uint8Array.from({ length: 32 }, (_, i) => 7 * i);

it('a simulated bank has the secrets that a real one derives from its mnemonic', () => {
  const [simulated, real] = [dryRunSecrets(entropy), deriveSecrets(generateMnemonic(entropy))];
  for (const purpose of ['bls', 'identity', 'vrf', 'x25519', 'vault'] as const)
    expect(simulated[purpose]).toEqual(real[purpose]);
});

it('the key of a secret is that whose possession the secret proves', () => {
  const { bytes } = ProvenKey.ofSecret(entropy);
  expect(ProvenKey.prove(bytes, provePossession(entropy)).bytes).toEqual(bytes);
});
