import { beforeAll, describe, expect, it } from 'vitest';
import {
  ballotStatement,
  type QuorumCertificate,
  timeoutStatement,
  type VerifiedCertificate,
  verifyTimeoutCertificate,
} from '../../../src/consortium/consensus/certificate.js';
import {
  attestationTimeout,
  deltaIn,
  firstProposalTimeout,
  slotTimeout,
  TimeoutCollector,
  type TimeoutWithVerifiedLock,
  viewLimit,
} from '../../../src/consortium/consensus/pacemaker.js';
import type { Slot } from '../../../src/consortium/signing/slot.js';
import type { TimeoutMessage } from '../../../src/protocol/wire/messages.js';

import { consortium, DELTA, type Fixture, Net, others } from '../../protocol/fixtures/network.js';

const N = 7;
let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(N, 2);
});

function prepared(slot: Slot): QuorumCertificate {
  const value = new Uint8Array(32).fill(slot.view);
  const ballot = { phase: 'prepare', epoch: 0, slot, value, electorate: null } as const;
  const signers = [0, 1, 2, 3, 4];
  const votes = signers.map((bank) => fixture.sign(bank, ballotStatement(ballot, N)));
  const { phase, epoch } = ballot;
  return {
    phase,
    epoch,
    slot,
    value,
    attested: false,
    signers,
    signature: fixture.suite.bls.aggregate(votes),
  };
}

function timeout(
  bank: number,
  view: number,
  certificate: QuorumCertificate | null = null,
): TimeoutMessage & TimeoutWithVerifiedLock {
  const signature = fixture.sign(bank, timeoutStatement(0, view, certificate?.slot ?? null));
  return {
    epoch: 0,
    view,
    certificate: certificate as VerifiedCertificate | null,
    proposal: null,
    justification: null,
    signature,
  };
}

const collector = (): TimeoutCollector => new TimeoutCollector(fixture.manifest, fixture.suite, 0);

describe('a collector of timeouts', () => {
  it('certifies the end of a view at a quorum, with the highest certificate reported', () => {
    const timeouts = collector();
    const [low, high] = [prepared({ view: 0, index: 1 }), prepared({ view: 1, index: 0 })];
    const reports = [null, low, high, low, null];
    reports.forEach((certificate, bank) => {
      expect(timeouts.certify(1)).toBeNull();
      timeouts.add(bank, timeout(bank, 1, certificate));
    });
    const proof = timeouts.certify(1)!;
    expect(proof.certificate).toEqual(high);
    expect(verifyTimeoutCertificate(fixture.manifest, fixture.suite, proof)).toBe(true);
  });

  it('drops signatures that are invalid, and certifies as soon as enough others are here', () => {
    const timeouts = collector();
    for (const bank of [0, 1, 2, 3]) timeouts.add(bank, timeout(bank, 0));
    timeouts.add(4, { ...timeout(4, 0), signature: timeout(4, 1).signature });
    timeouts.add(5, { ...timeout(5, 0), signature: new Uint8Array(96) });
    expect(timeouts.certify(0)).toBeNull();
    timeouts.add(6, timeout(6, 0));
    const proof = timeouts.certify(0)!;
    expect(proof.signers).toEqual([0, 1, 2, 3, 6]);
    expect(verifyTimeoutCertificate(fixture.manifest, fixture.suite, proof)).toBe(true);
  });

  it('counts each bank only for the highest view that it abandoned, whatever the order of its timeouts', () => {
    const timeouts = collector();
    for (const view of [1, 3, 2, 1]) timeouts.add(0, timeout(0, view));
    for (const bank of [1, 2, 3, 4]) timeouts.add(bank, timeout(bank, 1));
    expect(timeouts.certify(1)).toBeNull();
    expect(timeouts.joinable).toBe(1);
  });

  it('certifies the first timeout of each bank for that view alone, in whatever order they arrive', () => {
    const timeouts = collector();
    timeouts.add(0, timeout(0, 2));
    for (const bank of [6, 2, 5, 1, 3]) timeouts.add(bank, timeout(bank, 1));
    timeouts.add(2, timeout(2, 1, prepared({ view: 0, index: 1 })));
    expect(timeouts.certify(1)).toMatchObject({ signers: [1, 2, 3, 5, 6], certificate: null });
  });

  it('makes a view joinable only once f + 1 banks have abandoned it or a later one', () => {
    const timeouts = collector();
    expect(timeouts.joinable).toBe(-1);
    timeouts.add(0, timeout(0, 1_000_000));
    timeouts.add(1, timeout(1, 4_000_000_000));
    expect(timeouts.joinable).toBe(-1);
    timeouts.add(2, timeout(2, 4));
    expect(timeouts.joinable).toBe(4);
    timeouts.add(3, timeout(3, 6));
    expect(timeouts.joinable).toBe(6);
  });
});

describe('the time limits of a view', () => {
  const paces = [0, 1, 2, 3, 85].map((faults) => ({ faults, delta: DELTA }));
  const all = [deltaIn, firstProposalTimeout, slotTimeout, viewLimit];

  it('do not depend on the number of tolerated faults', () => {
    for (const pace of paces) expect(all.map((time) => time(pace, 0) / DELTA)).toEqual([1, 12, 10, 30]);
  });

  it('are the same in the first f + 1 views, and then grow up to a bound', () => {
    for (const pace of paces)
      for (const time of all) {
        const growth = (view: number): number => time(pace, view) / time(pace, 0);
        for (let view = 0; view <= pace.faults; view++) expect(growth(view)).toBe(1);
        const factors = [1, 2, 3, 10, 11, 1023, 2 ** 31].map((later) => growth(pace.faults + later));
        expect(factors).toEqual([2, 3, 4, 11, 12, 1024, 1024]);
      }
  });

  // The delays that a wait has to cover, in Δ, each as it is documented.
  const [message, collecting, partial, slices, acknowledged] = [1, 8, 4, 4, 4];
  const attested = message + slices + message;
  const votes = message + acknowledged + message;

  it('cover the waits of an honest leader, and of those who wait for it', () => {
    const pace = { faults: 2, delta: 1 };
    expect(attestationTimeout(1)).toBe(message + partial + message);
    expect(attestationTimeout(DELTA)).toBe(attested * DELTA);
    expect(firstProposalTimeout(pace, 0)).toBeGreaterThanOrEqual(message + collecting + message);
    for (const last of [attested + message, votes + 3 * message, attested + 3 * message])
      expect(slotTimeout(pace, 0)).toBeGreaterThanOrEqual(last);
  });

  it('allow for every delay that Byzantine banks can cause an honest leader, until all have the prepare certificate', () => {
    const needed = message + collecting + (message + partial + message) + attested + votes + 3 * message;
    expect(viewLimit({ faults: 2, delta: 1 }, 0)).toBe(needed);
  });
});

describe('a bank', () => {
  it('refuses a timeout whose certificate is of another epoch or phase, of a later view, or proves nothing', () => {
    const good = prepared({ view: 0, index: 0 });
    for (const certificate of [
      { ...good, epoch: 1 },
      { ...good, phase: 'commit' as const },
      prepared({ view: 1, index: 0 }),
      { ...good, value: new Uint8Array(32).fill(9) },
      { ...good, signers: [0, 1, 2, 3, 5] },
    ]) {
      const net = new Net(fixture).start();
      const [to, from] = [others(fixture, net.leader(0))[0]!, net.leader(0)] as const;
      const message = { type: 'timeout', ...timeout(from, 0, certificate) } as const;
      const effects = net.input(to, { type: 'message', from, bytes: fixture.encode(message) })!;
      expect(effects.output).toEqual([{ type: 'refused', from, code: 'timeout-invalid' }]);
      expect(effects.persist).toEqual([]);
    }
  });

  it('refuses a timeout whose justification is invalid, and does not move', () => {
    const net = new Net(fixture).start();
    const [to, from] = [others(fixture, net.leader(0))[0]!, net.leader(0)] as const;
    const proof = {
      epoch: 0,
      view: 40,
      signers: [0, 1, 2, 3, 4],
      highSlots: [null, null, null, null, null],
      certificate: null,
      signature: timeout(from, 0).signature,
    };
    const message = { type: 'timeout', ...timeout(from, 0), justification: proof } as const;
    const effects = net.input(to, { type: 'message', from, bytes: fixture.encode(message) })!;
    expect(effects.output).toEqual([{ type: 'refused', from, code: 'timeout-invalid' }]);
  });

  it('gives up on a view that f + 1 banks gave up on, and on none for f', () => {
    const net = new Net(fixture).start();
    const to = others(fixture, net.leader(0))[0]!;
    const senders = others(fixture, to).slice(0, 3);
    const steps = senders.map(
      (from) =>
        net.input(to, {
          type: 'message',
          from,
          bytes: fixture.encode({ type: 'timeout', ...timeout(from, 2) }),
        })!,
    );
    expect(steps.map(({ send }) => send.length)).toEqual([0, 0, N - 1]);
    expect(steps[2]!.persist).toHaveLength(1);
  });
});
