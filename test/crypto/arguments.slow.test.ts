// The internal primitives either return or throw a typed error, whatever data they are given. Backends, groups and
// codecs come only from our own code, so they are bound and not varied.

import * as blst from '@chainsafe/blst';
import { describe, expect, it } from 'vitest';
import { ProvenKey } from '../../src/crypto/bls/bls.js';
import { blstBls } from '../../src/crypto/bls/blst.js';
import { certificateCodec, SignatureCollector, verifyCertificate } from '../../src/crypto/bls/certificate.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { nobleBls } from '../../src/crypto/bls/noble.js';
import * as encoding from '../../src/crypto/encoding/encoding.js';
import * as group from '../../src/crypto/groups/babyjubjub.js';
import { hash, keyedHash } from '../../src/crypto/hashes/hash.js';
import {
  createBankKeystore,
  openBankKeystore,
  openBankKeystoreWith,
} from '../../src/crypto/keys/bank-keystore.js';
import { identity } from '../../src/crypto/keys/identity.js';
import { BankSecrets, deriveSecrets, generateMnemonic } from '../../src/crypto/keys/keys.js';
import { decryptKeystore, decryptKeystoreWith, encryptKeystore } from '../../src/crypto/keys/keystore.js';
import * as merkle from '../../src/crypto/merkle/merkle.js';
import { blindEvaluate, verifyEvaluation } from '../../src/crypto/oprf/dleq.js';
import { publicShare } from '../../src/crypto/oprf/interpolation.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import { blind, combine } from '../../src/crypto/oprf/threshold.js';
import { finalize, oprfElementOf, oprfOutputOf } from '../../src/crypto/oprf/voprf.js';
import { admits, publicSignals, satisfies } from '../../src/crypto/proofs/chunk.js';
import {
  developmentKey,
  isDevelopmentKey,
  simulateProofs,
  trapdoorProof,
} from '../../src/crypto/proofs/development-key.js';
import { VerificationKey } from '../../src/crypto/proofs/groth16.js';
import { chunkCount } from '../../src/crypto/proofs/limits.js';
import { poseidon } from '../../src/crypto/proofs/poseidon.js';
import {
  chunkProofs,
  linksTo,
  prepareStatistics,
  rowCommitment,
  statisticsProofCodec,
} from '../../src/crypto/proofs/statistics-proof.js';
import { feldman } from '../../src/crypto/sharing/basis.js';
import * as pedersen from '../../src/crypto/sharing/pedersen.js';
import * as shamir from '../../src/crypto/sharing/shamir.js';
import * as sharing from '../../src/crypto/sharing/verifiable-sharing.js';
import * as erasure from '../../src/crypto/slices/erasure.js';
import * as slices from '../../src/crypto/slices/slices.js';
import { ell2 } from '../../src/crypto/vrf/vrf.js';
import { isConcordatError } from '../../src/errors/error.js';
import { randomness } from './fixtures/sharing-fixture.js';
import {
  faultOf,
  MOST,
  methods,
  type Row,
  row,
  slow,
  testWrongArguments,
} from './fixtures/wrong-arguments.js';

const bytes = (length: number) => randomness('argument', length);
const secret = bytes(32).with(0, 1);
const [key, possession] = [nobleBls.publicKey(secret), nobleBls.provePossession(secret)];
const proven = nobleBls.proveKey(key, possession);
const signature = nobleBls.sign(secret, bytes(3));
const backends = { noble: nobleBls, blst: blstBls(blst) };
const backend = backends.blst;
const words = generateMnemonic(bytes(32));
const plain = { bls: secret, identity: secret, vrf: secret, x25519: secret, vault: secret };
const random = (length: number) => bytes(length);
const options = { password: 'password', random, cost: 10, description: 'text', pubkey: bytes(48) };

const keystore = encryptKeystore(secret, options);
const derive = async () => bytes(32);
const leaves = [1, 2, 3].map((i) => merkle.leafHash(Uint8Array.of(i)));
const tree = new merkle.MerkleTree(leaves);
const shape = { n: 4, k: 2, f: 1 };
const dealt = slices.deal({ ...shape, payload: bytes(9), context: bytes(2), entropy: secret });
const dispersal = slices.Dispersal.accept(dealt.header, bytes(2), shape, 100);
const sharingOptions = { threshold: 2, shares: 3, coefficients: bytes(48) };
const shared = sharing.deal(feldman(), [5n], sharingOptions);
const commitments = sharing.SharingCommitments.decode(feldman(), 2, shared.commitments);
const proof = ell2.prove(secret, bytes(3));
const { u8, list } = encoding;
const subject = { binding: secret, columns: [{ mandatory: true, min: 0n, max: 9n }] };
const numbers = { salt: secret, values: [1n] };
const { committed, witnesses } = prepareStatistics(subject, [numbers], 1n, secret);
/** Its points are none, which spares the pairings. */
const claim = { signals: publicSignals(witnesses[0]!), proof: new Uint8Array(128) };

const ristretto = await loadRistretto('noble');
const batch = { inputs: secret, seed: secret };
const [element, blinded] = [ristretto.multiplyBase(5n), blind(ristretto, batch)];
const evaluation = { holder: 0, ...blindEvaluate(ristretto, 5n, blinded) };

const ROWS: Readonly<Record<string, Row>> = {
  isConcordatError: row(isConcordatError, new Error(), 'CODE'),
  hash: row(hash, 'record', bytes(3), bytes(4)),
  keyedHash: row(keyedHash, 'record', secret, bytes(4)),
  ...methods('identity', identity, {
    publicKey: [secret],
    sign: [secret, bytes(3)],
    verify: [secret, bytes(3), bytes(64)],
  }),

  'bls.ProvenKey.prove': row(ProvenKey.prove, key, possession),
  'bls.ProvenKey.ofSecret': row(ProvenKey.ofSecret, new Uint8Array(32).fill(7)),
  'bls.ProvenKey.is': row(ProvenKey.is, proven),
  'bls.loadBls': slow(loadBls, 'noble'),
  ...Object.assign(
    {},
    ...Object.entries(backends).map(([name, backend]) =>
      methods(
        `bls.${name}`,
        backend,
        {
          publicKey: [secret],
          sign: [secret, bytes(3)],
          provePossession: [secret],
          proveKey: [key, possession],
          proveKeys: [[{ publicKey: key, possession }]],
          verify: [proven, bytes(3), signature],
          aggregate: [[signature, signature]],
          fastAggregateVerify: [[proven], bytes(3), signature],
          aggregateVerify: [[proven], [bytes(3)], signature],
        },
        name === 'noble',
      ),
    ),
  ),

  'bls.certificateCodec': row(certificateCodec, 4),
  'bls.verifyCertificate': row(verifyCertificate.bind(null, backend), [proven], 1, bytes(3), {
    signers: [0],
    signature,
  }),

  ...methods('bls.SignatureCollector', new SignatureCollector(backend, [proven], bytes(3)), {
    add: [0, signature],
    aggregate: [1],
  }),

  'group.isPoint': row(group.isPoint, group.ZERO),
  'group.encodePoint': row(group.encodePoint, group.ZERO),
  'group.decodePoint': row(group.decodePoint, bytes(32)),
  'group.scalarFromBytes': row(group.scalarFromBytes, bytes(48)),
  'group.hashToGroup': row(group.hashToGroup, 'label'),

  'pedersen.generators': row(pedersen.generators, 2),
  'pedersen.commit': row(pedersen.commit, [1n], 2n),
  'pedersen.verify': row(pedersen.verify, bytes(32), [1n], 2n),
  'pedersen.add': row(pedersen.add, pedersen.commit([1n], 2n), pedersen.commit([1n], 2n)),
  'pedersen.blinding': row(pedersen.blinding, bytes(48)),

  'encoding.encode': row(encoding.encode.bind(null, u8), 5),
  'encoding.decode': row(encoding.decode.bind(null, u8), Uint8Array.of(5)),
  'encoding.fixed': row(encoding.fixed, 3, 'what'),
  'encoding.bytes': row(encoding.bytes, 3, 'what'),
  'encoding.text': row(encoding.text, 3, 'what'),
  'encoding.list': row(list.bind(null, u8), 3, 'what'),
  'encoding.Reader': row((of: Uint8Array) => new encoding.Reader(of), bytes(3)),
  ...methods('encoding.Reader', new encoding.Reader(bytes(9)), {
    bytes: [1, 'what'],
    text: [1, 'what'],
    uint: [1, 'what'],
    skipPrefix: [bytes(1)],
    finish: [],
  }),
  ...methods('encoding.Writer', new encoding.Writer(), {
    bytes: [bytes(1)],
    uint: [1, 1, 'what'],
    text: ['abc', 9, 'what'],
    view: [],
    finish: [],
    clear: [],
    erase: [],
  }),
  ...Object.fromEntries(
    Object.entries({
      u8: [encoding.u8, 1],
      u16: [encoding.u16, 1],
      u32: [encoding.u32, 1],
      u53: [encoding.u53, 1],
      bool: [encoding.bool, true],
      varint: [encoding.varint, 1],
      fixed: [encoding.fixed(3), bytes(3)],
      bytes: [encoding.bytes(3), bytes(2)],
      text: [encoding.text(3), 'abc'],
      list: [list(u8, 9), [1, 2]],
      nullable: [encoding.nullable(u8), 1],
      struct: [encoding.struct({ a: u8, b: list(u8, 2) }), { a: 1, b: [1] }],
      oneOf: [encoding.oneOf(['a', 'b']), 'a'],
      union: [encoding.union<{ a: { n: number } }>({ a: encoding.struct({ n: u8 }) }), { type: 'a', n: 1 }],
      header: [slices.headerCodec, dealt.header],
      slice: [slices.sliceCodec, dealt.slices[0]],
      certificate: [certificateCodec(4), { signers: [1, 2], signature }],
    }).map(([name, [codec, value]]) => [
      `a value of ${name}`,
      row((given: never) => encoding.encode(codec as never, given), value),
    ]),
  ),

  'erasure.fragmentLength': row(erasure.fragmentLength, 9, 2, 4),
  'erasure.encode': row(erasure.encode, bytes(9), 2, 4),
  'erasure.decode': row(erasure.decode, new Map(erasure.encode(bytes(9), 2, 4).entries()), 2, 4, 9),

  'keys.generateMnemonic': row(generateMnemonic, secret),
  'keys.deriveSecrets': slow(deriveSecrets, words, 'passphrase'),
  'keys.BankSecrets': row((of: never) => new BankSecrets(of), plain),
  ...methods('keys.BankSecrets', new BankSecrets(plain), {
    use: ['bls', () => 1],
    alsoErase: [{ erase: () => 1 }],
    toJSON: [],
    toString: [],
    erase: [],
  }),
  'keys.encryptKeystore': slow(encryptKeystore, secret, options),
  'keys.decryptKeystore': slow(decryptKeystore, keystore, 'password'),
  'keys.decryptKeystoreWith': slow(decryptKeystoreWith.bind(null, derive), keystore, 'password'),
  'keys.openBankKeystoreWith': slow(
    (json: never, password: string) => openBankKeystoreWith(derive, json, password, backend),
    keystore,
    'password',
  ),
  'keys.createBankKeystore': slow(
    (mnemonic: string) => createBankKeystore(mnemonic, backend, options),
    words,
  ),
  'keys.openBankKeystore': slow(
    (json: never, password: string) => openBankKeystore(json, password, backend),
    keystore,
    'password',
  ),

  'merkle.leafHash': row(merkle.leafHash, bytes(3)),
  'merkle.root': row(merkle.root, leaves),
  'merkle.MerkleTree': row((of: never) => new merkle.MerkleTree(of), leaves),
  ...methods('merkle.MerkleTree', tree, { proof: [1] }),
  'merkle.verifyInclusion': row(merkle.verifyInclusion, {
    index: 1,
    size: 3,
    leaf: leaves[1],
    proof: tree.proof(1),
    root: tree.root,
  }),

  ...methods(
    'proofs',
    {
      admits,
      chunkCount,
      chunkProofs,
      developmentKey,
      isDevelopmentKey,
      linksTo,
      poseidon,
      prepareStatistics,
      publicSignals,
      rowCommitment,
      satisfies,
      simulateProofs,
      statisticsProofCodec,
      trapdoorProof,
    },
    {
      admits: [subject.columns[0], 1n],
      chunkCount: [1, 1],
      chunkProofs: [subject, { ...committed, proofs: [claim.proof] }],
      developmentKey: [],
      isDevelopmentKey: [bytes(9)],
      linksTo: [subject, committed, committed.commitments[0], [0n, 0n, 0n]],
      poseidon: [1n, 2n],
      prepareStatistics: [subject, [numbers], 1n, secret],
      publicSignals: witnesses,
      rowCommitment: [numbers],
      satisfies: witnesses,
      simulateProofs: [witnesses],
      statisticsProofCodec: [1, 1],
      trapdoorProof: [claim.signals],
    },
  ),
  'proofs.VerificationKey.decode': row(VerificationKey.decode, developmentKey().bytes),
  ...methods('proofs.VerificationKey', developmentKey(), {
    verify: [claim],
    verifyBatch: [[claim], secret],
  }),

  ...methods(
    'oprf',
    {
      loadRistretto,
      publicShare: publicShare.bind(null, ristretto),
      oprfElementOf: oprfElementOf.bind(null, ristretto),
      finalize,
      oprfOutputOf,
      blind: blind.bind(null, ristretto),
      blindEvaluate: blindEvaluate.bind(null, ristretto),
      verifyEvaluation: verifyEvaluation.bind(null, ristretto),
      combine: combine.bind(null, ristretto),
    },
    {
      loadRistretto: ['noble'],
      publicShare: [[element], 0],
      oprfElementOf: [5n, secret],
      finalize: [secret, element],
      oprfOutputOf: [secret, element],
      blind: [batch],
      blindEvaluate: [5n, blinded],
      verifyEvaluation: [element, blinded, evaluation],
      combine: [[element], batch, blinded, [evaluation]],
    },
  ),

  'shamir.split': row(shamir.split, 5n, sharingOptions),

  'sharing.pedersen': row(sharing.pedersen, 1),
  'sharing.deal': row(sharing.deal.bind(null, feldman()), [5n], sharingOptions),
  'sharing.addShares': row(sharing.addShares, [shared.shares[0], shared.shares[0]]),
  'sharing.SharingCommitments.decode': row(
    sharing.SharingCommitments.decode.bind(null, feldman()),
    2,
    shared.commitments,
  ),
  ...methods('sharing.SharingCommitments', commitments, {
    opens: [[5n]],
    verify: [shared.shares[0]],
    recover: [shared.shares],
  }),

  'slices.deal': row(slices.deal, { ...shape, payload: bytes(9), context: bytes(2), entropy: secret }),
  'slices.checkSlice': row(slices.checkSlice.bind(null, dispersal), dealt.slices[0]),
  'slices.open': row(slices.open.bind(null, dispersal), dealt.slices),
  'slices.Dispersal.accept': row(slices.Dispersal.accept, dealt.header, bytes(2), shape, 100),

  ...methods('vrf', ell2, {
    publicKey: [secret],
    prove: [secret, bytes(3)],
    verify: [ell2.publicKey(secret), bytes(3), proof],
    proofToHash: [proof],
  }),
};

describe('a wrong argument', () => {
  testWrongArguments(ROWS);

  it('fails this test if it causes an untyped error or a large allocation', async () => {
    expect(await faultOf(() => (undefined as never as Uint8Array).length)).toContain('TypeError');
    expect(await faultOf(() => new Array(-1))).toContain('RangeError');
    expect(await faultOf(() => Promise.reject(new Error('no')))).toContain('no');
    let kept: unknown;
    const greedy = () => {
      kept = new Uint8Array(2 * MOST);
    };
    expect(await faultOf(greedy)).toBe('took too much memory');
    expect(kept).toBeDefined();
  });
});
