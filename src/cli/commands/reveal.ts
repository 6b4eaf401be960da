import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { expectKeystore, type UnlockOptions } from '../../node/keys/keystore.js';
import { sharesBeside } from '../../node/oprf/share-file.js';
import { checkedScheme } from '../../node/post-quantum/schemes.js';
import { bankFiles, expectWrittenBy, readSetupFile, writeOnce } from '../../node/setup/bank-files.js';
import { ShareFolder } from '../../node/setup/share-folder.js';
import { proposeManifest, revealShare } from '../../protocol/config/joining.js';
import { revealDocument } from '../../protocol/config/joining-documents.js';
import { privacyNotice } from '../../protocol/config/profile.js';
import { dkgOf, proposalDigest } from '../../protocol/config/proposal.js';
import type { DkgContribution } from '../../protocol/oprf/dkg/offer.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { label } from '../../report/terminal/table.js';
import { consortiumLines, privacyLines } from '../../report/text/consortium-lines.js';
import { outputError } from '../../system/errors.js';
import { maxKdfCostOption, openKeystore } from '../keystore.js';
import { sharesOption } from '../options.js';
import { withJsonFailure } from '../output.js';
import { PASSWORD_HELP } from '../secret-input.js';

interface RevealFlags extends UnlockOptions {
  readonly keystore: string;
  readonly shares?: string;
  readonly json?: boolean;
}

const REVEALED_OTHER =
  'a share was opened for another proposal, and must not be for this one; make a new public-key file with `concordat keygen --keystore`, and move the old files of the bank away';

const HELP = `
A share is opened for one proposal only: who could have it opened for a second
one would know the seed before the others, and could choose it. The file that
is written beside the keystore is also the record of that; do not delete it.
${PASSWORD_HELP}`;

/** `concordat reveal`: opens this bank's share of the genesis seed for a proposal. */
export function define(command: Command): void {
  command
    .argument('<proposal.json>', 'the proposal that all banks have')
    .requiredOption('--keystore <file>', 'the bank’s keystore, its public-key file beside it')
    .option('--password-file <file>', 'the password is in this file')
    .addOption(sharesOption())
    .addOption(maxKdfCostOption())
    .option('--json', 'print what was done as JSON')
    .addHelpText('after', HELP)
    .action((file: string, flags: RevealFlags) => withJsonFailure(flags.json, () => run(file, flags)));
}

async function run(proposalFile: string, flags: RevealFlags): Promise<void> {
  const files = bankFiles(flags.keystore);
  expectKeystore(files.keystore);
  expectWrittenBy(files.keys, 'keygen');
  const { keys } = readSetupFile(files.keys, ['keys']);
  const bls = await loadBls();
  const proposal = proposeManifest(readSetupFile(proposalFile, ['proposal']).proposal, bls);
  await checkedScheme(proposal.banks);
  const digest = proposalDigest(proposal);
  if (
    existsSync(files.reveal) &&
    !equalBytes(readSetupFile(files.reveal, ['reveal']).reveal.proposal, digest)
  )
    outputError(files.reveal, REVEALED_OTHER);
  const secrets = await openKeystore(flags.keystore, flags, bls);
  const open = (contribution?: DkgContribution) => revealShare(proposal, keys, bls, secrets, contribution);
  const generation = dkgOf(proposal);
  const shares = new ShareFolder(flags.shares ?? sharesBeside(flags.keystore), keys.id, secrets);
  const reveal = generation ? shares.dealing(generation, open) : open();
  writeOnce(files.reveal, revealDocument(reveal), REVEALED_OTHER);

  const paint = paintFor(process.stdout, process.env);
  const lines = [
    '',
    ...consortiumLines(proposal, paint),
    ...privacyLines(proposal, paint),
    ...label('Proposal', toHex(digest), paint),
    ...label('Written', files.reveal, paint),
    ...label('Next', 'send it to every bank; with those of all, run `concordat sign`', paint),
  ];
  process.stdout.write(
    flags.json
      ? jsonText({
          id: reveal.id,
          proposal: toHex(digest),
          file: files.reveal,
          profile: proposal.profile,
          privacy: privacyNotice(proposal),
        })
      : `${lines.join('\n')}\n\n`,
  );
}
