import { beforeAll, describe, expect, it, vi } from 'vitest';
import { compareBytes, fromHex, joinBytes, uint64 } from '../../../../src/crypto/encoding/bytes.js';
import { ORDER } from '../../../../src/crypto/groups/babyjubjub.js';
import { hash } from '../../../../src/crypto/hashes/hash.js';
import * as merkle from '../../../../src/crypto/merkle/merkle.js';
import * as pedersen from '../../../../src/crypto/sharing/pedersen.js';
import { columnStatistics } from '../../../../src/data/records/statistics.js';
import { OwnData, type OwnDataScope } from '../../../../src/protocol/model/commitment/own-data.js';
import { sampleDataset } from '../../fixtures/network.js';
import { KEY } from '../../fixtures/slice-fixture.js';
import { wholeClaims } from '../../fixtures/whole-claims.js';

const vault = new Uint8Array(32).fill(7);
const dataset = sampleDataset({ 3: -5000 }, 50);
const at = (place: Partial<OwnDataScope> = {}): OwnDataScope => ({
  consortiumId: KEY,
  bank: 0,
  epoch: 2,
  ...place,
});
let own: OwnData;
beforeAll(() => {
  own = new OwnData(wholeClaims(dataset), vault, at());
});
const ids = (...places: number[]): Uint8Array[] => places.map((place) => fromHex(own.keyed(KEY).ids[place]!));

describe('openings', () => {
  it('have each record and its item, in whatever order they were requested', () => {
    for (const places of [[0], [49], [31, 2, 17], [5, 4, 3, 2, 1, 0], dataset.entries.map((_, i) => i)]) {
      const { records, items } = own.openings(KEY, ids(...places));
      expect(records).toEqual(places.map((i) => dataset.entries[i]!.bytes));
      expect(items).toEqual(
        places.map((i) => {
          const { keyDigest, digest } = dataset.entries[i]!;
          return own.keyed(KEY).key.item(keyDigest, digest);
        }),
      );
    }
  });

  it('are empty for no ids, and are refused for an unknown id', () => {
    expect(own.openings(KEY, [])).toEqual({ records: [], items: [] });
    const code = (run: () => unknown) => {
      try {
        return run();
      } catch (error) {
        return (error as { code: string }).code;
      }
    };
    expect(code(() => own.openings(KEY, [...ids(1), new Uint8Array(8)]))).toBe('OWN_DATA_NO_RECORD');
    expect(code(() => own.openings(KEY, [new Uint8Array(0)]))).toBe('OWN_DATA_NO_RECORD');
    expect(code(() => own.openings(new Uint8Array(32), ids(1)))).toBe('OWN_DATA_NO_RECORD');
  });
});

describe('the data root', () => {
  it.each([
    [0, 0],
    [32, 0],
    [33, 1],
    [200, 3],
  ])(
    'of %i claims covers the RFC 6962 root over buckets by the first %i bits of their ids',
    (count, bits) => {
      const records = sampleDataset({}, count);
      const { key, dataTree } = new OwnData(wholeClaims(records), vault, at()).keyed(KEY);
      const items = records.entries
        .map(({ keyDigest, digest }) => key.item(keyDigest, digest))
        .sort(compareBytes);
      const leaves = Array.from({ length: 2 ** bits }, (_, bucket) =>
        merkle.leafHash(joinBytes(items.filter((item) => item[0]! >> (8 - bits) === bucket))),
      );
      expect(dataTree.summarise()).toEqual({
        records: count,
        root: hash('sketched-records', uint64(count), merkle.root(leaves)),
      });
    },
  );
});

describe('the statistics commitment', () => {
  it('opens to the column statistics, negative sums as scalars', () => {
    const negative = new OwnData(wholeClaims(sampleDataset({ 0: -100_000 })), vault, at());
    const [, sum] = columnStatistics(negative.claims.records);
    expect(sum).toBeLessThan(0n);
    const { values, blinding } = negative.statistics('on');
    expect(values[1]).toBe(ORDER + sum!);
    expect(values.every((value) => value >= 0n && value < ORDER)).toBe(true);
    expect(pedersen.verify(negative.statisticsCommitment('on'), values, blinding)).toBe(true);
    const plus = values.map((value, i) => (i === 1 ? -sum! : value));
    expect(pedersen.verify(negative.statisticsCommitment('on'), plus, blinding)).toBe(false);
  });

  it('commits to no values if statistics are off', () => {
    const { values, blinding } = own.statistics('none');
    expect(values).toEqual([]);
    expect(pedersen.verify(own.statisticsCommitment('none'), [], blinding)).toBe(true);
    expect(own.statisticsCommitment('none')).not.toEqual(own.statisticsCommitment('on'));
  });

  it('is computed once, and is gone when the secret is erased', () => {
    const data = new OwnData(wholeClaims(dataset), vault, at());
    const statistics = vi.spyOn(data, 'statistics');
    data.statisticsCommitment('on').fill(0);
    expect(data.statisticsCommitment('on')).toEqual(own.statisticsCommitment('on'));
    expect(statistics).toHaveBeenCalledTimes(1);

    data.erase();
    expect(() => data.statisticsCommitment('on')).toThrow(/erased/);
  });

  it('has a different blinding for each epoch and vault', () => {
    const blindings = [
      own,
      new OwnData(wholeClaims(dataset), vault, at({ epoch: 3 })),
      new OwnData(wholeClaims(dataset), KEY, at()),
    ].map((data) => data.statistics('on').blinding);
    expect(new Set(blindings).size).toBe(3);
  });
});

describe('entropy', () => {
  it('is deterministic, and depends on the purpose, context, epoch and vault', () => {
    const made = [
      own.entropy('payload', KEY),
      own.entropy('statistics', KEY),
      own.entropy('payload', vault),
      new OwnData(wholeClaims(dataset), vault, at({ epoch: 3 })).entropy('payload', KEY),
      new OwnData(wholeClaims(dataset), KEY, at()).entropy('payload', KEY),
    ].map(String);
    expect(new Set(made).size).toBe(made.length);
    expect(
      String(new OwnData(wholeClaims(sampleDataset({ 3: -5000 }, 50)), vault, at()).entropy('payload', KEY)),
    ).toBe(made[0]);
  });
});

describe('a record found by its key id', () => {
  it('is returned with its version', () => {
    const keyed = own.keyed(KEY);
    for (const index of [0, 20, 49]) {
      const entry = dataset.entries[index]!;
      const version = keyed.key.versionDigest(entry.digest);
      expect(keyed.find(keyed.ids[index]!)).toEqual({ entry, version });
    }
    expect(keyed.find('00')).toBeUndefined();
  });
});
