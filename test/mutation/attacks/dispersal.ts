// Faults around the opening of dispersed records that need not change a seal, so that the simulator does not notice them.

import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { DELTA, dealingConsortium, Net, sampleDataset } from '../../protocol/fixtures/network.js';
import type { Attacks } from './attack.js';

/** Returns the records of the disputed keys from which a bank last computed its result. */
function openedBy(net: Net, bank: number): string {
  const { versions } = net.output(bank, 'reconcile').at(-1)!.request;
  return [...versions.values()]
    .flat()
    .map((entry) => entry && toHex(entry.bytes))
    .join();
}

/** Returns the attacks by title. */
export async function dispersalAttacks(): Promise<Attacks> {
  const fixture = await dealingConsortium(4, 1);
  return {
    'a dealer restarts with another version of a record that it dealt'() {
      // Banks 0 and 1 deal the same version, and only the first dealer's record is used.
      const datasets = [1, 1, 2, 2].map((amount) => sampleDataset({ 20: amount }));
      return [0, 1].flatMap((dealer) => {
        const net = new Net(fixture, { datasets }).start();
        net.run(100 * DELTA, () => net.output(dealer, 'agreed').length > 0);
        net.restart(dealer, sampleDataset({ 20: 9 }));
        net.run(100 * DELTA, () => net.sealed([0, 1, 2, 3]));
        return openedBy(net, dealer) === openedBy(net, 2)
          ? []
          : ['agreement: a dealer opens another record than it dealt'];
      });
    },
  };
}
