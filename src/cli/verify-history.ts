/** `concordat verify --history`: verifies that the seals in a results folder form one chain, across all changes of manifest. */

import { join } from 'node:path';
import type { Manifest } from '../consortium/manifest/manifest.js';
import { toHex } from '../crypto/encoding/bytes.js';
import { genesisConfiguration } from '../node/jobs/registry.js';
import type { ConsortiumConfiguration } from '../node/service/reconfiguration.js';
import { folderWithSeal, sealedEpochs } from '../node/storage/result-folders.js';
import {
  configurationsUpTo,
  isSkipped,
  SealChainVerifier,
} from '../protocol/seal/reconfiguration-document.js';
import { DRY_RUN_FACT, type Fact, headlinePage, listed } from '../report/text/facts.js';
import { asVerification } from '../report/text/not-verified.js';
import { counted } from '../report/text/numbers.js';
import { type ManifestSuccession, successionFacts } from '../report/text/seal.js';
import { inputError } from '../system/errors.js';
import { readJson } from '../system/input.js';
import { followSuccessors, type Verified, type VerifyInput } from './verifier.js';

/** Returns the manifests that led to a configuration. */
export function successionOf(configuration: ConsortiumConfiguration): ManifestSuccession {
  const [genesis, ...later] = configurationsUpTo(configuration);
  const recoveries = later.filter(({ link }) => link?.recovery).map(({ chain }) => chain.epoch);
  return {
    genesis: toHex(genesis!.manifest.consortiumId),
    reconfigurations: later.map(({ chain }) => chain.epoch),
    ...(recoveries.length > 0 && { recoveries }),
  };
}

/**
 * Verifies every seal in the folder. The seals of each manifest must reach the one that its successor's link names.
 * @throws `NOT_VERIFIED`, or `INPUT_UNREADABLE` if the folder lacks a seal before its last one
 */
export function verifyHistory(input: VerifyInput, genesis: Manifest): Verified {
  const { file: results, suite } = input;
  const latest = followSuccessors(input, genesis) ?? genesisConfiguration(genesis);
  const epochs = sealedEpochs(results);
  if (epochs.length === 0) inputError(results, 'it is not a results folder with a sealed epoch');
  for (const { link, chain } of configurationsUpTo(latest))
    if (!link && epochs[0]! < chain.epoch && chain.epoch <= epochs.at(-1)!)
      inputError(
        results,
        `it has two chains of seals, because there was no table before epoch ${chain.epoch}`,
      );
  const verifier = new SealChainVerifier(latest, suite);
  for (const epoch of epochs) {
    const expected = asVerification(results, () => verifier.advanceTo(epoch));
    if (epoch > expected)
      inputError(
        results,
        `it lacks the seal of epoch ${expected}: get it from another bank, or give the --successors that skip it`,
      );
    const file = join(folderWithSeal(results, epoch), 'seal.json');
    const json = readJson(file);
    asVerification(file, () => verifier.addSeal(json));
  }
  asVerification(results, () => verifier.advanceTo(Infinity));
  const { dryRun } = genesis;
  const succession = successionOf(latest);
  const skippedEpochs = epochs.filter((epoch) => isSkipped(latest, epoch));
  const hasSkipped = skippedEpochs.length > 0;
  const verdict = hasSkipped
    ? `! the history is valid, with ${counted(skippedEpochs.length, 'seal')} skipped, not confirmed`
    : '✔ the history is valid';
  const facts: Fact[] = [
    ...(dryRun ? [DRY_RUN_FACT] : []),
    ['Chain', `${counted(epochs.length, 'seal')}, up to epoch ${epochs.at(-1)}`],
    ...successionFacts(succession),
    ...listed(
      'Skipped',
      skippedEpochs.map((epoch) => `epoch ${epoch}, whose seal retired keys could have made`),
    ),
  ];
  return {
    json: {
      valid: true,
      dryRun,
      seals: epochs.length,
      lastEpoch: epochs.at(-1),
      ...succession,
      ...(hasSkipped && { skippedEpochs }),
    },
    page: (paint) => headlinePage(verdict, facts, paint),
  };
}
