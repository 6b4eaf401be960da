import { Checksum } from '../../checksum.js';
import type { Notice } from '../../notice.js';

/** The limit on the names that are told apart. Further elements share the name {@link OTHERS}. */
const MAX_NAMES = 100;
const OTHERS = 'others';
/** Digests are added modulo this number, so that their sums stay exact. */
const MODULUS = 2 ** 52;

/** The parts of a booked entry that tell it from others. */
interface Entry {
  readonly booked: bigint;
  readonly amount: bigint;
  readonly bankReference: string;
  readonly ownerReference: string;
  readonly texts: Record<string, string>;
}

/**
 * Collects the elements of a statement's entries that reach no column, so that copies cannot differ in them
 * without a notice. Each name has a digest of its texts, which does not depend on the order of the entries.
 */
export class UnreadElements {
  /** The checksums of the current entry's texts. */
  readonly #checksumByName = new Map<string, Checksum>();
  readonly #digestByName = new Map<string, number>();
  readonly #names = new Set<string>();

  /**
   * Adds a text of the current entry.
   * @param place tells apart the places of an entry that share the name
   */
  add(element: string, text: string, place = 0): void {
    if (this.#names.size < MAX_NAMES) this.#names.add(element);
    const name = this.#names.has(element) ? element : OTHERS;
    let checksum = this.#checksumByName.get(name);
    if (!checksum) {
      checksum = new Checksum();
      this.#checksumByName.set(name, checksum);
    }
    checksum.addNumber(place);
    checksum.addText(text);
  }

  /** Binds the texts that were added to their entry, so that two entries cannot swap them unnoticed. */
  endEntry(entry: Entry): void {
    if (this.#checksumByName.size === 0) return;
    const identity = identityOf(entry);
    for (const [name, checksum] of this.#checksumByName) {
      checksum.addChecksum(identity);
      this.#digestByName.set(name, ((this.#digestByName.get(name) ?? 0) + checksum.value) % MODULUS);
    }
    this.#checksumByName.clear();
  }

  /** Forgets the texts of an entry that is left out. */
  dropEntry(): void {
    this.#checksumByName.clear();
  }

  /** One notice that names the elements, or none if there are no such elements. */
  get notices(): Notice[] {
    const names = [...this.#digestByName.keys()].sort();
    return names.length === 0 ? [] : [{ kind: 'unread-elements', names, digests: this.#digestByName }];
  }
}

/**
 * Returns a checksum that tells an entry from others. Its texts count only if it has no reference of the
 * bank. The owner's reference is not enough, because payers choose it, and many may write the same.
 */
function identityOf({ booked, amount, bankReference, ownerReference, texts }: Entry): Checksum {
  const identity = new Checksum();
  identity.addNumber(Number(booked));
  identity.addNumber(Number(BigInt.asIntN(32, amount)));
  identity.addText(ownerReference);
  for (const label of bankReference ? [bankReference] : Object.values(texts)) identity.addText(label);
  return identity;
}
