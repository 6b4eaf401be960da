import { loadBls } from '../../src/crypto/bls/load.js';
import { nobleBls } from '../../src/crypto/bls/noble.js';
import { createCommittee, generateKeyPair, sign, verify } from '../../src/crypto/public/bls.js';
import { randomBytes, secretKey } from './random-bytes.js';
import { type Table, timedRows } from './table.js';

const SIGNERS = 67;
const DOMAIN = 'example.org/benchmark/1';

/** Compares the two BLS backends, and the public single signatures with a committee's votes. */
export async function measureBls(): Promise<Table[]> {
  const blst = await loadBls();
  if (blst.name !== 'blst')
    throw new Error('blst has no binary for this platform: there is nothing to compare');
  const message = randomBytes('message', 0, 32);
  const secrets = Array.from({ length: SIGNERS }, (_, i) => secretKey('bls', i));
  const keys = secrets.map((secret) => blst.proveKey(blst.publicKey(secret), blst.provePossession(secret)));
  const signatures = secrets.map((secret) => blst.sign(secret, message));

  const aggregate = blst.aggregate(signatures);
  const possession = blst.provePossession(secrets[0]!);
  const expectTrue = (holds: boolean) => {
    if (!holds) throw new Error('a good signature did not verify');
  };

  const pair = generateKeyPair();
  const committee = await createCommittee({ domain: DOMAIN, members: [pair] });
  const vote = committee.vote(pair.secretKey, message);
  const signature = sign(pair.secretKey, DOMAIN, message);

  const both = (what: string, run: (bls: typeof blst) => unknown) =>
    timedRows(
      what,
      [blst, nobleBls].map((bls) => ({ by: bls.name, run: () => run(bls) })),
    );
  const rows = [
    ...(await both('sign', (bls) => bls.sign(secrets[0]!, message))),
    ...(await both('verify', (bls) => expectTrue(bls.verify(keys[0]!, message, signatures[0]!)))),
    ...(await both(`add ${SIGNERS} signatures, each checked to be in the subgroup`, (bls) =>
      bls.aggregate(signatures),
    )),
    ...(await both(`verify the sum of ${SIGNERS} on one message`, (bls) =>
      expectTrue(bls.fastAggregateVerify(keys, message, aggregate)),
    )),

    ...(await timedRows('validate a key and its proof of possession', [
      { by: 'noble, whatever the backend', run: () => nobleBls.proveKey(keys[0]!.bytes, possession) },
    ])),

    ...(await timedRows('sign through `concordat/crypto`', [
      { by: '`committee.vote`', run: () => committee.vote(pair.secretKey, message) },
      { by: '`bls.sign`', run: () => sign(pair.secretKey, DOMAIN, message) },
    ])),
    ...(await timedRows('verify through `concordat/crypto`', [
      { by: '`committee.verifyVote`', run: () => expectTrue(committee.verifyVote(0, message, vote)) },
      {
        by: '`bls.verify`, which also decodes the key',
        run: () => expectTrue(verify(pair.publicKey, DOMAIN, message, signature)),
      },
    ])),
  ];
  return [
    {
      title: 'BLS signatures',
      about:
        'blst is native code and optional, and noble is JavaScript. Both give the same bytes. Keys are decoded beforehand.',
      rows,
    },
  ];
}
