import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Manifest } from '../../protocol/consortium/manifest.js';
import { isRootSigned } from '../../protocol/receipts/cose.js';
import type { Suite } from '../../protocol/statements/suite.js';
import type { Topic } from '../cosigning/gathering.js';
import { expectDirectory, replaceFile } from '../files/output.js';
import { inputError } from '../terminal/cli-error.js';
import { readSignatures, signaturesJson, signersBeside } from './result-files.js';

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
