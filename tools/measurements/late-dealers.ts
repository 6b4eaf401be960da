// Measures what an epoch costs if some banks never deal their slices, and otherwise follow the protocol.
//
//   node tools/run.mjs tools/measurements/late-dealers.ts

import { byteSize } from '../../src/report/text/numbers.js';
import { DELTA, dealingConsortium, Net, sampleDataset } from '../../test/protocol/fixtures/network.js';
import { printHeader, printRow } from './markdown.js';

const RECORDS = 100;
/** The key of which every bank holds a version of its own. */
const DISPUTED_KEY = 20;

printHeader(['banks', '*f*', 'banks that never deal', 'bytes', 'time to the last seal']);
for (const size of [4, 7, 10]) {
  const faults = Math.floor((size - 1) / 3);
  const fixture = await dealingConsortium(size, faults);
  const banks = [...fixture.secrets.keys()];
  for (const missing of [0, faults, faults + 1]) {
    let bytes = 0;
    const net = new Net(fixture, {
      datasets: banks.map((bank) => sampleDataset({ [DISPUTED_KEY]: 1000 + bank }, RECORDS)),
      delay: ({ from, to, message }) => {
        if (from === to) return 0;
        if (message.type === 'slices' && from < missing) return null;
        bytes += fixture.encode(message).length;
        return DELTA / 10;
      },
    });
    net.start().run(10_000 * DELTA, () => net.sealed(banks));
    if (!net.sealed(banks)) throw new Error(`${size} banks did not seal without ${missing} dealers.`);
    printRow([size, faults, missing, byteSize(bytes), `${Math.round(net.now / DELTA)}Δ`]);
  }
}
