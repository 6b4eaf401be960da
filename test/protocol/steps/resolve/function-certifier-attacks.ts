/** Attacks on the resolution. `function-certifier.slow.test.ts` runs them on the sources, and the mutation tests on mutated ones. */

import { refusalOf, unlessRefused } from '../../../../src/errors/error.js';
import { checkReceipt } from '../../../../src/protocol/model/seal/receipts/check-receipt.js';
import { ReceiptIssuer } from '../../../../src/protocol/model/seal/receipts/issuer.js';
import type { ResolutionCertificate } from '../../../../src/protocol/model/seal/resolution.js';
import { checkSeal, executorsOf } from '../../../../src/protocol/model/seal/seal.js';
import { type Attacks, once } from '../../../attacks/attack.js';
import { calm } from '../../../campaign/epochs/calm-scenario.js';
import type { FunctionBehaviour } from '../../../campaign/epochs/scenario.js';
import { resolutionCampaign } from '../../../campaign/resolution/run.js';
import { Executor, sealEpoch } from '../../../model/resolution/executor.js';
import { searchResolution } from '../../../model/resolution/search.js';

/** Δ of the calm scenario, in milliseconds. */
const DELTA = 41;

/** Returns the attacks by title. The search runs once, although several mutations use it. */
export const certifierAttacks = once(async (): Promise<Attacks> => {
  const four = await sealEpoch();
  const six = await sealEpoch(6);
  const campaign = await resolutionCampaign();
  const { claim } = six.outputs[0]!;
  const executors = executorsOf(six.seal.header, six.manifest.executors).toSorted();
  const outsider = [0, 1, 2, 3, 4, 5].find((bank) => !executors.includes(bank))!;
  const [first, second, third, fourth, spare] = executors as [number, number, number, number, number];
  const tooFew = [first, second, third];
  const quorum = [...tooFew, fourth];

  const isValid = (resolution: ResolutionCertificate): boolean =>
    unlessRefused(() => checkSeal(six.manifest, { ...six.seal, resolution }, six.suite)) !== null;

  /** Checks that a seal refuses this certificate, although it takes a correct one. */
  function attach(resolution: ResolutionCertificate): string[] {
    if (!isValid(six.certificateOf(quorum, claim))) return ['a correct certificate is refused'];
    return isValid(resolution) ? ['agreement: the seal verifies'] : [];
  }

  /** Checks that a bank with q − 1 correct votes does not count this one as the last, although it counts a correct one. */
  function voteLast(from: number, vote: ReturnType<typeof six.voteOf>): string[] {
    const { certifier } = new Executor(six, first);
    for (const bank of tooFew) certifier.onVote(bank, six.voteOf(bank, claim));
    certifier.onVote(from, vote);
    if (certifier.certificate) return ['agreement: the vote completes a certificate'];
    certifier.onVote(spare, six.voteOf(spare, claim));
    return certifier.certificate ? [] : ['a correct vote is refused'];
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
    'a seal comes with a certificate of 2f + 1 executors, which are no quorum': () =>
      attach(six.certificateOf(tooFew, claim)),
    'a seal comes with the certificate of another sealed root': () =>
      attach(six.certificateOf(quorum, claim, claim.root)),
    'a seal comes with a certificate whose claim was altered': () =>
      attach({ ...six.certificateOf(quorum, claim), claim: { ...claim, unresolved: 1 } }),
    'a bank strips the certificate from a seal, and proves a resolved row partial'() {
      const { manifest, seal, computed, suite } = four;
      // The issuer makes the verifier's check too, so the forger hides the function from it.
      const parameters = { value: { ...manifest.parameters, reconcileFunction: undefined } };
      const issuer = new ReceiptIssuer({
        ...computed.outcome,
        manifest: Object.create(manifest, { parameters }),
        seal,
      });
      const { values } = computed.outcome.list.rows[0]!;
      const receipt = issuer.receipt(manifest.schema.keyIndexes.map((f) => String(values[f])));
      const code = refusalOf(() => checkReceipt(manifest, receipt, suite))?.code ?? 'valid';
      return code === 'RECEIPT_NOT_SIGNED' ? [] : [`receipts: the verdict is ${code}`];
    },
    'f + 1 of six banks offer their output to an executor whose function has failed'() {
      const executor = new Executor(six, spare);
      const { certifier } = executor;
      const output = { type: 'resolution-output', epoch: 0, output: six.outputs[0]!.output } as const;
      executor.step(() => certifier.fail('error'));
      const isAdoptedAfter = tooFew.map((bank) => {
        certifier.onVote(bank, six.voteOf(bank, claim));
        return executor.step(() => certifier.onOutput(output)).logged.length > 0;
      });
      const votes = isAdoptedAfter.indexOf(true) + 1;
      return votes === 3 ? [] : [`validity: the output is signed after ${votes} votes instead of q − f`];
    },
    'a bank that is no executor votes': () => voteLast(outsider, six.voteOf(outsider, claim)),
    'an executor votes for another sealed root': () =>
      voteLast(fourth, six.voteOf(fourth, claim, claim.root)),
    "an executor sends another one's signature": () => voteLast(fourth, six.voteOf(second, claim)),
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
