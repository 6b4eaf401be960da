import { dirname } from 'node:path';
import type { Command } from 'commander';
import { keySharingOf } from '../../consortium/setup/manifest-proposal.js';
import { buildManifestBody, proposeManifest, signManifest } from '../../consortium/setup/setup.js';
import { signatureDocument } from '../../consortium/setup/setup-documents.js';
import { defaultSuite } from '../../consortium/signing/suite.js';
import { loadBls } from '../../crypto/bls/load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { expectKeystore, type UnlockOptions } from '../../host/keys/keystore.js';
import { sharesBeside } from '../../node/oprf/share-file.js';
import { bankFiles, expectWrittenBy, readSetupFile, writeOnce } from '../../node/setup/bank-files.js';
import { expectCeremony } from '../../node/setup/ceremony-keys.js';
import { withComplaintFile } from '../../node/setup/complaint.js';
import { ShareFolder } from '../../node/setup/share-folder.js';
import { consortiumLines, showPrivacyNotice } from '../../report/text/consortium-lines.js';
import { type Fact, labelledLines } from '../../report/text/facts.js';
import { usageError } from '../../system/errors.js';
import { addUnlockOptions, openKeystore } from '../keystore.js';
import { type JsonFlag, printPage, withJsonFailure } from '../output.js';
import { progressOn } from '../progress.js';

interface SignFlags extends UnlockOptions, JsonFlag {
  readonly keystore: string;
  readonly ceremony?: string;
}

/** `concordat sign`: signs the manifest that results from a proposal and all banks' reveals. */
export function define(command: Command): void {
  command
    .argument('<file...>', 'the proposal and the reveal files of all banks')
    .requiredOption('--keystore <file>', 'the bank’s keystore, with its reveal file next to it')
    .option('--ceremony <folder>', 'if the proposal requires proofs: the ceremony that generated their keys')
    .option('--json', 'print the result as JSON')
    .action((files: readonly string[], flags: SignFlags) =>
      withJsonFailure(flags, () => withComplaintFile(dirname(flags.keystore), () => run(files, flags))),
    );
  addUnlockOptions(command);
}

async function run(given: readonly string[], flags: SignFlags): Promise<void> {
  const files = bankFiles(flags.keystore);
  expectKeystore(files.keystore);
  expectWrittenBy(files.reveal, 'reveal');
  // The bank uses its own copy of its reveal, so that it signs only the proposal for which it revealed its
  // share.
  const { reveal: own } = readSetupFile(files.reveal, ['reveal']);
  const documents = given.map((file) => readSetupFile(file, ['proposal', 'reveal']));
  const proposals = documents.flatMap((each) => (each.kind === 'proposal' ? [each.proposal] : []));
  const [proposed] = proposals;
  if (proposed === undefined || proposals.length > 1)
    usageError('give exactly one proposal, and the reveals');
  const reveals = documents.flatMap((each) => (each.kind === 'reveal' ? [each.reveal] : []));
  const suite = defaultSuite(await loadBls());
  const proposal = proposeManifest(proposed, suite.bls);
  const body = buildManifestBody(proposal, [own, ...reveals]);
  await expectCeremony(proposal, flags.ceremony, progressOn(process.stderr));
  showPrivacyNotice(proposal);
  const secrets = await openKeystore(flags.keystore, flags, suite.bls);
  const sharing = keySharingOf(proposal, [own, ...reveals]);
  const shares = new ShareFolder(sharesBeside(flags.keystore), own.id, secrets);
  const share = sharing ? shares.receive(body, sharing) : undefined;
  const signature = signManifest(body, own, secrets, suite, share);
  writeOnce(files.signature, signatureDocument(signature), 'it is for another manifest; move it away');

  const consortiumId = toHex(signature.consortiumId);
  const facts: Fact[] = [
    ['Signed', consortiumId],
    ['Written', files.signature],
    ['Next', 'send it to every bank; once you have all signatures, run `concordat manifest`'],
  ];
  printPage(
    flags,
    { id: own.id, consortiumId, file: files.signature, profile: proposal.profile },
    (paint) => ['', ...consortiumLines(proposal, paint), ...labelledLines(facts, paint)],
  );
}
