/** Four simulated nodes that answer real HTTP requests on loopback, for tests of what their operators see. */

import { AsyncResource } from 'node:async_hooks';
import { Server } from 'node:http';
import { onTestFinished, vi } from 'vitest';
import type { LogFields } from '../../../src/node/service/logger.js';
import { TableCluster } from './table-cluster.js';

/** The setting `http` of a simulated node. {@link serveOnLoopback} replaces its port. */
export const HTTP = { listen: '127.0.0.1:1', tokenFile: 'token' };

/** Gives each server of this test a free port, and lets it answer with the clock and the disk of its simulated process. Returns the list that collects them. */
export function serveOnLoopback(): Server[] {
  const servers: Server[] = [];
  const { listen } = Server.prototype;
  const listening = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server) {
    servers.push(this);
    this.emit = AsyncResource.bind(this.emit);
    return listen.call(this, { host: '127.0.0.1', port: 0 });
  });
  onTestFinished(() => {
    listening.mockRestore();
    for (const server of servers) server.close().closeAllConnections();
  });
  return servers;
}

export class ServedCluster extends TableCluster {
  /** The calls of `onError`. */
  readonly reports: { bank: string; error: Error }[] = [];
  readonly #lines = new Map<string, LogFields>();

  constructor(options: ConstructorParameters<typeof TableCluster>[0] = {}) {
    super({
      ...options,
      config: { http: HTTP, ...options.config },
      onLog: (bank, _level, event, fields) => this.#lines.set(`${bank} ${event}`, fields),
      onError: (bank, error) => this.reports.push({ bank, error }),
    });
    serveOnLoopback();
  }

  /** Returns the fields with which a bank last logged an event. */
  lastLine(bank: string, event: string): LogFields | undefined {
    return this.#lines.get(`${bank} ${event}`);
  }

  fetch(bank: string, path: string): Promise<Response> {
    const headers = { authorization: `Bearer ${this.node(bank).read('token')!.trim()}`, connection: 'close' };
    return fetch(`${this.lastLine(bank, 'page served')!.url}${path}`, { headers });
  }

  async get(bank: string, path: string): Promise<{ status: number; body: string }> {
    const response = await this.fetch(bank, path);
    return { status: response.status, body: await response.text() };
  }

  /** Lets virtual time pass until some work is done. A page waits for turns of its node's event loop, which come only then. */
  async during<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = work.finally(() => {
      isDone = true;
    });
    done.catch(() => {});
    await vi.waitUntil(() => this.scheduler.advance(10).then(() => isDone), { timeout: 60_000, interval: 5 });
    return done;
  }

  /** Returns the markup of a bank's page. */
  async page(bank: string, query = ''): Promise<string> {
    return JSON.parse((await this.during(this.get(bank, `/view${query}`))).body).markup;
  }
}
