import { expect, it } from 'vitest';
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { leafHash, MerkleTree, root, verifyInclusion } from '../../../src/crypto/merkle/merkle.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { describeWithVectors, readVectors } from '../../vectors/published.js';

interface Probe {
  readonly name: string;
  readonly leafIdx: number;
  readonly treeSize: number;
  readonly root: string;
  readonly leafHash: string;
  readonly proof: readonly string[] | null;
  readonly wantErr: boolean;
}
const load = (name: string) => JSON.parse(readVectors(`merkle-rfc6962/${name}.json`));
const base64 = (text: string | null): Uint8Array =>
  Uint8Array.from(atob(text ?? ''), (char) => char.charCodeAt(0));

describeWithVectors('RFC 6962', () => {
  const roots = load('rfc6962-roots.derived') as { leafInputs: string[]; rootHashesFromSize0: string[] };
  const probes = ['inclusion-probes', 'more-probes']
    .flatMap((name): Probe[] => load(name).probes)
    .filter(({ name }) => name.startsWith('inclusion/'));
  const leaves = roots.leafInputs.map((hex) => leafHash(fromHex(hex)));

  it('gives the published roots of the trees of 0 to 8 leaves', () => {
    expect(roots.rootHashesFromSize0).toHaveLength(9);
    roots.rootHashesFromSize0.forEach((expected, size) => {
      expect(toHex(root(leaves.slice(0, size)))).toBe(expected);
      expect(toHex(new MerkleTree(leaves.slice(0, size)).root)).toBe(expected);
    });
  });

  it('has 98 inclusion probes, 92 of them to be refused', () => {
    expect(probes).toHaveLength(98);
    expect(probes.filter(({ wantErr }) => wantErr)).toHaveLength(92);
  });

  it.each(probes.map((probe) => [probe.wantErr ? 'refuses' : 'accepts', probe.name, probe] as const))(
    '%s %s',
    (_verdict, _name, probe) => {
      const verify = () =>
        verifyInclusion({
          index: probe.leafIdx,
          size: probe.treeSize,
          leaf: base64(probe.leafHash),
          proof: (probe.proof ?? []).map(base64),
          root: base64(probe.root),
        });
      if (!probe.wantErr) return expect(verify()).toBeUndefined();
      try {
        verify();
      } catch (error) {
        return expect(isConcordatError(error) && error.code).toMatch(/^MERKLE_/);
      }
      return expect.unreachable('the probe was accepted');
    },
  );
});
