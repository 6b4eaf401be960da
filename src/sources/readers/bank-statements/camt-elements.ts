// Names the elements of a camt entry for the notice about those that are not compared.

import { Checksum } from '../../checksum.js';

/**
 * Matches the path to an entry's element. It leaves `TxDtls` before names that would be taken for the entry's
 * own.
 */
const ENTRY = /^.*?\/Ntry\/(NtryDtls\/(TxDtls\/(?!Amt(\/|$)|CdtDbtInd|BkTxCd))?)?/;
/** Matches the wrappers that later versions put around a party and around each charge. */
const WRAPPERS = /\/(Pty|Rcrd)(?=\/)/g;
/** Matches the spellings of a bank's code, which change between versions. */
const BIC = /\/(BICFI|BICOrBEI|AnyBIC)$/;
/** Matches a path up to its first element that has no compared part. */
const NAME =
  /^((AmtDtls|BkTxCd|Refs|RltdPties(\/(Dbtr|Cdtr)(Acct)?)?|RmtInf(\/Strd(\/CdtrRefInf)?)?|TxDtls)\/)?[^/]+/;
/** Matches the path of an amount or a rate, such as `Chrgs/TtlChrgsAndTaxAmt` or `CcyXchg/XchgRate`. */
const NUMBER_PATH = /(Amt|Rate)$/;
/** Matches a number with no more digits than the standard allows on either side of the point. */
const NUMBER = /^\+?(\d{0,18})(?:\.(\d{0,18}))?$/;

/** An element or attribute of an entry, described alike in all versions. */
export interface EntryElement {
  /** The name in a notice, such as `RltdPties/UltmtDbtr`, which stands for everything below it too. */
  readonly name: string;
  /** A checksum of the whole path, which tells apart the elements below one name. */
  readonly pathChecksum: number;
  /** Whether its text is a number. In other texts, such as references, zeros count. */
  readonly isNumber: boolean;
}

/** Describes the element at a path from `/Document`. Returns null if it is not part of an entry. */
export function entryElementAt(path: string): EntryElement | null {
  if (!ENTRY.test(path)) return null;
  const plainPath = path.replace(ENTRY, '').replace(WRAPPERS, '').replace(BIC, '/BIC');
  const checksum = new Checksum();
  checksum.addText(plainPath);
  return {
    name: NAME.exec(plainPath)![0],
    pathChecksum: checksum.value | 0,
    isNumber: NUMBER_PATH.test(plainPath),
  };
}

/**
 * Returns the form in which an element's text is compared, so that the amounts `100` and `100.00` are equal.
 */
export function comparedText({ isNumber }: Pick<EntryElement, 'isNumber'>, text: string): string {
  const number = isNumber ? NUMBER.exec(text) : null;
  if (!number) return text;
  const [, whole = '', fraction = ''] = number;
  return `${whole.replace(/^0+/, '')}.${fraction.replace(/0+$/, '')}`;
}
