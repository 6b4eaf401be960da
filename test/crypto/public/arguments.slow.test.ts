// Every function of `concordat/crypto` either returns or throws a typed error, whatever its arguments are.
import { describe, expect, it } from 'vitest';
import * as library from '../../../src/crypto/index.js';
import { randomness } from '../fixtures/sharing-fixture.js';
import { methods, row, testWrongArguments } from '../fixtures/wrong-arguments.js';

const { bls, erasure, hash, keys, merkle, pedersen, shamir, slices, vrf } = library;

const domain = 'example.org';
const bytes = randomness('argument', 32);
const pair = bls.generateKeyPair(bytes);
const committee = await bls.createCommittee({ domain, members: [pair] });
const vote = committee.vote(pair.secretKey, bytes);
const certificate = committee.certify(bytes, [vote]);
const { secretKey, publicKey } = vrf.generateKeyPair(bytes);
const electionOptions = { domain, publicKeys: [publicKey], seed: bytes };
const election = vrf.startElection(electionOptions);
const tree = merkle.buildTree([bytes, bytes]);
const { commitment, opening } = pedersen.commit(1n);
const terms = { domain, context: bytes, receivers: 2, faults: 1, threshold: 2, maxLength: 100 };
const dealt = slices.disperse(terms, bytes);
const mnemonic = keys.generateMnemonic(bytes);
/** The cost is fixed, because the default would take 256 MiB. */
const createKeystore = (words: string, password: string) =>
  keys.createKeystore(words, password, { cost: 10 });

const ROWS = {
  hash: row(hash, domain, bytes),
  ...methods(
    'bls',
    bls,
    {
      generateKeyPair: [bytes],
      sign: [pair.secretKey, domain, bytes],
      verify: [pair.publicKey, domain, bytes, pair.possession],
      createCommittee: [{ domain, members: [pair], threshold: 1 }],
    },
    true,
  ),
  ...methods('committee', committee, {
    vote: [pair.secretKey, bytes],
    verifyVote: [0, bytes, vote],
    certify: [bytes, [vote]],
    verifyCertificate: [bytes, certificate],
    signersOf: [bytes, certificate],
  }),
  ...methods('vrf', vrf, {
    generateKeyPair: [bytes],
    prove: [bytes, bytes],
    verify: [publicKey, bytes, vrf.prove(secretKey, bytes).proof],
    startElection: [electionOptions],
  }),
  ...methods('election', election, {
    prove: [secretKey],
    next: [election.prove(secretKey)],
    skip: [1],
    toBytes: [],
  }),
  ...methods('merkle', merkle, {
    buildTree: [[bytes]],
    verify: [tree.head, 0, bytes, tree.prove(0)],
  }),
  ...methods('tree', tree, { prove: [0] }),
  ...methods('pedersen', pedersen, {
    commit: [1n],
    verify: [commitment, opening],
    add: [commitment, commitment],
    addOpenings: [opening, opening],
  }),
  ...methods('shamir', shamir, {
    split: [bytes, { shares: 3, threshold: 2 }],
    combine: [shamir.split(bytes, { shares: 2, threshold: 2 })],
  }),
  ...methods('erasure', erasure, {
    encode: [bytes, { fragments: 3, threshold: 2 }],
    decode: [erasure.encode(bytes, { fragments: 2, threshold: 2 })],
  }),
  ...methods('slices', slices, {
    disperse: [terms, bytes],
    check: [terms, dealt.header, 0, dealt.slices[0]],
    reconstruct: [terms, dealt.header, dealt.slices],
  }),
  ...methods(
    'keys',
    { ...keys, createKeystore },
    {
      generateMnemonic: [bytes],
      deriveSecrets: [mnemonic],
      createKeystore: [mnemonic, 'password'],
      openKeystore: [createKeystore(mnemonic, 'password'), 'password', { maxCost: 10 }],
    },
    true,
  ),
};

describe('a wrong argument', () => {
  testWrongArguments(ROWS);

  it('is tried on every public function', () => {
    const names = Object.entries({ ...library, committee, election, tree }).flatMap(([name, value]) =>
      typeof value === 'function'
        ? [name]
        : Object.entries(value).flatMap(([key, member]) =>
            typeof member === 'function' ? `${name}.${key}` : [],
          ),
    );
    expect(names.sort()).toEqual(Object.keys(ROWS).sort());
  });
});
