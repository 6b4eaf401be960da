import { describe, expect, it } from 'vitest';
import { commitmentStatement } from '../../../src/protocol/model/commitment/commitment.js';
import { defineAdversary } from '../../../src/sim/adversaries/adversary.js';
import { simulationReport } from '../../../src/sim/simulate/generated-plan.js';

/** Commits to other data in the inclusion request by which it comes back into the draft. */
const recommitting = defineAdversary({
  name: 'recommitting',
  attack: (outgoing, { decode, encode, sign, manifest }) =>
    outgoing.flatMap((send) => {
      const message = decode(send.bytes);
      // Too late for the first draft: the leader hears it all the same.
      if (message.type === 'commitment') return [{ ...send, after: 2 * manifest.parameters.delta }];
      if (message.type !== 'inclusion-request') return [send];
      const { commitment: first } = message;
      const other = { ...first, records: first.records + 1 };
      const commitment = { ...other, signature: sign(commitmentStatement(other)) };
      return [{ ...send, bytes: encode({ ...message, commitment }) }];
    }),
});

/** Commits twice to the leader at once. */
const twice = defineAdversary({
  name: 'twice',
  attack: (outgoing, { decode, encode, sign }) =>
    outgoing.flatMap((send) => {
      const message = decode(send.bytes);
      if (message.type !== 'commitment') return [send];
      const other = { ...message.commitment, records: message.commitment.records + 1 };
      const commitment = { ...other, signature: sign(commitmentStatement(other)) };
      return [send, { ...send, bytes: encode({ ...message, commitment }) }];
    }),
});

describe('a bank that commits twice in an epoch', () => {
  it.each([recommitting, twice])('is accused of just that: $name', async (adversary) => {
    // The first leader is honest: it hears both.
    const report = await simulationReport({
      banks: 4,
      records: 10,
      adversaries: [adversary],
      statistics: 'none',
      seed: 3,
    });
    expect(report.violations).toEqual([]);
    const [caught] = report.perBank.filter(({ honest }) => !honest);
    expect(caught).toMatchObject({
      state: 'faulty',
      evidence: [{ kind: 'two-commitments', verified: true }],
    });
  });
});
