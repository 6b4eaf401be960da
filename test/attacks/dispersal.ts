// Faults around commitments and dispersed records that need not change a seal, so that the simulator does not notice them.

import { equalBytes, toHex } from '../../src/crypto/encoding/bytes.js';
import { ORDER } from '../../src/crypto/groups/scalar-codec.js';
import { commit } from '../../src/crypto/sharing/pedersen.js';
import { commitmentStatement } from '../../src/protocol/model/commitment/commitment.js';
import { badShares } from '../../src/protocol/model/evidence/slice-evidence.js';
import { acceptSlices } from '../../src/protocol/model/slices/slice-check.js';
import type { Envelope } from '../../src/protocol/model/slices/slice-header.js';
import { dealt } from '../crypto/fixtures/slices-fixture.js';
import { checkReveals } from '../model/slices/reveals.js';
import {
  DELTA,
  dealingConsortium,
  type Fixture,
  Net,
  type Packet,
  sampleDataset,
} from '../protocol/fixtures/network.js';
import { accusation, deliveryOf, reasonOf } from '../protocol/fixtures/slice-evidence-fixture.js';
import { commitmentOf, honest } from '../protocol/fixtures/slice-fixture.js';
import type { Attacks } from './attack.js';

/** Returns the records of the disputed keys from which a bank last computed its result. */
function openedBy(net: Net, bank: number): string {
  const { versions } = net.output(bank, 'reconcile-by-rules').at(-1)!.request;
  return [...versions.values()]
    .flat()
    .map((entry) => entry && toHex(entry.bytes))
    .join();
}

/** A time within the first view, after all its waits for slices. */
const LATE = 25 * DELTA;

/**
 * Runs an epoch in which every bank deals a version of its own, and some slices are lost.
 * @param mostClosed the number of dealers whose versions may stay closed
 */
function withLostSlices(
  fixture: Fixture,
  isLost: (from: number, to: number, now: number) => boolean,
  mostClosed: number,
  limit = 2000 * DELTA,
): string[] {
  const banks = [...fixture.secrets.keys()];
  const net = new Net(fixture, {
    datasets: banks.map((bank) => sampleDataset({ 20: 1000 + bank })),
    delay: ({ from, to, message }, now) =>
      message.type === 'slices' && from !== to && isLost(from, to, now) ? null : 1,
  });
  net.start().run(limit, () => net.sealed(banks));
  if (!net.sealed(banks)) return ['termination: the banks still wait for dealers'];
  const closed = net.output(0, 'sealed')[0]!.seal.unopened.filter((versions) => versions > 0).length;
  return closed > mostClosed ? [`inclusion: the versions of ${closed} dealers stayed closed`] : [];
}

const violation = (isBroken: boolean, message: string): string[] => (isBroken ? [message] : []);

/** Runs an epoch of four banks in which bank 0 alters every envelope that it deals, and releases nothing. */
function withAlteredEnvelopes(fixture: Fixture, alter: (envelope: Envelope) => Envelope): string[] {
  const attack = (packet: Packet): Packet[] => {
    const { message } = packet;
    if (message.type === 'slices')
      return [{ ...packet, message: { ...message, envelope: alter(message.envelope) } }];
    return message.type === 'release' ? [] : [packet];
  };
  const datasets = [0, 1, 2, 3].map((bank) => sampleDataset({ 20: bank }));
  const net = new Net(fixture, { datasets, byzantine: { 0: attack } }).start();
  net.run(LATE, () => net.sealed([1, 2, 3]));
  return [
    ...violation(
      net.outputs.flat().some(({ type }) => type === 'evidence'),
      'integrity: unsigned bytes are taken for evidence',
    ),
    ...violation(!net.sealed([1, 2, 3]), 'termination: an agreed dispersal never opens'),
  ];
}

/** Returns the attacks by title. */
export async function dispersalAttacks(): Promise<Attacks> {
  const fixture = await dealingConsortium(4, 1);
  const seven = await dealingConsortium(7, 2);
  const withoutStatistics = await dealingConsortium(4, 1, { parameters: { statistics: 'none' } });
  return {
    'a dealer sends key shares that are not under its root': () =>
      withAlteredEnvelopes(fixture, (envelope) => ({
        ...envelope,
        slice: { ...envelope.slice!, share: 1n },
      })),
    'a dealer sends wrong shares of statistics that it did not sign': () =>
      withAlteredEnvelopes(fixture, (envelope) => ({ ...envelope, share: [1n] })),
    'a dealer sends no shares of statistics': () =>
      withAlteredEnvelopes(fixture, (envelope) => ({ ...envelope, share: null, signature: null })),
    'a dealer reveals a key or a ciphertext that is not under its root'() {
      const { found } = checkReveals({ n: 3, k: 2, f: 1 });
      return violation(found !== null, `agreement: ${found}`);
    },
    'a dealer shares other statistics than the draft lists for it'() {
      const header = { ...honest(fixture).signed.header, commitment: commitmentOf(fixture, 2) };
      const verdict = acceptSlices(fixture.manifest, fixture.suite, header);
      return violation(typeof verdict !== 'string', 'result: totals are not bound to the commitments');
    },
    'a bank accuses an honest dealer with an altered key share'() {
      const dealing = honest(fixture);
      const slices = dealing.slices.with(0, { ...dealing.slices[0]!, share: 1n });
      return violation(
        reasonOf(accusation(fixture, { ...dealing, slices }), fixture) === 'holds',
        'integrity: an honest dealer is proven faulty',
      );
    },
    'a bank accuses an honest dealer with an altered share of statistics'() {
      const { signed, envelopes } = honest(fixture);
      const evidence = badShares(signed, { ...deliveryOf(0, envelopes[0]!), share: [1n] });
      return violation(
        reasonOf(evidence, fixture) === 'holds',
        'integrity: an honest dealer is proven faulty',
      );
    },
    'a bank subtracts the coefficients of a dispersal of its own from its key share'() {
      const victim = dealt();
      const own = dealt({ entropy: new Uint8Array(32) });
      const guess = (victim.slices[0]!.share - own.slices[0]!.share + own.secret + ORDER) % ORDER;
      return violation(guess === victim.secret, 'confidentiality: one share gives the key');
    },
    'a dealer encrypts two payloads in one context'() {
      const [one, other] = [0, 1].map((byte) => dealt({ payload: Uint8Array.of(byte) }).secret);
      return violation(one === other, 'confidentiality: a key and a nonce are used twice');
    },
    'a bank without statistics commits to as many records as before, but to other ones'() {
      const [one, other] = [1, 2].map((amount) => {
        const net = new Net(withoutStatistics, { datasets: Array(4).fill(sampleDataset({ 20: amount })) });
        net.start().run(DELTA, () => net.packets('commitment').length > 0);
        return net.packets('commitment')[0]!.message;
      });
      return [
        ...violation(
          equalBytes(one!.commitment.signature, other!.commitment.signature),
          'integrity: the log cannot tell the records apart',
        ),
        ...violation(
          equalBytes(one!.sketch.dataRoot!, other!.sketch.dataRoot!),
          'result: the data root does not bind the versions',
        ),
      ];
    },
    'a bank commits anew after a view change'() {
      const byzantine = new Net(withoutStatistics).leader(2);
      const recommit = (packet: Packet): Packet[] => {
        const { message } = packet;
        if (message.type !== 'commitment' || message.sketch.view > 0) return [packet];
        const other = { ...message.commitment, statistics: commit([], 1n) };
        const commitment = {
          ...other,
          signature: withoutStatistics.sign(byzantine, commitmentStatement(other)),
        };
        return [{ ...packet, message: { ...message, commitment } }];
      };
      const net = new Net(withoutStatistics, {
        byzantine: { [byzantine]: recommit },
        delay: ({ message }) => (message.type === 'draft' && message.draft.header.slot.view === 0 ? null : 1),
      });
      net.start().run(2 * LATE);
      const isAccused = net
        .output(net.leader(0), 'evidence')
        .some(({ evidence }) => evidence.accused === byzantine);
      return violation(!isAccused, 'accountability: two commitments go unnoticed');
    },
    'three of seven dealers are late in the first view': () =>
      withLostSlices(seven, (from, _, now) => from < 3 && now < LATE, 0),
    'two of seven dealers never deal, which costs no view': () =>
      withLostSlices(seven, (from) => from < 2, 2, LATE),
    'each bank lacks one of two dealers in the first view': () =>
      withLostSlices(fixture, (from, to, now) => from === (to + 1) % 2 && now < LATE, 0),
    'no slices ever arrive': () => withLostSlices(fixture, () => true, 4),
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
