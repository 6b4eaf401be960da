import { expect, it } from 'vitest';
import {
  type QuorumCertificate,
  type TimeoutCertificate,
  verifyTimeoutCertificate,
} from '../../src/consortium/consensus/certificate.js';
import type { Slot } from '../../src/consortium/signing/slot.js';
import { statementDigest } from '../../src/consortium/signing/statement.js';
import type { Suite } from '../../src/consortium/signing/suite.js';
import type { Bls, ProvenKey } from '../../src/crypto/bls/bls.js';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { consortium } from '../protocol/fixtures/network.js';
import { BankMachine, type BankState } from './consensus/bank-machine.js';
import { Space } from './consensus/bounds.js';
import { explore } from './consensus/explore.js';
import { type State, World } from './consensus/world.js';

const BYZANTINE = 3;
const { manifest, suite: real } = await consortium(4, 1);

/**
 * Returns a suite with ideal signatures, which verify exactly if the bank signed. The Byzantine bank has
 * signed everything.
 */
function idealSuite(banks: readonly BankState[]): Suite {
  const signed = banks.map(
    ({ log }) =>
      new Set(
        log.flatMap((entry) =>
          entry.type === 'signed' ? [toHex(statementDigest(manifest.consortiumId, entry.statement))] : [],
        ),
      ),
  );
  const by = (key: ProvenKey, digest: Uint8Array): boolean => {
    const bank = manifest.keys.indexOf(key);
    return bank === BYZANTINE || signed[bank]!.has(toHex(digest));
  };
  // The backend's methods are on its prototype, so spreading it would lose them.
  const bls: Bls = Object.assign(Object.create(real.bls) as Bls, {
    fastAggregateVerify: (keys: readonly ProvenKey[], digest: Uint8Array) =>
      keys.every((key) => by(key, digest)),
    aggregateVerify: (keys: readonly ProvenKey[], digests: readonly Uint8Array[]) =>
      keys.every((key, i) => by(key, digests[i]!)),
  });
  return { ...real, bls };
}

const SIGNERS = [
  [0, 1, 2],
  [0, 1, BYZANTINE],
  [0, 2, BYZANTINE],
  [1, 2, BYZANTINE],
];
const SLOTS: readonly Slot[] = [
  { view: 0, index: 0 },
  { view: 0, index: 1 },
];
const HIGHS = [null, ...SLOTS];

/**
 * Every prepare certificate that can be written down, for each slot, value and quorum of signers, whether it
 * verifies or not.
 */
const certificates: readonly (QuorumCertificate | null)[] = [
  null,
  ...SLOTS.flatMap((slot) =>
    [0, 1].flatMap((value) =>
      SIGNERS.map(
        (signers): QuorumCertificate => ({
          phase: 'prepare',
          epoch: 0,
          slot,
          value: new Uint8Array(32).fill(value),
          attested: false,
          signers,
          signature: new Uint8Array(96),
        }),
      ),
    ),
  ),
];

/**
 * Tries every timeout certificate that can be written down, and returns the values named by those that
 * verify.
 */
function verified(banks: readonly BankState[]): Set<number | null> {
  const suite = idealSuite(banks);
  const named = new Set<number | null>();
  for (const signers of SIGNERS)
    for (const highs of HIGHS_OF_THREE)
      for (const certificate of certificates) {
        const value = certificate && certificate.value[0]!;
        if (named.has(value)) continue;
        const proof: TimeoutCertificate = {
          epoch: 0,
          view: 0,
          signers,
          highSlots: highs,
          certificate,
          signature: new Uint8Array(96),
        };
        if (verifyTimeoutCertificate(manifest, suite, proof)) named.add(value);
      }
  return named;
}

const HIGHS_OF_THREE = tuples(3);

function tuples(length: number): (Slot | null)[][] {
  if (length === 0) return [[]];
  return tuples(length - 1).flatMap((rest) => HIGHS.map((high) => [...rest, high]));
}

it('the timeout certificates that verify carry exactly the values that the model predicts', () => {
  const space = new Space({ banks: 4, faults: 1, views: 1, slots: 2 });
  const world = new World(space, new BankMachine(space), 'agreement');
  const different = new Map<string, State>();
  explore(world, (state) => {
    const signed = world.signed(state);
    const highest = Math.max(...world.banks(state).map(({ timeouts }) => timeouts[0] ?? -1));
    if (signed.timeoutValues(0).length > 0) different.set(`${signed.name}/${highest}`, state);
  });
  const kinds = new Set<string>();
  for (const state of different.values()) {
    const timeoutValues = new Set(world.signed(state).timeoutValues(0));
    expect(verified(world.banks(state))).toEqual(timeoutValues);
    kinds.add([...timeoutValues].sort().join());
  }
  expect(different.size).toBeGreaterThan(20);
  expect(kinds.size).toBeGreaterThan(4);
});
