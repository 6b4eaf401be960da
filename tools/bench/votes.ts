import {
  type Ballot,
  ballotStatement,
  verifyCertificate,
} from '../../src/consortium/consensus/certificate.js';
import { statementDigest } from '../../src/consortium/signing/statement.js';
import type { Suite } from '../../src/consortium/signing/suite.js';
import type { Bls } from '../../src/crypto/bls/bls.js';
import { SignatureCollector } from '../../src/crypto/bls/certificate.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { nobleBls } from '../../src/crypto/bls/noble.js';
import { type Consortium, createConsortium } from './consortium.js';
import { quantile } from './measure.js';
import { randomBytes } from './random-bytes.js';
import { type Row, type Table, timedRows } from './table.js';

const BANKS = 100;
const FAULTS = 33;
const QUORUM = 67;

const ballot: Ballot = {
  phase: 'commit',
  epoch: 3,
  slot: { view: 1, index: 0 },
  value: randomBytes('value', 0, 32),
  electorate: null,
};

/**
 * Returns a fake BLS backend that counts aggregate checks. It accepts any aggregate without a bank in `bad`.
 */
function countingBls({ suite }: Consortium, bad: ReadonlySet<number>): { bls: Bls; checks: () => number } {
  let checks = 0;
  const bls: Bls = {
    ...suite.bls,
    // The "signature" of bank i is the byte i, and an aggregate is their concatenation.
    aggregate: (signatures) => Uint8Array.from(signatures, (signature) => signature[0]!),
    fastAggregateVerify: (_keys, _message, signature) => {
      checks++;
      return signature.every((bank) => !bad.has(bank));
    },
  };
  return { bls, checks: () => checks };
}

/** Counts the checks needed to identify all bad votes and certify the rest. */
function checksToName(consortium: Consortium, bad: ReadonlySet<number>): number {
  const { bls, checks } = countingBls(consortium, bad);
  const collector = new SignatureCollector(bls, consortium.manifest.keys, randomBytes('digest', 0, 32));
  for (let bank = 0; bank < QUORUM; bank++) collector.add(bank, Uint8Array.of(bank));
  const aggregate = collector.aggregate(QUORUM - bad.size);
  const named = new Set(collector.bad);
  if (aggregate?.signers.length !== QUORUM - bad.size || [...bad].some((bank) => !named.has(bank)))
    throw new Error('bisection missed a bad vote or dropped a good one');
  return checks();
}

/** Picks k different banks of the quorum. For k = 1, `turn` is the bank itself. */
function badVotes(k: number, turn: number): Set<number> {
  const bad = new Set(k === 1 ? [turn] : []);
  for (const byte of randomBytes(`bad ${k}`, turn, 256)) if (bad.size < k && byte < QUORUM) bad.add(byte);
  return bad;
}

function checksRow(consortium: Consortium, k: number): Row {
  const turns = k === 1 ? QUORUM : 1000;
  const counts = Array.from({ length: turns }, (_, turn) => checksToName(consortium, badVotes(k, turn)));
  const most = Math.max(...counts);
  return {
    what: `checks of an aggregate until ${k} bad among ${QUORUM} ${k === 1 ? 'is' : 'are'} named and the rest certified; at most ${most}`,
    n: turns,
    median: String(quantile(counts, 0.5)),
    middle: `${quantile(counts, 0.25)} – ${quantile(counts, 0.75)}`,
    ratio: '',
  };
}

/** Measures creating and verifying a quorum certificate, and the extra cost of bad votes. */
export async function measureVotes(): Promise<Table[]> {
  const blst = await loadBls();
  const consortium = createConsortium(blst, BANKS, FAULTS);
  const { manifest, suite, secrets } = consortium;
  const digest = statementDigest(manifest.consortiumId, ballotStatement(ballot, BANKS));
  const votes = secrets.slice(0, QUORUM).map((secret) => blst.sign(secret.bls, digest));
  const signers = votes.map((_, bank) => bank);
  const certificate = { ...ballot, attested: false, signers, signature: blst.aggregate(votes) };
  const forged = votes.map((vote, bank) =>
    bank === 20 ? blst.sign(secrets[bank]!.bls, randomBytes('x', 0, 32)) : vote,
  );

  const backends: Suite[] = [suite, { ...suite, bls: nobleBls }];
  const collect = (backend: Suite, signatures: readonly Uint8Array[], needed: number) => {
    const collector = new SignatureCollector(backend.bls, manifest.keys, digest);
    for (const [bank, signature] of signatures.entries()) collector.add(bank, signature);
    if (collector.aggregate(needed)?.signers.length !== needed) throw new Error('no certificate');
  };
  const rows = [
    ...(await timedRows(
      `verify a certificate of ${QUORUM} among ${BANKS}`,
      backends.map((backend) => ({
        by: backend.bls.name,
        run: () => {
          if (!verifyCertificate(manifest, backend, certificate))
            throw new Error('a good certificate failed');
        },
      })),
      { seconds: 2 },
    )),
    ...(await timedRows(
      `certify ${QUORUM} good votes`,
      backends.map((backend) => ({ by: backend.bls.name, run: () => collect(backend, votes, QUORUM) })),
    )),
    ...(await timedRows(
      `find one bad vote among ${QUORUM} and certify the rest`,
      backends.map((backend) => ({
        by: backend.bls.name,
        run: () => collect(backend, forged, QUORUM - 1),
      })),
      { seconds: 3, rounds: 5 },
    )),
    ...[1, 2, 5, 10].map((k) => checksRow(consortium, k)),
  ];
  return [
    {
      title: 'Votes and certificates',
      about:
        `n = ${BANKS}, f = ${FAULTS}, a quorum of ${QUORUM}. Votes are checked as one aggregate, and only if that fails are the bad ones ` +
        'found by bisection. Checks are counted over every position of one bad vote, and over random positions of several. ' +
        'If the first half of a bad group is good, the second half is known to be bad and is not checked again.',
      rows,
    },
  ];
}
