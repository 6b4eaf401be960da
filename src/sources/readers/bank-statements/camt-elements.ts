// Names the elements of a camt entry for the notice about those that are not compared.

import { Checksum } from '../../checksum.js';

/** Matches the path to an entry's element. It leaves `TxDtls` before names that would be taken for the entry's own. */
const ENTRY = /^.*?\/Ntry\/(NtryDtls\/(TxDtls\/(?!Amt(\/|$)|CdtDbtInd|BkTxCd))?)?/;
/** Matches the wrappers that later versions put around a party and around each charge. */
const WRAPPERS = /\/(Pty|Rcrd)(?=\/)/g;
/** Matches the spellings of a bank's code, which change between versions. */
const BIC = /\/(BICFI|BICOrBEI|AnyBIC)$/;
/** Matches a path up to its first element that has no compared part. */
const NAME =
  /^((AmtDtls|BkTxCd|Refs|RltdPties(\/(Dbtr|Cdtr)(Acct)?)?|RmtInf(\/Strd(\/CdtrRefInf)?)?|TxDtls)\/)?[^/]+/;

/** An element or attribute of an entry, described alike in all versions. */
export interface EntryElement {
  /** The name in a notice, such as `RltdPties/UltmtDbtr`, which stands for everything below it too. */
  readonly name: string;
  /** A checksum of the whole path, which tells apart the elements below one name. */
  readonly pathChecksum: number;
}

/** Describes the element at a path from `/Document`. Returns null if it is not part of an entry. */
export function entryElementAt(path: string): EntryElement | null {
  if (!ENTRY.test(path)) return null;
  const plainPath = path.replace(ENTRY, '').replace(WRAPPERS, '').replace(BIC, '/BIC');
  const checksum = new Checksum();
  checksum.addText(plainPath);
  return { name: NAME.exec(plainPath)![0], pathChecksum: checksum.value | 0 };
}
