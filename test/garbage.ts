import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const MAX_COLLECTIONS = 50;
const PAUSE_MS = 20;

/**
 * Collects garbage until these objects are gone, and returns the number of those that remain. One collection is not
 * enough: while V8 optimises a function in the background, it keeps that function's closure alive.
 */
export async function countSurvivors(references: readonly WeakRef<object>[]): Promise<number> {
  setFlagsFromString('--expose-gc');
  const collectGarbage: () => void = runInNewContext('gc');

  let survivors = references.length;
  for (let collections = 0; survivors > 0 && collections < MAX_COLLECTIONS; collections++) {
    // A weak reference also holds its target until the end of the turn in which it was made or read.
    await sleep(PAUSE_MS);
    collectGarbage();
    survivors = references.filter((reference) => reference.deref()).length;
  }
  return survivors;
}
