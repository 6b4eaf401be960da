import { compareBytes, equalBytes, joinBytes, utf8 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { getOrInsert } from '../../data/maps.js';
import type { Dataset, Entry } from '../../data/records/dataset.js';

/** The union of some banks' records. */
export interface UnionResult {
  /** The 32-byte hash of the record digests, in order. */
  readonly digest: Uint8Array;
  /** One version of each key, in order of key digest. */
  readonly records: readonly Entry[];
}

interface Version {
  readonly entry: Entry;
  support: number;
}

/**
 * Computes the simplest possible reconciliation. For each key it takes the version that most inputs hold, and
 * breaks ties by the lowest digest. If absence is a vote, it drops a key when more inputs lack it than hold
 * its best version. The result is cached for each set of inputs.
 */
export class NaiveUnion {
  readonly #known = new Map<string, UnionResult>();

  constructor(private readonly datasets: readonly Dataset[]) {}

  /** @param inputs whether each bank's dataset is included. At least one must be. */
  of(inputs: readonly boolean[]): UnionResult {
    const name = inputs.map(Number).join('');
    return getOrInsert(this.#known, name, () => unite(this.datasets.filter((_, bank) => inputs[bank])));
  }
}

function unite(datasets: readonly Dataset[]): UnionResult {
  const absenceVotes = datasets[0]?.schema.absence === 'vote';
  const records: Entry[] = [];
  for (const versions of versionsOfEachKey(datasets)) {
    const best = versions.reduce((a, b) => (outranks(b, a) ? b : a));
    const lacking = datasets.length - versions.reduce((sum, version) => sum + version.support, 0);
    if (!absenceVotes || best.support >= lacking) records.push(best.entry);
  }
  const digests = joinBytes(records.map(({ digest }) => digest));
  return { digest: hash('simulation', utf8('naive-union'), digests), records };
}

/**
 * Merges the sorted datasets. Simulated banks share most entries, which then need no comparison of their
 * bytes.
 */
function* versionsOfEachKey(datasets: readonly Dataset[]): Generator<Version[]> {
  const cursors = datasets.map(({ entries }) => ({ entries, position: 0 }));
  for (;;) {
    let least: Entry | undefined;
    for (const { entries, position } of cursors) {
      const entry = entries[position];
      if (!entry || entry === least) continue;
      if (!least || compareBytes(entry.keyDigest, least.keyDigest) < 0) least = entry;
    }
    if (!least) return;
    const versions: Version[] = [];
    for (const cursor of cursors) {
      const entry = cursor.entries[cursor.position];
      if (!entry || (entry !== least && !equalBytes(entry.keyDigest, least.keyDigest))) continue;
      cursor.position++;
      const same = versions.find(
        (each) => each.entry === entry || equalBytes(each.entry.digest, entry.digest),
      );
      if (same) same.support++;
      else versions.push({ entry, support: 1 });
    }
    yield versions;
  }
}

const outranks = (a: Version, b: Version): boolean =>
  a.support > b.support || (a.support === b.support && compareBytes(a.entry.digest, b.entry.digest) < 0);
