/** Attacks on the resolution. `resolver.test.ts` runs them on the sources, and the mutation tests on mutated ones. */

import { unlessRefused } from '../../../src/crypto/encoding/error.js';
import { checkSeal } from '../../../src/protocol/seal/check-seal.js';
import type { ResolutionCertificate } from '../../../src/protocol/seal/resolution.js';
import { executorsOf } from '../../../src/protocol/seal/seal.js';
import { calm } from '../../campaign/epochs/calm-scenario.js';
import type { FunctionBehaviour } from '../../campaign/epochs/scenario.js';
import { resolutionCampaign } from '../../campaign/resolution/run.js';
import { Executor, sealEpoch } from '../../model/resolution/executor.js';
import { searchResolution } from '../../model/resolution/search.js';
import { type Attacks, once } from '../../mutation/attacks/attack.js';

/** Δ of the calm scenario, in milliseconds. */
const DELTA = 41;

/** Returns the attacks by title. The search runs once, although several mutations use it. */
export const resolverAttacks = once(async (): Promise<Attacks> => {
  const four = await sealEpoch();
  const five = await sealEpoch(5);
  const campaign = await resolutionCampaign();
  const { claim } = five.outputs[0]!;
  const executors = executorsOf(five.seal.header, 4).toSorted();
  const outsider = [0, 1, 2, 3, 4].find((bank) => !executors.includes(bank))!;
  const [first, second, third] = executors as [number, number, number];

  const isValid = (resolution: ResolutionCertificate): boolean =>
    unlessRefused(() => checkSeal(five.manifest, { ...five.seal, resolution }, five.suite)) !== null;

  /** Checks that a seal refuses this certificate, although it takes a correct one. */
  function attach(resolution: ResolutionCertificate): string[] {
    if (!isValid(five.certificateOf([first, second, third], claim)))
      return ['a correct certificate is refused'];
    return isValid(resolution) ? ['agreement: the seal verifies'] : [];
  }

  /** Checks that a bank with two correct votes does not count this one as the third, although it counts a correct one. */
  function voteThird(from: number, vote: ReturnType<typeof five.voteOf>): string[] {
    const { resolver } = new Executor(five, first);
    for (const bank of [first, second]) resolver.onVote(bank, five.voteOf(bank, claim));
    resolver.onVote(from, vote);
    if (resolver.certificate) return ['agreement: the vote completes a certificate'];
    resolver.onVote(executors[3]!, five.voteOf(executors[3]!, claim));
    return resolver.certificate ? [] : ['a correct vote is refused'];
  }

  /** Runs two epochs with one Byzantine bank, after which all honest banks must hold the output. */
  function simulate(
    strategy: string,
    behaviours: FunctionBehaviour[],
    situation = 'an output that all banks must hold',
  ): readonly string[] {
    const { violations, coverage, acted } = campaign.run({
      ...calm,
      epochs: 2,
      disputed: 0.5,
      healsAtMs: 0,
      byzantine: [{ bank: 3, strategies: [strategy], trigger: { kind: 'always' } }],
      reconcileFunction: { timeLimitMs: 150 * DELTA, behaviours },
    });
    const isTested = coverage[situation] && acted.has(strategy);
    return isTested ? violations : [...violations, 'the attack did not take place'];
  }
  const slow = { kind: 'right', afterMs: 100 * DELTA } as const;
  const quick = { kind: 'right', afterMs: 0 } as const;
  const failing = { kind: 'throws', afterMs: 0 } as const;

  return {
    'anything happens among four executors': once(() => [searchResolution(four, 1).found ?? []].flat()),
    'a seal comes with a certificate of 2f executors': () =>
      attach(five.certificateOf([first, second], claim)),
    'a seal comes with a certificate that counts a bank which is no executor': () =>
      attach(five.certificateOf([first, second, outsider].sort(), claim)),
    'a seal comes with the certificate of another sealed root': () =>
      attach(five.certificateOf([first, second, third], claim, claim.root)),
    'a seal comes with a certificate whose claim was altered': () =>
      attach({ ...five.certificateOf([first, second, third], claim), claim: { ...claim, unresolved: 1 } }),
    'a bank that is no executor votes': () => voteThird(outsider, five.voteOf(outsider, claim)),
    'an executor votes for another sealed root': () =>
      voteThird(third, five.voteOf(third, claim, claim.root)),
    "an executor sends another one's signature": () => voteThird(third, five.voteOf(second, claim)),
    'a peer serves the bare seal as history while the function runs': () =>
      simulate('rush-resolution', [slow]),
    'a peer floods the executors with requests': () => simulate('flood-resolution', [quick]),
    'a peer withholds its vote while one function fails': () =>
      simulate('withhold-resolution', [failing, quick, quick, quick]),
    'a peer completes a certificate at one bank while one function differs': () =>
      simulate(
        'split-resolution',
        [quick, quick, { kind: 'differs', afterMs: 0 }, quick],
        'a certified output',
      ),
    'a peer forges an output while one function fails': () =>
      simulate('forge-resolution', [failing, slow, slow, quick]),
  };
});
