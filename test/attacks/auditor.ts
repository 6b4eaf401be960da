// Documents that Byzantine founders and a thief of retired keys show to an auditor, who runs `concordat verify`. Each attack
// rejects if the command confirms its document.

import { mkdirSync, readdirSync } from 'node:fs';
import { Command } from 'commander';
import { defineVerify } from '../../src/cli/commands/verify.js';
import { genesisChain, parentOf } from '../../src/consortium/manifest/chain.js';
import { manifestDocument } from '../../src/consortium/manifest/documents.js';
import { statementDigest } from '../../src/consortium/signing/statement.js';
import { isConcordatError } from '../../src/errors/error.js';
import { epochFolder } from '../../src/node/results/folders.js';
import { writeEvidenceFile } from '../../src/node/storage/evidence-file.js';
import { sealDocument } from '../../src/protocol/model/seal/documents.js';
import { reconfigurationDocument } from '../../src/protocol/model/seal/reconfiguration-document.js';
import type { Seal } from '../../src/protocol/model/seal/seal.js';
import { verifySeal } from '../../src/verify.js';
import { type Consortium, drawKeys, keysFrom } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import { Folder } from '../cli/folder.js';
import { resolvedBy, type SealChanges, sealOf } from '../conformance/generator/seal-builder.js';
import { bytesOf, consortiumOf, four, signLink, suite } from '../conformance/signing.js';
import { attackTitled, ensure } from './attack.js';

/** Returns a successor of `four` with the most faults. Its founders keep their keys, except those named. */
export function successorOfFour(ids: string, withNewKeys = ''): Consortium {
  const keys = [...ids].map((bank) => {
    const founder = four.secrets[four.manifest.indexOf(bank)];
    const isKept = founder && !withNewKeys.includes(bank);
    return isKept ? keysFrom(suite.bls, founder) : drawKeys(suite.bls, new Random(bank));
  });
  return consortiumOf('four', ids, { keys, faults: Math.floor((ids.length - 1) / 3), emptyStart: true });
}

/** Writes the first manifest, the true seal of epoch 0, the change of manifest, and the successor's first seal. */
function writeHistory(folder: Folder, successor: Consortium): void {
  const writeSeal = ({ manifest }: Consortium, seal: Seal): void => {
    const path = epochFolder('results', seal.header.epoch);
    mkdirSync(folder.at(path), { recursive: true });
    folder.write(`${path}/seal.json`, sealDocument(manifest, seal));
  };
  const first = sealOf(four);
  const terms = { predecessor: four.manifest.consortiumId, epoch: 1, successor: successor.manifest };
  const link = signLink(four, { ...terms, signatures: [] }, [0, 1, 2]);
  const parent = parentOf(0, first.commit.value, first.root);

  folder.write('manifest.json', manifestDocument(four.manifest));
  mkdirSync(folder.at('links'));
  folder.write('links/1.succession.json', reconfigurationDocument(link, sealDocument(four.manifest, first)));
  writeSeal(four, first);
  writeSeal(successor, sealOf(successor, {}, { ...genesisChain(successor.manifest), epoch: 1, parent }));
}

/**
 * Returns whether the command confirms a document after a change of manifest.
 * @param forge writes the document, and returns the arguments that name it
 */
async function isConfirmed(successor: Consortium, forge: (folder: Folder) => string[]): Promise<boolean> {
  const folder = new Folder();
  const { stdout, stderr } = process;
  const [writeOut, writeError] = [stdout.write, stderr.write];
  try {
    writeHistory(folder, successor);
    const command = new Command();
    defineVerify(command, []);
    const trusted = ['--manifest', folder.at('manifest.json'), '--successors', folder.at('links')];
    stdout.write = () => true;
    stderr.write = () => true;
    await command.parseAsync([...forge(folder), ...trusted], { from: 'user' });
    return process.exitCode !== 3;
  } finally {
    stdout.write = writeOut;
    stderr.write = writeError;
    process.exitCode = undefined;
    folder.remove();
  }
}

const forgeSeal = (folder: Folder, changes: SealChanges): string =>
  folder.write('forged.json', sealDocument(four.manifest, sealOf(four, changes)));

/** Writes a proof that bank c has signed two proposals in one slot, and returns its path. */
function frameC(folder: Folder): string {
  const { manifest, secrets } = four;
  const signed = (body: string) => {
    const statement = {
      type: 'proposal',
      epoch: 0,
      slot: { view: 0, index: 0 },
      body: bytesOf(body),
    } as const;
    const digest = statementDigest(manifest.consortiumId, statement);
    return { statement, signature: secrets[2]!.sign(digest, suite.identity) };
  };
  const evidence = {
    kind: 'equivocation',
    accused: 2,
    first: signed('one'),
    second: signed('other'),
  } as const;
  writeEvidenceFile(folder.path, manifest, evidence);
  return folder.at(`evidence/${readdirSync(folder.at('evidence'))[0]}`);
}

/** Shows a program a seal of epoch 0 with another root, after b and c have rotated their keys. */
async function showToProgram(): Promise<void> {
  const folder = new Folder();
  try {
    writeHistory(folder, successorOfFour('abcd', 'bc'));
    const forged = sealDocument(four.manifest, sealOf(four, otherRoot));
    const successors = [folder.json('links/1.succession.json')];
    const outcome = await verifySeal(folder.json('manifest.json'), forged, { successors }).catch(
      (error) => error,
    );
    ensure(isConcordatError(outcome, 'KEYS_RETIRED'), 'verification: the library returns a forged root');
  } finally {
    folder.remove();
  }
}

async function expectUnconfirmed(what: string, ...run: Parameters<typeof isConfirmed>): Promise<void> {
  ensure(!(await isConfirmed(...run)), `verification: ${what} is confirmed`);
}

const otherRoot = { root: bytesOf('forged'), executors: [0, 1, 2] };

/** The attacks, by who forges what. */
export const AUDITOR_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'two founders of seven banks and a retired key sign another root': () =>
    expectUnconfirmed('a forged root', successorOfFour('abcdefg', 'c'), (folder) => [
      forgeSeal(folder, otherRoot),
    ]),
  'a thief shows a program another root': showToProgram,
  'three founders of ten banks sign another root': () =>
    expectUnconfirmed('a forged root', successorOfFour('abcdefghij'), (folder) => [
      forgeSeal(folder, otherRoot),
    ]),
  'three founders of ten banks add a certificate to a true seal': () =>
    expectUnconfirmed('a forged output', successorOfFour('abcdefghij'), (folder) => [
      forgeSeal(folder, resolvedBy([0, 1, 2])),
      '--confirmed-by',
      folder.at('results'),
    ]),
  'a thief frames a bank that has rotated its keys': () =>
    expectUnconfirmed('false evidence', successorOfFour('abcd', 'c'), (folder) => [
      '--evidence',
      frameC(folder),
    ]),
  'a thief frames a bank that has left': () =>
    expectUnconfirmed('false evidence', successorOfFour('abde'), (folder) => ['--evidence', frameC(folder)]),
  'one retired key of another bank could have misled the accused one': () =>
    expectUnconfirmed('provoked evidence', successorOfFour('abcd', 'a'), (folder) => [
      '--evidence',
      frameC(folder),
    ]),
  'two founders of seven banks could have misled the accused one': () =>
    expectUnconfirmed('provoked evidence', successorOfFour('abcdefg'), (folder) => [
      '--evidence',
      frameC(folder),
    ]),
};

/** Returns whether the command confirms evidence from the first manifest after a change. */
export const isEvidenceConfirmed = (successor: Consortium): Promise<boolean> =>
  isConfirmed(successor, (folder) => ['--evidence', frameC(folder)]);

/**
 * Runs the attack whose title begins so.
 * @public test/mutation/run-batch.mjs loads it at run time
 */
export const attack = (title: string): Promise<void> => attackTitled(AUDITOR_ATTACKS, title)();
