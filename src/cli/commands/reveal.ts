import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import type { DkgContribution } from '../../consortium/dkg/offer.js';
import { privacyNotice } from '../../consortium/manifest/profile.js';
import { dkgOf, proposalDigest } from '../../consortium/setup/manifest-proposal.js';
import { proposeManifest, revealShare } from '../../consortium/setup/setup.js';
import { revealDocument } from '../../consortium/setup/setup-documents.js';
import { loadBls } from '../../crypto/bls/load.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { expectKeystore, type UnlockOptions } from '../../host/keys/keystore.js';
import { sharesBeside } from '../../node/oprf/share-file.js';
import { bankFiles, expectWrittenBy, readSetupFile, writeOnce } from '../../node/setup/bank-files.js';
import { ShareFolder } from '../../node/setup/share-folder.js';
import { proposalLines } from '../../report/text/consortium-lines.js';
import { type Fact, labelledLines } from '../../report/text/facts.js';
import { outputError } from '../../system/errors.js';
import { addUnlockOptions, openKeystore } from '../keystore.js';
import { type JsonFlag, printPage, withJsonFailure } from '../output.js';

interface RevealFlags extends UnlockOptions, JsonFlag {
  readonly keystore: string;
}

const REVEALED_OTHER =
  'the share was already revealed for another proposal and must not be reused; move the bank’s old files away, and write a new public-key file with `concordat keygen --keystore`';

const HELP = `
A share is revealed for one proposal only. If shares were used again, the author
of a second proposal would already know them, and could choose the seed. The
file that is written next to the keystore records the reveal; do not delete it.`;

/** `concordat reveal`: checks a proposal, and reveals this bank's share of the genesis seed for it. */
export function define(command: Command): void {
  command
    .argument('<proposal.json>', 'the proposal from `concordat manifest`')
    .requiredOption('--keystore <file>', 'the bank’s keystore, with its public-key file next to it')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', HELP)
    .action((file: string, flags: RevealFlags) => withJsonFailure(flags, () => run(file, flags)));
  addUnlockOptions(command);
}

async function run(proposalFile: string, flags: RevealFlags): Promise<void> {
  const files = bankFiles(flags.keystore);
  expectKeystore(files.keystore);
  expectWrittenBy(files.keys, 'keygen');
  const { keys } = readSetupFile(files.keys, ['keys']);
  const bls = await loadBls();
  const proposal = proposeManifest(readSetupFile(proposalFile, ['proposal']).proposal, bls);
  const digest = proposalDigest(proposal);
  if (
    existsSync(files.reveal) &&
    !equalBytes(readSetupFile(files.reveal, ['reveal']).reveal.proposal, digest)
  )
    outputError(files.reveal, REVEALED_OTHER);
  const secrets = await openKeystore(flags.keystore, flags, bls);
  const open = (contribution?: DkgContribution) => revealShare(proposal, keys, bls, secrets, contribution);
  const dkg = dkgOf(proposal);
  const shares = new ShareFolder(sharesBeside(flags.keystore), keys.id, secrets);
  const reveal = dkg ? shares.deal(dkg, open) : open();
  writeOnce(files.reveal, revealDocument(reveal), REVEALED_OTHER);

  const facts: Fact[] = [
    ['Proposal', toHex(digest)],
    ['Written', files.reveal],
    ['Next', 'send it to every bank; once you have all reveals, run `concordat sign`'],
  ];
  printPage(
    flags,
    {
      id: reveal.id,
      proposal: toHex(digest),
      file: files.reveal,
      profile: proposal.profile,
      privacy: privacyNotice(proposal),
    },
    (paint) => [...proposalLines(proposal, paint), ...labelledLines(facts, paint)],
  );
}
