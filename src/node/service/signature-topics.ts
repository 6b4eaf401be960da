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
import { jsonText } from '../../report/files/formats.js';
import { readSignatures, signaturesJson, signersPathOf } from '../../report/files/tree-file.js';
import { asInput, inputError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { expectDirectory, replaceFile } from '../../system/output.js';
import { epochFolder } from '../ledger/files.js';
import type { SignatureTopic } from './signature-collector.js';

/** Returns the topic for signatures on the result root, which receipts need. */
export const rootTopic = (
  manifest: Manifest,
  suite: Suite,
  results: string,
  sign: (epoch: number) => Promise<Uint8Array>,
): SignatureTopic => ({
  channel: 'receipts',
  open({ header: { epoch }, root }) {
    const file = signersPathOf(epochFolder(results, epoch));
    const verify = (bank: number, signature: Uint8Array): boolean =>
      isRootSigned({ manifest, epoch, root }, { bank, signature }, suite);
    const signatures = new Map<number, Uint8Array>();
    for (const { bank, signature } of existsSync(file) ? readSignatures(manifest, file) : []) {
      if (!verify(bank, signature)) inputError(file, 'it has signatures of another result; move it away');
      signatures.set(bank, signature);
    }
    return {
      signatures,
      verify,
      sign: () => sign(epoch),
      save() {
        expectDirectory(dirname(file));
        mkdirSync(dirname(file), { recursive: true });
        const list = [...signatures].map(([bank, signature]) => ({ bank, signature }));
        replaceFile(file, signaturesJson(manifest.banks, list));
      },
    };
  },
});

/**
 * Returns the path of an epoch's post-quantum co-signatures. The file is next to the epoch's folder and not
 * in it, because more signatures can arrive later and the folder never changes.
 */
export const cosignaturesBeside = (folder: string): string => `${resolve(folder)}.cosignatures.json`;

/** Returns the topic for post-quantum co-signatures. */
export const postQuantumTopic = (
  { manifest, genesisId }: Omit<CosignedSeal, 'seal'>,
  scheme: PostQuantumScheme,
  results: string,
  sign: (epoch: number) => Promise<Uint8Array>,
): SignatureTopic => ({
  channel: 'cosignatures',
  open(seal) {
    const subject = { manifest, seal, genesisId };
    const digest = cosignedDigest(subject);
    const file = cosignaturesBeside(epochFolder(results, seal.header.epoch));
    const stored = existsSync(file) ? readJson(file) : cosignaturesDocument(subject, new Map());
    const signatures = asInput(file, () => readCosignatures(manifest, seal, stored, scheme)).signatures;
    return {
      signatures,
      verify: (bank, signature) => scheme.verify(manifest.banks[bank]!.postQuantum!.key, digest, signature),
      sign: () => sign(seal.header.epoch),
      save() {
        mkdirSync(dirname(file), { recursive: true });
        replaceFile(file, jsonText(cosignaturesDocument(subject, signatures)));
      },
    };
  },
});
