/** Decodes an `ST_Xstring`, in which `_x000D_`, for example, is a carriage return. */
export const unescaped = (text: string): string =>
  text.includes('_x')
    ? text.replace(/_x([0-9A-Fa-f]{4})_/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
    : text;

/**
 * Collects the text of a shared or inline string (ECMA-376 part 1, 18.4) from its XML elements. Runs are
 * joined. Phonetic runs (`rPh`) only say how the text is pronounced, and are left out with all they contain.
 */
export class RichText {
  #text = '';
  #phoneticDepth = 0;

  open(name: string): void {
    if (name === 'rPh') this.#phoneticDepth++;
  }

  close(name: string, text: string): void {
    if (name === 'rPh') this.#phoneticDepth--;
    else if (name === 't' && this.#phoneticDepth === 0) this.#text += unescaped(text);
  }

  /** Returns the text that was collected, and starts a new one. */
  take(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }
}
