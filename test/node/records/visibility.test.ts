import { expect, it } from 'vitest';
import { isVisible } from '../../../src/node/records/postgres/visibility.js';

it.each([1000n, 2n ** 31n, 2n ** 32n + 4n, 7n * 2n ** 32n + 2n ** 31n + 1n])(
  'a snapshot at %i shows the commits that have ended, although the stream gives their ids in signed 32 bits',
  (xmax) => {
    const snapshot = { own: xmax + 2n, xmin: xmax - 9n, xmax, running: [xmax - 9n] };
    const shown = [-10n, -9n, -8n, -1n, 0n, 1n].filter((offset) =>
      isVisible(Number(BigInt.asIntN(32, xmax + offset)), snapshot),
    );
    expect(shown).toEqual([-10n, -8n, -1n]);
  },
);
