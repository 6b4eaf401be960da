import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Manifest } from '../../protocol/config/manifest.js';
import { isRootSigned } from '../../protocol/seal/receipts/cose.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { readSignatures, signaturesJson, signersPathOf } from '../../report/files/tree-file.js';
import { inputError } from '../../system/errors.js';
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
