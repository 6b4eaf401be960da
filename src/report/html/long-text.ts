import { differingParts } from '../text/excerpts.js';
import { type Html, html } from './html.js';

/** The most characters of a text that are shown without a click. */
const MAX_TEXT = 200;

/**
 * Renders texts that a reader compares. If one is long, each shows the places where they differ, and unfolds
 * to its whole.
 * @param texts texts whose invisible characters are already spelt out
 * @param wrap adds markup around a text or its excerpt
 */
export function foldedTexts(texts: readonly string[], wrap = (text: string): Html => html`${text}`): Html[] {
  return differingParts(texts, MAX_TEXT).map((part, i) => {
    const whole = texts[i]!;
    if (part === whole) return wrap(whole);
    return html`<details class="whole"><summary><span>${wrap(part)}</span></summary>${wrap(whole)}</details>`;
  });
}

/** Renders one text, which unfolds if it is long. See {@link foldedTexts}. */
export const foldedText = (text: string, wrap?: (text: string) => Html): Html =>
  foldedTexts([text], wrap)[0]!;

/** Wraps a key in the markup for code. */
export const asCode = (text: string): Html => html`<code>${text}</code>`;
