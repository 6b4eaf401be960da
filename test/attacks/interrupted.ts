// Crashes between the arrival of an epoch's data and the writing of its result, and damage to the stored data.

import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { withStateFile } from '../../src/host/storage/state-file.js';
import { collectedRecordsCodec } from '../../src/node/storage/collected-store.js';
import type { FetchingWorld } from '../node/fetching/world.js';
import {
  collectedNames,
  crashAt,
  ensureNothingLost,
  holdingsOf,
  inWorld,
  whileComputing,
} from '../node/results/interruption.js';
import { ensure } from './attack.js';

/** Runs a night in which bank d crashes while it computes, and the others seal and leave. */
async function crashInFirstNight(world: FetchingWorld): Promise<void> {
  const crash = crashAt(world, whileComputing(world, 0));
  await world.night();
  ensure(crash.hasCrashed && world.hasFile('a', 0) && !world.hasFile('d', 0), 'the attack has not run');
}

async function crashBeforeVote(): Promise<void> {
  const expected = await inWorld({}, async (world) => {
    await world.night();
    return holdingsOf(world, 0);
  });
  ensure(expected.corrections.length > 0, 'the epoch has no corrections to lose');
  await inWorld({}, async (world) => {
    await crashInFirstNight(world);
    await world.night();
    await ensureNothingLost(world, 0, expected);
    ensure(collectedNames(world).length === 0, 'privacy: d keeps the records of a written epoch');
  });
}

/** Changes the stored pieces behind their checksums. Bank d must fall back on fetching the rows. */
const alterData = (alter: (pieces: Uint8Array[]) => Uint8Array[]) => (): Promise<void> =>
  inWorld({}, async (world) => {
    await crashInFirstNight(world);
    const node = world.node('d');
    const [name] = collectedNames(world);
    node.computer.operate(() =>
      withStateFile(node.path('state'), (state) => state.setPieces(name!, alter([...state.pieces(name!)]))),
    );
    await world.night();

    const { state } = JSON.parse(node.read('results/000000/epoch.json')!);
    ensure(state !== 'differs', 'validity: d stores a result that is not the sealed one');
    await world.ensureEveryTable('abcd');
    const result = await world.result('d', 0);
    ensure(result.state === 'complete' && result.isFetched, 'validity: d trusts its altered data');
    ensure(collectedNames(world).length === 0, 'privacy: d keeps the records of a written epoch');
  });

const alterRecords = (alter: (records: (Uint8Array | null)[]) => (Uint8Array | null)[]) =>
  alterData(([header, records]) => [
    header!,
    encode(collectedRecordsCodec, alter(decode(collectedRecordsCodec, records!))),
  ]);

/** The attacks, by what the fault does. */
export const INTERRUPTION_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'a bank crashes before its vote, and the others seal and leave': crashBeforeVote,
  'the stored data of an epoch gives another result': alterRecords((records) => records.map(() => null)),
  'the stored data of an epoch has its records in other rows': alterRecords((records) =>
    records.toReversed(),
  ),
  'the stored data of an epoch lacks its last piece': alterData((pieces) => pieces.slice(0, -1)),
  'the stored data of an epoch does not decode': alterData(([header]) => [header!.subarray(0, 50)]),
};
