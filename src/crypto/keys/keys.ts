import { x25519 } from '@noble/curves/ed25519.js';
import { entropyToMnemonic, mnemonicToEntropy, mnemonicToSeedSync, validateMnemonic } from '@scure/bip39';
import { wordlist } from '@scure/bip39/wordlists/english.js';
import { deriveSeedTree } from 'micro-key-producer/bls.js';
import { HDKey } from 'micro-key-producer/slip10.js';
import { expectFunction, expectObject } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import type { Bls } from '../bls/bls.js';
import {
  copyBytes,
  type Erasable,
  eraseBytes,
  erasedError,
  expectBytes,
  isBytes,
} from '../encoding/bytes.js';
import { expectRandom } from './entropy.js';
import { identity } from './identity.js';

/** The errors of deriving or reading secrets. They never contain a word of the mnemonic. */
export type KeysError =
  /** The mnemonic is not 24 words of the English list, or its checksum is wrong. */
  | { readonly code: 'KEYS_MNEMONIC_INVALID' }
  /** The passphrase is not a string, or contains a lone surrogate. */
  | { readonly code: 'KEYS_PASSPHRASE_INVALID' }
  /** The secrets have been erased. */
  | { readonly code: 'KEYS_ERASED' }
  /** The identity key is inside a hardware token, so it signs but cannot be read. */
  | { readonly code: 'KEYS_IDENTITY_IN_TOKEN' }
  /** There is no secret for this purpose. */
  | { readonly code: 'KEYS_PURPOSE_UNKNOWN' };

/**
 * The derivation path of each secret. `bls` is the EIP-2334 signing key of account 0. The others use
 * SLIP-0010 on ed25519, with one hardened account per purpose, under the unregistered coin type 1668247139
 * ("conc" in ASCII).
 *
 * Do not use a bank's mnemonic for anything else: an Ethereum validator would derive the same BLS key from
 * it.
 */
export const KEY_PATHS = {
  bls: 'm/12381/3600/0/0/0',
  identity: "m/44'/1668247139'/0'",
  vrf: "m/44'/1668247139'/1'",
  x25519: "m/44'/1668247139'/2'",
  vault: "m/44'/1668247139'/3'",
} as const satisfies Record<keyof SecretBytes, string>;

/**
 * A bank's five secret keys as plain bytes, 32 each. Unlike {@link BankSecrets}, such an object is not safe
 * to log.
 */
export interface SecretBytes {
  /** The BLS12-381 secret key. */
  readonly bls: Uint8Array;
  /** The Ed25519 secret key (RFC 8032). */
  readonly identity: Uint8Array;
  /** The ECVRF secret key (RFC 9381, edwards25519). */
  readonly vrf: Uint8Array;
  /** The X25519 secret key (RFC 7748). */
  readonly x25519: Uint8Array;
  /** The vault key, from which the bank derives blinding factors and other secrets. */
  readonly vault: Uint8Array;
}

/**
 * An identity key that signs inside a hardware token. Erasing it ends the session with the token.
 * @internal
 */
export interface TokenKey extends Erasable {
  /** The Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** Returns the 64-byte Ed25519 signature, or throws a `DeviceError`. */
  sign(message: Uint8Array): Uint8Array;
}

const redacted = 'BankSecrets [redacted]';

const PURPOSES = Object.keys(KEY_PATHS) as readonly (keyof SecretBytes)[];

/**
 * A bank's secret keys, which a program can only pass on and erase. They are held in private fields, so JSON,
 * string conversion, spreading, structured cloning and Node's inspector do not reveal them, and logging a
 * bank's state is safe.
 *
 * Erasure is best effort: the garbage collector copies objects and does not clear freed memory, and strings
 * and bigints cannot be overwritten. Other code in the same process can still read the keys.
 *
 * @experimental
 */
export class BankSecrets {
  readonly #bytes: SecretBytes;
  /**
   * Weak references to the copies that getters returned and to the objects of `alsoErase`, so that `erase`
   * reaches them.
   */
  #dependents: WeakRef<Uint8Array | Erasable>[] = [];
  /** The length of `#dependents` at which dead references are next removed. */
  #pruneAt = 64;
  #isErased = false;
  /**
   * The identity key, if it is inside a token. The bytes in its place are then zeros, and are never handed
   * out.
   */
  #tokenKey: TokenKey | null = null;

  /**
   * Copies the given secrets.
   * @throws `BytesError` if a secret is not 32 bytes, or `ArgumentError`.
   * @internal
   */
  constructor(secrets: SecretBytes) {
    expectObject(secrets, 'secrets');
    const given = PURPOSES.map((purpose) => [purpose, expectBytes(secrets[purpose], 32, purpose)] as const);
    this.#bytes = Object.fromEntries(
      given.map(([purpose, bytes]) => [purpose, copyBytes(bytes)]),
    ) as unknown as SecretBytes;
  }

  /** @internal Returns secrets whose identity key is inside a token. The other four are copied. */
  static withTokenKey(others: Omit<SecretBytes, 'identity'>, tokenKey: TokenKey): BankSecrets {
    const secrets = new BankSecrets({ ...others, identity: new Uint8Array(32) });
    secrets.#tokenKey = tokenKey;
    return secrets;
  }

  /** @internal Whether the identity key is inside a token. */
  get hasTokenKey(): boolean {
    return this.#tokenKey !== null;
  }

  /**
   * Returns the public identity key, wherever the secret one is.
   * @throws `KEYS_ERASED`
   * @internal
   */
  publicIdentity(): Uint8Array {
    this.#expectSecrets();
    return this.#tokenKey ? copyBytes(this.#tokenKey.publicKey) : this.use('identity', identity.publicKey);
  }

  /**
   * Signs with the identity key, wherever it is. Code that a real bank runs must sign through this method.
   * @param scheme the implementation for a key in memory
   * @throws `KEYS_ERASED`, or the error of the token
   * @internal
   */
  sign(message: Uint8Array, scheme: Pick<typeof identity, 'sign'> = identity): Uint8Array {
    this.#expectSecrets();
    if (this.#tokenKey) return this.#tokenKey.sign(message);
    return this.use('identity', (key) => scheme.sign(key, message));
  }

  /**
   * Calls `use` with a copy of a secret and returns its result. The copy is erased when `use` returns or
   * throws, so `use` must not keep it or be asynchronous.
   * @throws `KEYS_ERASED`, `KEYS_PURPOSE_UNKNOWN`, an `ARGUMENT_…` code, and any error of `use`.
   * @internal
   */
  use<T>(purpose: keyof SecretBytes, use: (secret: Uint8Array) => T): T {
    expectFunction(use, 'use');
    const secret = this.#copy(purpose);
    try {
      return use(secret);
    } finally {
      eraseBytes(secret);
    }
  }

  /**
   * Registers an object derived from these secrets, such as a key, to be erased with them. It is held weakly.
   * @throws `KEYS_ERASED`, `ArgumentError`
   * @internal
   */
  alsoErase(made: Erasable): void {
    this.#expectSecrets();
    this.#track(expectObject(made, 'made', 'erase'));
  }

  /**
   * Erases the secrets, and the copies and keys that the library derived from
   * them. Later access throws. Call it last, because copies that are still in use become
   * zeros. It cannot reach copies of copies, or those held by libraries and the runtime. A second call does
   * nothing.
   */
  erase(): void {
    this.#isErased = true;
    eraseBytes(...Object.values(this.#bytes));
    for (const reference of this.#dependents) {
      const other = reference.deref();
      if (isBytes(other)) eraseBytes(other);
      else other?.erase();
    }
    this.#dependents = [];
    this.#tokenKey?.erase();
  }

  #track(other: Uint8Array | Erasable): void {
    if (this.#dependents.length >= this.#pruneAt) {
      this.#dependents = this.#dependents.filter((each) => each.deref() !== undefined);
      this.#pruneAt = 2 * this.#dependents.length + 64;
    }
    this.#dependents.push(new WeakRef(other));
  }

  /** Whether {@link BankSecrets.erase} was called. */
  get isErased(): boolean {
    return this.#isErased;
  }

  #expectSecrets(): void {
    if (this.#isErased) throw erasedError();
  }

  /** Returns a copy of a secret, and tracks it for {@link BankSecrets.erase}. */
  #trackedCopy(purpose: keyof SecretBytes): Uint8Array {
    const copy = this.#copy(purpose);
    this.#track(copy);
    return copy;
  }

  #copy(purpose: keyof SecretBytes): Uint8Array {
    this.#expectSecrets();
    if (!PURPOSES.includes(purpose)) {
      throw new ConcordatError<KeysError>(
        { code: 'KEYS_PURPOSE_UNKNOWN' },
        `a bank has secrets for ${PURPOSES.join(', ')}`,
      );
    }
    if (purpose === 'identity' && this.#tokenKey) {
      throw new ConcordatError<KeysError>(
        { code: 'KEYS_IDENTITY_IN_TOKEN' },
        'the identity key is inside a hardware token, and cannot be read',
      );
    }
    return copyBytes(this.#bytes[purpose]);
  }

  // Each getter returns a copy, which the caller may erase, and which `erase` reaches too.

  /** @internal The BLS12-381 secret key. If derived from a mnemonic, it is a big-endian scalar in [1, r). */
  get bls(): Uint8Array {
    return this.#trackedCopy('bls');
  }

  /** @internal Ed25519 secret key (RFC 8032). */
  get identity(): Uint8Array {
    return this.#trackedCopy('identity');
  }

  /** @internal ECVRF secret key (RFC 9381, edwards25519). */
  get vrf(): Uint8Array {
    return this.#trackedCopy('vrf');
  }

  /** @internal X25519 secret key (RFC 7748), clamped where it is used. */
  get x25519(): Uint8Array {
    return this.#trackedCopy('x25519');
  }

  /**
   * @internal The vault key, from which the bank derives blinding factors and other secrets. It has no public
   * key.
   */
  get vault(): Uint8Array {
    return this.#trackedCopy('vault');
  }

  /** @internal Returns a placeholder, so that JSON never contains the secrets. */
  toJSON(): string {
    return redacted;
  }

  /** @internal */
  toString(): string {
    return redacted;
  }

  [Symbol.for('nodejs.util.inspect.custom')](): string {
    return redacted;
  }
}

/**
 * The public keys that a bank publishes in the manifest.
 * @experimental
 */
export interface BankPublicKeys {
  /** The BLS key: a compressed point of G1, 48 bytes. */
  readonly bls: Uint8Array;
  /** Proof of possession of `bls`, 96 bytes. */
  readonly possession: Uint8Array;
  /** Ed25519, 32 bytes. */
  readonly identity: Uint8Array;
  /** ECVRF on edwards25519, 32 bytes. */
  readonly vrf: Uint8Array;
  /** X25519, 32 bytes. */
  readonly x25519: Uint8Array;
}

/**
 * Encodes entropy as a BIP-39 mnemonic of 24 English words.
 * @param entropy 32 bytes from a cryptographically secure random source; all of the bank's keys depend on
 * them
 * @throws `BytesError`
 */
export function generateMnemonic(entropy: Uint8Array): string {
  return entropyToMnemonic(expectBytes(entropy, 32, 'entropy'), wordlist);
}

function expectMnemonic(mnemonic: string): void {
  // The library's errors quote the unknown word, so they are neither rethrown nor attached as a cause.
  if (
    typeof mnemonic !== 'string' ||
    mnemonic.split(' ').length !== 24 ||
    !validateMnemonic(mnemonic, wordlist)
  ) {
    throw new ConcordatError<KeysError>(
      { code: 'KEYS_MNEMONIC_INVALID' },
      'a mnemonic is 24 English words of BIP-39, lower case, one space between them, with a right checksum',
    );
  }
}

/**
 * Returns a mnemonic that a user supplied, unless its entropy is degenerate, as in the test mnemonic
 * "abandon abandon … art".
 * @throws {@link KeysError} `KEYS_MNEMONIC_INVALID`, or `RANDOMNESS_DEGENERATE`.
 */
export function expectRandomMnemonic(mnemonic: string): string {
  expectMnemonic(mnemonic);
  const entropy = mnemonicToEntropy(mnemonic, wordlist);
  try {
    expectRandom(entropy, 'mnemonic');
    return mnemonic;
  } finally {
    eraseBytes(entropy);
  }
}

/**
 * Derives all secrets of a bank from its mnemonic, along {@link KEY_PATHS}. It erases the seed and its
 * temporary copies, but cannot reach the intermediate nodes inside the libraries.
 *
 * A wrong passphrase gives different keys, not an error.
 * @param mnemonic 24 English words in lower case, separated by single spaces
 * @throws {@link KeysError} `KEYS_MNEMONIC_INVALID`, also for 12 to 21 words, which hold less than 256 bits;
 * `KEYS_PASSPHRASE_INVALID` for a passphrase with a lone surrogate.
 */
export function deriveSecrets(mnemonic: string, passphrase = ''): BankSecrets {
  expectMnemonic(mnemonic);
  if (typeof passphrase !== 'string' || !passphrase.isWellFormed()) {
    throw new ConcordatError<KeysError>(
      { code: 'KEYS_PASSPHRASE_INVALID' },
      'the passphrase is not well-formed',
    );
  }
  const seed = mnemonicToSeedSync(mnemonic, passphrase);
  const root = HDKey.fromMasterSeed(seed);
  const node = (path: string): Uint8Array => {
    const { privateKey, chainCode } = root.derive(path);
    eraseBytes(chainCode);
    return privateKey;
  };
  const derived = {
    bls: deriveSeedTree(seed, KEY_PATHS.bls),
    identity: node(KEY_PATHS.identity),
    vrf: node(KEY_PATHS.vrf),
    x25519: node(KEY_PATHS.x25519),
    vault: node(KEY_PATHS.vault),
  };
  try {
    return new BankSecrets(derived);
  } finally {
    eraseBytes(seed, root.privateKey, root.chainCode, ...Object.values(derived));
  }
}

/**
 * Derives a bank's public keys from its secrets. Temporary copies of the secrets are erased, except those
 * inside the libraries.
 * @throws `BlsError` `BLS_SECRET_KEY_INVALID` if `secrets.bls` is not a valid scalar; {@link KeysError}
 * `KEYS_ERASED`.
 */
export function publicKeys(bls: Bls, secrets: BankSecrets): BankPublicKeys {
  const { bls: publicKey, ...others } = unprovenPublicKeys(bls, secrets);
  return { bls: publicKey, possession: secrets.use('bls', (key) => bls.provePossession(key)), ...others };
}

/** @internal Derives a bank's public keys without the proof of possession, which takes most of the time. */
export const unprovenPublicKeys = (bls: Bls, secrets: BankSecrets): Omit<BankPublicKeys, 'possession'> => ({
  bls: secrets.use('bls', (key) => bls.publicKey(key)),
  identity: secrets.publicIdentity(),
  // RFC 9381 §5.5 expands and multiplies an edwards25519 secret key as RFC 8032 does.
  vrf: secrets.use('vrf', (key) => identity.publicKey(key)),
  x25519: secrets.use('x25519', (key) => x25519.getPublicKey(key)),
});
