import { hmac } from '@noble/hashes/hmac.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { hkdfModR } from 'micro-key-producer/bls.js';
import { concatBytes, uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { type NodeCrypto, nodeCrypto } from '../../crypto/hashes/node-crypto.js';
import { sha256 } from '../../crypto/hashes/sha256.js';
import { BankSecrets, deriveSecrets, generateMnemonic, KEY_PATHS } from '../../crypto/keys/keys.js';

/** Returns the indices of a derivation path, as 4 big-endian bytes each. */
const pathIndices = (path: string): Uint8Array[] =>
  path
    .split('/')
    .slice(1)
    .map((step) => uint64(Number.parseInt(step, 10) + (step.endsWith("'") ? 2 ** 31 : 0)).subarray(4));

/** Derives a child key, as `derive_child_SK` of EIP-2333. */
function blsChild(host: NodeCrypto, parent: Uint8Array, index: Uint8Array): Uint8Array {
  const half = (key: Uint8Array) => new Uint8Array(host.hkdfSync('sha256', key, index, '', 32 * 255));
  const lamport = concatBytes(half(parent), half(parent.map((byte) => ~byte)));
  for (let at = 0; at < lamport.length; at += 32) lamport.set(sha256(lamport.subarray(at, at + 32)), at);
  return hkdfModR(sha256(lamport));
}

/** Derives the ed25519 key at a path, as in SLIP-0010. */
const edwardsKey = (seed: Uint8Array, path: string): Uint8Array =>
  pathIndices(path)
    .reduce(
      (node, index) =>
        hmac(sha512, node.subarray(32), concatBytes(Uint8Array.of(0), node.subarray(0, 32), index)),
      hmac(sha512, utf8('ed25519 seed'), seed),
    )
    .subarray(0, 32);

/**
 * Returns the same secrets as `deriveSecrets` for the mnemonic of these 32 bytes, but faster: a dry run
 * derives the keys of all banks. It uses Node's PBKDF2 and HKDF if they are available. Do not use it for real
 * keys, because intermediate values are not erased.
 */
export function dryRunSecrets(entropy: Uint8Array): BankSecrets {
  const mnemonic = generateMnemonic(entropy);
  const host = nodeCrypto();
  if (!host) return deriveSecrets(mnemonic);
  const seed = Uint8Array.from(host.pbkdf2Sync(mnemonic, 'mnemonic', 2048, 64, 'sha512'));
  return new BankSecrets({
    bls: pathIndices(KEY_PATHS.bls).reduce((key, index) => blsChild(host, key, index), hkdfModR(seed)),
    identity: edwardsKey(seed, KEY_PATHS.identity),
    vrf: edwardsKey(seed, KEY_PATHS.vrf),
    x25519: edwardsKey(seed, KEY_PATHS.x25519),
    vault: edwardsKey(seed, KEY_PATHS.vault),
  });
}
