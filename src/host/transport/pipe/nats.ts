/**
 * A message pipe through a NATS server, for `secureTransport`. Each bank subscribes to one subject. The server is not
 * trusted and stores nothing, because the layers above encrypt, and resend what is lost.
 *
 * The pipe does its own reconnecting. The client's cannot be cancelled before the first connection, does not say why
 * an attempt failed, and does not renew a subscription that the server refused.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { isIP, type Socket } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import type { NatsConnection, NodeConnectionOptions } from '@nats-io/transport-node';
import { toHex, utf8 } from '../../../crypto/encoding/bytes.js';
import { inputError } from '../../../system/errors.js';
import { expectPermissions, readText } from '../../../system/input.js';
import { sleep } from '../../../system/time.js';
import { linkError } from '../link-error.js';
import type { MessagePipe } from './secure-transport.js';

type NatsClient = typeof import('@nats-io/transport-node');

/** The section `nats` of `node.json`, which `BankConfig` documents. */
interface NatsSettings {
  readonly servers: readonly string[];
  readonly prefix: string;
  readonly credentialsFile?: string | undefined;
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

const INSTALL = 'npm install @nats-io/transport-node@3.4.0';
/** The pause before the next attempt to connect. It doubles up to {@link LAST_RETRY_MS}. */
const FIRST_RETRY_MS = 100;
const LAST_RETRY_MS = 2000;
/** The time that a server has to accept a connection, and the interval of pings. Two missed pings end a connection. */
const ANSWER_MS = 10_000;
/** The diagnostics channel on which Node.js announces each outgoing socket. */
const NEW_SOCKETS = 'net.client.socket';
/** The size limit of a file of credentials or certificates. */
const MAX_FILE_BYTES = 1 << 20;

async function loadClient(): Promise<NatsClient> {
  try {
    return await import('@nats-io/transport-node');
  } catch (cause) {
    if ((cause as { code?: unknown }).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
    throw linkError({ code: 'LINK_PACKAGE_MISSING', install: INSTALL }, `NATS needs: ${INSTALL}`, cause);
  }
}

/**
 * Checks that the client is installed, and that the files of the settings can be used. It connects to nothing.
 * @throws `LINK_PACKAGE_MISSING`, `INPUT_UNREADABLE`
 */
export async function checkNats(settings: NatsSettings): Promise<void> {
  connectionOptions(await loadClient(), settings, settings.servers[0]!);
}

/** Returns a bank's subject. Dots, spaces and wildcards have a meaning in subjects, so a name is percent-encoded. */
function subjectOf(prefix: string, bank: string): string {
  const token = bank.replace(/[^\w-]/gu, (character) => toHex(utf8(character)).replace(/../g, '%$&'));
  return `${prefix}.${token}`;
}

function readProtected(file: string, protection: 'secret' | 'trusted'): string {
  expectPermissions(file, protection);
  return readText(file, MAX_FILE_BYTES);
}

/** Reads a `.creds` file, `user:password` or a token. No error quotes the file. */
function readCredentials(client: NatsClient, file: string): NodeConnectionOptions {
  const text = readProtected(file, 'secret');
  if (text.includes('BEGIN NATS USER JWT')) {
    const authenticator = client.credsAuthenticator(utf8(text));
    try {
      authenticator('nonce');
    } catch {
      inputError(file, 'it is not a whole .creds file');
    }
    return { authenticator };
  }
  const [line] =
    /^.+$/.exec(text.trim()) ?? inputError(file, 'it must be a .creds file, user:password or a token');
  const colon = line.indexOf(':');
  return colon < 0 ? { token: line } : { user: line.slice(0, colon), pass: line.slice(colon + 1) };
}

/** Reads the files for one attempt to connect, so that renewed credentials need no restart. */
function connectionOptions(
  client: NatsClient,
  settings: NatsSettings,
  server: string,
): NodeConnectionOptions {
  const { credentialsFile, caFile, certFile, keyFile } = settings;
  const { protocol, hostname } = new URL(server);
  const certificates = {
    ...(caFile && { ca: readProtected(caFile, 'trusted') }),
    ...(certFile && { cert: readProtected(certFile, 'trusted') }),
    ...(keyFile && { key: readProtected(keyFile, 'secret') }),
  };
  const options = {
    servers: server,
    reconnect: false,
    // The server must not direct the node, with its credentials, to other addresses.
    ignoreClusterUpdates: true,
    timeout: ANSWER_MS,
    pingInterval: ANSWER_MS,
    ...(credentialsFile && readCredentials(client, credentialsFile)),
  };
  const needsTls = protocol === 'tls:' || caFile || certFile;
  return needsTls ? requireTls({ ...options, tls: certificates }, hostname.replace(/^\[|\]$/g, '')) : options;
}

/**
 * Makes one attempt to connect fail before it logs in, unless the server has shown a valid certificate for `host`.
 */
export function requireTls(options: NodeConnectionOptions, host: string): NodeConnectionOptions {
  let isVerified = false;
  const tls = {
    ...options.tls,
    ...(!isIP(host) && { servername: host }),
    checkServerIdentity(_: string, certificate: PeerCertificate): Error | undefined {
      const mismatch = checkServerIdentity(host, certificate);
      isVerified = !mismatch;
      return mismatch;
    },
  };
  const expectVerified = (): void => {
    if (!isVerified) throw new Error('the server has skipped the TLS handshake');
  };
  return {
    ...options,
    tls,
    // The client would dial each address of the name, and the certificate of one would then vouch for the next.
    resolve: false,
    authenticator: [expectVerified, options.authenticator ?? []].flat(),
  };
}

/**
 * Makes one attempt to connect, and closes its sockets unless it succeeds. The client does not expose a socket before
 * it is connected, so the attempt takes those that Node.js announces in its own asynchronous context.
 */
async function connectOnce(
  client: NatsClient,
  options: NodeConnectionOptions,
  signal: AbortSignal,
): Promise<NatsConnection> {
  const attempt = new AsyncLocalStorage<true>();
  let socket: Socket | undefined;
  const closeSocket = (): void => void socket?.destroy();
  const onSocket = (message: unknown): void => {
    if (!attempt.getStore()) return;
    // The client dials the addresses of a name in turn, so it has given up the previous socket.
    closeSocket();
    ({ socket } = message as { socket: Socket });
    if (signal.aborted) queueMicrotask(closeSocket);
  };
  subscribe(NEW_SOCKETS, onSocket);
  signal.addEventListener('abort', closeSocket);
  try {
    return await attempt.run(true, () => client.connect(options));
  } catch (error) {
    closeSocket();
    throw error;
  } finally {
    signal.removeEventListener('abort', closeSocket);
    unsubscribe(NEW_SOCKETS, onSocket);
    // Following contexts slows every promise of the process.
    attempt.disable();
  }
}

/** Keeps one bank connected to any of the servers until it is closed. Messages are dropped while none answers. */
export class NatsPipe implements MessagePipe {
  readonly #closing = new AbortController();
  #connection: NatsConnection | null = null;

  /** @param report is called with a null problem for each connection, and with the cause of each failure */
  constructor(
    private readonly settings: NatsSettings,
    private readonly report: (server: string, problem: string | null) => void,
  ) {}

  get isConnected(): boolean {
    return this.#connection !== null;
  }

  send(to: string, bytes: Uint8Array): void {
    this.#connection?.publish(subjectOf(this.settings.prefix, to), bytes);
  }

  /** Starts connecting, without waiting for a server. */
  async onMessage(handler: (bytes: Uint8Array) => void, bank: string): Promise<void> {
    void this.#keepConnected(await loadClient(), handler, bank);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#connection?.close();
  }

  async #keepConnected(
    client: NatsClient,
    handler: (bytes: Uint8Array) => void,
    bank: string,
  ): Promise<void> {
    const { servers } = this.settings;
    const { signal } = this.#closing;
    let retryMs = FIRST_RETRY_MS;
    for (let attempt = 0; !signal.aborted; attempt++) {
      const server = servers[attempt % servers.length]!;
      let problem = 'the connection has ended';
      try {
        const options = { ...connectionOptions(client, this.settings, server), name: bank };
        const connection = await connectOnce(client, options, signal);
        await this.#serve(connection, server, handler, bank).finally(() => connection.close());
        retryMs = FIRST_RETRY_MS;
      } catch (error) {
        if (error instanceof Error) problem = error.message;
      }
      if (!signal.aborted) this.report(server, problem);
      await sleep(retryMs, signal);
      retryMs = Math.min(2 * retryMs, LAST_RETRY_MS);
    }
  }

  /** Uses a connection until it ends, or the server refuses the subscription. */
  async #serve(
    connection: NatsConnection,
    server: string,
    handler: (bytes: Uint8Array) => void,
    bank: string,
  ): Promise<void> {
    if (this.#closing.signal.aborted) return;
    const subscription = connection.subscribe(subjectOf(this.settings.prefix, bank), {
      callback: (error, message) => {
        if (!error) handler(message.data);
      },
    });
    this.#connection = connection;
    this.report(server, null);
    void this.#reportErrors(connection, server);
    const failure = await Promise.race([connection.closed(), subscription.closed]);
    this.#connection = null;
    if (failure) throw failure;
  }

  /** Reports the errors that leave a connection open, such as a subject to which the bank may not publish. */
  async #reportErrors(connection: NatsConnection, server: string): Promise<void> {
    for await (const status of connection.status())
      if (status.type === 'error') this.report(server, status.error.message);
  }
}
