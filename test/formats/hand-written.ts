// The encodings on the wire that have no codec or that random samples miss, each applied to fixed inputs. Released hashes depend on these inputs.

import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import { parametersCodec } from '../../src/consortium/manifest/parameters.js';
import { reconfigurationStatement } from '../../src/consortium/reconfiguration/reconfiguration.js';
import { positionDigest } from '../../src/consortium/reconfiguration/recovery.js';
import { STATEMENT_TYPES, statementDigest } from '../../src/consortium/signing/statement.js';
import { compareBytes, concatBytes } from '../../src/crypto/encoding/bytes.js';
import { encode } from '../../src/crypto/encoding/encoding.js';
import { HASH_DOMAINS, hash } from '../../src/crypto/hashes/hash.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { placeholderOf } from '../../src/data/schema/placeholder.js';
import { frameEngineMessage, frameLogMessage } from '../../src/extensions/replication/core/log/messages.js';
import { CHANNELS, encodeFrame } from '../../src/host/transport/channels.js';
import { frameHeader } from '../../src/host/transport/frames.js';
import { endorseLink } from '../../src/host/transport/link-endorsement.js';
import { encodeBarrierStatus } from '../../src/protocol/bank/barrier/status.js';
import { abridgeTable } from '../../src/protocol/model/conflict/abridged.js';
import { buildConflictTable } from '../../src/protocol/model/conflict/conflict.js';
import { Sketch } from '../../src/protocol/model/sketch/sketch.js';
import { SketchItems } from '../../src/protocol/model/sketch/sketch-items.js';
import { SketchKey } from '../../src/protocol/model/sketch/sketch-key.js';
import { paddedLength } from '../../src/protocol/model/slices/padding.js';
import { BANKS, RULE } from './codecs.js';

const digestOf = (number: number): Uint8Array => hash('value', Uint8Array.of(number));
const SKETCH_KEY = new SketchKey(digestOf(0));
const RECORDS = Array.from({ length: 40 }, (_, i) => ({ keyDigest: digestOf(i), digest: digestOf(100 + i) }));

/** Returns each input's abridged form of a table with many patterns of versions. */
function abridgedTables(): Uint8Array[] {
  const ids = RECORDS.map(({ keyDigest }) => SKETCH_KEY.keyId(keyDigest)).sort(compareBytes);
  const versionOf = (number: number) => SKETCH_KEY.versionDigest(digestOf(number));
  const rows = ids.slice(0, 12).map((id, row) => {
    const holdings = [0, row % 2, row % 3, row % 4].map((each) => (each === 2 ? null : versionOf(each)));
    return [id, holdings] as const;
  });
  const partOf = abridgeTable(buildConflictTable(BANKS, rows, RULE), { position: 0, ids });
  return Array.from({ length: BANKS }, (_, position) => partOf(position));
}

/** Returns the lengths to which the profiles pad records on either side of a size class. */
function paddedLengths(): number[] {
  const fields = { id: { type: 'integer' }, note: { type: 'string', maxLength: 4000 } };
  const schema = parseSchema({ name: 'notes', version: 1, absence: 'vote', key: ['id'], fields });
  return (['guarded', 'private'] as const).flatMap((profile) =>
    [1, 256, 257, 512, 513, 1025].map((length) => paddedLength({ schema, profile }, 1025, length)),
  );
}

/** Returns a placeholder with every kind of filler. */
function placeholder(): Uint8Array {
  const fields = {
    id: { type: 'integer' },
    note: { type: 'string', optional: true },
    name: { type: 'string' },
    isOpen: { type: 'boolean' },
    kind: { type: 'enum', values: ['current', 'savings'] },
    count: { type: 'integer', min: '3', max: '9' },
    debt: { type: 'integer', max: '-3' },
    amount: { type: 'decimal', scale: 2 },
    day: { type: 'date' },
    changed: { type: 'timestamp' },
  };
  const schema = parseSchema({ name: 'fillers', version: 1, absence: 'vote', key: ['id'], fields });
  return placeholderOf(
    schema,
    schema.fields.map(() => 300n),
    2,
  );
}

/** Returns a status that has every optional member. */
const fullStatus = (): Uint8Array =>
  encodeBarrierStatus(
    {
      epoch: 3,
      wish: 7000,
      stage: 'ready',
      run: 6000,
      served: 1000,
      pending: digestOf(0),
      hasStopped: true,
      consent: { successor: digestOf(1), signature: new Uint8Array(64).fill(2), done: false },
      losses: { log: 300, result: false, share: true },
      signature: new Uint8Array(96).fill(3),
    },
    5000,
  );

/** The encoders, by the kind of version that governs them, or by the one version that has them. */
export const HAND_WRITTEN: Readonly<Record<string, Readonly<Record<string, () => unknown>>>> = {
  link: {
    frames: () =>
      (['message', 'hello', 'ack', 'next'] as const).map((kind) => frameHeader(kind, 2 ** 20 + 5)),
    'endorsed-digest': () =>
      endorseLink(
        { consortiumId: digestOf(0) } as Manifest,
        { bank: 1, transport: 'tls', key: digestOf(1), expires: 300 },
        (digest) => concatBytes(digest, digest),
      ),
  },
  protocol: {
    channels: () => CHANNELS.map((channel) => [channel, encodeFrame(channel, Uint8Array.of(7))]),
    'signed-digests': () =>
      STATEMENT_TYPES.map((type, view) =>
        statementDigest(digestOf(0), { type, epoch: 3, slot: { view, index: 1 }, body: digestOf(1) }),
      ),
    'epochs.symbols': () => new Sketch(SketchItems.fromRecords(SKETCH_KEY, RECORDS)).symbols(0, 64),
    'epochs.base-row-id': () => SKETCH_KEY.baseRowId(300),
    'epochs.abridged-table': abridgedTables,
    'epochs.padded-lengths': paddedLengths,
    'start-barrier.full-status': fullStatus,
    'recovery.position-digest': () =>
      positionDigest(digestOf(0), 300, 'change', { lastSeal: null, voided: [] }),
    'log.frames': () => [frameEngineMessage(Uint8Array.of(7)), frameLogMessage({ type: 'ping', asks: true })],
    'hash-domains': () => [...HASH_DOMAINS].sort().map((domain) => hash(domain, digestOf(0))),
  },
  'protocol 14': {
    'epochs.placeholder': placeholder,
    'manifest.unreadable-rows': () =>
      encode(parametersCodec, {
        delta: 300,
        statistics: 'on',
        maxDifferences: 300,
        disclosureRateLimit: null,
        maxUnreadableRows: 300,
      }),
    'succession.statement': () =>
      [null, { root: digestOf(2), leaves: 300, rows: 200 }].map(
        (base) =>
          reconfigurationStatement(300, { consortiumId: digestOf(0) }, { parent: digestOf(1), base }).body,
      ),
  },
};
