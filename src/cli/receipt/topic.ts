import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { readSignatures, signaturesJson, signersBeside } from '../../node/service/result-files.js';
import type { Topic } from '../../node/service/signature-collector.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { isRootSigned } from '../../protocol/seal/receipts/cose.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { inputError } from '../../system/errors.js';
import { expectDirectory, replaceFile } from '../../system/output.js';

/** The signatures that receipts need, as a node gathers them. */
export const rootTopic = (
  manifest: Manifest,
  suite: Suite,
  folderOf: (epoch: number) => string,
  sign: (epoch: number) => Promise<Uint8Array>,
): Topic => ({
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
      held,
      holds,
      sign: () => sign(epoch),
      keep() {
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
