import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  OWN_LABEL,
  openStateFolder,
  readStateLabel,
  type StateLabel,
  writeStateLabel,
} from '../../../src/node/storage/state-version.js';
import { rmSync } from '../../../src/system/files.js';
import { makeDirectory, replaceFile } from '../../../src/system/output.js';
import { SimulatedComputer } from '../../../src/testing/computer.js';
import { Scheduler } from '../../../src/testing/scheduler.js';
import { Random } from '../../../src/virtual/random.js';
import { BANKS, TableCluster } from '../bank/table-cluster.js';

const STATE = '/bank/state';
const FILES = { 'from-0/log': 'votes', 'oprf/cache': 'elements' };

/** A simulated computer with a state folder. */
class Computer extends SimulatedComputer {
  constructor(label: StateLabel | null) {
    const scheduler = new Scheduler();
    super('host', scheduler, new Random(1), 0);
    onTestFinished(() => scheduler.close(new Error('the test is over')));
    this.operate(() => {
      for (const [name, text] of Object.entries(FILES)) {
        makeDirectory(join(STATE, name, '..'));
        replaceFile(join(STATE, name), text);
      }
      if (label) writeStateLabel(STATE, label);
    });
  }
}

describe('a state folder', () => {
  it.each([
    [
      'a newer release',
      { version: 4, unknown: true },
      'state folder version 4, and this release reads version 3',
    ],
    ['an unreleased build', null, 'from a build that was never released'],
  ])('of %s is refused untouched', async (_, label, reason) => {
    const computer = new Computer(label as StateLabel | null);
    const changed: string[] = [];
    computer.onDiskChange = (path) => changed.push(path);
    expect(() => computer.process.enter(() => openStateFolder(STATE))).toThrow(reason);
    expect(changed).toEqual([]);
  });

  it('is new if it is missing, or has only a restored cache', () => {
    new Computer(null).operate(() => {
      expect(readStateLabel('/nothing')).toBeNull();
      rmSync(`${STATE}/from-0`, { recursive: true });
      expect(openStateFolder(STATE)).toEqual(OWN_LABEL);
      expect(readStateLabel(STATE)).toEqual(OWN_LABEL);
    });
  });

  it('loses nothing in a rollback, so two banks may roll back in consecutive epochs', async () => {
    const cluster = new TableCluster();
    await cluster.start();
    await cluster.seal(0);
    for (const [i, bank] of ['c', 'd'].entries()) {
      const node = cluster.node(bank);
      await node.handle!.close();
      const later = { ...OWN_LABEL, software: '99.0.0' };
      node.computer.operate(() => writeStateLabel(node.path('state'), later));
      await cluster.start(bank);
      await cluster.seal(i + 1);
      expect(cluster.json(bank, 'state/version.json')).toMatchObject(OWN_LABEL);
      expect([...BANKS].map((each) => cluster.problems(each))).toEqual(['', '', '', '']);
    }
  });
});
