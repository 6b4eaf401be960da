// Preloaded into each honest node. The probe copies every outgoing message to the harness, kills the process
// at a chosen step, shifts its wall clock, and calls its HTTP server from inside its namespace. It makes no
// protocol decisions.

import { readFileSync, writeSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { nodeFileSystem } from '../../dist/host/storage/file-system.js';
import { decodeFrame } from '../../dist/host/transport/channels.js';
import { FrameReader, frameHeader } from '../../dist/host/transport/frames.js';
import { Link } from '../../dist/host/transport/link.js';
import { Peer } from '../../dist/host/transport/peer.js';
import { Bank } from '../../dist/protocol/bank/bank.js';

/** The descriptor of the pipe to the harness. Writes are synchronous, so a kill loses none. */
const TAP = 4;
const tap = (line) => writeSync(TAP, `${line}\n`);
/** The bank's steps since the crash point was set. */
let steps = 0;
let crash = null;
let clockOffsetMs = 0;
/** The number of messages that may still leave before a crash during sending. */
let sendable = Infinity;

function die() {
  tap('crash');
  process.kill(process.pid, 'SIGKILL');
}

const { step } = Bank.prototype;
Bank.prototype.step = function (input) {
  const effects = step.call(this, input);
  if (++steps !== crash?.step) return effects;
  crash.due = crash.during;
  if ((crash.during === 'persist' ? effects.persist : effects.send).length === 0) die();
  if (crash.during === 'send') sendable = Math.floor(crash.share * (effects.send.length + 1));
  return effects;
};

const { open } = nodeFileSystem;
nodeFileSystem.open = async (...args) => {
  const file = await open(...args);
  const write = (bytes, at) =>
    crash?.due === 'persist'
      ? file.write(bytes.subarray(0, Math.floor(crash.share * bytes.length)), at).then(die)
      : file.write(bytes, at);
  return { ...file, write };
};

const { send } = Peer.prototype;
Peer.prototype.send = function (bytes) {
  if (crash?.due === 'send') setImmediate(die);
  if (sendable-- <= 0) return;
  tap(`>${Buffer.from(bytes).toString('base64')}`);
  send.call(this, bytes);
};

/**
 * The traffic on links by purpose: the number of items, their bytes, the bytes of their framing, and the
 * number of writes.
 */
const written = {};
const readers = new WeakMap();
const { write } = Link.prototype;
Link.prototype.write = function (chunk) {
  if (!readers.has(this)) readers.set(this, { reader: new FrameReader(() => null), acknowledged: 0 });
  const state = readers.get(this);
  const frames = [...state.reader.read(chunk)].map(({ kind, value, body }) => {
    let what = 'other';
    if (kind === 'message')
      what = decodeFrame(body).channel === 'start-barrier' ? 'start barrier' : 'messages';
    if (kind === 'ack') {
      what = value === state.acknowledged ? 'heartbeats' : 'acknowledgements';
      state.acknowledged = value;
    }
    // The channel byte counts as framing, so that the messages' bytes equal the simulator's.
    const bytes = kind === 'message' ? decodeFrame(body).message.length : body.length;
    addTraffic(what, { count: 1, bytes, frames: frameHeader(kind, value).length + body.length - bytes });
    return what;
  });
  // A write is charged to a message if it has one, and to an acknowledgement only if that travels alone.
  addTraffic(frames.includes('messages') ? 'messages' : (frames.at(-1) ?? 'messages'), { writes: 1 });
  write.call(this, chunk);
};

function addTraffic(what, amounts) {
  written[what] ??= { count: 0, bytes: 0, frames: 0, writes: 0 };
  for (const [name, amount] of Object.entries(amounts)) written[what][name] += amount;
}

const now = Date.now;
Date.now = () => now() + clockOffsetMs;
globalThis.Date = new Proxy(Date, {
  construct: (target, args, kind) => Reflect.construct(target, args.length > 0 ? args : [Date.now()], kind),
});

const commands = {
  crash(point) {
    steps = 0;
    crash = point;
  },
  jump(milliseconds) {
    clockOffsetMs += milliseconds;
  },
  usage: () => ({ cpu: process.cpuUsage(), written }),
  memory() {
    globalThis.gc();
    const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
    return { heap: heapUsed + arrayBuffers, rss };
  },
  http: ({ url, method }) =>
    new Promise((resolve, reject) => {
      const headers = { authorization: `Bearer ${readFileSync('token', 'utf8').trim()}` };
      request(url, { method, headers }, (response) => resolve(text(response)))
        .on('error', reject)
        .end();
    }).catch(() => null),
};
process.on('message', async ({ id, command, argument }) =>
  process.send({ id, answer: await commands[command](argument) }),
);
process.on('disconnect', () => process.exit(1));
process.channel?.unref();
