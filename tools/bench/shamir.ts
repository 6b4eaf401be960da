import { combine as peerCombine, split as peerSplit } from 'shamir-secret-sharing';
import { combine, split } from '../../src/crypto/public/shamir.js';
import { randomBytes } from './random-bytes.js';
import { type Row, type Table, timedRows } from './table.js';

const THRESHOLD = 34;
const SHARES = 100;

const OURS = 'ours, modulo a prime of 251 bits';
const PEER = 'shamir-secret-sharing, in GF(2^8)';

/** Times both packages as they combine the last shares of a secret. */
async function combineRows(length: number, threshold: number, count: number): Promise<Row[]> {
  const secret = randomBytes('secret', 0, length);
  const shares = split(secret, { threshold, shares: count }).slice(-threshold);
  const peerShares = (await peerSplit(secret, count, threshold)).slice(-threshold);
  return timedRows(`combine ${threshold}, ${length} bytes`, [
    { by: OURS, run: () => combine(shares) },
    { by: PEER, run: () => peerCombine(peerShares) },
  ]);
}

/** Measures sharing a key, and recovering a key and a document. */
export async function measureShamir(): Promise<Table[]> {
  const secret = randomBytes('secret', 0, 32);
  const options = { threshold: THRESHOLD, shares: SHARES };
  const rows = [
    ...(await timedRows(`split, ${THRESHOLD} of ${SHARES}, 32 bytes`, [
      { by: OURS, run: () => split(secret, options) },
      { by: PEER, run: () => peerSplit(secret, SHARES, THRESHOLD) },
    ])),
    ...(await combineRows(32, THRESHOLD, SHARES)),
    ...(await combineRows(32, 3, 5)),
    ...(await combineRows(2 ** 16, 3, 5)),
  ];
  return [
    {
      title: 'Shamir sharing',
      about:
        'Ours also shares a salt and a tag, 64 bytes in all, with which it detects wrong shares, and gives each share a checksum.',
      rows,
    },
  ];
}
