import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '../../../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../../../src/crypto/encoding/encoding.js';
import {
  APPLIED,
  garbageCodec,
  garbageName,
  headerRoot,
  nodeName,
  readHeader,
  type StoredHeader,
} from '../../../../../src/extensions/replication/core/state/layout.js';
import {
  childrenOf,
  MAX_DEPTH,
  MAX_KEY,
  SLOTS,
} from '../../../../../src/extensions/replication/core/state/node.js';
import {
  HEADER_POSITION,
  readSnapshotParts,
  SnapshotInstaller,
} from '../../../../../src/extensions/replication/core/state/snapshot.js';
import { MemoryStore } from '../../../../../src/extensions/replication/core/state/store.js';
import {
  rootOf,
  StateTree,
  type TreeRoot,
} from '../../../../../src/extensions/replication/core/state/tree.js';
import { codeOf } from '../../../../code-of.js';

type Write = readonly [key: string, value: number | null];

/** Short keys from few characters, so that many are prefixes of others, or differ within one character. */
const keys = fc
  .array(fc.constantFrom('a', 'b', 'q', '\0', 'é', '\uffff', '😀', '😁'), { maxLength: 3 })
  .map((characters) => characters.join(''));
/** A value is given by its length. A few of them fill a leaf, and the longest needs one of its own. */
const writes = fc.array(fc.tuple(keys, fc.option(fc.constantFrom(0, 1, 400, 900, 3000), { freq: 3 })), {
  maxLength: 120,
  size: 'max',
});
const bytesOf = (length: number | null): Uint8Array | null =>
  length === null ? null : new Uint8Array(length);
const numbered = (count: number): Write[] => Array.from({ length: count }, (_, i) => [`key ${i}`, 300]);

/** A store that counts its reads. */
class CountingStore extends MemoryStore {
  reads = 0;

  override get(name: string): Uint8Array | null {
    this.reads++;
    return super.get(name);
  }
}

/** A store with the state after some writes. Its tree has a tiny cache, so that nodes are often evicted. */
class Replica {
  readonly store = new CountingStore();
  readonly replaced: string[] = [];
  readonly tree = new StateTree(this.store, null, 10_000);
  index = 0;
  root: TreeRoot = this.#checkpoint();

  /** Applies the writes, with a checkpoint after every seventh and after the last. */
  write(...all: readonly Write[]): this {
    for (const [i, [key, value]] of all.entries()) {
      this.tree.set(key, bytesOf(value));
      if (i % 7 === 6 || i === all.length - 1) this.root = this.#checkpoint();
    }
    return this;
  }

  #checkpoint(): TreeRoot {
    const changes = new Map<string, Uint8Array | null>();
    const { root, replaced } = this.tree.write(++this.index, changes);
    this.store.transact(changes);
    this.replaced.push(...replaced.map(nodeName));
    return root;
  }

  get stored(): StoredHeader {
    const { digest, address } = this.root;
    return {
      header: { index: this.index, operations: 0, state: digest, audit: new Uint8Array(32), successor: null },
      address,
    };
  }

  /** The names of the stored nodes that are not garbage. */
  get live(): readonly string[] {
    const replaced = new Set(this.replaced);
    return this.store.names('node/', 'node/~', 1e6).filter((name) => !replaced.has(name));
  }

  /** Returns the tree as a restarted replica reads it. */
  reopen(): StateTree {
    return new StateTree(this.store, this.root);
  }
}

/** Returns the sorted store names of all nodes in a subtree. */
const namesOf = (tree: StateTree, link = tree.top): string[] =>
  [nodeName(link.address!), ...childrenOf(tree.read(link)).flatMap((child) => namesOf(tree, child))].sort();

/** Returns the positions of all nodes in a subtree. */
function positionsOf(tree: StateTree, link = tree.top, position = ''): string[] {
  const node = tree.read(link);
  const children = node.type === 'inner' ? node.children : [];
  const below = children.flatMap((child, slot) =>
    child ? positionsOf(tree, child, position + slot.toString(SLOTS)) : [],
  );
  return [position, ...below];
}

/** Returns the keys that a scan finds, each with the length of its value. */
const scanned = (tree: StateTree, prefix = '', from = '', limit = 1e6): Write[] =>
  tree.scan(prefix, from, limit).map(({ key, value }) => [key, value.length]);

/** Returns the state after these writes, sorted by key. */
const contentsOf = (all: readonly Write[]): Write[] =>
  [...new Map(all)].filter(([, value]) => value !== null).sort(([a], [b]) => (a < b ? -1 : 1));

describe('the tree over the state', () => {
  it('holds what a map holds, also when it is read from its store again', () => {
    fc.assert(
      fc.property(writes, fc.array(keys), (all, others) => {
        const replica = new Replica().write(...all);
        const map = new Map(all);
        for (const tree of [replica.tree, replica.reopen()])
          for (const key of [...map.keys(), ...others])
            expect(tree.get(key)?.length ?? null).toBe(map.get(key) ?? null);
      }),
      { numRuns: 40 },
    );
  });

  it('scans any prefix in key order from any key, including changes that are not written yet', () => {
    const scans = fc.array(fc.tuple(keys, keys, fc.nat(20)), { minLength: 20 });
    fc.assert(
      fc.property(writes, writes, scans, (written, unwritten, all) => {
        const { tree } = new Replica().write(...written);
        for (const [key, value] of unwritten) tree.set(key, bytesOf(value));
        const contents = contentsOf([...written, ...unwritten]);
        expect(scanned(tree)).toEqual(contents);
        for (const [whole, from, limit] of all)
          for (const prefix of [whole, whole.slice(0, 1), ''])
            expect(scanned(tree, prefix, from, limit)).toEqual(
              contents.filter(([key]) => key.startsWith(prefix) && key >= from).slice(0, limit),
            );
      }),
      { numRuns: 60 },
    );
  });

  it('reads only a few nodes for a short scan of a large state', () => {
    const replica = new Replica().write(...numbered(2000));
    for (const [prefix, from, limit, found] of [
      ['key 123', '', 100, 11],
      ['key', 'key 77', 5, 5],
      ['key 5x', '', 100, 0],
    ] as const) {
      replica.store.reads = 0;
      expect(scanned(replica.reopen(), prefix, from, limit)).toHaveLength(found);
      expect(replica.store.reads).toBeLessThan(25);
    }
    expect(replica.live.length).toBeGreaterThan(1000);
  });

  it('has a digest that depends on the state alone, and differs where states do', () => {
    fc.assert(
      fc.property(writes, keys, (all, key) => {
        const { root, tree } = new Replica().write(...all);
        const direct = new Replica().write(...contentsOf(all).reverse());
        expect(toHex(direct.root.digest)).toBe(toHex(root.digest));
        direct.write([key, 2500]);
        expect(toHex(direct.root.digest)).not.toBe(toHex(root.digest));
        direct.write([key, tree.get(key)?.length ?? null]);
        expect(toHex(direct.root.digest)).toBe(toHex(root.digest));
      }),
      { numRuns: 60 },
    );
  });

  it('names exactly the nodes that later states do not need', () => {
    fc.assert(
      fc.property(writes, (all) => {
        const replica = new Replica().write(...all);
        expect(new Set(replica.replaced).size).toBe(replica.replaced.length);
        expect(replica.live).toEqual(namesOf(replica.reopen()));
      }),
      { numRuns: 40 },
    );
  });

  it('fails a scan over a node that its store has lost, altered or replaced by an older one', () => {
    const replica = new Replica().write(...numbered(60), ['key 7', 301]);
    const older = replica.store.get(replica.replaced.at(-1)!);
    for (const name of replica.live) {
      const intact = replica.store.get(name)!;
      for (const value of [null, intact.with(3, intact[3]! ^ 1), utf8('nothing'), older, intact]) {
        replica.store.transact(new Map([[name, value]]));
        expect(codeOf(() => scanned(replica.reopen()))).toBe(value === intact ? 'none' : 'STORE_CORRUPT');
      }
    }
  });
});

describe('a state transfer', () => {
  /** Moves the state of `from` to `to`, altering parts on their way. */
  const install = (
    from: Replica,
    to: Replica,
    alter = (part: Uint8Array, _place: string): Uint8Array => part,
    read = readSnapshotParts,
  ): { readonly parts: number; readonly bad: string | null; readonly longest: number } => {
    const index = to.index + 1000;
    const header = { ...from.stored.header, index };
    const stored = { ...from.stored, header };
    const checkpoint = { index, root: headerRoot(header), proof: new Uint8Array(0) };
    const installation = new SnapshotInstaller(to.store, to.root, checkpoint);
    // A position that only a Byzantine peer would spell this way does not exist.
    for (const place of 'ABCDEFh/') expect(readSnapshotParts(from.store, stored, [place])).toEqual([]);
    let parts = 0;
    let longest = 0;
    while (installation.positions.length > 0) {
      const { positions } = installation;
      const given = read(from.store, stored, positions).map((part, i) => alter(part, positions[i]!));
      parts += given.length;
      longest = Math.max(longest, ...positions.map(({ length }) => length));
      const bad = installation.install(given);
      if (bad !== null) return { parts, bad, longest };
    }
    const changes = new Map<string, Uint8Array | null>();
    installation.finish(changes);
    to.store.transact(changes);
    to.root = rootOf(readHeader(to.store, APPLIED)!);
    const garbage = to.store.get(garbageName(index));
    if (garbage) to.replaced.push(...decode(garbageCodec, garbage).map(nodeName));
    return { parts, bad: null, longest };
  };

  it('gives the same state, whatever was there before, and leaves no node behind', () => {
    fc.assert(
      fc.property(writes, writes, writes, fc.nat(30), (common, theirs, ours, count) => {
        const from = new Replica().write(...common, ...theirs.slice(0, count));
        const to = new Replica().write(...common, ...ours.slice(0, count));
        install(from, to);
        expect(toHex(to.root.digest)).toBe(toHex(from.root.digest));
        expect(scanned(to.reopen())).toEqual(scanned(from.tree));
        expect(to.live).toEqual(namesOf(to.reopen()));
      }),
      { numRuns: 40 },
    );
  });

  it('asks for what differs, not for the whole, even if a new key moves the rest down', () => {
    const from = new Replica().write(...numbered(2000));
    const to = new Replica().write(...numbered(2000));
    from.write(['key 7', 2], ['another', 1]);
    expect(install(from, to).parts).toBeLessThan(9);
    expect(install(from, new Replica()).parts).toBeGreaterThan(250);
  });

  it('moves a state whose keys were chosen to make the tree as deep as possible', () => {
    const all = Array.from({ length: MAX_KEY - 2 }, (_, i) =>
      ['b', 'q', '\u0161', '\u1061'].map((last): Write => ['a'.repeat(i) + last, 600]),
    ).flat();
    const from = new Replica();
    for (const [key, value] of all) from.tree.set(key, bytesOf(value));
    from.write(['a', 1]);
    const to = new Replica();
    // Each request reads the path from the root, so the parts are read ahead in a few large requests.
    const positions = positionsOf(from.reopen());
    const parts = new Map<string, Uint8Array>();
    while (parts.size < positions.length) {
      const wanted = positions.slice(parts.size);
      const given = readSnapshotParts(from.store, from.stored, wanted);
      expect(given.length).toBeGreaterThan(0);
      for (const [i, part] of given.entries()) parts.set(wanted[i]!, part);
    }
    const { longest } = install(from, to, undefined, (store, stored, wanted) =>
      wanted.map((each) => parts.get(each) ?? readSnapshotParts(store, stored, [each])[0]!),
    );
    expect(longest).toBeGreaterThan(1000);
    expect(longest).toBeLessThan(MAX_DEPTH);
    expect(scanned(to.reopen())).toHaveLength(all.length + 1);
  });

  it('identifies the first part that does not match the root', () => {
    const from = new Replica().write(...numbered(300));
    const flip = (part: Uint8Array): Uint8Array => part.with(part.length - 1, part.at(-1)! ^ 1);
    for (const target of [HEADER_POSITION, '', '3', 'a']) {
      const { bad } = install(from, new Replica(), (part, place) => (place === target ? flip(part) : part));
      expect(bad).toBe(target);
    }
    expect(install(from, new Replica(), () => new Uint8Array(0)).bad).toBe(HEADER_POSITION);
  });
});
