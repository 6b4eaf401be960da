import { dirname } from 'node:path';
import type { Command } from 'commander';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { expectKeystore, type UnlockOptions } from '../../node/keys/keystore.js';
import { sharesBeside } from '../../node/oprf/share-file.js';
import { bankFiles, expectWrittenBy, readSetupFile, writeOnce } from '../../node/setup/bank-files.js';
import { expectCeremony } from '../../node/setup/ceremony-keys.js';
import { withComplaintFile } from '../../node/setup/complaint.js';
import { ShareFolder } from '../../node/setup/share-folder.js';
import { buildManifestBody, proposeManifest, signManifest } from '../../protocol/config/joining.js';
import { signatureDocument } from '../../protocol/config/joining-documents.js';
import { keySharingOf } from '../../protocol/config/proposal.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { label } from '../../report/terminal/table.js';
import { consortiumLines, showPrivacyNotice } from '../../report/text/consortium-lines.js';
import { usageError } from '../../system/errors.js';
import { maxKdfCostOption, openKeystore } from '../keystore.js';
import { sharesOption } from '../options.js';
import { withJsonFailure } from '../output.js';
import { PASSWORD_HELP } from '../secret-input.js';

interface SignFlags extends UnlockOptions {
  readonly keystore: string;
  readonly shares?: string;
  readonly ceremony?: string;
  readonly json?: boolean;
}

/** `concordat sign`: this bank's signature of the manifest that a proposal and all shares make. */
export function define(command: Command): void {
  command
    .argument('<file...>', 'the proposal that all banks have, and what each of them revealed')
    .requiredOption('--keystore <file>', 'the bank’s keystore; what it revealed is beside it')
    .option('--password-file <file>', 'the password is in this file')
    .option('--ceremony <folder>', 'where the proposal requires proofs: the ceremony that made their keys')
    .addOption(sharesOption())
    .addOption(maxKdfCostOption())
    .option('--json', 'print what was done as JSON')
    .addHelpText('after', PASSWORD_HELP)
    .action((files: readonly string[], flags: SignFlags) =>
      withJsonFailure(flags.json, () => withComplaintFile(dirname(flags.keystore), () => run(files, flags))),
    );
}

async function run(given: readonly string[], flags: SignFlags): Promise<void> {
  const files = bankFiles(flags.keystore);
  expectKeystore(files.keystore);
  expectWrittenBy(files.reveal, 'reveal');
  // From the bank's own copy, not from what was sent around: it signs only what it opened its share for.
  const { reveal: own } = readSetupFile(files.reveal, ['reveal']);
  const documents = given.map((file) => readSetupFile(file, ['proposal', 'reveal']));
  const proposals = documents.flatMap((each) => (each.kind === 'proposal' ? [each.proposal] : []));
  const [proposed] = proposals;
  if (proposed === undefined || proposals.length > 1) usageError('one proposal is needed, and reveals');
  const reveals = documents.flatMap((each) => (each.kind === 'reveal' ? [each.reveal] : []));
  const suite = defaultSuite(await loadBls());
  const proposal = proposeManifest(proposed, suite.bls);
  const body = buildManifestBody(proposal, [own, ...reveals]);
  await expectCeremony(proposal, flags.ceremony);
  showPrivacyNotice(proposal);
  const secrets = await openKeystore(flags.keystore, flags, suite.bls);
  const sharing = keySharingOf(proposal, [own, ...reveals]);
  const shares = new ShareFolder(flags.shares ?? sharesBeside(flags.keystore), own.id, secrets);
  const share = sharing ? shares.receive(body, sharing, proposal.oprf?.predecessor) : undefined;
  const signature = signManifest(body, own, secrets, suite, share);
  writeOnce(files.signature, signatureDocument(signature), 'it is for another manifest; move it away');

  const consortiumId = toHex(signature.consortiumId);
  const paint = paintFor(process.stdout, process.env);
  const lines = [
    '',
    ...consortiumLines(proposal, paint),
    ...label('Signed', consortiumId, paint),
    ...label('Written', files.signature, paint),
    ...label('Next', 'send it to every bank; with those of all, run `concordat manifest`', paint),
  ];
  process.stdout.write(
    flags.json
      ? jsonText({ id: own.id, consortiumId, file: files.signature, profile: proposal.profile })
      : `${lines.join('\n')}\n\n`,
  );
}
