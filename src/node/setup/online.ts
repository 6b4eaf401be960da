/** Opens and closes the links of a command or a call whose documents go over the network. */

import { join } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { unlessRefused } from '../../errors/error.js';
import { setupSocket } from '../../host/transport/setup-calls.js';
import { existsSync } from '../../system/files.js';
import { readJson } from '../../system/input.js';
import { epochNotes, keptSeals } from '../results/index.js';
import type { NodeSetup } from '../service/job.js';
import { type ConsortiumConfiguration, nextConfiguration } from '../service/reconfiguration.js';
import { type Exchange, offerManifest } from './exchange.js';
import { admissionFile } from './invitation.js';
import { fingerprintIn, type ManifestChange } from './membership.js';
import type { Partner } from './setup-links.js';
import { wordingOf } from './wording.js';

type Reporter = Pick<Exchange, 'courier' | 'onStatus'>;
type Member = Reporter & Pick<NodeSetup, 'config' | 'consortium' | 'suite'>;

/** Returns the banks of a successor. A bank that gets new keys is known only by those. */
export function partnersOf(
  inForce: Manifest,
  { add, rotate }: Pick<ManifestChange, 'add' | 'rotate'>,
  ids: readonly string[],
  addresses: Readonly<Record<string, string>>,
): Partner[] {
  return ids.map((bank) => ({
    bank,
    fingerprint: bank === rotate?.bank ? rotate.fingerprint : (fingerprintIn(inForce, bank) ?? add[bank]!),
    address: addresses[bank],
  }));
}

/**
 * Lets a member call its partners, and take their calls through its node, if it has links.
 * @param replaced the manifest that the banks replace, unless they create their first
 */
export async function linkMember(
  { config, suite, courier, onStatus }: Member,
  secrets: BankSecrets,
  replaced: Manifest | undefined,
  partners: readonly Partner[],
): Promise<void> {
  const links = courier?.links;
  if (!links) return;
  links.identify(config.bank, secrets, suite.bls, replaced?.consortiumId);
  links.meet(partners);
  const socket = setupSocket(config.directory);
  if (socket) await links.listenBehindNode(socket);
  else onStatus(`${config.directory} is too long a path for a socket, so this bank can only dial out`);
}

/**
 * Returns the other banks that may still wait for the last files of the manifest in force. One that has taken
 * part in any epoch under it has finished.
 * @param change the change that led to that manifest, or null for the first. Only its new banks and keys count,
 * because the node of any other bank follows by itself.
 */
export function possiblyWaiting(
  { config, consortium: { manifest, chain } }: Pick<Member, 'config' | 'consortium'>,
  change: Pick<ManifestChange, 'add' | 'rotate'> | null,
): string[] {
  const epochs = keptSeals.epochs(config.results).filter((epoch) => epoch >= chain.epoch);
  const wasAbsent = (id: string, epoch: number): boolean => {
    const notCompared = epochNotes.firstDetails(config.results, epoch)?.notCompared;
    return notCompared?.some(({ bank, cause }) => bank === id && cause === 'left-out') ?? true;
  };
  const hasNewKeys = (id: string): boolean =>
    !change || Object.hasOwn(change.add, id) || id === change.rotate?.bank;
  const others = manifest.banks.map(({ id }) => id).filter((id) => id !== config.bank);
  return others.filter(hasNewKeys).filter((id) => epochs.every((epoch) => wasAbsent(id, epoch)));
}

/**
 * Offers a member's signatures on the manifest in force again, for a bank that was down when the others left.
 * That bank has all earlier documents, because it has signed too.
 * @param exchange the folder with the files of that setup or change
 */
export async function offerSignatures(member: Member, secrets: BankSecrets, exchange: string): Promise<void> {
  const { config, consortium, courier } = member;
  const { manifest, previous } = consortium;
  for (const kind of ['signature', 'partitions']) {
    const file = join(exchange, `${config.bank}.${kind}.json`);
    if (existsSync(file)) await courier?.send(file);
  }
  await offerManifest(manifest, { exchange, courier });

  const ids = manifest.banks.map(({ id }) => id);
  await linkMember(member, secrets, previous?.manifest, partnersOf(manifest, { add: {} }, ids, config.peers));
}

/**
 * Returns the manifest of a valid admission in the folder of a change, or null. It has all signatures, so it
 * also helps a bank that was down in the last round.
 */
export function admittedManifest(
  inForce: ConsortiumConfiguration,
  exchange: string,
  suite: Suite,
): Manifest | null {
  const file = admissionFile(exchange);
  return unlessRefused(() => nextConfiguration(inForce, readJson(file), file, suite).manifest);
}

/** Waits for a setup or a change, and then closes its links, if it has any. */
export async function closingLinks<T>({ courier, onStatus }: Reporter, setup: Promise<T>): Promise<T> {
  const links = courier?.links;
  if (!links) return setup;
  const result = await setup.catch(async (error) => {
    // The other banks need this bank's last document to find the same fault.
    await links.close(courier.signal);
    throw error;
  });

  links.finish();
  const waiting = await links.close(courier.signal);
  if (waiting.length > 0) {
    onStatus(`${listedNames(waiting)} may still lack files. If so, ${wordingOf({ courier }).sendAgain}`);
  }
  if (links.unreached.length > 0) {
    const fact = `this bank has finished, but did not reach ${listedNames(links.unreached)}`;
    onStatus(`${fact}. If files are still missing there, repeat this step while that bank waits`);
  }
  return result;
}
