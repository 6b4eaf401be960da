import type { BankSecrets } from '../../crypto/keys/keys.js';
import { ownIndex } from '../../node/host/own-keys.js';
import type { Suite } from '../../protocol/statements/suite.js';
import { openKeystore } from '../files/bank-files.js';
import { expectGuarded } from '../files/input.js';
import { readPassword } from '../files/secret-input.js';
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
    const password = this.#typed ?? (await readPassword(passwordFile, false));
    if (!passwordFile) this.#typed = password;
    return openKeystore(file, { password, ...(maxKdfCost && { maxKdfCost }) }, this.suite.bls);
  }
}
