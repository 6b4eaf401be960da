import { expectList, expectObject } from '../../errors/argument.js';
import { ConcordatError, isConcordatError, unlessRefused } from '../../errors/error.js';
import type { Bls, ProvenKey } from '../bls/bls.js';
import { certificateCodec, verifyCertificate } from '../bls/certificate.js';
import { loadBls } from '../bls/load.js';
import { expectAnyBytes, joinBytes, toHex, uint64 } from '../encoding/bytes.js';
import { decode, encode, fixed, struct, u16 } from '../encoding/encoding.js';
import { hash } from '../hashes/hash.js';
import { expectRandom } from '../keys/entropy.js';
import { domainBytes, expectInteger, expectOptions, findRepeat } from './arguments.js';

/**
 * The terms of a committee. Every party must use the same ones, with the members in the same order.
 * @stable
 */
export interface CommitteeOptions {
  /** The name of your application and purpose, 1 to 255 bytes in UTF-8, such as `example.org/votes/1`. */
  readonly domain: string;
  /** The members, from 1 to 1,024. A member is identified by its index in this list. */
  readonly members: readonly {
    /** The public key, 48 bytes. */
    readonly publicKey: Uint8Array;
    /** The proof of possession, 96 bytes. */
    readonly possession: Uint8Array;
  }[];
  /**
   * The number of votes in a certificate. The default is the Byzantine quorum ⌊(n + f) / 2⌋ + 1 for
   * f = ⌊(n − 1) / 3⌋, such as 3 of 4 or 5 of 7, at which any two certificates share an honest signer.
   */
  readonly threshold?: number;
}

/**
 * A fixed set of signers whose votes on a message aggregate into a quorum certificate. Votes and certificates
 * are bytes, and are valid only for this domain, these members and this threshold.
 *
 * A committee keeps no state. Your protocol must put the round into the message, and must keep an honest
 * member from voting for two conflicting messages.
 * @stable
 */
export interface Committee {
  /** The number of members. */
  readonly size: number;
  /** The number of votes in a certificate. */
  readonly threshold: number;
  /**
   * Signs a message as a member. Without the optional package `@chainsafe/blst` this is not constant-time.
   * @returns 98 bytes: the member's index and its signature
   * @throws `COMMITTEE_NOT_A_MEMBER` or `BLS_SECRET_KEY_INVALID`.
   */
  vote(secretKey: Uint8Array, message: Uint8Array): Uint8Array;
  /** Checks that `vote` is this member's vote for `message`. Returns false for a malformed vote. */
  verifyVote(member: number, message: Uint8Array, vote: Uint8Array): boolean;
  /**
   * Aggregates untrusted votes into a certificate of 98 + ⌈size / 8⌉ bytes, or returns null if too few
   * members voted for `message`. Malformed, forged and repeated votes are ignored, and cannot displace a
   * valid one. Each vote costs at most one signature check, so limit how many one peer may send.
   * @param votes at most 65,536, in any order
   */
  certify(message: Uint8Array, votes: readonly Uint8Array[]): Uint8Array | null;
  /**
   * Checks that at least `threshold` members voted for `message`. Returns false for a malformed certificate.
   * One message can have many valid certificates, so do not use one as an identifier or as randomness.
   */
  verifyCertificate(message: Uint8Array, certificate: Uint8Array): boolean;
  /**
   * Verifies a certificate and returns its signers in ascending order, or null if it is invalid. Members that
   * chose their keys to cancel each other can be listed without having voted. An honest member cannot.
   */
  signersOf(message: Uint8Array, certificate: Uint8Array): number[] | null;
}

/** The most keys that a backend checks in one batch. */
const MAX_MEMBERS = 1024;
const MAX_VOTES = 2 ** 16;

const voteCodec = struct<{ member: number; signature: Uint8Array }>({
  member: u16,
  signature: fixed(96, 'signature'),
});

/**
 * Creates a committee after verifying every member's proof of possession. That rules out rogue-key attacks,
 * in which a key is crafted to cancel the others in an aggregate. It loads the native BLS backend if there is
 * one.
 * @throws `COMMITTEE_MEMBER_INVALID` or `COMMITTEE_MEMBER_REPEATED`, with the `member` at fault;
 * `DOMAIN_INVALID`; `ARGUMENT_OUT_OF_RANGE`.
 * @example
 * ```ts
 * import { bls } from 'concordat/crypto';
 *
 * // In production, each member generates its own pair.
 * const pairs = [0, 1, 2, 3].map(() => bls.generateKeyPair());
 * const members = pairs.map(({ publicKey, possession }) => ({ publicKey, possession }));
 * const committee = await bls.createCommittee({ domain: 'example.org/votes/1', members });
 *
 * const message = new TextEncoder().encode('round 7: accept');
 * const votes = pairs.slice(1).map(({ secretKey }) => committee.vote(secretKey, message));
 * const certificate = committee.certify(message, votes);
 * console.log(certificate && committee.signersOf(message, certificate)); // [ 1, 2, 3 ]
 * ```
 * @stable
 */
export async function createCommittee(options: CommitteeOptions): Promise<Committee> {
  const { domain, members } = expectOptions(options, ['domain', 'members', 'threshold']);
  const name = domainBytes(domain);
  const size = expectInteger(expectList(members, 'members').length, 'members.length', 1, MAX_MEMBERS);
  const { threshold = byzantineQuorum(size) } = options;
  expectInteger(threshold, 'threshold', 1, size);
  // Copy the list before waiting, so that it cannot change after its length was checked.
  const listed = Array.from(members, (member, index) => expectObject(member, `members[${index}]`));
  const backend = await loadBls();
  const keys = provenKeys(backend, listed);
  const id = hash('application-committee', name, uint64(threshold), joinBytes(keys.map((key) => key.bytes)));
  return committeeOf(backend, id, keys, threshold);
}

function byzantineQuorum(size: number): number {
  const faults = Math.floor((size - 1) / 3);
  return Math.floor((size + faults) / 2) + 1;
}

function provenKeys(backend: Bls, members: CommitteeOptions['members']): ProvenKey[] {
  let keys: ProvenKey[];
  try {
    keys = backend.proveKeys(members);
  } catch (cause) {
    if (!isConcordatError(cause) || !('index' in cause.detail)) throw cause;
    const member = cause.detail.index;
    throw new ConcordatError(
      { code: 'COMMITTEE_MEMBER_INVALID', member },
      `members[${member}] is not a public key with its proof of possession: ${cause.message}`,
      { cause },
    );
  }
  // A member that copied another's key and proof could present that member's vote as its own.
  const repeat = findRepeat(keys.map((key) => toHex(key.bytes)));
  if (repeat) {
    throw new ConcordatError(
      { code: 'COMMITTEE_MEMBER_REPEATED', member: repeat.second },
      `members[${repeat.second}] has the same key as members[${repeat.first}]`,
    );
  }
  return keys;
}

function committeeOf(backend: Bls, id: Uint8Array, keys: readonly ProvenKey[], threshold: number): Committee {
  const codec = certificateCodec(keys.length);
  const indices = new Map(keys.map((key, member) => [toHex(key.bytes), member]));
  const digestOf = (message: Uint8Array) =>
    hash('application-committee', id, expectAnyBytes(message, 'message'));

  /** Decodes a vote without verifying it. Returns null if it is malformed or names no member. */
  function readVote(bytes: Uint8Array) {
    const vote = unlessRefused(() => decode(voteCodec, bytes));
    return vote && vote.member < keys.length ? { ...vote, key: keys[vote.member]! } : null;
  }

  function signersOf(message: Uint8Array, bytes: Uint8Array): number[] | null {
    const digest = digestOf(message);
    const certificate = unlessRefused(() => decode(codec, bytes));
    if (!certificate || !verifyCertificate(backend, keys, threshold, digest, certificate)) return null;
    return [...certificate.signers];
  }

  return {
    size: keys.length,
    threshold,

    vote(secretKey, message) {
      const member = indices.get(toHex(backend.publicKey(secretKey)));
      if (member === undefined) {
        throw new ConcordatError({ code: 'COMMITTEE_NOT_A_MEMBER' }, 'no member has this secret key');
      }
      const signature = backend.sign(expectRandom(secretKey, 'secretKey'), digestOf(message));
      return encode(voteCodec, { member, signature });
    },

    verifyVote(member, message, bytes) {
      const digest = digestOf(message);
      const vote = readVote(bytes);
      return vote !== null && vote.member === member && backend.verify(vote.key, digest, vote.signature);
    },

    certify(message, votes) {
      const digest = digestOf(message);
      const claims = expectList(votes, 'votes', MAX_VOTES).flatMap((bytes) => readVote(bytes) ?? []);
      // Callers try again whenever a vote arrives, so nothing is verified until there could be enough.
      if (new Set(claims.map(({ member }) => member)).size < threshold) return null;
      const signatures = new Map<number, Uint8Array>();
      for (const { member, key, signature } of claims) {
        if (!signatures.has(member) && backend.verify(key, digest, signature)) {
          signatures.set(member, signature);
        }
      }
      if (signatures.size < threshold) return null;
      const signers = [...signatures.keys()].sort((a, b) => a - b);
      return encode(codec, { signers, signature: backend.aggregate([...signatures.values()]) });
    },

    verifyCertificate: (message, certificate) => signersOf(message, certificate) !== null,

    signersOf,
  };
}
