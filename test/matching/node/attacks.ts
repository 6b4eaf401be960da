/** Attacks on two matching nodes. The ordinary tests run them on the sources as they are, and the mutation tests on mutated ones. */

import assert from 'node:assert/strict';
import { encodeReconfiguration } from '../../../src/consortium/reconfiguration/reconfiguration.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Generation } from '../../../src/testing/cluster.js';
import { attackTitled } from '../../mutation/attacks/attack.js';
import { SimulatedBanks } from './simulated-banks.js';

/** Places a successor at these banks, and gives them the time to switch. */
export async function consent(banks: SimulatedBanks, names: string, next: Generation): Promise<void> {
  for (const bank of names) banks.node(bank).consentTo(next);
  await banks.wait(20);
}

export const ATTACKS: Readonly<Record<string, (banks: SimulatedBanks) => Promise<void>>> = {
  async 'a reconfiguration that no quorum has signed is refused'(banks) {
    const next = banks.prepareSuccessor({ rotate: ['b'] });
    const predecessor = banks.generations[0]!.manifest.consortiumId;
    const succession = toHex(
      encodeReconfiguration({ predecessor, epoch: 1, successor: next.manifest, signatures: [] }),
    );
    banks
      .node('a')
      .write('successors/1.succession.json', { format: 'concordat-handover', version: 1, succession });
    await banks.wait(2);
    assert(banks.under(next) === '', 'succession: a manifest is in force without a quorum');
    assert.match(banks.errors[0]!.error.message, /2 are needed/);
  },

  async 'a bank that has signed for one successor signs for no other, even with a lost disk'(banks) {
    const first = banks.prepareSuccessor({ add: ['c'] });
    const second = banks.prepareSuccessor({ add: ['d'] });
    await consent(banks, 'b', first);
    banks.onLog = (_, event) => event === 'reconfiguration signed' && banks.node('a').replaceDisk();
    await consent(banks, 'a', first);
    banks.onLog = () => {};
    await consent(banks, 'ab', second);
    await banks.node('a').start();
    await banks.wait(20);
    assert(banks.under(second) === '', 'succession: a bank has signed for two successors');
    await consent(banks, 'ab', first);
    assert.equal(banks.under(first), 'ab');
  },

  async 'a manifest with retired keys does not return'(banks) {
    await consent(banks, 'ab', banks.prepareSuccessor({ rotate: ['a'] }));
    await consent(banks, 'b', { ...banks.generations[0]!, after: 1 });
    assert(
      banks.errors[0]?.error.message.includes('already run under'),
      'succession: a bank consents to retired keys',
    );
  },

  async 'a restored bank signs no second result for a parent, although its counterparty goes back too'(
    banks,
  ) {
    const read = async (): Promise<number> => {
      for (const bank of 'ab') await banks.bank(bank).periods.request();
      await banks.wait(3);
      return banks.lines.filter(({ bank, event }) => bank === 'b' && event === 'result co-signed').length;
    };
    const backups = [...banks.nodes.values()].map((node) => [node, node.backUp()] as const);
    assert.equal(await read(), 1);
    for (const [node, backup] of backups) node.replaceDisk(backup);
    banks.node('b').statedLog = undefined;
    for (const [node] of backups) await node.start();
    assert((await read()) === 1, 'fork: the counterparty has two results for one parent');
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export async function attack(title: string): Promise<void> {
  const banks = new SimulatedBanks('ab', () => ({}));
  try {
    for (const node of banks.nodes.values()) await node.start();
    await attackTitled(ATTACKS, title)(banks);
  } finally {
    await banks.close();
  }
}
