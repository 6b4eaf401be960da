import { defer } from '../system/time.js';
import { type Clock, nodeClock, Timers } from './clock.js';
import type { Environment } from './host.js';

/** Creates the environment of one host in a process of Node.js. */
export function realEnvironment(send: Environment['send'], clock: Clock = nodeClock): Environment {
  return {
    timers: new Timers(clock),
    send,
    // The inputs of one turn of the event loop share a batch, and links and timers get a turn between
    // batches.
    defer,
    // A view of a larger buffer would keep the transport's whole read buffer alive.
    retain: (bytes) => (bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes)),
  };
}
