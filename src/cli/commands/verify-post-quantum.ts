import { existsSync, mkdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { PostQuantumScheme } from '../../crypto/keys/post-quantum.js';
import { asInput } from '../../node/keys/bank-files.js';
import { loadPostQuantum } from '../../node/post-quantum/schemes.js';
import type { Topic } from '../../node/service/signature-collector.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { schemeOf } from '../../protocol/config/post-quantum-keys.js';
import {
  type CosignedSeal,
  checkCosignatures,
  cosignaturesDocument,
  cosignedDigest,
  readCosignatures,
} from '../../protocol/seal/cosignatures.js';
import type { Seal } from '../../protocol/seal/seal.js';
import { jsonText } from '../../report/artifacts.js';
import { usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { replaceFile } from '../../system/output.js';

/** Beside the folder of an epoch, which never changes, while these grow. */
const fileBeside = (folder: string): string => `${resolve(folder)}.cosignatures.json`;

/** Post-quantum co-signatures, as a node gathers them. */
export const postQuantumTopic = (
  { manifest, genesisId: founding }: Omit<CosignedSeal, 'seal'>,
  scheme: PostQuantumScheme,
  folderOf: (epoch: number) => string,
  sign: (epoch: number) => Promise<Uint8Array>,
): Topic => ({
  channel: 'cosignatures',
  open(seal) {
    const what = { manifest, seal, genesisId: founding };
    const [digest, file] = [cosignedDigest(what), fileBeside(folderOf(seal.header.epoch))];
    const kept = existsSync(file) ? readJson(file) : cosignaturesDocument(what, new Map());
    const held = asInput(file, () => readCosignatures(manifest, seal, kept, scheme)).signatures;
    return {
      held,
      holds: (bank, signature) => scheme.verify(manifest.banks[bank]!.postQuantum!.key, digest, signature),
      sign: () => sign(seal.header.epoch),
      keep() {
        mkdirSync(dirname(file), { recursive: true });
        replaceFile(file, jsonText(cosignaturesDocument(what, held)));
      },
    };
  },
});

/** What `verify` is told of co-signatures. */
export interface CosignedFlags {
  readonly cosignatures?: string;
  readonly classicalOnly?: boolean;
}

/** Which signatures of a seal hold, for programs and for people. */
export interface Held {
  readonly json: object;
  readonly facts: [string, string][];
}

/**
 * Checks the co-signatures of a seal whose classical signatures hold. Whether any are wanted the manifests say, never seal or file.
 * @param given the manifest that is trusted: `manifest`, or its founding
 * @param attributed blames a file for what is refused
 */
export async function verifyCosigned(
  { given, manifest, seal, sealFile }: { given: Manifest; manifest: Manifest; seal: Seal; sealFile: string },
  flags: CosignedFlags,
  attributed: <T>(file: string, check: () => T) => T,
): Promise<Held> {
  if (flags.classicalOnly && flags.cosignatures !== undefined)
    usageError('--classical-only and --cosignatures exclude each other');
  const name = schemeOf(given.banks) ?? schemeOf(manifest.banks);
  if (!name && flags.cosignatures === undefined) return { json: {}, facts: [] };
  const told = (postQuantum: object, words: string): Held => ({
    json: { signatures: { classical: { holds: true }, postQuantum } },
    facts: [['Signatures', `BLS12-381 and Ed25519 hold; ${words}`]],
  });
  if (flags.classicalOnly) return told({ scheme: name, holds: null }, `${name} was NOT checked`);
  const file = flags.cosignatures ?? fileBeside(dirname(sealFile));
  if (!name || !existsSync(file))
    return attributed(sealFile, () => {
      const lack = name
        ? `the manifest wants ${name} too and there is no ${file}: see --cosignatures`
        : 'the manifest has no post-quantum keys';
      throw new ConcordatError(
        { code: 'COSIGNATURES_MISSING' },
        `its classical signatures hold, but ${lack}`,
      );
    });
  const [scheme, document] = [await loadPostQuantum(name), readJson(file)];
  const found = attributed(file, () =>
    checkCosignatures(manifest, seal, document, scheme, given === manifest ? undefined : given),
  );
  return told(
    { ...found, holds: true },
    `${name} holds, by ${found.signers.join(', ')} (${found.wanted} wanted)`,
  );
}

/** For what has classical signatures only: under a manifest that promises more, it passes only for who knows that. */
export function expectClassical(manifest: Manifest, { classicalOnly, cosignatures }: CosignedFlags): void {
  if (cosignatures !== undefined) usageError('--cosignatures goes with a seal');
  if (schemeOf(manifest.banks) && !classicalOnly)
    usageError('the manifest has post-quantum keys, which sign single seals alone: say --classical-only');
}
