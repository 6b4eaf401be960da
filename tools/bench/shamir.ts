import { combine as peerCombine, split as peerSplit } from 'shamir-secret-sharing';
import { combine, split } from '../../src/crypto/public/shamir.js';
import { randomBytes } from './random-bytes.js';
import { type Table, timedRows } from './table.js';

const THRESHOLD = 34;
const SHARES = 100;

const OURS = 'ours, modulo a prime of 251 bits';
const PEER = 'shamir-secret-sharing, in GF(2^8)';

/** Measures sharing a 32-byte secret. */
export async function measureShamir(): Promise<Table[]> {
  const secret = randomBytes('secret', 0, 32);
  const options = { threshold: THRESHOLD, shares: SHARES };
  const shares = split(secret, options).slice(-THRESHOLD);
  const peerShares = (await peerSplit(secret, SHARES, THRESHOLD)).slice(-THRESHOLD);
  const rows = [
    ...(await timedRows(`split, ${THRESHOLD} of ${SHARES}`, [
      { by: OURS, run: () => split(secret, options) },
      { by: PEER, run: () => peerSplit(secret, SHARES, THRESHOLD) },
    ])),
    ...(await timedRows(`combine ${THRESHOLD}`, [
      { by: OURS, run: () => combine(shares) },
      { by: PEER, run: () => peerCombine(peerShares) },
    ])),
  ];
  return [
    {
      title: 'Shamir sharing',
      about:
        'A secret of 32 bytes. Ours also shares a salt and a tag, 64 bytes in all, with which it detects wrong shares.',
      rows,
    },
  ];
}
