/**
 * Makes untrusted text safe to show on one line.
 *
 * Tabs and line breaks become spaces. C0 and C1 controls, which could drive a terminal, become U+FFFD.
 * Invisible characters are written as `<U+200B>`: unusual spaces and format characters, including the
 * direction marks that can disguise a text.
 */
export function printable(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|(?! )\p{Zs}/gu, (character) => {
    if (/[\t\r\n\u2028\u2029]/.test(character)) return ' ';
    if (/\p{Cc}/u.test(character)) return '\ufffd';
    return codePointLabel(character);
  });
}

/** Names a character by its code point, as in `<U+200B>`. */
export const codePointLabel = (character: string): string =>
  `<U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}>`;

/**
 * Cuts a text to at most `most` code points. A text that was cut ends in `…`. The running time depends only
 * on `most`, however long the text is.
 */
export function clipped(text: string, most: number): string {
  const points = [...text.slice(0, 2 * (most + 1))];
  return points.length > most ? `${points.slice(0, most - 1).join('')}…` : text;
}
