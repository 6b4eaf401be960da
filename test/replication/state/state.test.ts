import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { headerRoot, type StoredHeader } from '../../../src/replication/state/layout.js';
import {
  HEADER_POSITION,
  readSnapshotParts,
  SnapshotInstaller,
} from '../../../src/replication/state/snapshot.js';
import { MemoryStore } from '../../../src/replication/state/store.js';
import { StateTree, type TreeRoot } from '../../../src/replication/state/tree.js';
import { codeOf } from '../../code-of.js';

type Write = readonly [key: number, value: number | null];
const writes = fc.array(
  fc.tuple(fc.integer({ min: 0, max: 60 }), fc.option(fc.integer({ min: 0, max: 3 }))),
  { maxLength: 120 },
);
const bytesOf = (value: number | null): Uint8Array | null => (value === null ? null : Uint8Array.of(value));

/** A store with the state after these writes, each an entry of its own. */
class Replica {
  readonly store = new MemoryStore();
  readonly replaced: string[] = [];
  tree = new StateTree(this.store, null);
  index = 0;
  root: TreeRoot = this.#write();

  write(...all: readonly Write[]): this {
    for (const [key, value] of all) {
      this.tree.set(`key ${key}`, bytesOf(value));
      this.root = this.#write();
    }
    return this;
  }

  #write(): TreeRoot {
    const changes = new Map<string, Uint8Array | null>();
    const { root, replaced } = this.tree.write(++this.index, changes);
    this.store.transact(changes);
    this.replaced.push(...replaced);
    return root;
  }

  get stored(): StoredHeader {
    const { digest, index: top } = this.root;
    const header = {
      index: this.index,
      operations: 0,
      sinceCheckpoint: 0,
      state: digest,
      audit: new Uint8Array(32),
    };
    return { header, rootIndex: top };
  }

  get nodes(): readonly string[] {
    return this.store.names('node/', 'node/~', 1e6);
  }
}

describe('the tree over the state', () => {
  it('holds what a map holds, also when it is read from its store again', () => {
    fc.assert(
      fc.property(writes, (all) => {
        const replica = new Replica().write(...all);
        const map = new Map(all);
        const again = new StateTree(replica.store, replica.root);
        for (let key = 0; key <= 60; key++) {
          const expected = bytesOf(map.get(key) ?? null);
          expect(replica.tree.get(`key ${key}`)).toEqual(expected);
          expect(again.get(`key ${key}`)).toEqual(expected);
        }
      }),
      { numRuns: 40 },
    );
  });

  it('has a digest that depends on the state alone, and differs where states do', () => {
    fc.assert(
      fc.property(writes, fc.integer({ min: 0, max: 60 }), (all, key) => {
        const { root, tree } = new Replica().write(...all);
        const last = [...new Map(all)].sort(([a], [b]) => b - a);
        const direct = new Replica().write(...last);
        expect(toHex(direct.root.digest)).toBe(toHex(root.digest));
        direct.write([key, 9]);
        expect(toHex(direct.root.digest)).not.toBe(toHex(root.digest));
        direct.write([key, tree.get(`key ${key}`)?.[0] ?? null]);
        expect(toHex(direct.root.digest)).toBe(toHex(root.digest));
      }),
      { numRuns: 40 },
    );
  });

  it('names exactly the nodes that later states do not need', () => {
    fc.assert(
      fc.property(writes, (all) => {
        const replica = new Replica().write(...all);
        const needed: string[] = [];
        const tree = new StateTree(replica.store, replica.root);
        tree.collectNames(tree.top, '', needed);
        expect(new Set(replica.replaced).size).toBe(replica.replaced.length);
        const kept = replica.nodes.filter((name) => !replica.replaced.includes(name));
        expect([...kept].sort()).toEqual(needed.sort());
      }),
      { numRuns: 40 },
    );
  });

  it('refuses a node that its store has lost or altered', () => {
    const replica = new Replica().write(...Array.from({ length: 60 }, (_, i) => [i, 1] as const));
    const name = replica.nodes.at(-1)!;
    const altered = replica.store.get(name)!.with(20, 77);
    for (const value of [null, altered, utf8('nothing')]) {
      replica.store.transact(new Map([[name, value]]));
      const tree = new StateTree(replica.store, replica.root);
      expect(codeOf(() => tree.collectNames(tree.top, '', []))).toBe('STORE_CORRUPT');
    }
  });
});

describe('taking over a state', () => {
  /** Moves the state of `from` to `to`, altering parts on their way. */
  const install = (
    from: Replica,
    to: Replica,
    alter = (part: Uint8Array, _place: string): Uint8Array => part,
  ): { readonly root: TreeRoot; readonly parts: number; readonly bad: string | null } => {
    const index = to.index + 1000;
    const header = { ...from.stored.header, index };
    const stored = { ...from.stored, header };
    const checkpoint = { index, root: headerRoot(header), proof: new Uint8Array(0) };
    const installation = new SnapshotInstaller(to.store, to.tree, checkpoint);
    // A position that only a Byzantine peer would spell this way does not exist.
    for (const place of 'ABCDEFg/') expect(readSnapshotParts(from.store, stored, [place])).toEqual([]);
    let parts = 0;
    while (installation.positions.length > 0) {
      const { positions } = installation;
      const given = readSnapshotParts(from.store, stored, positions).map((part, i) =>
        alter(part, positions[i]!),
      );
      parts += given.length;
      const bad = installation.install(given);
      if (bad !== null) return { root: to.root, parts, bad };
    }
    installation.finish();
    const name = to.store.names('checkpoint/', 'checkpoint/~', 2)[0]!;
    expect(name).toContain(String(index));
    const top = to.nodes.findLast((node) => node.endsWith('/'))!;
    return { root: { digest: header.state, index: Number(top.split('/')[1]) }, parts, bad: null };
  };

  it('gives the same state, whatever was there before', () => {
    fc.assert(
      fc.property(writes, writes, writes, (common, theirs, ours) => {
        const from = new Replica().write(...common, ...theirs);
        const to = new Replica().write(...common, ...ours);
        const { root } = install(from, to);
        expect(toHex(root.digest)).toBe(toHex(from.root.digest));
        if (toHex(root.digest) === toHex(to.root.digest)) return;
        const tree = new StateTree(to.store, root);
        for (let key = 0; key <= 60; key++)
          expect(tree.get(`key ${key}`)).toEqual(from.tree.get(`key ${key}`));
      }),
      { numRuns: 40 },
    );
  });

  it('asks for what differs, not for the whole', () => {
    const all = Array.from({ length: 2000 }, (_, i) => [i, 1] as const);
    const from = new Replica().write(...all);
    const to = new Replica().write(...all);
    from.write([7, 2]);
    expect(install(from, to).parts).toBeLessThan(8);
    expect(install(from, new Replica()).parts).toBeGreaterThan(250);
  });

  it('finds the first part that is not what the root says', () => {
    const from = new Replica().write(...Array.from({ length: 300 }, (_, i) => [i, 1] as const));
    const flip = (part: Uint8Array): Uint8Array => part.with(part.length - 1, part.at(-1)! ^ 1);
    for (const target of [HEADER_POSITION, '', '3', 'a']) {
      const { bad } = install(from, new Replica(), (part, place) => (place === target ? flip(part) : part));
      expect(bad).toBe(target);
    }
    expect(install(from, new Replica(), () => new Uint8Array(0)).bad).toBe(HEADER_POSITION);
  });
});
