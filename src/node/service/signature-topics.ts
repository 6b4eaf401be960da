import { existsSync, mkdirSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { PostQuantumScheme } from '../../crypto/keys/post-quantum.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import {
  type CosignedSeal,
  cosignaturesDocument,
  cosignedDigest,
  readCosignatures,
} from '../../protocol/seal/cosignatures.js';
import { isRootSigned } from '../../protocol/seal/receipts/cose.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { asInput, inputError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { expectDirectory, replaceFile } from '../../system/output.js';
import { readSignatures, signaturesJson, signersBeside } from './result-files.js';
import type { SignatureTopic } from './signature-collector.js';

/** The signatures that receipts need, as a node gathers them. */
export const rootTopic = (
  manifest: Manifest,
  suite: Suite,
  folderOf: (epoch: number) => string,
  sign: (epoch: number) => Promise<Uint8Array>,
): SignatureTopic => ({
  channel: 'receipts',
  open({ header: { epoch }, root }) {
    const file = signersBeside(folderOf(epoch));
    const holds = (bank: number, signature: Uint8Array): boolean =>
      isRootSigned({ manifest, epoch, root }, { bank, signature }, suite);
    const held = new Map<number, Uint8Array>();
    for (const { bank, signature } of existsSync(file) ? readSignatures(manifest, file) : []) {
      if (!holds(bank, signature)) inputError(file, 'it has signatures of another result; move it away');
      held.set(bank, signature);
    }
    return {
      signatures: held,
      verify: holds,
      sign: () => sign(epoch),
      save() {
        expectDirectory(dirname(file));
        mkdirSync(dirname(file), { recursive: true });
        replaceFile(
          file,
          signaturesJson(
            manifest.banks,
            [...held].map(([bank, signature]) => ({ bank, signature })),
          ),
        );
      },
    };
  },
});

/** Beside the folder of an epoch, which never changes, while these grow. */
export const cosignaturesBeside = (folder: string): string => `${resolve(folder)}.cosignatures.json`;

/** Post-quantum co-signatures, as a node gathers them. */
export const postQuantumTopic = (
  { manifest, genesisId }: Omit<CosignedSeal, 'seal'>,
  scheme: PostQuantumScheme,
  folderOf: (epoch: number) => string,
  sign: (epoch: number) => Promise<Uint8Array>,
): SignatureTopic => ({
  channel: 'cosignatures',
  open(seal) {
    const what = { manifest, seal, genesisId };
    const [digest, file] = [cosignedDigest(what), cosignaturesBeside(folderOf(seal.header.epoch))];
    const kept = existsSync(file) ? readJson(file) : cosignaturesDocument(what, new Map());
    const held = asInput(file, () => readCosignatures(manifest, seal, kept, scheme)).signatures;
    return {
      signatures: held,
      verify: (bank, signature) => scheme.verify(manifest.banks[bank]!.postQuantum!.key, digest, signature),
      sign: () => sign(seal.header.epoch),
      save() {
        mkdirSync(dirname(file), { recursive: true });
        replaceFile(file, jsonText(cosignaturesDocument(what, held)));
      },
    };
  },
});
