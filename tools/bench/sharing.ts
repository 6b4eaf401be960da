import { scalarFromBytes, WIDE_LENGTH } from '../../src/crypto/groups/babyjubjub.js';
import {
  type Basis,
  deal,
  pedersen,
  SharingCommitments,
} from '../../src/crypto/sharing/verifiable-sharing.js';
import { randomBytes } from './random-bytes.js';
import { type Row, type Table, timedRow } from './table.js';

const BANKS = 100;
const THRESHOLD = 34;
const STATISTICS = 30;

async function basisRows(name: string, basis: Basis): Promise<Row[]> {
  const secrets = basis.map((_, i) => scalarFromBytes(randomBytes('secret', i, WIDE_LENGTH)));
  const coefficients = randomBytes('coefficients', 0, basis.length * (THRESHOLD - 1) * WIDE_LENGTH);
  const options = { threshold: THRESHOLD, shares: BANKS, coefficients };
  const { commitments, shares } = deal(basis, secrets, options);
  const decoded = SharingCommitments.decode(basis, THRESHOLD, commitments);
  // Use the upper half of the share indices, since a share with a small index is checked faster.
  let next = BANKS / 2;
  return [
    await timedRow(
      `check one dealer's share of ${name}`,
      () => {
        next = next < BANKS - 1 ? next + 1 : BANKS / 2;
        // A sum of one is a copy that has verified no shares yet. The original would compare with those that it remembers.
        if (!SharingCommitments.sum([decoded]).verify(shares[next]!)) throw new Error('a good share failed');
      },
      { seconds: 2 },
    ),
    await timedRow(`decode one dealer's ${THRESHOLD} commitments to ${name}, once`, () =>
      SharingCommitments.decode(basis, THRESHOLD, commitments),
    ),
    await timedRow(`first check of a dealer's share of ${name}, decoding included`, () => {
      if (!SharingCommitments.decode(basis, THRESHOLD, commitments).verify(shares[BANKS - 1]!))
        throw new Error('a good share failed');
    }),
    await timedRow(`deal ${name} to ${BANKS} banks`, () => deal(basis, secrets, options)),
    await timedRow(`rebuild ${name} from ${THRESHOLD} good shares`, () => {
      if (decoded.recover(shares)?.[0] !== secrets[0]) throw new Error('another secret');
    }),
  ];
}

/** Measures verifiable secret sharing among 100 banks, of which 33 may be Byzantine. */
export async function measureSharing(): Promise<Table[]> {
  return [
    {
      title: 'Verifiable sharing',
      about:
        `n = ${BANKS}, f = ${THRESHOLD - 1}, on Baby Jubjub in JavaScript. Statistics are ` +
        `${STATISTICS} scalars with a blinding (Pedersen). Decoding checks every commitment to be in the prime-order subgroup. Shares are ` +
        `those at x = ${BANKS / 2 + 1} … ${BANKS}. The commitments are decoded once per dealer. ` +
        'No npm package offers this.',
      rows: await basisRows(`${STATISTICS} statistics`, pedersen(STATISTICS)),
    },
  ];
}
