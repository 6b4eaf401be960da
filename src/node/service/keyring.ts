import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { expectGuarded } from '../../system/input.js';
import { ownIndex } from '../host/own-keys.js';
import { findPassword, type KeystoreTerminal, unlockKeystore } from '../keys/keystore.js';
import { eraseShare, heldShare, readShare, sharesBeside } from '../oprf/share-file.js';
import { keystoreOf } from './config.js';
import type { NodeConfig } from './config-schema.js';
import type { Era } from './succession.js';

/** The keystores of a node, each opened once. A password that was typed is kept: nobody is there when the keys change. */
export class Keyring {
  readonly #open = new Map<string, BankSecrets>();
  #typed: string | undefined;

  constructor(
    private readonly config: Pick<NodeConfig, 'bank' | 'keys' | 'successors'>,
    private readonly suite: Suite,
    private readonly terminal?: KeystoreTerminal,
  ) {}

  /** @throws `INPUT_UNREADABLE`, `USAGE_INVALID` without a password, `NODE_KEYS_MISMATCH` */
  async of(era: Era): Promise<BankSecrets> {
    const { bank, keys } = this.config;
    const file = keystoreOf(this.config, era);
    const secrets = this.#open.get(file) ?? (await this.#read(file, keys));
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
   * @throws as {@link of}
   */
  async shareOf(era: Era, onMissing?: (reason: string) => void): Promise<Uint8Array | null> {
    const { bank, keys } = this.config;
    const place = [sharesBeside(keys.keystore!), era.manifest, bank, await this.of(era)] as const;
    return era.manifest.oprf && (onMissing ? heldShare(...place, onMissing) : readShare(...place));
  }

  /** Erases the files of shares from before an era that is in force. @throws `OUTPUT_FAILED` */
  eraseSharesBefore(era: Era): void {
    const { bank, keys } = this.config;
    if (keys.keystore) eraseFormerShares(sharesBeside(keys.keystore), bank, era);
  }

  /** Overwrites all keys, or all but those of an era. */
  erase(but?: Era): void {
    for (const [file, secrets] of this.#open) {
      if (but && file === keystoreOf(this.config, but)) continue;
      secrets.erase();
      this.#open.delete(file);
    }
  }

  async #read(file: string, { passwordFile, maxKdfCost }: NodeConfig['keys']): Promise<BankSecrets> {
    expectGuarded(file, 'secret');
    const password = this.#typed ?? (await findPassword(passwordFile, this.terminal));
    if (!passwordFile) this.#typed = password;
    return unlockKeystore(file, { password, maxKdfCost }, this.suite.bls, this.terminal);
  }
}

/** Erases what a bank has of the sharings before an era that is in force, and names the files. @throws `OUTPUT_FAILED` */
export function eraseFormerShares(
  folder: string,
  bank: string,
  { manifest: { oprf: guessing }, previous }: Era,
): string[] {
  const files: string[] = [];
  for (let era = previous; guessing && era?.manifest.oprf; era = era.previous)
    files.push(...eraseShare(folder, era.manifest.oprf, bank, guessing));
  return files;
}
