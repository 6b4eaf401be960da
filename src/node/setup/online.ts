/** Opens and closes the links of a command or a call whose documents go over the network. */

import { join } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { setupSocket } from '../../host/transport/setup-calls.js';
import { existsSync } from '../../system/files.js';
import type { NodeSetup } from '../service/job.js';
import type { Exchange } from './exchange.js';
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
  const ids = manifest.banks.map(({ id }) => id);
  await linkMember(member, secrets, previous?.manifest, partnersOf(manifest, { add: {} }, ids, config.peers));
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
  return result;
}
