import { describe, expect, it } from 'vitest';
import { concatBytes, fromHex, toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import * as merkle from '../../../src/crypto/public/merkle.js';
import { codeOf } from '../../code-of.js';
import { describeWithVectors, readVectors } from '../../vectors/published.js';

const items = ['a', 'b', 'c', 'd', ''].map(utf8);
const tree = merkle.buildTree(items);
const { head } = tree;

describeWithVectors('merkle.buildTree', () => {
  it('gives the published roots of RFC 6962', () => {
    const vectors: { leafInputs: string[]; rootHashesFromSize0: string[] } = JSON.parse(
      readVectors('merkle-rfc6962/rfc6962-roots.derived.json'),
    );
    const data = vectors.leafInputs.map((hex) => fromHex(hex));
    for (const [size, root] of vectors.rootHashesFromSize0.entries())
      expect(toHex(merkle.buildTree(data.slice(0, size)).head.root)).toBe(root);
  });
});

describe('merkle', () => {
  it('proves each item at its own index only', () => {
    for (const [index, item] of items.entries())
      for (const claimed of [-1, 0, 1, 2, 3, 4, 5, 0.5])
        expect(merkle.verify(head, claimed, item, tree.prove(index))).toBe(claimed === index);
  });

  it('does not let an inner node pass as an item, even under a forged size', () => {
    const children = concatBytes(tree.prove(1)[0]!, tree.prove(0)[0]!);
    const node = tree.prove(2)[1]!;
    for (const item of [children, concatBytes(Uint8Array.of(1), children), node])
      expect(merkle.verify({ ...head, size: 3 }, 0, item, tree.prove(0).slice(1))).toBe(false);
  });

  it('refuses another item, and a proof of another length', () => {
    const proof = tree.prove(0);
    expect(merkle.verify(head, 0, utf8('z'), proof)).toBe(false);
    for (const wrong of [[], proof.slice(1), [...proof, head.root], null as never])
      expect(merkle.verify(head, 0, items[0]!, wrong)).toBe(false);
  });

  it('throws for text as an item, and for a bare root or a tree in place of a head', () => {
    expect(codeOf(() => merkle.buildTree(['a'] as never))).toBe('BYTES_NOT_BYTES');
    for (const wrong of [head.root, tree] as never[])
      expect(() => merkle.verify(wrong, 0, items[0]!, tree.prove(0))).toThrow('"head.root"');
  });
});
