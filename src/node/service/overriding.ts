import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { OverrideSet } from '../../protocol/config/register.js';
import { overrideSetIn } from '../../protocol/proposal/overrides.js';
import type { Registers } from '../ledger/registers.js';
import type { SealedOutput } from '../storage/store.js';
import { factsOf, type Log } from './logger.js';

/** Gives a bank its registers of overrides, keeps those that are sealed, and says when one was passed over. */
export class Overriding {
  #offered: OverrideSet[] = [];

  constructor(
    private readonly registers: Registers,
    private readonly log: Log,
  ) {}

  /** For the epoch that begins. */
  offers(): OverrideSet[] {
    this.#offered = this.registers.offered((error) =>
      this.log.trouble('error', 'overrides unreadable', { code: factsOf(error).code }),
    );
    return this.#offered;
  }

  /** What cannot be kept is told of: the bank has it in memory, and the others have it too. */
  onSealed({ epoch, seal, draft }: SealedOutput): void {
    const sealed = seal.header.overrides;
    for (const { version: edition } of this.#offered.splice(0).slice(-1))
      if (
        !sealed ||
        (edition.number >= sealed.number &&
          epoch <= edition.until &&
          !equalBytes(edition.contents, sealed.contents))
      )
        this.log.trouble('warn', 'overrides passed over', { epoch, edition: edition.number });
    try {
      const register = draft && overrideSetIn(draft);
      if (register) this.registers.offer(register);
    } catch (error) {
      this.log.trouble('error', 'overrides not kept', { epoch, code: factsOf(error).code });
    }
  }
}
