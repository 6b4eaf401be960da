import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { type ChainState, genesisChain, parentOf } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import {
  assembleReconfiguration,
  ConfigurationHistory,
  decodeReconfiguration,
  encodeReconfiguration,
  reconfigurationStatement,
} from '../../protocol/reconfiguration/reconfiguration.js';
import { readManifest, readSeal, sealDocument } from '../../protocol/seal/documents.js';
import { checkSeal } from '../../protocol/seal/seal.js';
import { sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import { statementDigest } from '../../protocol/signing/statement.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { asInput, inputError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { replaceFile } from '../../system/output.js';
import type { KeylessNode } from '../host/keyless-node.js';
import type { ReconfigurationConsent, StartBarrier } from './start-barrier.js';

const FORMAT = 'concordat-handover';

/** A manifest, and where its chain begins. */
export interface ConsortiumConfiguration {
  readonly manifest: Manifest;
  readonly chain: ChainState;
  /** First epochs of the manifests before it. */
  readonly earlierEpochs: readonly number[];
  readonly previous?: ConsortiumConfiguration;
}

/** The epochs E for which there is an `E.kind.json` among the successors, ascending. */
export function epochsWith(folder: string, kind: 'manifest' | 'succession'): number[] {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names
    .filter((name) => new RegExp(`^[1-9]\\d{0,14}\\.${kind}\\.json$`).test(name))
    .map((name) => Number.parseInt(name, 10))
    .sort((a, b) => a - b);
}

/** A verified manifest. @throws `INPUT_UNREADABLE` */
export function readManifestFile(file: string, suite: Suite): Manifest {
  const json = readJson(file);
  return asInput(file, () => readManifest(json, suite));
}

/** The era of a founding. */
export const genesisConfiguration = (manifest: Manifest): ConsortiumConfiguration => ({
  manifest,
  chain: genesisChain(manifest),
  earlierEpochs: [],
});

/**
 * The era in force after all successions in the folder, or those up to epoch `at`. Each proves itself, by a quorum's signatures and the last seal before it,
 * so it may have come from anybody.
 * @throws `INPUT_UNREADABLE`
 */
export function latestConfiguration(
  known: ConsortiumConfiguration,
  folder: string,
  suite: Suite,
  at = Number.POSITIVE_INFINITY,
): ConsortiumConfiguration {
  const later = epochsWith(folder, 'succession').filter((epoch) => epoch > known.chain.epoch && epoch <= at);
  return later.reduce((era, epoch) => {
    const file = reconfigurationFile(folder, epoch);
    const next = nextConfiguration(era, readJson(file), file, suite);
    if (next.chain.epoch !== epoch) inputError(file, `it is of epoch ${next.chain.epoch}`);
    return next;
  }, known);
}

/** Where the succession from an epoch on is kept. */
export const reconfigurationFile = (folder: string, epoch: number): string =>
  join(folder, `${epoch}.succession.json`);

/** The era that the JSON of a succession, of any shape, proves to follow. @throws `INPUT_UNREADABLE`, blaming `file` */
export function nextConfiguration(
  previous: ConsortiumConfiguration,
  json: unknown,
  file: string,
  suite: Suite,
): ConsortiumConfiguration {
  const { manifest, chain, earlierEpochs: earlier } = previous;
  const { format, version, succession, seal: last } = (json ?? {}) as Record<string, unknown>;
  if (format !== FORMAT || version !== 1 || typeof succession !== 'string')
    inputError(file, 'it is not what a node writes when its manifest is succeeded');
  const seal = asInput(file, () => readSeal(last, manifest));
  const epoch = seal.header.epoch + 1;
  return asInput(file, () => {
    checkSeal(manifest, seal, suite);
    // A successor takes over nothing of a chain but these two.
    const end = { ...chain, epoch, parent: parentOf(epoch - 1, seal.commit.value, seal.root) };
    const lineage = new ConfigurationHistory(manifest, suite, end);
    lineage.reconfigure(decodeReconfiguration(fromHex(succession, 'succession'), suite));
    return {
      manifest: lineage.manifest,
      chain: lineage.chain,
      earlierEpochs: [...earlier, chain.epoch],
      previous,
    };
  });
}

/** One bank's part in a change of manifest. It signs only once a quorum consents: until then its operator can take the file back. */
export class ReconfigurationRound {
  #signature: Uint8Array | null = null;
  #done = false;
  readonly #signed = new Map<number, Uint8Array>();
  readonly #checked = new WeakSet<ReconfigurationConsent>();

  constructor(
    private readonly current: Manifest,
    readonly successor: Manifest,
    readonly epoch: number,
    private readonly suite: Suite,
  ) {}

  get consent(): ReconfigurationConsent {
    return { successor: this.successor.consortiumId, signature: this.#signature, done: this.#done };
  }

  /** The banks that consent to the same. */
  matchingConsents({ statuses: calls }: StartBarrier): [number, ReconfigurationConsent][] {
    return [...calls].flatMap(([bank, { epoch, consent }]): [number, ReconfigurationConsent][] =>
      epoch === this.epoch && consent && equalBytes(consent.successor, this.successor.consortiumId)
        ? [[bank, consent]]
        : [],
    );
  }

  /** Signs, collects and writes the succession, as far as the calls allow. @throws as the bank, or `OUTPUT_FAILED` */
  async advance(
    roll: StartBarrier,
    node: Pick<KeylessNode, 'succeed' | 'history'>,
    folder: string,
  ): Promise<void> {
    const { current: inForce, successor, epoch, suite } = this;
    const consents = this.matchingConsents(roll);
    if (consents.length >= inForce.quorum)
      this.#signature ??= (await node.succeed(successor, epoch)).signature;
    const digest = statementDigest(inForce.consortiumId, reconfigurationStatement(epoch, successor));
    for (const [bank, consent] of consents) {
      if (!consent.signature || this.#signed.has(bank) || this.#checked.has(consent)) continue;
      this.#checked.add(consent);
      if (suite.identity.verify(inForce.banks[bank]!.identity, digest, consent.signature))
        this.#signed.set(bank, consent.signature);
    }
    if (this.#done || this.#signed.size < inForce.quorum) return;
    const signatures = [...this.#signed].map(([bank, signature]) => ({ bank, signature }));
    const succession = toHex(
      encodeReconfiguration(assembleReconfiguration(inForce, successor, epoch, signatures, suite)),
    );
    const [last] = (await node.history(epoch - 1)) ?? [];
    if (!last) return; // it came here by a checkpoint, and gets the document from the others
    const seal = sealDocument(inForce, decode(sealedEpochCodec(inForce.size), last).seal);
    replaceFile(
      reconfigurationFile(folder, epoch),
      jsonText({ format: FORMAT, version: 1, succession, seal }),
    );
    this.#done = true;
  }
}
