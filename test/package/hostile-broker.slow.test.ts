// Runs the transport of examples/broker against brokers that misbehave.
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { missingInstall } from '../ci-packages.js';
import { build, ROOT } from '../cli/built.js';

const CONNACK = Buffer.of(0x20, 2, 0, 0);
const GRANTED = 0;
const REFUSED = 0x80;
const STREAM = '0'.repeat(32);

/** Returns a PUBLISH packet without a payload. The topic must have 126 to 16,381 bytes. */
function publishPacket(topic: string): Buffer {
  const length = topic.length + 2;
  const header = Buffer.of(0x30, 128 | (length & 127), length >> 7, topic.length >> 8, topic.length & 255);
  return Buffer.concat([header, Buffer.from(topic)]);
}

/** Connects the example to a broker that never closes a connection. */
async function startClient() {
  const server = createServer({ allowHalfOpen: true });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { mqttTransport } = createRequire(import.meta.url)(join(ROOT, 'examples/broker/mqtt-transport.mjs'));
  const close: () => Promise<void> = mqttTransport('a', url, { reconnectPeriod: 50 }).close;
  onTestFinished(() => void server.close());
  onTestFinished(() => void close());

  /** Accepts the next connection, and answers its subscription with this code unless it is null. */
  async function accept(code: number | null): Promise<Socket> {
    const [socket] = (await once(server, 'connection')) as [Socket];
    onTestFinished(() => void socket.destroy());
    await once(socket, 'data');
    socket.on('error', () => {}).write(CONNACK);
    const [subscribe] = await once(socket, 'data');
    if (code !== null) socket.write(Buffer.of(0x90, 3, subscribe[2], subscribe[3], code));
    return socket;
  }
  return { accept, close };
}

describe.skipIf(missingInstall('mqtt'))('the example over MQTT (needs MQTT.js)', () => {
  beforeAll(() => build());

  it('subscribes again after a refusal', async () => {
    const { accept } = await startClient();
    await accept(REFUSED);
    expect((await accept(GRANTED)).writable).toBe(true);
  });

  it.each([GRANTED, null])('closes although the broker has stalled, after the answer %s', async (code) => {
    const { accept, close } = await startClient();
    await accept(code);
    await setTimeout(100);
    await expect(close()).resolves.toBeUndefined();
  });

  it('stops reading from a broker that provokes replies and does not read them', async () => {
    const socket = (await (await startClient()).accept(GRANTED)).pause();
    const packet = publishPacket(`concordat/a/${'b'.repeat(255)}/${STREAM}/data/0`);
    const batch = Buffer.concat(Array.from({ length: 1000 }, () => packet));
    // The limit is well above what the buffers of the operating system hold.
    for (let sent = 0; ; sent += batch.length) {
      expect(sent).toBeLessThan(2 ** 26);
      const written = new Promise((resolve) => socket.write(batch, resolve));
      if ((await Promise.race([written, setTimeout(2000, 'blocked')])) === 'blocked') break;
    }
  });

  it('keeps no replies to messages that arrive before it has subscribed', async () => {
    const { accept } = await startClient();
    const first = await accept(null);
    first.end(publishPacket(`concordat/a/${'b'.repeat(255)}/${STREAM}/data/0`));
    const second = await accept(GRANTED);
    second.write(publishPacket(`concordat/a/${'c'.repeat(255)}/${STREAM}/data/0`));
    const [reply] = await once(second, 'data');
    expect(String(reply).match(/concordat\/./g)).toEqual(['concordat/c']);
  });
});
