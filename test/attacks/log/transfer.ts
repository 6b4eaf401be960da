import { deepEqual, equal, notEqual, ok } from 'node:assert/strict';
import type { Checkpoint } from '../../../src/extensions/replication/core/engine/engine.js';
import {
  NODES_PER_TICK,
  PIN_TICKS,
  SNAPSHOT_ALLOWANCES,
  SnapshotServer,
} from '../../../src/extensions/replication/core/log/snapshot-server.js';
import {
  StateTransfer,
  TRANSFER_TIMER,
} from '../../../src/extensions/replication/core/log/state-transfer.js';
import { Harness, one } from '../../extensions/replication/core/log/harness.js';
import { entry, executorOn } from '../../extensions/replication/core/operations-fixture.js';

const PART = Uint8Array.of(1);
const POSITIONS = ['0', '1'];
const checkpointAt = (index: number): Checkpoint => ({ index, root: PART, proof: PART });

/** A transfer of checkpoint 5 to replica 0 of four, which has just asked replica 2 for two positions. */
class Download {
  readonly asked: { readonly to: number; readonly requestId: number }[] = [];
  /** The tasks and reports of the transfer, in order. */
  readonly events: string[] = [];
  timer: number | null = null;
  readonly transfer: StateTransfer;

  constructor(random = 0) {
    this.transfer = new StateTransfer(
      0,
      4,
      {
        task: (task) =>
          this.events.push(task.type === 'fetch' ? `fetch ${task.checkpoint.index}` : task.type),
        send: (to, message) =>
          message.type === 'ask' && this.asked.push({ to, requestId: message.requestId }),
        timer: (_, after) => {
          this.timer = after;
        },
        suspected: (replica) => this.events.push(`suspected ${replica}`),
        unavailable: () => this.events.push('unavailable'),
      },
      () => random,
    );
    this.transfer.begin(checkpointAt(5), [2, 0]);
    this.transfer.onWanted(5, POSITIONS);
    this.events.length = 0;
  }

  /** Answers the latest request in the name of the replica that was asked. */
  answer(parts: readonly Uint8Array[] | null): this {
    const { to, requestId } = this.asked.at(-1)!;
    this.transfer.onParts(to, requestId, parts);
    return this;
  }

  get sources(): number[] {
    return this.asked.map(({ to }) => to);
  }
}

/** A server with checkpoints 10 and 20, whose store answers every read at once. */
class Upload {
  reads = 0;
  responses = 0;
  part = PART;
  readonly #open: number[] = [];
  readonly server = new SnapshotServer({
    task: (task) => task.type === 'read' && this.#open.push(task.to),
    send: () => this.responses++,
  });

  constructor() {
    for (const index of [10, 20]) this.server.onCheckpoint(index);
  }

  ask(index: number, position = '0', from = 3): this {
    this.server.onRequest(from, { type: 'ask', requestId: 1, index, positions: [position] });
    return this.#read(position === 'none' ? [] : [this.part]);
  }

  tick(times = 1): this {
    for (let i = 0; i < times; i++) this.server.tick();
    return this.#read([this.part]);
  }

  #read(parts: Uint8Array[]): this {
    for (const to of this.#open.splice(0)) {
      this.reads++;
      this.server.onRead(to, parts);
    }
    return this;
  }
}

/** Returns a follower with batches 1 and 2 pending that has then fetched a state in which 1 and 60 are executed. */
function restoredFollower(): Harness {
  const source = executorOn({ interval: 1 });
  entry(source, one(1), one(60));
  const checkpoint = { ...source.checkpoints[0]!, proof: new Uint8Array(0) };
  const harness = new Harness()
    .follow()
    .submit(one(1), one(2))
    .report({ type: 'behind', checkpoint, sources: [2] });
  for (let i = 0; harness.replica.status.fetching !== null; i++) {
    const { to, requestId, index, positions } = harness.sentOf('ask')[i]!;
    const answer = source.perform({ type: 'read', to: 0, requestId, index, positions });
    harness.hear(to, { type: 'parts', requestId, parts: answer.type === 'read' ? answer.parts : null });
  }
  return harness;
}

/** Rules of state-transfer.ts and snapshot-server.ts. */
export const TRANSFER_RULES: Record<string, () => void> = {
  'after a state transfer, a replica stops waiting for the batches that the state includes'() {
    const harness = restoredFollower();
    equal(harness.pending, 1);
  },
  'after a state transfer, the windows are those of the new state'() {
    equal(restoredFollower().relay(one(60), one(100), one(101)).pending, 3);
  },
  'a fetched checkpoint is served to others'() {
    const harness = restoredFollower().hear(1, {
      type: 'ask',
      requestId: 1,
      index: 1,
      positions: ['header'],
    });
    equal(harness.sentOf('parts')[0]?.parts?.length, 1);
  },
  'a transfer asks the named sources first, then the others, and never itself'() {
    const download = new Download();
    for (let i = 0; i < 6; i++) download.transfer.tryNextSource();
    deepEqual(download.sources, [2, 1, 3, 2, 1, 3, 2]);
    // Silence does not show that the checkpoint is gone.
    deepEqual(download.events, []);
  },
  'a silent source is left after a timeout'() {
    const harness = new Harness()
      .follow()
      .report({ type: 'behind', checkpoint: checkpointAt(5), sources: [2] });
    ok(harness.timers.get(TRANSFER_TIMER));
    equal(harness.timer(TRANSFER_TIMER).sentOf('ask').length, 2);
  },
  'only the one response to the open request is installed'() {
    const download = new Download();
    const { requestId } = download.asked[0]!;
    download.transfer.onParts(1, requestId, [PART, PART]);
    download.transfer.onParts(2, requestId - 1, [PART, PART]);
    deepEqual(download.events, []);
    deepEqual(download.answer([PART, PART]).answer([PART, PART]).events, ['take']);
    // The timer may expire while the store installs the parts.
    download.transfer.tryNextSource();
    equal(download.asked.length, 1);
  },
  'request ids differ between restarts'() {
    notEqual(new Download(0.25).asked[0]!.requestId, new Download(0.5).asked[0]!.requestId);
  },
  'a source that sends too few parts is left'() {
    deepEqual(new Download().answer([PART]).sources, [2, 1]);
  },
  'a source that sends a false part is suspected and left'() {
    const download = new Download().answer([PART, PART]);
    download.transfer.onInvalidPart(2, POSITIONS);
    deepEqual(download.events, ['take', 'suspected 2']);
    deepEqual(download.sources, [2, 1]);
  },
  'a checkpoint is given up only when all sources have failed since the last progress'() {
    const download = new Download().answer(null).answer(null).answer([PART, PART]);
    download.transfer.onWanted(5, POSITIONS);
    deepEqual(download.answer(null).answer(null).events, ['take']);
    deepEqual(download.answer(null).events, ['take', 'unavailable']);
    equal(download.timer, null);
  },
  'a later checkpoint waits until the current one is gone'() {
    const download = new Download();
    download.transfer.begin(checkpointAt(9), [1]);
    deepEqual(download.events, []);
    deepEqual(download.answer(null).answer(null).answer(null).events, ['fetch 9']);
    // This answer of the store belongs to the abandoned transfer.
    download.transfer.onWanted(5, POSITIONS);
    equal(download.asked.length, 3);
  },
  'a request for a checkpoint that does not exist reads and pins nothing'() {
    const upload = new Upload().ask(15).ask(5);
    deepEqual([upload.reads, upload.responses, upload.server.release(20)], [0, 2, 20]);
    equal(upload.ask(10).reads, 0);
  },
  'a request that repeats a position is not served'() {
    const harness = restoredFollower().hear(1, { type: 'ask', requestId: 1, index: 1, positions: ['', ''] });
    equal(harness.sentOf('parts')[0]?.parts, null);
  },
  'a checkpoint stays pinned while its reader makes progress'() {
    const upload = new Upload();
    for (let i = 0; i < 5; i++)
      equal(
        upload
          .ask(10, `${i}`)
          .tick(PIN_TICKS - 1)
          .server.release(20),
        10,
      );
    equal(upload.tick().server.release(20), 20);
  },
  'a pin is not renewed by repeated requests, empty responses or requests for an earlier checkpoint'() {
    const upload = new Upload().ask(20).tick(PIN_TICKS - 1);
    upload.ask(20).ask(20, 'none').ask(10, '1').tick();
    equal(upload.server.release(30), 30);
  },
  'a pin ends when its checkpoint is too old'() {
    equal(new Upload().ask(10).server.release(200_000), 200_000);
  },
  'a peer has one read in progress at a time'() {
    const harness = new Harness(executorOn({ interval: 1 })).follow().order(one(1));
    harness.whileStorePaused(() => {
      for (const from of [1, 1, 1, 2])
        harness.hear(from, { type: 'ask', requestId: 1, index: 1, positions: [''] });
      equal(harness.tasks.filter(({ type }) => type === 'read').length, 2);
    });
    equal(harness.sentOf('parts').length, 3);
  },
  'reads are limited for each peer and tick, and the last request is served in the next'() {
    const upload = new Upload();
    for (let i = 0; i < 100; i++) upload.ask(10);
    equal(upload.reads, SNAPSHOT_ALLOWANCES.reads);
    equal(upload.ask(10, '0', 2).tick().reads, SNAPSHOT_ALLOWANCES.reads + 2);
  },
  'bytes of state are limited for each peer and tick'() {
    const upload = new Upload();
    upload.part = new Uint8Array(SNAPSHOT_ALLOWANCES.bytes / 8);
    for (let i = 0; i < 100; i++) upload.ask(10);
    equal(upload.reads, 8);
  },
  'long paths delay the next read of that peer, unless they share their nodes'() {
    const ticksUntilNextRead = (positionOf: (digits: string) => string): number => {
      const upload = new Upload();
      const positions = Array.from({ length: 64 }, (_, i) => positionOf(String(i + 10)));
      upload.server.onRequest(3, { type: 'ask', requestId: 1, index: 10, positions });
      equal(upload.ask(10, '0', 2).reads, 2);
      let ticks = 0;
      for (upload.ask(10); upload.reads < 3; ticks++) upload.tick();
      return ticks;
    };
    const path = '0'.repeat(NODES_PER_TICK / 16);
    equal(
      ticksUntilNextRead((digits) => digits + path),
      4,
    );
    equal(
      ticksUntilNextRead((digits) => path + digits),
      0,
    );
  },
};
