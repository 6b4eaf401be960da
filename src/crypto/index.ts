/**
 * Concordat's cryptographic primitives, in a form that serves protocols of your own. Whatever travels between
 * parties is bytes, and randomness comes from the platform.
 *
 * A function that checks untrusted input returns false or null. Every other failure is a `ConcordatError`
 * with one of the documented codes, or with `ARGUMENT_WRONG_TYPE` or `BYTES_NOT_BYTES` for an argument of the
 * wrong type. An unknown option is refused with `ARGUMENT_UNKNOWN_OPTION`. The code has not been audited.
 *
 * @categoryDescription Keys and signatures
 * Generate keys, sign, certify votes and elect leaders.
 * @categoryDescription Hashing and commitments
 * Commit to bytes, lists and amounts, and prove what was committed.
 * @categoryDescription Splitting data
 * Split secrets or data among parties, so that some of them can restore it.
 * @module concordat/crypto
 */

// The files of public/ validate callers' arguments, separate callers' domains from Concordat's, and draw
// randomness. The core never imports them: it calls the deterministic functions in the other folders.

/**
 * BLS signatures on BLS12-381, and quorum certificates. The ciphersuite is
 * `BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_` of draft-irtf-cfrg-bls-signature-05.
 *
 * @example
 * ```ts
 * import { bls } from 'concordat/crypto';
 *
 * const pairs = [0, 1, 2, 3].map(() => bls.generateKeyPair());
 * const members = pairs.map(({ publicKey, possession }) => ({ publicKey, possession }));
 * const committee = await bls.createCommittee({ domain: 'example.org/votes/1', members });
 *
 * const message = new TextEncoder().encode('round 7: accept');
 * const votes = pairs.slice(1).map(({ secretKey }) => committee.vote(secretKey, message));
 * const certificate = committee.certify(message, votes);
 * console.log(certificate && committee.verifyCertificate(message, certificate)); // true
 * console.log(committee.certify(message, votes.slice(1))); // null
 * ```
 * @category Keys and signatures
 * @stable
 */
export * as bls from './public/bls.js';
/**
 * Erasure coding: any `threshold` of the fragments restore the data.
 *
 * @example
 * ```ts
 * import { erasure } from 'concordat/crypto';
 *
 * const fragments = erasure.encode(Uint8Array.of(10, 20, 30, 40, 50), { fragments: 7, threshold: 3 });
 * console.log(erasure.decode(fragments.slice(4)).join()); // 10,20,30,40,50
 * ```
 * @category Splitting data
 * @stable
 */
export * as erasure from './public/erasure.js';
export { hash } from './public/hash.js';
/**
 * The keys of a Concordat bank, which all derive from one mnemonic, and the encrypted keystore that holds it.
 *
 * @example
 * ```ts
 * import { keys } from 'concordat/crypto';
 *
 * const mnemonic = keys.generateMnemonic();
 * const secrets = keys.deriveSecrets(mnemonic);
 * // Give `secrets` to `Bank` or `openReplica`, and erase them when the bank stops.
 * secrets.erase();
 * console.log(mnemonic.split(' ').length, secrets.isErased); // 24 true
 * ```
 * @category Keys and signatures
 * @experimental
 */
export * as keys from './public/keys.js';
/**
 * Merkle trees of RFC 6962, with proofs of inclusion.
 *
 * @example
 * ```ts
 * import { merkle } from 'concordat/crypto';
 *
 * const text = (item: string) => new TextEncoder().encode(item);
 * const tree = merkle.buildTree(['north', 'south', 'east'].map(text));
 * const proof = tree.prove(1);
 * console.log(merkle.verify(tree.head, 1, text('south'), proof)); // true
 * console.log(merkle.verify(tree.head, 1, text('west'), proof)); // false
 * ```
 * @category Hashing and commitments
 * @stable
 */
export * as merkle from './public/merkle.js';
/**
 * Pedersen commitments to signed amounts, which can be added without being opened.
 *
 * @example
 * ```ts
 * import { pedersen } from 'concordat/crypto';
 *
 * const credit = pedersen.commit(1200n);
 * const debit = pedersen.commit(-1450n);
 * const balance = pedersen.add(credit.commitment, debit.commitment);
 * const opening = pedersen.addOpenings(credit.opening, debit.opening);
 * console.log(opening.amount, pedersen.verify(balance, opening)); // -250n true
 * ```
 * @category Hashing and commitments
 * @stable
 */
export * as pedersen from './public/pedersen.js';
/**
 * Shamir's secret sharing of bytes: any `threshold` of the shares restore the secret, and fewer reveal only
 * its length.
 *
 * @example
 * ```ts
 * import { shamir } from 'concordat/crypto';
 *
 * const secret = crypto.getRandomValues(new Uint8Array(32));
 * const shares = shamir.split(secret, { shares: 5, threshold: 3 });
 * console.log(shamir.combine(shares.slice(2)).join() === secret.join()); // true
 * ```
 * @category Splitting data
 * @stable
 */
export * as shamir from './public/shamir.js';
/**
 * Verifiable dispersal of a confidential payload, which tolerates a Byzantine dealer and Byzantine receivers.
 * Each slice is a fragment of the ciphertext and a share of its key (Krawczyk 1993; Cachin and Tessaro 2005).
 *
 * @example
 * ```ts
 * import { slices } from 'concordat/crypto';
 *
 * const context = new TextEncoder().encode('auction 7, dealer north');
 * const terms = { domain: 'example.org/bids/1', context, receivers: 4 };
 * const { header, slices: dealt } = slices.disperse(terms, Uint8Array.of(1, 2, 3));
 * console.log(dealt.every((slice, receiver) => slices.check(terms, header, receiver, slice))); // true
 * console.log(slices.reconstruct(terms, header, dealt.slice(2)).join()); // 1,2,3
 * ```
 * @category Splitting data
 * @experimental
 */
export * as slices from './public/slices.js';
/**
 * A verifiable random function, ECVRF-EDWARDS25519-SHA512-ELL2 of RFC 9381, and the leader election that
 * Concordat builds on it. The election is experimental.
 *
 * @example
 * ```ts
 * import { vrf } from 'concordat/crypto';
 *
 * const pairs = [0, 1, 2, 3].map(() => vrf.generateKeyPair());
 * const publicKeys = pairs.map(({ publicKey }) => publicKey);
 * const seed = crypto.getRandomValues(new Uint8Array(32)); // agreed after the keys are fixed
 * const election = vrf.startElection({ domain: 'example.org/leaders/1', publicKeys, seed });
 *
 * const proof = election.prove(pairs[election.leader]!.secretKey);
 * console.log(election.next(proof)?.round); // 1
 * console.log(election.skip().next(proof)); // null
 * ```
 * @category Keys and signatures
 * @stable
 */
export * as vrf from './public/vrf.js';
