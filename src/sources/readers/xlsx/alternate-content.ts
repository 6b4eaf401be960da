import type { Visitor } from './visitor.js';

/** The elements whose loss would drop a value, or shift the indexes of the styles or strings after them. */
const CONTENT = new Set(['sheet', 'numFmt', 'xf', 'si', 'r', 't', 'row', 'c', 'v', 'is']);

/**
 * Applies markup compatibility (ECMA-376 part 3) for a reader that knows no extension. The visitor gets the
 * children of each `mc:Fallback` in the place of its `mc:AlternateContent`, and nothing of any `mc:Choice`.
 */
export function withFallbacks(part: string, visitor: Visitor): Visitor {
  /** The parents of the open blocks of alternate content. */
  const hosts: (string | undefined)[] = [];
  const hostOf = (parent: string | undefined) => (parent === 'Fallback' ? hosts.at(-1) : parent);
  let choiceDepth = 0;
  let needsFallback = false;
  return {
    open(name, attributes, parent) {
      if (choiceDepth > 0 || name === 'Choice') {
        needsFallback ||= choiceDepth === 1 && CONTENT.has(name);
        choiceDepth++;
      } else if (name === 'AlternateContent') hosts.push(hostOf(parent));
      else if (name !== 'Fallback') {
        needsFallback = false;
        visitor.open?.(name, attributes, hostOf(parent));
      }
    },
    close(name, text, parent) {
      if (choiceDepth > 0) choiceDepth--;
      else if (name === 'AlternateContent') {
        if (needsFallback) throw new Error(`${part} has alternate content without a fallback: export CSV`);
        hosts.pop();
      } else if (name !== 'Fallback') visitor.close?.(name, text, hostOf(parent));
    },
  };
}
