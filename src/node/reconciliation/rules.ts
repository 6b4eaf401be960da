import { isTable } from '../../data/schema/schema.js';
import { readSeal, sealDocument } from '../../protocol/model/seal/documents.js';
import {
  followReconfiguration,
  reconfigurationDocument,
} from '../../protocol/model/seal/reconfiguration-document.js';
import { asInput } from '../../system/errors.js';
import type { ConsortiumRules } from '../service/consortium-rules.js';

/** The rules of a consortium that reconciles a table. Its manifest changes between two epochs. */
export const TABLE_RULES: ConsortiumRules = {
  isFor: isTable,
  takesRecords: true,
  needsRecords: ({ epochs, replication }) => Boolean(epochs) || !replication,
  succession: {
    job: 'reconciliation',
    isVoidableUntilSealed: true,
    verify(previous, json, file, suite) {
      const next = asInput(file, () => followReconfiguration(previous, json, suite));
      const { manifest } = previous;
      const { seal } = json as { seal: unknown };
      const verified =
        next.link.recovery?.lastSeal === null ? null : sealDocument(manifest, readSeal(seal, manifest));
      return { ...next, members: reconfigurationDocument(next.link, verified) };
    },
  },
};
