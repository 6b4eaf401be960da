import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { OverrideSet } from '../../protocol/config/register.js';
import { overrideSetIn } from '../../protocol/proposal/overrides.js';
import type { OverrideSetStore } from '../ledger/override-sets.js';
import type { SealedOutput } from '../storage/store.js';
import { errorFields, type NodeLog } from './logger.js';

/** Gives a bank its registers of overrides, keeps those that are sealed, and says when one was passed over. */
export class OverrideProvider {
  #offered: OverrideSet[] = [];

  constructor(
    private readonly store: OverrideSetStore,
    private readonly log: NodeLog,
  ) {}

  /** For the epoch that begins. */
  offers(): OverrideSet[] {
    this.#offered = this.store.offered((error) =>
      this.log.alert('error', 'overrides unreadable', { code: errorFields(error).code }),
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
        this.log.alert('warn', 'overrides passed over', { epoch, edition: edition.number });
    try {
      const register = draft && overrideSetIn(draft);
      if (register) this.store.offer(register);
    } catch (error) {
      this.log.alert('error', 'overrides not kept', { epoch, code: errorFields(error).code });
    }
  }
}
