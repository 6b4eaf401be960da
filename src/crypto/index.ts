/**
 * The cryptographic primitives. They work on bytes and integers and do not depend on the protocol.
 *
 * For any input, a function either returns or throws a `ConcordatError`. Besides the codes that it documents,
 * it may throw {@link ArgumentError} or {@link BytesError} for an argument of the wrong type.
 *
 * @packageDocumentation
 */

/**
 * BLS signatures on BLS12-381, with keys in G1 and proofs of possession. Two backends produce the same bytes.
 *
 * @example
 * ```ts
 * import { bls, keys } from 'concordat/crypto';
 *
 * const backend = bls.inNamespace(await bls.loadBls(), 'example.org/transfers');
 * const secret = keys.deriveSecrets(keys.generateMnemonic(crypto.getRandomValues(new Uint8Array(32)))).bls;
 * const proven = backend.proveKey(backend.publicKey(secret), backend.provePossession(secret));
 * const message = Uint8Array.of(1, 2, 3);
 *
 * const collector = new bls.SignatureCollector(backend, [proven], message);
 * collector.add(0, backend.sign(secret, message));
 * const certificate = collector.aggregate(1);
 * console.log(certificate && bls.verifyCertificate(backend, [proven], 1, message, certificate)); // true
 * ```
 */
export * as bls from './bls/index.js';
export type { ArgumentError } from './encoding/argument.js';
export type { BytesError } from './encoding/bytes.js';
export { ConcordatError, isConcordatError } from './encoding/error.js';
/**
 * Canonical binary encoding: each value has one byte form, and decoding rejects every other.
 *
 * @example
 * ```ts
 * import { encoding } from 'concordat/crypto';
 *
 * const account = encoding.struct<{ number: number; owner: string }>({
 *   number: encoding.varint,
 *   owner: encoding.text(64),
 * });
 * const bytes = encoding.encode(account, { number: 7, owner: 'Ada' });
 * console.log(bytes); // Uint8Array(5) [ 7, 3, 65, 100, 97 ]
 * console.log(encoding.decode(account, bytes).owner); // Ada
 * ```
 */
export * as encoding from './encoding/index.js';
/**
 * The prime-order subgroup of Baby Jubjub: points, scalars and hashing to the group.
 *
 * @example
 * ```ts
 * import { group } from 'concordat/crypto';
 *
 * const wide = crypto.getRandomValues(new Uint8Array(group.WIDE_LENGTH));
 * const point = group.hashToGroup('example/point').multiply(group.scalarFromBytes(wide));
 * const encoded = group.encodePoint(point);
 * console.log(encoded.length, group.decodePoint(encoded).equals(point)); // 32 true
 * ```
 */
export * as group from './groups/babyjubjub.js';
export { HASH_DOMAINS, type HashDomain, hash, keyedHash } from './hashes/hash.js';
/**
 * Verifiable random functions of RFC 9381, on edwards25519.
 *
 * @example
 * ```ts
 * import { vrf } from 'concordat/crypto';
 *
 * const secret = crypto.getRandomValues(new Uint8Array(32));
 * const input = Uint8Array.of(1);
 * const proof = vrf.ell2.prove(secret, input);
 * const output = vrf.ell2.verify(vrf.ell2.publicKey(secret), input, proof); // null when the proof does not hold
 * console.log(proof.length, output?.length); // 80 64
 * ```
 */
export * as vrf from './hashes/vrf.js';
export { identity } from './keys/identity.js';
/**
 * Derivation of a bank's secret keys from one mnemonic, and encrypted keystores for that mnemonic.
 *
 * @example
 * ```ts
 * import { bls, keys } from 'concordat/crypto';
 *
 * const mnemonic = keys.generateMnemonic(crypto.getRandomValues(new Uint8Array(32)));
 * const secrets = keys.deriveSecrets(mnemonic);
 * const { identity, possession } = keys.publicKeys(await bls.loadBls(), secrets);
 * secrets.erase();
 * console.log(mnemonic.split(' ').length, identity.length, possession.length); // 24 32 96
 * ```
 */
export * as keys from './keys/index.js';
/**
 * Merkle trees of RFC 6962, with inclusion proofs, multiproofs and consistency proofs.
 *
 * @example
 * ```ts
 * import { merkle } from 'concordat/crypto';
 *
 * const leaves = [1, 2, 3, 4, 5].map((byte) => merkle.leafHash(Uint8Array.of(byte)));
 * const tree = new merkle.MerkleTree(leaves);
 * const claim = { index: 2, size: 5, leaf: leaves[2]!, proof: tree.proof(2), root: tree.root };
 * merkle.verifyInclusion(claim); // throws a MerkleError when the leaf is not at this index under this root
 * console.log(claim.proof.length); // 3
 * ```
 */
export * as merkle from './merkle/merkle.js';
/**
 * The verifiable oblivious pseudorandom function (OPRF) of RFC 9497, ristretto255-SHA512, under a threshold key.
 *
 * @example
 * ```ts
 * import { oprf } from 'concordat/crypto';
 *
 * const group = await oprf.loadRistretto();
 * const commitments = [5n, 3n].map((each) => group.multiplyBase(each)); // to 5 + 3x, which is normally secret
 * const batch = { inputs: new Uint8Array(32), seed: crypto.getRandomValues(new Uint8Array(32)) };
 * const blinded = oprf.blind(group, batch);
 * const shares = [8n, 11n].map((share, holder) => ({ holder, ...oprf.blindEvaluate(group, share, blinded) }));
 * const { elements } = oprf.combine(group, commitments, batch, blinded, shares);
 * console.log(elements.join() === oprf.oprfElementOf(group, 5n, batch.inputs).join()); // true
 * ```
 */
export * as oprf from './oprf/index.js';
/**
 * Zero-knowledge proofs that a commitment hides the statistics of committed rows. The prover is in `concordat/zk`.
 *
 * @example
 * ```ts
 * import { pedersen, proofs } from 'concordat/crypto';
 *
 * const draw = (length = 32) => crypto.getRandomValues(new Uint8Array(length));
 * const blinding = pedersen.blinding(draw(48));
 * const commitment = pedersen.commit([2n, 7n, 25n], blinding); // count, sum and squares of 3 (common) and 4
 * const subject = { binding: draw(), columns: [{ mandatory: true, min: 0n, max: 9n }] };
 * const { committed, witnesses } = proofs.prepareStatistics(subject, [{ salt: draw(), values: [4n] }], blinding, draw());
 * const proof = { ...committed, proofs: proofs.simulateProofs(witnesses) }; // production uses a real prover
 *
 * const claims = proofs.claimsOf(subject, proof);
 * console.log(claims !== null && proofs.developmentKey().verifyBatch(claims, draw())); // true
 * console.log(proofs.linksTo(subject, proof, commitment, [1n, 3n, 9n])); // true
 * ```
 */
export * as proofs from './proofs/index.js';
/**
 * Pedersen vector commitments. They are additively homomorphic.
 *
 * @example
 * ```ts
 * import { group, pedersen } from 'concordat/crypto';
 *
 * const draw = () => pedersen.blinding(crypto.getRandomValues(new Uint8Array(group.WIDE_LENGTH)));
 * const r = draw();
 * const s = draw();
 * const sum = pedersen.add(pedersen.commit([3n, 10n], r), pedersen.commit([4n, 20n], s));
 * console.log(pedersen.verify(sum, [7n, 30n], (r + s) % pedersen.ORDER)); // true
 * ```
 */
export * as pedersen from './sharing/pedersen.js';
/**
 * Shamir's secret sharing over the scalars of {@link group}.
 *
 * @example
 * ```ts
 * import { group, shamir } from 'concordat/crypto';
 *
 * const threshold = 3;
 * const coefficients = crypto.getRandomValues(new Uint8Array((threshold - 1) * group.WIDE_LENGTH));
 * const shares = shamir.split(42n, { threshold, shares: 7, coefficients });
 * console.log(shamir.combine([shares[6]!, shares[0]!, shares[3]!], threshold)); // 42n
 * ```
 */
export * as shamir from './sharing/shamir-exports.js';
/**
 * Verifiable secret sharing (VSS) with Feldman or Pedersen commitments.
 *
 * @example
 * ```ts
 * import { group, sharing } from 'concordat/crypto';
 *
 * const threshold = 2;
 * const coefficients = crypto.getRandomValues(new Uint8Array((threshold - 1) * group.WIDE_LENGTH));
 * const { commitments, shares } = sharing.deal(sharing.feldman(), [42n], { threshold, shares: 4, coefficients });
 *
 * const accepted = sharing.SharingCommitments.decode(sharing.feldman(), threshold, commitments); // at a receiver
 * console.log(accepted.verify(shares[2]!), accepted.recover([shares[2]!, shares[0]!])); // true [ 42n ]
 * ```
 */
export * as sharing from './sharing/verifiable-sharing.js';
/**
 * Reed-Solomon erasure coding over GF(2^8): any k of n fragments reconstruct the payload.
 *
 * @example
 * ```ts
 * import { erasure } from 'concordat/crypto';
 *
 * const payload = Uint8Array.of(10, 20, 30, 40, 50);
 * const fragments = erasure.encode(payload, 3, 7); // any 3 of 7 are enough
 * const kept = new Map([1, 4, 6].map((i) => [i, fragments[i]!]));
 * console.log(erasure.decode(kept, 3, 7, payload.length)); // Uint8Array(5) [ 10, 20, 30, 40, 50 ]
 * ```
 */
export * as erasure from './slices/erasure.js';
/**
 * Verifiable dispersal of an encrypted payload. Each slice is a fragment of the ciphertext and a share of its key.
 *
 * @example
 * ```ts
 * import { slices } from 'concordat/crypto';
 *
 * const shape = { n: 4, k: 2, f: 1 };
 * const payload = Uint8Array.of(1, 2, 3);
 * const context = Uint8Array.of(9);
 * const dealt = slices.deal({ ...shape, payload, context, entropy: crypto.getRandomValues(new Uint8Array(32)) });
 *
 * const dispersal = slices.Dispersal.accept(dealt.header, context, shape, 1 << 20); // at a receiver
 * console.log(slices.checkSlice(dispersal, dealt.slices[3]!)); // valid
 * console.log(slices.open(dispersal, dealt.slices.slice(1, 3)).verdict); // opened
 * ```
 */
export * as slices from './slices/slices.js';
