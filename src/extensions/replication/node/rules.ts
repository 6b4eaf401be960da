import { genesisChain } from '../../../consortium/manifest/chain.js';
import { Manifest } from '../../../consortium/manifest/manifest.js';
import {
  expectCompatibleSuccessor,
  RECONFIGURATION_FORMAT,
} from '../../../consortium/reconfiguration/reconfiguration.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { equalOrAbsent, fromHex, toHex } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { expectDocumentVersion } from '../../../crypto/encoding/versions.js';
import { isTable } from '../../../data/schema/schema.js';
import type { ConsortiumRules } from '../../../node/service/consortium-rules.js';
import { expectNoOtherMembers } from '../../../protocol/model/seal/reconfiguration-document.js';
import { asInput, throwInputError, throwUsageError } from '../../../system/errors.js';
import { isCertified } from '../core/linear/checkpoints.js';
import { votersOf } from '../core/linear/context.js';
import { type AuditAnchor, anchorCodec, checkpointOf } from '../core/state/layout.js';

/**
 * The rules of a consortium without a table, which only runs the log and decisions. Its manifest changes when
 * a quorum closes the log. It has no epochs, so a first epoch only numbers its manifests.
 */
export const LOG_RULES: ConsortiumRules = {
  isFor: (schema) => !isTable(schema),
  takesRecords: false,
  needsRecords: () => false,
  expectSettings({ name, profile = 'shared', oprfAllowances }, { spell }) {
    if (name === undefined || profile !== 'shared' || oprfAllowances !== undefined) {
      throwUsageError(
        [
          `${spell('schema')} is required to reconcile a table;`,
          `a consortium that only replicates operations or takes decisions needs ${spell('name')} instead, and always has the shared profile`,
        ].join(' '),
      );
    }
  },
  succession: {
    job: 'replication',
    isVoidableUntilSealed: false,
    verify(previous, json, file, suite) {
      const { successor, final } = readLogReconfiguration(previous.manifest, json, file, suite);
      const chain = { ...genesisChain(successor), epoch: previous.chain.epoch + 1 };
      return { manifest: successor, chain, members: logReconfiguration(successor, final) };
    },
  },
};

/**
 * Returns the members of a reconfiguration file: the successor, and the checkpoint that closed the log for
 * it.
 */
export const logReconfiguration = (successor: Manifest, final: AuditAnchor): object => ({
  manifest: toHex(successor.encode()),
  checkpoint: toHex(encode(anchorCodec, final)),
});

/**
 * Verifies the untrusted JSON of a file with the members of {@link logReconfiguration}.
 * @throws `INPUT_UNREADABLE` for `file`
 */
function readLogReconfiguration(inForce: Manifest, json: unknown, file: string, suite: Suite) {
  asInput(file, () => expectDocumentVersion(json));
  const { format, version, manifest, checkpoint, ...others } = (json ?? {}) as Record<string, unknown>;
  if (
    format !== RECONFIGURATION_FORMAT ||
    version !== 1 ||
    typeof manifest !== 'string' ||
    typeof checkpoint !== 'string'
  ) {
    throwInputError(file, 'it is not a reconfiguration file of a consortium without a table');
  }
  asInput(file, () => expectNoOtherMembers(others));
  const final = asInput(file, () => decode(anchorCodec, fromHex(checkpoint, 'checkpoint')));
  if (!isCertified(votersOf(inForce), suite.bls, checkpointOf(final))) {
    throwInputError(file, 'no quorum of the manifest in force signed its checkpoint');
  }
  const successor = asInput(file, () => Manifest.decode(fromHex(manifest, 'manifest'), suite));
  if (!equalOrAbsent(final.header.successor, successor.consortiumId)) {
    throwInputError(file, 'its checkpoint does not close the log for its manifest');
  }
  asInput(file, () => expectCompatibleSuccessor(inForce, successor));
  return { successor, final };
}
