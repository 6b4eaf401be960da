import { type BytesError, eraseBytes, expectAnyBytes, joinBytes, utf8 } from '../encoding/bytes.js';
import { ConcordatError } from '../encoding/error.js';
import { hmacSha256, sha256Each, sha256Written, type WriteMessage } from './sha256.js';

/**
 * Every domain a hash of this library is taken in, with what is hashed there. One list, so that no two purposes can share a
 * preimage; tests check that no tag is a prefix of another once its length stands before it. Where a domain has several
 * shapes they differ in the number of parts or in a first byte: which part stands where has one meaning.
 */
export const HASH_DOMAINS = [
  /** A schema's canonical bytes. */
  'schema',
  /** A schema's digest and a record's canonical bytes: the record digest. */
  'record',
  /** A schema's digest and the key fields' canonical bytes: the key digest. */
  'key',
  /** A key's tag and its record's tag, joined: what stands for the record digest under the private profile. */
  'tagged-record',
  /** Keyed with a bank's vault: consortium, bank, epoch and records, the secret of one bank in one epoch. */
  'epoch-secret',
  /** Keyed with such a secret: nothing more, the key of the stream that salts the leaves under the data root. */
  'leaf-salt',
  /** Consortium and VRF output of an Open's second proof: the key of a view. */
  'sketch-key',
  /** The key of a view: the SipHash key of its key ids, of its version digests, of its checksums. */
  'sketch-id',
  'sketch-version',
  'sketch-check',
  /** Two parts: the salt and the overrides of a register. Three: consortium, terms and that digest, which banks sign. */
  'overrides',
  /** A manifest without its signatures. */
  'manifest',
  /**
   * Six parts: what is signed, with version, consortium, type, epoch, slot and body. One to three parts: a body too long to
   * stand in it, that of a sketch (symbols), a fetch (value, ids), an acknowledgement (draft, slices held) or an amendment
   * (digest of records, rows, symbols).
   */
  'statement',
  /**
   * One part, by its first byte: 0 a draft's header, 1 its signed Commitments. Two, the first a draft's salt, by the first
   * byte of the second: 2 its conflict table, 3 its symbols, 4 the plain root of its common records, 5 its totals.
   */
  'draft',
  /** One part: the second proof of an Open, the salt of drafts. Two, with a purpose: a salt of its own for that. Three: and tags. */
  'draft-salt',
  /** A draft's salt and the sorted key ids of a leader's records: what an Open binds it to. */
  /** A key that an epoch leaves to the next: what stands for it in headers. */
  /** Consortium and VRF output of an Open's second proof: that key. */
  /** Draft digest, W and the summed dealers: what is agreed. */
  'value',
  /** Epoch, value and result root: the link of the next epoch to it. */
  'parent',
  /** Salt of the result, totals and opened statistics: the subroot in the last leaf of the result tree. */
  'result',
  /** A schema's digest and what was decided of a row that is no whole record. */
  'result-row',
  /** One part, the salt of the result: the secret of its leaves. Two, that secret and an index: the salt of a leaf. */
  'result-salt',
  /** Such a salt and the content of its leaf. */
  'result-leaf',
  /** A manifest's digest, before its shares of the seed are opened. */
  'proposal',
  /** The manifest in force, a bank's name and its new keys. Two parts, for a refresh: that manifest and a label. */
  'rotation',
  /** A bank's VRF output on that digest: its share of the successor's seed. */
  'rotation-share',
  /** A label first: all that is signed, committed to or derived while the key of tags is made, shared anew or stored. */
  'tag-key',
  /** A dealer's header. Keyed with a bank's secret of an epoch: purpose and context, the entropy of its dealings. */
  'slices',
  /** Header root, receiver, slice and share: what a dealer signs for one receiver. */
  'envelope',
  /** Key of the view and items that a dealer opens. */
  'claims',
  /** All items of a bank, sorted: what an amendment binds beside its symbols. */
  'sketched-records',
  /** Keyed with a bank's vault: a nonce and the bank's name, its share of the genesis seed. */
  'genesis-share',
  /** A bank's name and its share: the commitment to it. */
  'genesis-commit',
  /** All shares in the banks' order. */
  'genesis-seed',
  /** An epoch, and the VRF output or the genesis seed that its seed is made from. */
  'epoch-seed',
  /** An epoch's seed and a bank's index, or in the first epoch its VRF key: the order in which banks lead. */
  'ticket',
  /** Keyed with a bank's secret of an epoch: mode and half, the blinding of its statistics commitment. */
  'blinding',
  /** A label first: what a dealer's proof is bound to, the salt of a row, the digest of named rows, a signed claim, a host's job. */
  'proving',
  /** Consortium, bank and what it says of the key of its links. No part: what a token signs to show that it has the key. */
  'link-key',
  /** Keyed with two banks' X25519 secret: consortium, sender and receiver, the key of envelopes between their signers. */
  'signer-envelope',
  /** Keyed with a bank's vault: consortium, count and life, by which a signer knows a stamp for its own. */
  'signer-stamp',
  /** Label and counter: a generator of Pedersen commitments. */
  'generator',
  /** Keyed with a bank's vault: public key, purpose and inputs, the seed of a batch. Keyed with that: inputs, the key of its blinds. */
  'tag-blinds',
  /** One part: blinded elements, their id. Two: consortium and a request for tags or a reply, which is what is signed. */
  'tag-message',
  /** What a server of tags has granted: its checksum. */
  'tag-counts',
  /** A verification key of Groth16. */
  'proof-key',
  /** Keyed with a verifier's secret: its key. Three parts: that, chained over proofs and signals. Two: seed and index of a weight. */
  'proof-batch',
  /** A row's salt and a pair of columns: the salt of that pair. */
  'proof-salt',
  /** Four parts: binding, columns, number of rows and their commitments. Three: that, pair and chunk. */
  'proof-binding',
  /** Keyed with a prover's secret. One part, a context: the seed of blindings. Three, with width and opening: that of nonces. */
  'proof-nonce',
  /** Context, width, commitments and announcements: the seed of the challenge in a proof of equal openings. */
  'proof-link',
  /** Keyed with one of those seeds: index and half, a scalar. */
  'proof-scalar',
  /** One part: the terms of a ceremony. Two: the head of its transcript and a step. Three: head, phase and beacon. */
  'ceremony',
  /** Context, shape and length of a dealing: what its fragments are bound to. */
  'dealing',
  /** Context and header of a dealing. */
  'dealing-root',
  /** Keyed with a dealer's entropy: binding and payload, the secret that all randomness of a dealing is made from. */
  'dealing-seed',
  /** Keyed with such a secret: one scalar. */
  'dealing-scalars',
  /** Binding and shared scalar: the key that encrypts a payload. */
  'dealing-key',
  /** One part: a fragment. Three, binding, index and the digest of that: a leaf under a fragment root. */
  'fragment',
  /** What a batch of signatures is checked for, chained; then seed and index of one weight. */
  'batch',
  /** Consortium, purpose and statement: what a replica signs for an engine of replication. Two parts: an engine's tag and a payload or body. */
  'replication',
  /** One part: a signed batch of operations. More: the parts of an entry of the order, whose first bytes are its checksum. */
  'operations',
  /** One part: a key of the replicated state, its place in the tree. Two: 1 and a node of the tree; 2 and a checkpoint's header. */
  'state',
  /** One part: a record of the audit log, its head. Two: the consortium and nothing, the head of an empty one. */
  'audit',
  /** Two parts: consortium and terms of a decision. One: their digest and a vote, which is what is signed. */
  'decision',
  /** The text of each key field: which of the partitions without bounds a key is in. */
  'partition',
  /** Of each partition in order, its consortium and the link to its next epoch: the root of a seal over seals. */
  'partitions',
  /** Keyed with a bank's vault: scheme and a counter, the seed of its post-quantum key. */
  'post-quantum-seed',
  /** A bank's name, its four classical keys, scheme and post-quantum key: what that key signs of its owner. */
  'post-quantum-key',
  /** Id of the founding, and the digest of an epoch's result statement: what executors co-sign. */
  'cosignature',
  /** Whatever a simulation draws or names. */
  'simulation',
] as const;

/** A purpose a hash is taken for. */
export type HashDomain = (typeof HASH_DOMAINS)[number];

const prefixes = new Map<HashDomain, Uint8Array>(
  HASH_DOMAINS.map((domain) => {
    const tag = utf8(`concordat/1/${domain}`);
    return [domain, Uint8Array.of(tag.length, ...tag)];
  }),
);

/** The bytes that a hash in this domain begins with; refuses parts that would be read as others. */
function prefixOf(domain: HashDomain, parts: readonly Uint8Array[]): Uint8Array {
  const prefix = prefixes.get(domain);
  // Text, or numbers of other widths, would be copied as zeros or cut: two things would have one hash.
  const odd = parts.findIndex((part) => !(part instanceof Uint8Array));
  if (!prefix || odd >= 0)
    throw new ConcordatError<BytesError>(
      { code: 'BYTES_NOT_BYTES', argument: prefix ? `part ${odd}` : 'domain' },
      prefix ? `part ${odd} of a hash is not a Uint8Array` : 'a hash is taken in a domain of the list',
    );
  return prefix;
}

/** Bytes of `len(tag) ‖ tag ‖ (len64(part) ‖ part)*`. */
function framedLength(prefix: Uint8Array, parts: readonly Uint8Array[]): number {
  let length = prefix.length;
  for (const part of parts) length += 8 + part.length;
  return length;
}

/**
 * Writes these bytes.
 * @returns where they end
 */
function writeFrame(
  prefix: Uint8Array,
  parts: readonly Uint8Array[],
  memory: Uint8Array,
  at: number,
): number {
  memory.set(prefix, at);
  let offset = at + prefix.length;
  for (const part of parts) {
    writeLength(part.length, memory, offset);
    memory.set(part, offset + 8);
    offset += 8 + part.length;
  }
  return offset;
}

function writeLength(length: number, memory: Uint8Array, at: number): void {
  const high = (length / 2 ** 32) | 0;
  for (let i = 0; i < 4; i++) {
    memory[at + 3 - i] = high >>> (8 * i);
    memory[at + 7 - i] = length >>> (8 * i);
  }
}

/**
 * SHA-256 over a domain tag and length-prefixed parts: `len(tag) ‖ tag ‖ (len64(part) ‖ part)*`, so that neither
 * another domain nor another split of the same bytes gives the same preimage.
 *
 * @returns 32 bytes
 * @throws `BytesError` `BYTES_NOT_BYTES` for a part that is no Uint8Array, or a domain that is not of the list.
 * @example
 * ```ts
 * import { hash } from 'concordat/crypto';
 *
 * const digest = hash('record', Uint8Array.of(1, 2), Uint8Array.of(3));
 * const splitOtherwise = hash('record', Uint8Array.of(1), Uint8Array.of(2, 3));
 * console.log(digest.length, digest.every((byte, i) => byte === splitOtherwise[i])); // 32 false
 * ```
 */
export function hash(domain: HashDomain, ...parts: Uint8Array[]): Uint8Array {
  const prefix = prefixOf(domain, parts);
  return sha256Written(framedLength(prefix, parts), (memory, at) => writeFrame(prefix, parts, memory, at));
}

/**
 * {@link hash} of many lists of parts that differ in the last one only.
 *
 * @param parts those that they share
 * @param write writes the last part of each
 * @param out takes the digests, 32 bytes each
 */
export function hashEach(
  domain: HashDomain,
  parts: readonly Uint8Array[],
  count: number,
  write: WriteMessage,
  out: Uint8Array,
): void {
  const shared = joinBytes([framed(domain, parts), new Uint8Array(8)]);
  sha256Each(count, lastPart(shared, write), out);
}

/** Messages of these bytes, whose last 8 are the length of what `write` puts after them. */
function lastPart(shared: Uint8Array, write: WriteMessage): WriteMessage {
  return (index, memory, at) => {
    memory.set(shared, at);
    const start = at + shared.length;
    const end = write(index, memory, start);
    writeLength(end - start, memory, start - 8);
    return end;
  };
}

function framed(domain: HashDomain, parts: readonly Uint8Array[]): Uint8Array {
  const prefix = prefixOf(domain, parts);
  const bytes = new Uint8Array(framedLength(prefix, parts));
  writeFrame(prefix, parts, bytes, 0);
  return bytes;
}

/**
 * HMAC-SHA-256 (RFC 2104) under `key`, over the same framing as {@link hash}: a pseudo-random function of its parts.
 *
 * Not guaranteed: that the key leaves the memory. It stays the caller's, and is not overwritten.
 *
 * @returns 32 bytes
 * @throws `BytesError` `BYTES_NOT_BYTES`, as {@link hash} does, or for the key.
 */
export function keyedHash(domain: HashDomain, key: Uint8Array, ...parts: Uint8Array[]): Uint8Array {
  expectAnyBytes(key, 'key');
  const message = framed(domain, parts);
  const tag = hmacSha256(key, message);
  eraseBytes(message);
  return tag;
}
