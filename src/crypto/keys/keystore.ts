// Password-encrypted keystores of EIP-2335, version 4. Keystores with scrypt or PBKDF2 can be opened; new
// ones always use scrypt. micro-key-producer implements the format too, but with one fixed cost. This code
// lets the cost be chosen, and refuses an excessive one before it does any work. It has not been audited.

import { ctr } from '@noble/ciphers/aes.js';
import { pbkdf2 } from '@noble/hashes/pbkdf2.js';
import { scrypt } from '@noble/hashes/scrypt.js';
import { sha256 } from '@noble/hashes/sha2.js';
import * as v from 'valibot';
import { expectFunction, expectObject } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import {
  copyBytes,
  equalSecrets,
  eraseBytes,
  expectBytes,
  fromHex,
  isBytes,
  toHex,
  utf8,
} from '../encoding/bytes.js';
import { expectVersion } from '../encoding/versions.js';

/**
 * The errors of creating or opening a keystore. They never contain any part of the secret or the password.
 */
export type KeystoreError =
  /** The document is not a supported keystore. */
  | { readonly code: 'KEYSTORE_MALFORMED'; readonly reason: string }
  /**
   * The option `cost` is outside {@link MIN_KEYSTORE_COST} to {@link MAX_KEYSTORE_COST}, or `maxCost` is
   * outside that minimum to {@link MAX_OPENING_COST}.
   */
  | { readonly code: 'KEYSTORE_COST_INVALID'; readonly cost: number }
  /** The keystore's cost (scrypt's n or PBKDF2's iterations) exceeds `limit`. No key was derived. */
  | {
      readonly code: 'KEYSTORE_COST_EXCESSIVE';
      readonly function: 'scrypt' | 'pbkdf2';
      readonly cost: number;
      readonly limit: number;
    }
  /** The password is empty or not well-formed. */
  | { readonly code: 'KEYSTORE_PASSWORD_INVALID'; readonly reason: string }
  /** The secret is empty or too long. `length` is −1 if it is not a Uint8Array. */
  | { readonly code: 'KEYSTORE_SECRET_INVALID'; readonly length: number }
  /** The password is wrong or the file was altered. The two cases are indistinguishable. */
  | { readonly code: 'KEYSTORE_NOT_OPENED' };

/** The scrypt cost of EIP-2335: n = 2^18, which takes 256 MiB and about a second. */
export const DEFAULT_KEYSTORE_COST = 18;
/**
 * The minimum cost, n = 2^10. For tests only: passwords can be guessed 256 times as fast as with the default.
 */
export const MIN_KEYSTORE_COST = 10;
/**
 * The maximum cost, n = 2^20, which takes 1 GiB. Opening a keystore above {@link DEFAULT_KEYSTORE_COST} needs
 * `maxCost`.
 */
export const MAX_KEYSTORE_COST = 20;
/**
 * The largest allowed `maxCost`, which permits 2^22 iterations of PBKDF2. scrypt is still limited to
 * {@link MAX_KEYSTORE_COST}.
 */
export const MAX_OPENING_COST = 22;
/** The minimum number of PBKDF2 iterations that is accepted. */
const MIN_ITERATIONS = 2 ** MIN_KEYSTORE_COST;
/** The maximum number of PBKDF2 iterations, sixteen times the standard's. `maxCost` must also allow it. */
const MAX_ITERATIONS = 2 ** MAX_OPENING_COST;
/** The maximum length of the secret, in bytes. */
const MAX_SECRET_BYTES = 64;
/** The maximum length of the description, in characters. */
const MAX_DESCRIPTION = 1024;

const lowerHex = (low: number, high = low) =>
  v.pipe(
    v.string(),
    v.regex(/^(?:[0-9a-f]{2})*$/, 'is not lower-case hexadecimal'),
    v.minLength(2 * low, 'is too short'),
    v.maxLength(2 * high, 'is too long'),
  );

const scryptShape = v.strictObject({
  function: v.literal('scrypt'),
  params: v.strictObject({
    dklen: v.literal(32),
    n: v.picklist(
      Array.from(
        { length: MAX_KEYSTORE_COST - MIN_KEYSTORE_COST + 1 },
        (_, i) => 2 ** (MIN_KEYSTORE_COST + i),
      ),
      `is not a power of two from 2^${MIN_KEYSTORE_COST} to 2^${MAX_KEYSTORE_COST}`,
    ),
    p: v.literal(1),
    r: v.literal(8),
    salt: lowerHex(32),
  }),
  message: v.literal(''),
});

const pbkdf2Shape = v.strictObject({
  function: v.literal('pbkdf2'),
  params: v.strictObject({
    dklen: v.literal(32),
    c: v.pipe(
      v.number(),
      v.integer(),
      v.minValue(MIN_ITERATIONS, `is below ${MIN_ITERATIONS}`),
      v.maxValue(MAX_ITERATIONS, `is above ${MAX_ITERATIONS}`),
    ),
    prf: v.literal('hmac-sha256'),
    salt: lowerHex(32),
  }),
  message: v.literal(''),
});

const keystoreShape = v.strictObject({
  /**
   * The three modules: `kdf` derives a key from the password, `checksum` detects a wrong one, and `cipher`
   * holds the secret.
   */
  crypto: v.strictObject({
    kdf: v.variant('function', [scryptShape, pbkdf2Shape]),
    checksum: v.strictObject({
      function: v.literal('sha256'),
      params: v.strictObject({}),
      message: lowerHex(32),
    }),
    cipher: v.strictObject({
      function: v.literal('aes-128-ctr'),
      params: v.strictObject({ iv: lowerHex(16) }),
      message: lowerHex(1, MAX_SECRET_BYTES),
    }),
  }),
  /** A human-readable description, possibly empty. */
  description: v.optional(v.pipe(v.string(), v.maxLength(MAX_DESCRIPTION)), ''),
  /** The BLS public key of the secret, 48 bytes. */
  pubkey: v.optional(lowerHex(48)),
  /** The EIP-2334 derivation path of the secret, or empty. */
  path: v.pipe(v.string(), v.maxLength(256)),
  /** A version 4 UUID of the file. */
  uuid: v.pipe(v.string(), v.uuid()),
  /** The version of the format. */
  version: v.literal(4),
});

/**
 * The members by which a keystore of a later version is recognised. Versions below 4 belong to another
 * standard.
 */
const versionedShape = v.object({ crypto: v.object({}), version: v.pipe(v.number(), v.minValue(4)) });

/** Limits on the work of opening a keystore. */
export interface OpeningLimits {
  /**
   * The binary logarithm of the largest accepted scrypt n (1 KiB of memory each) or PBKDF2 iteration count.
   * At most {@link MAX_OPENING_COST}. Defaults to {@link DEFAULT_KEYSTORE_COST}, the standard's cost for
   * both.
   */
  readonly maxCost?: number;
}

/**
 * An EIP-2335 keystore as JSON: scrypt with r = 8 and p = 1, or PBKDF2 with HMAC-SHA-256; AES-128 in counter
 * mode; SHA-256. Bytes are lower-case hexadecimal.
 */
export type Keystore = v.InferOutput<typeof keystoreShape>;

type Kdf = Keystore['crypto']['kdf'];

/** The options of {@link encryptKeystore}. */
export interface KeystoreOptions {
  /** The password. It must not be empty after NFKD normalization and removal of control characters. */
  readonly password: string;
  /** Returns `length` bytes from a cryptographically secure random source. */
  readonly random: (length: number) => Uint8Array;
  /** The binary logarithm of scrypt's n. Defaults to {@link DEFAULT_KEYSTORE_COST}. */
  readonly cost?: number;
  /** A human-readable description. */
  readonly description?: string;
  /** The BLS public key to store with the secret, 48 bytes. It is not checked against the secret here. */
  readonly pubkey?: Uint8Array;
}

/**
 * Encrypts a secret of 1 to 64 bytes under a password, as an EIP-2335 keystore with scrypt. The salt is
 * fresh, so no key and counter are ever reused. Derived keys are erased; the password is a string and cannot
 * be.
 *
 * @param secret neither kept nor erased
 * @throws {@link KeystoreError} `KEYSTORE_COST_INVALID`, `KEYSTORE_PASSWORD_INVALID`,
 * `KEYSTORE_SECRET_INVALID` or `KEYSTORE_MALFORMED`; `BytesError` if `random` returns the wrong length or
 * `pubkey` is not 48 bytes; `ArgumentError`.
 */
export function encryptKeystore(secret: Uint8Array, options: KeystoreOptions): Keystore {
  const { request, encrypt } = prepareKeystore(secret, options);
  const key = deriveKey(request);
  eraseBytes(request.password);
  return encrypt(key);
}

/**
 * Like {@link encryptKeystore}, but delegates the key derivation to `derive`.
 * @throws as {@link encryptKeystore}, and any error of `derive`
 */
export async function encryptKeystoreWith(
  derive: KeyDerivation,
  secret: Uint8Array,
  options: KeystoreOptions,
): Promise<Keystore> {
  const { request, encrypt } = prepareKeystore(secret, options);
  try {
    return encrypt(expectBytes(await derive(request), 32, 'derived key'));
  } finally {
    eraseBytes(request.password);
  }
}

/**
 * Checks the options of a new keystore. Returns its key derivation, and a function that makes it from the key
 * and erases that.
 */
function prepareKeystore(secret: Uint8Array, options: KeystoreOptions) {
  const {
    password,
    random,
    cost = DEFAULT_KEYSTORE_COST,
    description = '',
    pubkey,
  } = expectObject(options, 'options');
  expectFunction(random, 'random');
  if (!Number.isInteger(cost) || cost < MIN_KEYSTORE_COST || cost > MAX_KEYSTORE_COST) {
    refuse(
      { code: 'KEYSTORE_COST_INVALID', cost },
      `the cost is not from ${MIN_KEYSTORE_COST} to ${MAX_KEYSTORE_COST}`,
    );
  }
  const length = isBytes(secret) ? secret.length : -1;
  if (length < 1 || length > MAX_SECRET_BYTES) {
    refuse({ code: 'KEYSTORE_SECRET_INVALID', length }, `a keystore holds 1 to ${MAX_SECRET_BYTES} bytes`);
  }
  // Never write a file that would be rejected when read: the secret would be lost.
  if (typeof description !== 'string' || description.length > MAX_DESCRIPTION) {
    refuse(
      { code: 'KEYSTORE_MALFORMED', reason: 'description' },
      `a description is text of at most ${MAX_DESCRIPTION} characters`,
    );
  }
  const draw = (length: number): Uint8Array => expectBytes(random(length), length, 'random');
  const salt = draw(32);
  const iv = draw(16);
  const uuid = draw(16);
  const kdf: Kdf = {
    function: 'scrypt',
    params: { dklen: 32, n: 2 ** cost, p: 1, r: 8, salt: toHex(salt) },
    message: '',
  };
  const encrypt = (key: Uint8Array): Keystore => {
    const message = ctr(key.subarray(0, 16), iv).encrypt(secret);
    const checksum = checksumOf(key, message);
    eraseBytes(key);
    return {
      crypto: {
        kdf,
        checksum: { function: 'sha256', params: {}, message: toHex(checksum) },
        cipher: { function: 'aes-128-ctr', params: { iv: toHex(iv) }, message: toHex(message) },
      },
      description,
      ...(pubkey === undefined ? {} : { pubkey: toHex(expectBytes(pubkey, 48, 'pubkey')) }),
      path: '',
      uuid: uuidOf(uuid),
      version: 4,
    };
  };
  return { request: requestOf(passwordBytes(password), kdf), encrypt };
}

/**
 * Decrypts an EIP-2335 keystore that uses scrypt or PBKDF2.
 *
 * The standard's checksum covers the derived key and the ciphertext, but not the IV or the public key, so an
 * altered IV yields a different secret. The caller should check the secret against `pubkey`.
 *
 * The file dictates the cost before it can be authenticated, so a cost above the standard's is rejected
 * unless `maxCost` allows it.
 *
 * @param document parsed JSON, of any shape
 * @returns the secret, which the caller should erase, and the file's public key or null
 * @throws {@link KeystoreError} `KEYSTORE_MALFORMED`, `KEYSTORE_COST_EXCESSIVE`, `KEYSTORE_COST_INVALID` for
 * `maxCost`, `KEYSTORE_PASSWORD_INVALID` or `KEYSTORE_NOT_OPENED`; `ArgumentError`.
 */
export function decryptKeystore(
  document: unknown,
  password: string,
  limits: OpeningLimits = {},
): OpenedKeystore {
  const { crypto, pubkey } = expectOpenable(document, limits);
  const passwordData = passwordBytes(password);
  const key = deriveKey(requestOf(passwordData, crypto.kdf));
  eraseBytes(passwordData);
  return decryptWith(key, crypto, pubkey);
}

/**
 * Like {@link decryptKeystore}, but delegates the key derivation to `derive`. It would otherwise block this
 * thread for about a second.
 * @throws as {@link decryptKeystore}, and any error of `derive`
 */
export async function decryptKeystoreWith(
  derive: KeyDerivation,
  document: unknown,
  password: string,
  limits: OpeningLimits = {},
): Promise<OpenedKeystore> {
  const { crypto, pubkey } = expectOpenable(document, limits);
  const passwordData = passwordBytes(password);
  try {
    const key = await derive(requestOf(passwordData, crypto.kdf));
    return decryptWith(expectBytes(key, 32, 'derived key'), crypto, pubkey);
  } finally {
    eraseBytes(passwordData);
  }
}

/** The contents of a decrypted keystore. */
export interface OpenedKeystore {
  /** The secret, which the caller should erase after use. */
  readonly secret: Uint8Array;
  /** The public key that the file names, 48 bytes, or null. */
  readonly pubkey: Uint8Array | null;
}

/** @internal Parses a keystore and checks that its cost is within the limits. */
export function expectOpenable(document: unknown, limits: OpeningLimits): Keystore {
  const { maxCost = DEFAULT_KEYSTORE_COST } = expectObject(limits, 'limits');
  if (!Number.isInteger(maxCost) || maxCost < MIN_KEYSTORE_COST || maxCost > MAX_OPENING_COST) {
    refuse(
      { code: 'KEYSTORE_COST_INVALID', cost: maxCost },
      `the greatest cost is not from ${MIN_KEYSTORE_COST} to ${MAX_OPENING_COST}`,
    );
  }
  if (v.is(versionedShape, document)) expectVersion('EIP-2335 keystore', document.version, 4);
  const parsed = v.safeParse(keystoreShape, document, { abortEarly: true });
  if (!parsed.success) {
    const { path = [], message, expected } = parsed.issues[0];
    // valibot's message for a literal or picklist quotes the value, and its path names an unexpected member.
    // Omit both, since either may be a misplaced secret.
    const named = expected === 'never' ? path.slice(0, -1) : path;
    const place = named.map(({ key }) => String(key)).join('.');
    const reason = `"${place}" ${/^is /.test(message) ? message : 'does not conform to EIP-2335'}`;
    return refuse({ code: 'KEYSTORE_MALFORMED', reason }, `this is not a keystore: ${reason}`);
  }
  const { function: name, params } = parsed.output.crypto.kdf;
  const cost = 'n' in params ? params.n : params.c;
  if (cost > 2 ** maxCost) {
    refuse(
      { code: 'KEYSTORE_COST_EXCESSIVE', function: name, cost, limit: 2 ** maxCost },
      `opening the keystore takes ${cost} steps of ${name}, and no more than 2^${maxCost} are allowed`,
    );
  }
  return parsed.output;
}

/** Verifies the checksum and decrypts the secret with a derived key, which it erases. */
function decryptWith(
  key: Uint8Array,
  crypto: Keystore['crypto'],
  pubkey: string | undefined,
): OpenedKeystore {
  const message = fromHex(crypto.cipher.message);
  try {
    if (!equalSecrets(checksumOf(key, message), fromHex(crypto.checksum.message))) {
      return refuse({ code: 'KEYSTORE_NOT_OPENED' }, 'the password is wrong, or the keystore was altered');
    }
    const secret = ctr(key.subarray(0, 16), fromHex(crypto.cipher.params.iv)).decrypt(message);
    return { secret, pubkey: pubkey === undefined ? null : fromHex(pubkey) };
  } finally {
    eraseBytes(key);
  }
}

const withoutControls = (text: string): string => text.replace(/\p{Cc}/gu, '');

/**
 * Counts the code points of a password, without the control characters that EIP-2335 drops. It counts both
 * the text as given and its NFKC form, and takes the smaller number. So a letter with a combining accent
 * counts once, and so does a character that normalization expands, such as U+FDFA.
 */
export function passwordLength(password: string): number {
  return Math.min(...[password, password.normalize('NFKC')].map((text) => [...withoutControls(text)].length));
}

/**
 * Encodes a password as EIP-2335 requires: NFKD, without C0 and C1 controls and DELETE, in UTF-8. The result
 * is then the same on every keyboard layout and system.
 */
function passwordBytes(password: string): Uint8Array {
  const throwInvalid = (reason: string): never =>
    refuse({ code: 'KEYSTORE_PASSWORD_INVALID', reason }, `the password ${reason}`);
  // UTF-8 encoding would replace a lone surrogate, so different passwords would open the same keystore.
  if (typeof password !== 'string' || !password.isWellFormed()) return throwInvalid('is not well-formed');
  const bytes = utf8(withoutControls(password.normalize('NFKD')));
  return bytes.length === 0 ? throwInvalid('is empty') : bytes;
}

const requestOf = (password: Uint8Array, kdf: Kdf): KeyDerivationRequest => {
  const common = { password, salt: fromHex(kdf.params.salt), length: 32 } as const;
  return kdf.function === 'scrypt'
    ? { ...common, function: 'scrypt', n: kdf.params.n }
    : { ...common, function: 'pbkdf2', iterations: kdf.params.c };
};

const checksumOf = (key: Uint8Array, message: Uint8Array): Uint8Array =>
  sha256.create().update(key.subarray(16, 32)).update(message).digest();

/** Formats 16 random bytes as a version 4 UUID (RFC 9562 §5.4). */
function uuidOf(random: Uint8Array): string {
  const bytes = copyBytes(random);
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return toHex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

function refuse(detail: KeystoreError, message: string): never {
  throw new ConcordatError<KeystoreError>(detail, message);
}

/**
 * The input of a keystore's key derivation: the normalized password, and the file's parameters after
 * validation.
 */
export type KeyDerivationRequest = {
  /** The password's bytes. They are erased after the derivation, so do not keep them. */
  readonly password: Uint8Array;
  /** The salt, 32 bytes. */
  readonly salt: Uint8Array;
  /** The length of the derived key, in bytes. */
  readonly length: 32;
} & (
  | {
      /** scrypt (RFC 7914), with r = 8 and p = 1. */
      readonly function: 'scrypt';
      /** The cost, a power of two. The derivation takes n KiB of memory. */
      readonly n: number;
    }
  | {
      /** PBKDF2 (RFC 8018), with HMAC-SHA-256. */
      readonly function: 'pbkdf2';
      readonly iterations: number;
    }
);

/**
 * An asynchronous key derivation for keystores, such as one that uses
 * Node's thread pool. It returns 32 bytes, which are erased after use.
 */
export type KeyDerivation = (request: KeyDerivationRequest) => Promise<Uint8Array>;

/**
 * Derives the 32-byte key on this thread. Its first half is the cipher key, and its second half enters the
 * checksum.
 */
export const deriveKey = (request: KeyDerivationRequest): Uint8Array => {
  const { password, salt, length } = request;
  return request.function === 'scrypt'
    ? scrypt(password, salt, { N: request.n, r: 8, p: 1, dkLen: length })
    : pbkdf2(sha256, password, salt, { c: request.iterations, dkLen: length });
};
