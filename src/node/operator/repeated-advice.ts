/**
 * Keeps the operator page from repeating advice. A message gives a fact and then what to do, in separate
 * sentences. Several sections need the fact, but the advice stands once, at the top of the page.
 */

/** Matches the end of a sentence. A full stop in a quoted name, such as “Acct. No”, is none. */
const SENTENCE_END = /\. (?![^“”]*”)/;

/**
 * Returns a message without those of its later sentences that the top of the page has.
 * @param top the messages at the top of the page
 * @param pointer the sentence that takes the place of the first one that is left out, without its full stop
 */
export function withoutRepeatedAdvice(message: string, top: readonly string[], pointer?: string): string {
  const [fact, ...rest] = message.replace(/\.$/, '').split(SENTENCE_END);
  const isRepeated = (sentence: string): boolean => top.some((text) => text.includes(sentence));
  const firstRepeated = rest.findIndex(isRepeated);
  const kept = rest.flatMap((sentence, i) => {
    if (!isRepeated(sentence)) return [sentence];
    return pointer && i === firstRepeated ? [pointer] : [];
  });
  return [fact, ...kept].join('. ') + (message.endsWith('.') ? '.' : '');
}
