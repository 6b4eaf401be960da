// Quotes the words of the commands that messages and reports propose. It also runs in a browser.

/** The invisible characters that `printable` would replace when the command line is shown. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|(?! )\p{Zs}/gu;

/**
 * Quotes one word for the shells of this system, if necessary. Every path, name or other text of a user that
 * a message puts into a proposed command goes through this function.
 */
export const shellQuoted = (word: string): string =>
  globalThis.process?.platform === 'win32' ? windowsQuoted(word) : posixQuoted(word);

/**
 * Quotes one word for both cmd.exe, which knows only double quotes, and PowerShell. No form suits both if the
 * word has a quotation mark, a backtick, a variable such as `$x` or an invisible character. Those are escaped
 * for PowerShell.
 */
function windowsQuoted(word: string): string {
  // PowerShell reads a bare comma as a list, and Git's bash would drop a bare backslash.
  if (/^[\w%+=:./-]+$/.test(word)) return word;
  const escaped = word
    .replace(/["“”„`]|\$(?=[\p{L}\p{N}_{(?^$:])/gu, '`$&')
    .replace(INVISIBLE, (character) => `$([char]::ConvertFromUtf32(${character.codePointAt(0)}))`)
    // A program reads a single backslash before the closing quote as an escape.
    .replace(/\\+$/, '$&$&');
  return `"${escaped}"`;
}

/** Returns the escapes of a character's bytes in UTF-8. They are octal, because those have a fixed length. */
const byteEscapes = (character: string): string =>
  Array.from(new TextEncoder().encode(character), (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join(
    '',
  );

/**
 * Quotes one word for a POSIX shell, if necessary. Invisible characters are escaped inside `$'…'`, which
 * bash, zsh and ksh read, so that the word can be shown and pasted. They are written as bytes, because a
 * shell decodes `\u` only in a locale that has the character.
 */
function posixQuoted(word: string): string {
  if (word.search(INVISIBLE) >= 0) {
    const escaped = word.replace(/[\\']/g, '\\$&').replace(INVISIBLE, byteEscapes);
    return `$'${escaped}'`;
  }
  // zsh expands a bare word that begins with an equals sign.
  return /^(?!=)[A-Za-z0-9_@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
