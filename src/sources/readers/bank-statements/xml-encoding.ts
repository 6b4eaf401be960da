/** The choice of an XML file's encoding, after appendix F of XML 1.0. */

import { markedEncoding } from '../../../system/unicode.js';
import { type Encoding, encodingNamed, isUtf16 } from '../../encodings/encodings.js';
import { linesBeyondAscii, utf8Evidence } from '../../encodings/utf8-evidence.js';
import type { Diagnostics } from './bank-statement.js';

const DECLARATION = /^\s*<\?xml\s[^>]*?encoding\s*=\s*["']([^"']*)["']/;
/** The number of bytes or characters in which a declaration is sought. */
const DECLARATION_LENGTH = 512;
const UTF_16_BY_START: Readonly<Record<string, Encoding>> = { '3c00': 'utf-16le', '003c': 'utf-16be' };

/** Returns the lower-case encoding name in a document's XML declaration, or undefined if there is none. */
export const declaredLabel = (document: string): string | undefined =>
  DECLARATION.exec(document.slice(0, DECLARATION_LENGTH))?.[1]?.toLowerCase();

/**
 * Returns the encoding of an XML file: that of its byte-order mark, or else the one that it declares, or else
 * UTF-8. A declaration that the other bytes contradict is refused. The dialect overrides the declaration with
 * a notice, because that is the only way to read a file whose declaration is wrong.
 * @throws `BankStatementError`
 */
export function xmlEncoding(bytes: Buffer, ofDialect: Encoding | null, diagnostics: Diagnostics): Encoding {
  // In UTF-16 without a mark, the first `<` shows the byte order.
  const shown = markedEncoding(bytes) ?? UTF_16_BY_START[bytes.toString('hex', 0, 2)];
  if (shown) return shown;
  const label = declaredLabel(bytes.toString('latin1', 0, DECLARATION_LENGTH));
  if (label === undefined) return ofDialect ?? 'utf-8';
  const declared = encodingNamed(label);
  if (ofDialect) {
    if (!declared || familyOf(declared) !== familyOf(ofDialect)) {
      diagnostics.note(1, `the XML declares another encoding, but is read as the dialect's ${ofDialect}`);
    }
    return ofDialect;
  }
  const refuse = (reason: string) =>
    diagnostics.refuse(1, `the XML declares ${reason}: declare the true "encoding" in a dialect`);
  if (!declared) return refuse('an encoding that is not supported');
  if (isUtf16(declared)) refuse(`${declared}, but is not written in it`);
  if (declared === 'utf-8') return declared;

  // A program that converts a file may leave its declaration as it was.
  const { utf8Line, invalidLine } = utf8Evidence(linesBeyondAscii([bytes]), declared);
  if (utf8Line !== null && invalidLine === null) refuse(`${declared}, but looks like utf-8`);
  return declared;
}

/** Returns one name for the encodings that differ only in byte order, or that WHATWG takes for the same. */
function familyOf(encoding: Encoding): string {
  if (isUtf16(encoding)) return 'utf-16';
  try {
    return new TextDecoder(encoding).encoding;
  } catch {
    return encoding;
  }
}
