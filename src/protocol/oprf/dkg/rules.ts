import { equalBytes, joinBytes } from '../../../crypto/encoding/bytes.js';
import { type GuessingTerms, tagThreshold } from './terms.js';

/** As much of a manifest's body as the key of tags depends on. */
export interface KeyHolders {
  /** f. */
  readonly faults: number;
  /** In the order of the manifest. */
  readonly banks: readonly {
    /** The bank's name. */
    readonly id: string;
    /** Its Ed25519 public key, 32 bytes. */
    readonly identity: Uint8Array;
  }[];
}

type Keyed = KeyHolders & { readonly guessing?: GuessingTerms | undefined };

/** The index that a bank had, under this name and this key; −1 for one that joins or has new keys. */
export const formerPlace = (before: KeyHolders, { id, identity }: KeyHolders['banks'][number]): number =>
  before.banks.findIndex((bank) => bank.id === id && equalBytes(bank.identity, identity));

/** Why no key is dealt to these banks, or null. */
export function holdersFault({ banks, faults }: KeyHolders): string | null {
  // It would be dealt a share for each place, and be a newcomer in none.
  const twice = banks.find(({ id }, i) => banks.findIndex((bank) => bank.id === id) < i);
  if (twice) return `${twice.id} is named twice`;
  // The values of the honest banks alone must fix a dealer's polynomial.
  const isBorne = Number.isInteger(faults) && faults >= 0 && banks.length - faults >= tagThreshold(faults);
  return isBorne ? null : `${banks.length} banks share no key against ${faults} lying ones`;
}

/** Why the key of tags cannot be handed from these banks to those, in words; null where it can. */
export function newKeyReason(before: KeyHolders, after: KeyHolders): string | null {
  // Nobody can make it erase its share, and it is no longer counted among the f.
  const gone = before.banks.find(({ id }) => !after.banks.some((bank) => bank.id === id));
  if (gone) return `${gone.id} leaves`;
  // Banks deal before anybody has signed the successor: whoever proposes one could have made up all its newcomers.
  const strangers = after.banks.filter((bank) => formerPlace(before, bank) < 0).length;
  if (strangers + before.faults >= tagThreshold(after.faults))
    return `${strangers} new and ${before.faults} lying banks would have enough of the new shares`;
  if (after.faults >= tagThreshold(before.faults))
    return `${after.faults} lying banks would have enough of the old shares`;
  return null;
}

/** Whether so many holders can share the key anew. Among them are f + 1 honest ones, whose chance makes the new shares new. */
export const areEnoughDealers = (before: KeyHolders, dealers: number): boolean =>
  dealers >= tagThreshold(before.faults);

/** The version of a successor's key: the same wherever it may stay, unless a new one is wanted. */
export const nextKeyVersion = (before: Keyed | undefined, after: KeyHolders, newKey = false): number =>
  before?.guessing ? before.guessing.version + Number(newKey || newKeyReason(before, after) !== null) : 1;

/** Why a key of this version cannot follow, or null. */
export function keyVersionFault(
  before: Keyed | undefined,
  after: KeyHolders,
  version: number,
): string | null {
  const old = before?.guessing?.version ?? 0;
  if (version === old + 1) return null;
  if (!before || version !== old)
    return `the key of tags has version ${version}, where a new one has ${old + 1}`;
  const reason = newKeyReason(before, after);
  return reason && `the key of tags must be a new one: ${reason}`;
}

/** Why one manifest cannot succeed another as far as guessing goes, or null. */
export function keySuccessionFault(before: Keyed, after: Keyed): string | null {
  const [old, next] = [before.guessing, after.guessing];
  if (!next) return old ? 'the profile is private, and the successor would be shared' : null;
  const fault = keyVersionFault(before, after, next.version);
  if (fault || !old) return fault;
  const isKept = equalBytes(old.commitments[0]!, next.commitments[0]!);
  if (isKept !== (next.version === old.version))
    return `the key of tags is ${isKept ? 'the old one under a new' : 'another under the same'} version`;
  const isShuffled = after.banks.some((bank, i) => formerPlace(before, bank) !== i);
  if (isShuffled && equalBytes(joinBytes(old.commitments), joinBytes(next.commitments)))
    return 'banks or their keys change, and the key of tags is not shared anew';
  return null;
}
