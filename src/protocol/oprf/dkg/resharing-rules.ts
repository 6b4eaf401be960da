import { equalBytes, joinBytes } from '../../../crypto/encoding/bytes.js';
import { type OprfTerms, oprfThreshold } from '../terms.js';

/** As much of a manifest's body as the key of tags depends on. */
export interface Shareholders {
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

type Configuration = Shareholders & { readonly oprf?: OprfTerms | undefined };

/** The index that a bank had, under this name and this key; −1 for one that joins or has new keys. */
export const formerIndex = (before: Shareholders, { id, identity }: Shareholders['banks'][number]): number =>
  before.banks.findIndex((bank) => bank.id === id && equalBytes(bank.identity, identity));

/** Why no key is dealt to these banks, or null. */
export function shareholdersFault({ banks, faults }: Shareholders): string | null {
  // It would be dealt a share for each place, and be a newcomer in none.
  const twice = banks.find(({ id }, i) => banks.findIndex((bank) => bank.id === id) < i);
  if (twice) return `${twice.id} is named twice`;
  // The values of the honest banks alone must fix a dealer's polynomial.
  const isTolerable =
    Number.isInteger(faults) && faults >= 0 && banks.length - faults >= oprfThreshold(faults);
  return isTolerable ? null : `${banks.length} banks share no key against ${faults} lying ones`;
}

/** Why the key of tags cannot be handed from these banks to those, in words; null where it can. */
export function newKeyReason(before: Shareholders, after: Shareholders): string | null {
  // Nobody can make it erase its share, and it is no longer counted among the f.
  const gone = before.banks.find(({ id }) => !after.banks.some((bank) => bank.id === id));
  if (gone) return `${gone.id} leaves`;
  // Banks deal before anybody has signed the successor: whoever proposes one could have made up all its newcomers.
  const newcomers = after.banks.filter((bank) => formerIndex(before, bank) < 0).length;
  if (newcomers + before.faults >= oprfThreshold(after.faults))
    return `${newcomers} new and ${before.faults} lying banks would have enough of the new shares`;
  if (after.faults >= oprfThreshold(before.faults))
    return `${after.faults} lying banks would have enough of the old shares`;
  return null;
}

/** Whether so many holders can share the key anew. Among them are f + 1 honest ones, whose chance makes the new shares new. */
export const areEnoughDealers = (before: Shareholders, dealers: number): boolean =>
  dealers >= oprfThreshold(before.faults);

/** The version of a successor's key: the same wherever it may stay, unless a new one is wanted. */
export const nextKeyVersion = (
  before: Configuration | undefined,
  after: Shareholders,
  newKey = false,
): number =>
  before?.oprf ? before.oprf.version + Number(newKey || newKeyReason(before, after) !== null) : 1;

/** Why a key of this version cannot follow, or null. */
export function keyVersionFault(
  before: Configuration | undefined,
  after: Shareholders,
  version: number,
): string | null {
  const old = before?.oprf?.version ?? 0;
  if (version === old + 1) return null;
  if (!before || version !== old)
    return `the key of tags has version ${version}, where a new one has ${old + 1}`;
  const reason = newKeyReason(before, after);
  return reason && `the key of tags must be a new one: ${reason}`;
}

/** Why one manifest cannot succeed another as far as guessing goes, or null. */
export function keyReconfigurationFault(before: Configuration, after: Configuration): string | null {
  const [old, next] = [before.oprf, after.oprf];
  if (!next) return old ? 'the profile is private, and the successor would be shared' : null;
  const fault = keyVersionFault(before, after, next.version);
  if (fault || !old) return fault;
  const isKept = equalBytes(old.commitments[0]!, next.commitments[0]!);
  if (isKept !== (next.version === old.version))
    return `the key of tags is ${isKept ? 'the old one under a new' : 'another under the same'} version`;
  const isShuffled = after.banks.some((bank, i) => formerIndex(before, bank) !== i);
  if (isShuffled && equalBytes(joinBytes(old.commitments), joinBytes(next.commitments)))
    return 'banks or their keys change, and the key of tags is not shared anew';
  return null;
}
