import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { expectPermissions } from '../../system/input.js';
import { ownIndex } from '../host/own-keys.js';
import { findPassword, type KeystoreTerminal, unlockKeystore } from '../keys/keystore.js';
import { eraseShare, readShare, readShareIfPresent, sharesBeside } from '../oprf/share-file.js';
import { keystoreFile } from './config.js';
import type { NodeConfig } from './config-schema.js';
import type { ConsortiumConfiguration } from './reconfiguration.js';

/** The keystores of a node, each opened once. A password that was typed is kept: nobody is there when the keys change. */
export class Keyring {
  readonly #open = new Map<string, BankSecrets>();
  #password: string | undefined;

  constructor(
    private readonly config: Pick<NodeConfig, 'bank' | 'keys' | 'successors'>,
    private readonly suite: Suite,
    private readonly terminal?: KeystoreTerminal,
  ) {}

  /** @throws `INPUT_UNREADABLE`, `USAGE_INVALID` without a password, `NODE_KEYS_MISMATCH` */
  async secretsOf(era: ConsortiumConfiguration): Promise<BankSecrets> {
    const { bank, keys } = this.config;
    const file = keystoreFile(this.config, era);
    const secrets = this.#open.get(file) ?? (await this.#unlock(file, keys));
    try {
      ownIndex(era.manifest, bank, secrets, this.suite);
    } catch (error) {
      if (!this.#open.has(file)) secrets.erase();
      throw error;
    }
    this.#open.set(file, secrets);
    return secrets;
  }

  /**
   * The bank's share of the key of tags, for the caller to overwrite; null under the shared profile.
   * @param onMissing hears that there is none; without it that is an error
   * @throws as {@link secretsOf}
   */
  async shareOf(
    era: ConsortiumConfiguration,
    onMissing?: (reason: string) => void,
  ): Promise<Uint8Array | null> {
    const { bank, keys } = this.config;
    const place = [sharesBeside(keys.keystore!), era.manifest, bank, await this.secretsOf(era)] as const;
    return era.manifest.oprf && (onMissing ? readShareIfPresent(...place, onMissing) : readShare(...place));
  }

  /** Erases the files of shares from before an era that is in force. @throws `OUTPUT_FAILED` */
  eraseSharesBefore(era: ConsortiumConfiguration): void {
    const { bank, keys } = this.config;
    if (keys.keystore) eraseFormerShares(sharesBeside(keys.keystore), bank, era);
  }

  /** Overwrites all keys, or all but those of an era. */
  erase(but?: ConsortiumConfiguration): void {
    for (const [file, secrets] of this.#open) {
      if (but && file === keystoreFile(this.config, but)) continue;
      secrets.erase();
      this.#open.delete(file);
    }
  }

  async #unlock(file: string, { passwordFile, maxKdfCost }: NodeConfig['keys']): Promise<BankSecrets> {
    expectPermissions(file, 'secret');
    const password = this.#password ?? (await findPassword(passwordFile, this.terminal));
    if (!passwordFile) this.#password = password;
    return unlockKeystore(file, { password, maxKdfCost }, this.suite.bls, this.terminal);
  }
}

/** Erases what a bank has of the sharings before an era that is in force, and names the files. @throws `OUTPUT_FAILED` */
export function eraseFormerShares(
  folder: string,
  bank: string,
  { manifest: { oprf: guessing }, previous }: ConsortiumConfiguration,
): string[] {
  const files: string[] = [];
  for (let era = previous; guessing && era?.manifest.oprf; era = era.previous)
    files.push(...eraseShare(folder, era.manifest.oprf, bank, guessing));
  return files;
}
