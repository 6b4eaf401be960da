import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

// The range is below the ports that operating systems assign by themselves, and above those of the harness.
const FIRST = 30_000;
const END = 32_768;
let next = FIRST;

/**
 * Reserves a loopback TCP port for a server that starts later or restarts. The UDP port of the same number is
 * held until this process ends, which keeps tests in other processes from taking it.
 */
export async function reservePort(): Promise<number> {
  while (next < END) {
    const port = next++;
    const claim = createSocket('udp4').unref();
    try {
      await once(claim.bind(port, '127.0.0.1'), 'listening');
      const probe = createServer().listen(port, '127.0.0.1');
      await once(probe, 'listening');
      await once(probe.close(), 'close');
      return port;
    } catch (error) {
      claim.close();
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    }
  }
  throw new Error(`no free port from ${FIRST} to ${END}`);
}

/** Reserves consecutive ports, as the partitions of a bank need, and returns the first. */
export async function reservePorts(count: number): Promise<number> {
  let first = await reservePort();
  for (let last = first; last < first + count - 1;) {
    const port = await reservePort();
    if (port !== last + 1) first = port;
    last = port;
  }
  return first;
}
