/**
 * A session with a hardware token, through PKCS #11 3.0 and the optional package `pkcs11js`. The token signs
 * with a bank's identity key, and decrypts its other keys. `token-keystore.ts` has the file that leads to
 * them.
 */

import { createHash, randomBytes } from 'node:crypto';
import { eraseBytes, joinBytes, toHex } from '../../crypto/encoding/bytes.js';
import { identity } from '../../crypto/keys/identity.js';
import { BankSecrets } from '../../crypto/keys/keys.js';
import { getOrInsert } from '../../data/maps.js';
import { DeviceError, errorMessage, isConcordatError } from '../../errors/error.js';
import { importPackages } from '../../system/optional-packages.js';

/** The errors of a {@link Token}. */
export type TokenError =
  /** The optional package is missing, has an unsupported version, or is not built for this machine. */
  | { readonly code: 'TOKEN_PACKAGE_MISSING'; readonly install: string }
  /** There is not exactly one token with that label, or one key of that bank. */
  | { readonly code: 'TOKEN_LOOKUP'; readonly what: 'token' | 'key'; readonly found: number }
  /** A key in the token is extractable or not marked as sensitive. */
  | { readonly code: 'TOKEN_KEY_EXPOSED' }
  /** The token refused the PIN, or has locked it. `reason` is its own error, such as `CKR_PIN_INCORRECT`. */
  | { readonly code: 'TOKEN_PIN_REFUSED'; readonly reason: string }
  /** The PIN was not tried, because the last one was wrong, or the token is locked or has one try left. */
  | { readonly code: 'TOKEN_PIN_NOT_TRIED' }
  /** The token lacks these mechanisms of PKCS #11, such as `CKM_EDDSA`. */
  | { readonly code: 'TOKEN_UNSUPPORTED'; readonly mechanisms: readonly string[] }
  /**
   * An enrolment failed, and the keys that it had created are still in the token, with this `CKA_ID` in
   * hexadecimal.
   */
  | { readonly code: 'TOKEN_KEYS_LEFT'; readonly id: string }
  /** The token refused an operation. `reason` is its own error, such as `CKR_DEVICE_REMOVED`. */
  | { readonly code: 'TOKEN_FAILED'; readonly operation: string; readonly reason: string };

/** The options that select and unlock a token. */
export interface TokenOptions {
  /** The path of the vendor's PKCS#11 library. */
  readonly module: string;
  /** The token's label. */
  readonly label: string;
  /** The user PIN. */
  readonly pin: string;
  /** Whether to try the PIN although the last one was wrong, unless it is the token's final try. */
  readonly force?: boolean | undefined;
  /** Whether a person has just typed the PIN. Such a PIN is always tried. */
  readonly isTyped?: boolean | undefined;
  /** Called once, before the error is thrown, when the token first fails to sign. */
  readonly onFailure?: ((failure: unknown) => void) | undefined;
}

type Handle = Uint8Array;
type Template = { type: number; value?: number | boolean | string | Uint8Array }[];
type Begin = (session: Handle, mechanism: object, key: Handle) => void;
type Finish = (session: Handle, input: Uint8Array, output: Uint8Array) => Uint8Array;

/** The part of `pkcs11js` that this file uses. */
interface Library {
  load(path: string): void;
  C_Initialize(options: { flags: number }): void;
  C_GetSlotList(present: boolean): Handle[];
  C_GetTokenInfo(slot: Handle): { label: string; flags: number };
  C_GetMechanismList(slot: Handle): number[];
  C_OpenSession(slot: Handle, flags: number): Handle;
  C_CloseSession(session: Handle): void;
  C_Login(session: Handle, user: number, pin: string): void;
  C_CreateObject(session: Handle, template: Template): Handle;
  C_GenerateKey(session: Handle, mechanism: object, template: Template): Handle;
  C_DestroyObject(session: Handle, object: Handle): void;
  C_GetAttributeValue(session: Handle, object: Handle, template: Template): { value: Uint8Array }[];
  C_FindObjectsInit(session: Handle, template: Template): void;
  C_FindObjects(session: Handle, most: number): Handle[];
  C_FindObjectsFinal(session: Handle): void;
  C_SignInit: Begin;
  C_Sign: Finish;
  C_EncryptInit: Begin;
  C_Encrypt: Finish;
  C_DecryptInit: Begin;
  C_Decrypt: Finish;
}

const PACKAGE = 'pkcs11js';

// Constants from PKCS #11 3.0. The package lacks those for Edwards curves.
const CKA = {
  class: 0,
  token: 1,
  private: 2,
  label: 3,
  value: 0x11,
  keyType: 0x100,
  id: 0x102,
  sensitive: 0x103,
  encrypt: 0x104,
  decrypt: 0x105,
  wrap: 0x106,
  unwrap: 0x107,
  sign: 0x108,
  valueLength: 0x161,
  extractable: 0x162,
  curve: 0x180,
} as const;
const CKO = { privateKey: 3, secretKey: 4 } as const;
const MECHANISMS = { CKM_EDDSA: 0x1057, CKM_AES_KEY_GEN: 0x1080, CKM_AES_GCM: 0x1087 } as const;
const CKK_EC_EDWARDS = 0x40;
const CKU_USER = 1;
const CKF = {
  readWrite: 2,
  serial: 4,
  osLocking: 2,
  userPinCountLow: 0x1_0000,
  userPinFinalTry: 0x2_0000,
  userPinLocked: 0x4_0000,
} as const;
/** 1.3.101.112 in DER (RFC 8410). */
const ED25519 = Buffer.from('06032b6570', 'hex');

const WRAPPED = ['bls', 'vrf', 'x25519', 'vault'] as const;
// Lengths in bytes.
const KEY = 32;
const NONCE = 12;
const TAG = 16;
const WRAPPED_LENGTH = KEY + NONCE + WRAPPED.length * KEY + TAG;

const template = (
  values: Partial<Record<keyof typeof CKA, number | boolean | string | Uint8Array>>,
): Template =>
  Object.entries(values).map(([name, value]) => ({ type: CKA[name as keyof typeof CKA], value }));
/** Returns a `Buffer` over the same memory, so that erasing one erases both. */
const view = (bytes: Uint8Array): Uint8Array => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

const GUIDE = 'docs/guides/hardware-token.md';

const KEY_EXPOSED = [
  'a key of this bank can be extracted from the token.',
  'If you are enrolling, use another token.',
  'Otherwise treat the keys as stolen, and rotate them with --lost-keys: see docs/guides/change-problems.md',
].join(' ');

function fail(detail: TokenError, message: string, cause?: unknown): never {
  throw new DeviceError<TokenError>(detail, message, { cause });
}

function tokenOperation<T>(operation: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (isConcordatError(error)) throw error;
    const reason = errorMessage(error);
    const message = `the token did not ${operation}: ${reason}. Check the token with the vendor’s tools, and try again. If it is lost, see ${GUIDE}`;
    return fail({ code: 'TOKEN_FAILED', operation, reason }, message, error);
  }
}

/**
 * The initialised libraries by path. None is ever finalised, because that would end the sessions of other
 * threads and of the embedding program.
 */
const libraries = new Map<string, Library>();

function loadLibrary(module: string, library: Library): Library {
  library.load(module);
  try {
    library.C_Initialize({ flags: CKF.osLocking });
  } catch (error) {
    if (errorMessage(error) !== 'CKR_CRYPTOKI_ALREADY_INITIALIZED') throw error;
  }
  return library;
}

/** The digests of the logins that were refused in this thread, for tokens that do not report wrong PINs. */
const refusedLogins = new Set<string>();

/**
 * Returns why a PIN that nobody has typed must not be tried, with the remedy, or null if it may be. Each flag
 * counts by itself, because OpenSC and openCryptoki clear one when they set the next.
 * @param wasRefused whether this thread has seen the token refuse the same PIN
 */
function reasonNotToTry(flags: number, wasRefused: boolean, { label, force }: TokenOptions): string | null {
  if (flags & CKF.userPinLocked) {
    return `the token "${label}" has locked its PIN, so none is tried. Unlock it with the vendor’s tools`;
  }
  if (flags & CKF.userPinFinalTry) {
    return [
      `one more wrong PIN would lock the token "${label}", so only a typed one is tried.`,
      'Make sure of the PIN, run `concordat token login KEYSTORE` without --pin-file and CONCORDAT_PIN, and type it.',
      'If the keys are not in the token yet, repeat `concordat token enrol` in that way',
    ].join(' ');
  }
  const wasWrong = wasRefused || (flags & CKF.userPinCountLow) !== 0;
  if (force || !wasWrong) return null;
  return [
    `the last PIN for the token "${label}" was wrong, so none is tried.`,
    'Correct the PIN, and run `concordat token login KEYSTORE` once.',
    'If the keys are not in the token yet, repeat `concordat token enrol` without --pin-file and CONCORDAT_PIN, and type the PIN',
  ].join(' ');
}

/**
 * Logs in, unless the last PIN was wrong. A few wrong PINs lock a token, and a supervisor that restarts a
 * node would use them up in seconds. The token's own flags are the memory that all processes share. A correct
 * PIN clears them.
 */
function logIn(library: Library, slot: Handle, session: Handle, options: TokenOptions): void {
  const { module, label, pin, isTyped } = options;
  const login = createHash('sha256')
    .update(JSON.stringify([module, label, pin]))
    .digest('hex');
  const { flags } = library.C_GetTokenInfo(slot);
  const refusal = isTyped ? null : reasonNotToTry(flags, refusedLogins.has(login), options);
  if (refusal !== null) fail({ code: 'TOKEN_PIN_NOT_TRIED' }, refusal);

  try {
    library.C_Login(session, CKU_USER, pin);
  } catch (error) {
    const reason = errorMessage(error);
    // All sessions of a process share one login.
    if (reason === 'CKR_USER_ALREADY_LOGGED_IN') return;
    if (!reason.startsWith('CKR_PIN_')) throw error;
    refusedLogins.add(login);
    const message = [
      `the token "${label}" refused the PIN (${reason}).`,
      'Do not guess, because a few wrong PINs lock it, and only the vendor’s tools unlock it.',
      'Correct the PIN, and run `concordat token login KEYSTORE` once, or repeat the enrolment if that was refused',
    ].join(' ');
    fail({ code: 'TOKEN_PIN_REFUSED', reason }, message, error);
  }
}

/**
 * A session with a PKCS#11 token that supports `CKM_EDDSA` and `CKM_AES_GCM`. Every method throws
 * {@link TokenError}.
 *
 * The identity key signs inside the token. PKCS#11 supports neither BLS nor a VRF, so the other four keys are
 * only encrypted under a key in the token, and are in this process's memory while it runs. None of this
 * protects against someone who has the PIN and access to the token.
 */
export class Token {
  /** The first failure to sign. A session in an unknown state is not used again. */
  #failure: unknown = null;
  #isClosed = false;
  /** The keys that this session has put into the token. */
  readonly #created: Handle[] = [];

  private constructor(
    private readonly library: Library,
    private readonly slot: Handle,
    private readonly session: Handle,
    private readonly gcmType: number,
    private readonly onFailure: TokenOptions['onFailure'],
  ) {}

  /** Loads the library and logs in. */
  static async open(options: TokenOptions): Promise<Token> {
    const { module, label } = options;
    const importBinding = () => import(PACKAGE);
    const { default: binding } = (await importPackages(
      [PACKAGE],
      importBinding,
      ({ install, needs, cause }) =>
        fail(
          { code: 'TOKEN_PACKAGE_MISSING', install },
          `a token needs ${needs} (in a clone of Concordat: node tools/ci-packages/install.mjs)`,
          cause,
        ),
    )) as { default: { PKCS11: new () => Library; CK_PARAMS_AES_GCM_v240: number } };
    const load = () => loadLibrary(module, new binding.PKCS11());
    const library = tokenOperation('load its library', () => getOrInsert(libraries, module, load));
    return tokenOperation('log in', () => {
      const slots = library
        .C_GetSlotList(true)
        .filter((slot) => library.C_GetTokenInfo(slot).label.trimEnd() === label);
      const found = slots.length;
      const message = [
        `${module} has ${found} tokens called "${label}".`,
        'Check the label, that the token is connected and open to this user, and that no other has that label',
      ].join(' ');
      if (found !== 1) fail({ code: 'TOKEN_LOOKUP', what: 'token', found }, message);
      const session = library.C_OpenSession(slots[0]!, CKF.serial | CKF.readWrite);
      const token = new Token(library, slots[0]!, session, binding.CK_PARAMS_AES_GCM_v240, options.onFailure);
      try {
        logIn(library, slots[0]!, session, options);
      } catch (error) {
        token.close();
        throw error;
      }
      return token;
    });
  }

  /**
   * Imports the identity key into the token, and encrypts the other keys under an AES-256 key that the token
   * generates. Neither token key can be read back. Existing token keys of this bank are reused; the call
   * fails if they are extractable or do not sign as the bank. After any failure, call
   * {@link Token.undoEnrolment}.
   * @returns 188 bytes for {@link Token.unwrap}: public identity key, nonce, ciphertext
   */
  enrol(secrets: BankSecrets): Uint8Array {
    const { library, session } = this;
    const id = view(secrets.publicIdentity());
    const kept = {
      id,
      label: 'concordat',
      token: true,
      private: true,
      sensitive: true,
      extractable: false,
      unwrap: false,
    };
    const plain = new Uint8Array(WRAPPED.length * KEY);
    try {
      return tokenOperation('take the keys', () => {
        this.#expectMechanisms();
        const signing = {
          ...kept,
          class: CKO.privateKey,
          keyType: CKK_EC_EDWARDS,
          curve: ED25519,
          sign: true,
        };
        if (this.#find(CKO.privateKey, id).length === 0) {
          secrets.use('identity', (key) =>
            this.#created.push(library.C_CreateObject(session, template({ ...signing, value: view(key) }))),
          );
        }
        // Tests the imported key now, while the operator still has the keystore. The signature is discarded.
        this.#sign(this.#key(CKO.privateKey, id), id, randomBytes(KEY));
        const wrapping = template({ ...kept, valueLength: KEY, encrypt: true, decrypt: true, wrap: false });
        if (this.#find(CKO.secretKey, id).length === 0) {
          this.#created.push(
            library.C_GenerateKey(session, { mechanism: MECHANISMS.CKM_AES_KEY_GEN }, wrapping),
          );
        }
        for (const [i, purpose] of WRAPPED.entries()) secrets.use(purpose, (key) => plain.set(key, i * KEY));
        const nonce = randomBytes(NONCE);
        library.C_EncryptInit(session, this.#gcm(nonce, id), this.#key(CKO.secretKey, id));
        return joinBytes([id, nonce, library.C_Encrypt(session, view(plain), Buffer.alloc(WRAPPED_LENGTH))]);
      });
    } finally {
      eraseBytes(plain);
    }
  }

  /**
   * Removes the keys that {@link Token.enrol} has created, and no key that the token had before.
   * @param id the bank's public identity key
   * @param cause the failure of the enrolment
   * @throws `TOKEN_KEYS_LEFT`, which also states that failure
   */
  undoEnrolment(id: Uint8Array, cause: unknown): void {
    try {
      for (const key of this.#created.splice(0)) this.library.C_DestroyObject(this.session, key);
    } catch (error) {
      fail(
        { code: 'TOKEN_KEYS_LEFT', id: toHex(id) },
        `${errorMessage(cause)}. The token still has the keys with CKA_ID ${toHex(id)} (${errorMessage(error)}). Delete them with the vendor’s tools`,
        cause,
      );
    }
  }

  /**
   * Decrypts the wrapped keys, and tests that the token signs as their bank. Erasing the secrets closes the
   * session.
   */
  unwrap(wrapped: Uint8Array): BankSecrets {
    const { library, session } = this;
    const plain = Buffer.alloc(WRAPPED_LENGTH);
    try {
      return tokenOperation('unwrap the keys', () => {
        if (wrapped.length !== WRAPPED_LENGTH) throw new Error(`they are not ${WRAPPED_LENGTH} bytes`);
        const id = Buffer.from(wrapped.subarray(0, KEY));
        const key = this.#key(CKO.privateKey, id);
        library.C_DecryptInit(
          session,
          this.#gcm(view(wrapped.subarray(KEY, KEY + NONCE)), id),
          this.#key(CKO.secretKey, id),
        );
        library.C_Decrypt(session, view(wrapped.subarray(KEY + NONCE)), plain);
        const at = (i: number): Uint8Array => plain.subarray(i * KEY, (i + 1) * KEY);
        this.#sign(key, id, randomBytes(KEY));
        return BankSecrets.withTokenKey(
          { bls: at(0), vrf: at(1), x25519: at(2), vault: at(3) },
          { publicKey: id, sign: (message) => this.#signOrStop(key, id, message), erase: () => this.close() },
        );
      });
    } finally {
      eraseBytes(plain);
    }
  }

  /** Ends the session. It can be called repeatedly, and never throws. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      this.library.C_CloseSession(this.session);
    } catch {
      // The session has ended with the token's removal.
    }
  }

  #expectMechanisms(): void {
    const offered = this.library.C_GetMechanismList(this.slot);
    const mechanisms = Object.entries(MECHANISMS)
      .filter(([, mechanism]) => !offered.includes(mechanism))
      .map(([name]) => name);
    const message = `the token lacks ${mechanisms.join(' and ')}. Enable that with the vendor’s tools, or use another token`;
    if (mechanisms.length > 0) fail({ code: 'TOKEN_UNSUPPORTED', mechanisms }, message);
  }

  #signOrStop(key: Handle, id: Uint8Array, message: Uint8Array): Uint8Array {
    if (this.#failure) throw this.#failure;
    try {
      return this.#sign(key, id, message);
    } catch (error) {
      this.#failure = error;
      this.onFailure?.(error);
      throw error;
    }
  }

  #sign(key: Handle, id: Uint8Array, message: Uint8Array): Uint8Array {
    const { library, session } = this;
    return tokenOperation('sign', () => {
      library.C_SignInit(session, { mechanism: MECHANISMS.CKM_EDDSA }, key);
      const signature = new Uint8Array(library.C_Sign(session, view(message), Buffer.alloc(64)));
      // A faulty Ed25519 signature, together with the correct one, can reveal the key.
      if (!identity.verify(id, message, signature)) throw new Error('its signature does not verify');
      return signature;
    });
  }

  #gcm(iv: Uint8Array, aad: Uint8Array): object {
    return {
      mechanism: MECHANISMS.CKM_AES_GCM,
      parameter: { type: this.gcmType, iv, aad, ivBits: 8 * NONCE, tagBits: 8 * TAG },
    };
  }

  #find(kind: number, id: Uint8Array): Handle[] {
    this.library.C_FindObjectsInit(this.session, template({ class: kind, id }));
    try {
      return this.library.C_FindObjects(this.session, 2);
    } finally {
      this.library.C_FindObjectsFinal(this.session);
    }
  }

  #key(kind: number, id: Uint8Array): Handle {
    const keys = this.#find(kind, id);
    const found = keys.length;
    const message = [
      `the token has ${found} copies of a key of this bank, and needs exactly one.`,
      'Check that it is the right token.',
      `If so, enrol the keystore’s backup again: see ${GUIDE}`,
    ].join(' ');
    if (found !== 1) fail({ code: 'TOKEN_LOOKUP', what: 'key', found }, message);
    const is = (type: number): boolean =>
      this.library.C_GetAttributeValue(this.session, keys[0]!, [{ type }])[0]!.value[0] !== 0;
    if (!is(CKA.sensitive) || is(CKA.extractable)) fail({ code: 'TOKEN_KEY_EXPOSED' }, KEY_EXPOSED);
    return keys[0]!;
  }
}
