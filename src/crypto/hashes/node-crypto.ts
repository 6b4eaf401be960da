/** A key that OpenSSL holds. */
export type NodeKey = object;

/** As much of Node's `node:crypto` as is used. */
export interface NodeCrypto {
  hash(algorithm: 'sha256', message: Uint8Array, output: 'latin1'): string;
  createHmac(algorithm: 'sha256', key: Uint8Array): { update(message: Uint8Array): { digest(): Uint8Array } };
  pbkdf2Sync(password: string, salt: string, rounds: number, length: number, hash: 'sha512'): Uint8Array;
  hkdfSync(hash: 'sha256', key: Uint8Array, salt: Uint8Array, info: '', length: number): ArrayBuffer;
  createPublicKey(key: { readonly key: Uint8Array; readonly format: 'der'; readonly type: 'spki' }): NodeKey;
  createPrivateKey(key: { readonly key: Readonly<Record<string, string>>; readonly format: 'jwk' }): NodeKey;
  createPrivateKey(key: {
    readonly key: Uint8Array;
    readonly format: 'der';
    readonly type: 'pkcs8';
  }): NodeKey;
  sign(algorithm: null, message: Uint8Array, key: NodeKey): Uint8Array;
  verify(algorithm: null, message: Uint8Array, key: NodeKey, signature: Uint8Array): boolean;
}

/** As much of Node's `node:zlib` as is used. */
export interface NodeZlib {
  readonly constants: { readonly BROTLI_PARAM_QUALITY: number; readonly BROTLI_PARAM_LGWIN: number };
  brotliCompressSync(
    bytes: Uint8Array,
    options: { readonly params: Readonly<Record<number, number>> },
  ): Uint8Array;
}

/** The global of a host that is Node, or does as it does. */
interface Host {
  readonly process?: { readonly getBuiltinModule?: (name: string) => unknown };
}

/**
 * The native cryptography of the host, null in browsers and wherever else there is none. The only place where the core asks
 * what it runs on: no import, so that bundlers find nothing to resolve, and nothing that is got here may change a result.
 */
export const nodeCrypto = (): NodeCrypto | null =>
  ((globalThis as Host).process?.getBuiltinModule?.('node:crypto') as NodeCrypto | undefined) ?? null;

/** The compression of the host, null where there is none. The simulator measures its baseline with it; no bank uses it. */
export const nodeZlib = (): NodeZlib | null =>
  ((globalThis as Host).process?.getBuiltinModule?.('node:zlib') as NodeZlib | undefined) ?? null;
