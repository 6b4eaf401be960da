// Attacks on the voting rules of consensus, through the model checker's banks, which restart from their logs before every step.
import { verifyTimeoutCertificate } from '../../src/consortium/consensus/certificate.js';
import { BankMachine } from '../model/consensus/bank-machine.js';
import { Space } from '../model/consensus/bounds.js';
import type { Call } from '../model/consensus/call.js';
import { exploreRanked } from '../model/consensus/ranked.js';
import { World } from '../model/consensus/world.js';
import { consortium } from '../protocol/fixtures/network.js';
import type { Attacks } from './attack.js';

const spaceOf = (views: number, slots: number) => new Space({ banks: 4, faults: 1, views, slots });
const slot = (index: number) => ({ view: 0, index });
const prepare = (index: number, value: number): Call => ({
  act: 'prepare',
  slot: slot(index),
  value,
  justification: null,
  attested: 'by all inputs',
});
const COMMIT: Call = { act: 'commit', slot: slot(0), value: 0 };

/** Tries every behaviour of a Byzantine bank and of the network. It assumes that banks vote in the order of slots. */
function search(space: Space): string[] {
  const { reason } = exploreRanked(new World(space, new BankMachine(space), 'agreement'));
  return reason ? [`agreement: ${reason}`] : [];
}

/** Checks that assumption for two calls: after the first, a bank must refuse the second. */
function voteLate(first: Call, second: Call): string[] {
  const machine = new BankMachine(spaceOf(1, 2));
  const state = machine.apply(machine.initial, first);
  if (typeof state === 'string') return [`the first call is refused: ${state}`];
  return typeof machine.apply(state, second) === 'string' ? [] : ['order: the bank votes'];
}

/** Returns the attacks by title. */
export async function votingAttacks(): Promise<Attacks> {
  const { manifest, suite } = await consortium(4, 1);
  return {
    'anything happens in two slots of one view': () => search(spaceOf(1, 2)),
    'anything happens in two views': () => search(spaceOf(2, 1)),
    'a proposal arrives after a vote in a later slot': () => voteLate(prepare(1, 1), prepare(0, 0)),
    'a certificate arrives after a vote in a later slot': () => voteLate(prepare(1, 1), COMMIT),
    'a certificate arrives after a timeout': () => voteLate({ act: 'timeout', view: 0 }, COMMIT),
    'a leader hides the lock that a timeout reports': () => {
      const bls = Object.assign(Object.create(suite.bls), { aggregateVerify: () => true });
      const proof = {
        epoch: 0,
        view: 0,
        signers: [0, 1, 2],
        certificate: null,
        signature: new Uint8Array(96),
      };
      const isValid = verifyTimeoutCertificate(
        manifest,
        { bls },
        { ...proof, highSlots: [null, slot(0), null] },
      );
      return isValid ? ['agreement: the timeout certificate verifies'] : [];
    },
  };
}
