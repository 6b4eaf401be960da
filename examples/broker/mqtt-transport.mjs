// Connects a bank to the others through an MQTT broker. Copy this file into your service, and run `npm install mqtt@5.17.0`.
//
// `secureTransport` runs TLS from end to end over byte streams, so the broker sees only names, sizes and timing. This file
// cuts those streams into numbered chunks. A missing chunk ends its stream; the banks then open a new one, and repeat
// the messages that were not acknowledged. The broker therefore need not store anything, and QoS 0 is enough.
// Give it the access rules in mosquitto.acl, or any of its clients can cut the links of others.
import { randomBytes } from 'node:crypto';
import { Duplex } from 'node:stream';
import { secureTransport } from 'concordat/node';
import { connect } from 'mqtt';

/** The largest payload of one MQTT message. Keep it below your broker's limit. */
const CHUNK_BYTES = 65_536;
/** The most unacknowledged chunks of a stream. Without a limit, the broker would drop what a slow bank has not read yet. */
const WINDOW = 16;
/** The number of chunks that one acknowledgement covers. It must not exceed the window. */
const CHUNKS_PER_ACK = 4;
/** The time for which `close` waits for a broker that has stalled. */
const CLOSE_MS = 2000;
/** The topics are `concordat/RECEIVER/SENDER/STREAM/KIND/NUMBER`. A message with any other topic is ignored. */
const TOPIC = /^concordat\/[^/]+\/([^/]{1,255})\/([0-9a-f]{32})\/(open|data|ack|close)\/(\d{1,15})$/;

/** One end of a byte stream, whose chunks may be lost, repeated or reordered on the way. */
class ChunkStream extends Duplex {
  #send;
  #sent = 0;
  #acknowledged = 0;
  #received = 0;
  /** The write that waits for the window to open. */
  #pending = null;

  /** @param send publishes a message to the other end, given its kind, number and payload */
  constructor(send) {
    super();
    this.#send = send;
  }

  /** Handles a message from the other end. */
  receive(kind, number, payload) {
    if (kind === 'data') this.#receiveChunk(number, payload);
    else if (kind === 'close') this.destroy();
    else if (kind === 'ack' && number > this.#acknowledged) {
      this.#acknowledged = number;
      this.#sendPending();
    }
  }

  #receiveChunk(number, payload) {
    if (number < this.#received) return; // The broker has repeated it.
    if (number > this.#received) return void this.destroy(new Error(`chunk ${this.#received} was lost`));
    this.#received += 1;
    if (this.#received % CHUNKS_PER_ACK === 0) this.#send('ack', this.#received);
    this.push(payload);
  }

  #sendPending() {
    const write = this.#pending;
    if (!write) return;
    while (write.bytes.length > 0) {
      if (this.#sent - this.#acknowledged >= WINDOW) return;
      this.#send('data', this.#sent, write.bytes.subarray(0, CHUNK_BYTES));
      this.#sent += 1;
      write.bytes = write.bytes.subarray(CHUNK_BYTES);
    }
    this.#pending = null;
    write.done();
  }

  _write(bytes, _encoding, done) {
    this.#pending = { bytes, done };
    this.#sendPending();
  }

  // TLS reads every chunk at once, so the stream never has to pause.
  _read() {}

  _destroy(error, done) {
    this.#send('close');
    done(error);
  }
}

/**
 * Creates the transport of one bank. It connects in the background, and again whenever the broker goes away. Meanwhile the
 * bank logs the cause as `link refused`.
 * @param {string} bank the bank's name in the manifest
 * @param {string} url the broker, such as `mqtts://broker.example`
 * @param {object} [options] further options for MQTT.js, such as `username` and `password`
 * @returns `transport` for `openBank`, and `close`, which you call after closing the bank
 */
export function mqttTransport(bank, url, options = {}) {
  const self = encodeURIComponent(bank);
  const client = connect(url, { ...options, resubscribe: false, reconnectOnConnackError: true });
  /** The open streams, by `PEER/STREAM`. */
  const streams = new Map();
  /** The streams that have ended while the broker was away. Their other ends may still be open. */
  const unsentCloses = [];
  let isSubscribed = false;
  let problem = 'it has not answered';

  function publish(peer, id, kind, number = 0, payload = '') {
    if (isSubscribed) client.publish(`concordat/${peer}/${self}/${id}/${kind}/${number}`, payload);
    else if (kind === 'close') unsentCloses.push([peer, id]);
  }

  function addStream(peer, id) {
    const stream = new ChunkStream((...message) => publish(peer, id, ...message));
    streams.set(`${peer}/${id}`, stream);
    return stream.once('close', () => streams.delete(`${peer}/${id}`));
  }

  const transport = secureTransport({
    connect(name) {
      if (!isSubscribed) throw new Error(`no connection to the broker: ${problem}`);
      const peer = encodeURIComponent(name);
      const id = randomBytes(16).toString('hex');
      publish(peer, id, 'open');
      return addStream(peer, id);
    },
  });

  client.on('message', (topic, payload) => {
    if (!isSubscribed) return;
    const [, peer, id, kind, number] = TOPIC.exec(topic) ?? [];
    const stream = streams.get(`${peer}/${id}`);
    if (stream) stream.receive(kind, Number(number), payload);
    else if (kind === 'open') transport.accept(addStream(peer, id), peer);
    // The sender has missed the end of this stream, for example because this bank has restarted.
    else if (kind === 'data') publish(peer, id, 'close');
  });
  // A broker that sends without reading would make the replies pile up, so the next message waits until they have left.
  client.handleMessage = (_packet, done) => {
    if (client.stream.writableNeedDrain) client.stream.once('drain', done);
    else done();
  };
  client.on('connect', () => {
    client.subscribe(`concordat/${self}/#`, (error) => {
      isSubscribed = !error;
      problem = error?.message ?? 'it has closed the connection';
      // After a refusal, the next connection asks again.
      if (error) client.stream.destroy();
      else for (const [peer, id] of unsentCloses.splice(0)) publish(peer, id, 'close');
    });
  });
  client.on('error', (error) => {
    problem = error.message || error.code;
  });
  client.on('close', () => {
    isSubscribed = false;
    for (const stream of streams.values()) stream.destroy();
  });

  async function close() {
    const timer = setTimeout(() => client.stream.destroy(), CLOSE_MS);
    await client.endAsync(!isSubscribed).finally(() => clearTimeout(timer));
  }

  return { transport, close };
}
