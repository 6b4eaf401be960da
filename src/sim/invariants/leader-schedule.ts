import { compareBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { ell2 } from '../../crypto/vrf/vrf.js';
import { getOrInsert } from '../../data/maps.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import { GuaranteeChecker } from './facts.js';

/**
 * Checks that each epoch's order of leaders follows from the previous seal. The order is drawn from the VRF
 * output of the leader whose draft was agreed, and the leaders of the failed views before it come last. This
 * rule is implemented here independently of the protocol's chain.
 */
export class ScheduleChecker extends GuaranteeChecker {
  /** The expected order of each epoch, derived from the first honest seal of the previous epoch. */
  readonly #expected = new Map<number, string>();

  /** Checks a seal that an honest bank has made or received. */
  onSealed(bank: number, { header }: Seal): void {
    const name = this.facts.ids[bank];
    const { epoch, schedule } = header;
    const expected = this.#expected.get(epoch);
    if (expected && expected !== schedule.join()) {
      this.alarm('schedule', `${name} sealed epoch ${epoch} led in the order ${schedule}, not ${expected}`);
    }
    const next = this.#orderAfter(header).join();
    const known = getOrInsert(this.#expected, epoch + 1, () => next);
    if (known !== next) {
      this.alarm(
        'schedule',
        `${name} continues from epoch ${epoch} with the order ${next}, others with ${known}`,
      );
    }
  }

  #orderAfter({ epoch, schedule, slot, vrfProof }: Seal['header']): number[] {
    const seed = hash('epoch-seed', uint64(epoch + 1), ell2.proofToHash(vrfProof));
    const place = this.facts.ids.map((_, bank) => hash('ticket', seed, uint64(bank)));
    const failed = this.facts.ids.map((_, bank) => schedule.indexOf(bank) < slot.view);
    return [...this.facts.ids.keys()].sort(
      (a, b) => Number(failed[a]) - Number(failed[b]) || compareBytes(place[a]!, place[b]!),
    );
  }
}
