/**
 * The operator's HTTP interface to a node. Anybody may read the Prometheus metrics and the health probes. The
 * page, the result files, the break ledger, the replicated log and the decisions are served on loopback only,
 * and all data in them requires the operator's token. `Monitor` collects the data, and `operatorView` renders it.
 */

import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { TABLE_FILE } from '../../report/files/table-csv.js';
import { failureLine } from '../../report/terminal/failure.js';
import { systemReason, usageError } from '../../system/errors.js';
import { EXPORT_FORMATS, exportBreaks } from '../ledger/export.js';
import { parseJsonAs } from '../ledger/files.js';
import type { Ledger } from '../ledger/ledger.js';
import { signedShape } from '../ledger/statements.js';
import { periodFiles } from '../matching/periods-panel.js';
import { isMatching } from '../matching/terms.js';
import { answerReplication } from '../replication/replication-api.js';
import { AccessControl, isCrossSite, isLoopback } from './access.js';
import { breakDialog } from './breaks-panel.js';
import { metricsText } from './metrics.js';
import type { Monitor } from './monitor.js';
import { RESULT_FILES, ResultReader, ROW_FILES } from './result-reader.js';
import { operatorShell } from './shell.js';
import { operatorView } from './view.js';

/** The options of {@link serveOperator}. */
export interface OperatorOptions {
  /**
   * The address to listen on. Clients that are not on loopback get only `/metrics`, `/health` and `/ready`.
   */
  readonly host: string;
  readonly port: number;
  /** The bearer token, from `readToken`. */
  readonly token: string;
  readonly monitor: Monitor;
  /** The results folder, which has one folder for each epoch. */
  readonly results: string;
  /** The break ledger, if the page should show it. */
  readonly ledger?: Ledger;
  /** Handles `GET /epochs/N/reconciled.csv`: returns the text of an epoch's whole table, in pieces. */
  readonly table?: (epoch: number) => AsyncIterable<string>;
  /** Handles `POST /oprf/DIGEST`: requests the OPRF transcript for a record's key. */
  readonly transcript?: (keyDigest: Uint8Array) => Promise<Uint8Array>;
  /**
   * Handles `POST /epochs`: requests an epoch without waiting for it. Returns its number, or the reason for
   * refusing.
   */
  readonly requestEpoch: () => { readonly epoch: number } | { readonly refused: string };
}

/** A listening operator server. */
export interface OperatorServer {
  /** The base URL, without the token or a trailing slash. */
  readonly url: string;
  /** Stops listening and closes all connections. */
  close(): Promise<void>;
}

/** A response, without the headers that all responses share. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Readable;
}

const HTML = 'text/html; charset=utf-8';
const MAX_STATEMENT_BYTES = 2 ** 14;
const MAX_CONNECTIONS = 128;
const MAX_SORT_MS = 30 * 60_000;
const COMMON_HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};
/**
 * The content security policy for `report.html`, in addition to the report's own. A report contains text from
 * other banks, so it runs in a separate origin, where it cannot read the token.
 */
const REPORT_POLICY = "sandbox allow-scripts allow-modals; frame-ancestors 'none'";

const json = (status: number, value: unknown, headers = {}): HttpResponse => ({
  status,
  headers: { 'content-type': 'application/json', ...headers },
  body: `${JSON.stringify(value)}\n`,
});

const NOT_LOCAL = json(403, { error: 'served on loopback only' });
const UNAUTHORIZED = json(
  401,
  { error: 'the token is missing or wrong, or the link has expired' },
  { 'www-authenticate': 'Bearer' },
);

/** Returns the request handler. It reads a request's body only after authentication. */
export function operatorRoutes(
  options: OperatorOptions,
): (request: IncomingMessage) => Promise<HttpResponse> {
  const { monitor, ledger } = options;
  const access = new AccessControl(options.token, monitor.now);
  const results = new ResultReader(options.results);
  const shell = operatorShell();
  return async (request) => {
    const { method, url = '', headers, socket } = request;
    const [path = ''] = url.split('?', 1);
    const query = new URLSearchParams(url.slice(path.length));
    const isLocal = isLoopback(socket.remoteAddress);
    if (isLocal && isCrossSite(headers))
      return json(403, { error: 'the Host or Origin header does not name this loopback address' });
    const hasToken = isLocal && access.hasToken(headers.authorization);
    if (/^\/(log|decisions)(\/|$)/.test(path)) {
      if (!hasToken) return isLocal ? UNAUTHORIZED : NOT_LOCAL;
      const answer = await answerReplication(monitor.status().replication, request, path, query);
      return json(answer.status, answer.body, answer.headers);
    }
    const keyDigest = /^\/oprf\/([\da-f]{64})$/.exec(path)?.[1];
    const methods = keyDigest || path === '/epochs' || path === '/ledger' ? ['POST'] : ['GET', 'HEAD'];
    if (!methods.includes(method ?? ''))
      return json(405, { error: `use ${methods[0]}` }, { allow: methods.join(', ') });

    if (path === '/metrics') {
      const body = metricsText(monitor, monitor.status().manifest.hasTable ? await results.latest() : null);
      return { status: 200, headers: { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }, body };
    }
    if (path === '/health' || path === '/ready') {
      const reasons =
        path === '/ready' ? monitor.notReadyReasons : [monitor.status().failure].filter(Boolean);
      // The reasons require the token, because they may name a file or quote an unreadable cell.
      return reasons.length === 0
        ? json(200, { ok: true })
        : json(503, { ok: false, ...(hasToken && { reasons }) });
    }
    if (!isLocal) return NOT_LOCAL;
    if (path === '/')
      return {
        status: 200,
        headers: { 'content-type': HTML, 'content-security-policy': shell.policy },
        body: shell.body,
      };
    if (!hasToken && !access.isTicketValid(path, query.get('ticket') ?? '')) return UNAUTHORIZED;

    if (path === '/view') return json(200, await operatorView(monitor, results, query, ledger));
    const format = EXPORT_FORMATS.find((each) => path.replace(/^\/ticket/, '') === `/ledger.${each}`);
    if (ledger && format) {
      const file = `/ledger.${format}`;
      if (path !== file) return json(200, { url: `${file}?ticket=${access.ticket(file)}` });
      const body = Readable.from([await exportBreaks((await ledger.refresh()).breaks(), format)]);
      return {
        status: 200,
        headers: {
          'content-type': 'application/octet-stream',
          'content-disposition': `attachment; filename="ledger.${format}"`,
        },
        body,
      };
    }
    if (ledger && /^\/ledger(\/|$)/.test(path)) return ledgerResponse(ledger, path, request);
    if (keyDigest && options.transcript)
      return options.transcript(fromHex(keyDigest)).then(
        (transcript) => json(200, { transcript: toHex(transcript) }),
        (error) =>
          isConcordatError(error) ? json(409, { error: failureLine(error) }) : Promise.reject(error),
      );
    if (path === '/epochs') {
      const asked = options.requestEpoch();
      return 'refused' in asked ? json(409, { error: asked.refused }) : json(202, asked);
    }
    const [, wantsTicket, file = '', epoch, name = ''] =
      /^(\/ticket)?(\/epochs\/(\d{1,15})\/(.+))$/.exec(path) ?? [];
    const { schema } = monitor.status().manifest;
    if (!(isMatching(schema) ? periodFiles(schema) : RESULT_FILES).includes(name))
      return json(404, { error: 'nothing is here' });
    if (ROW_FILES.includes(name) && hasSensitive(schema))
      return json(403, {
        error: 'the table has sensitive fields, so it is not served: use concordat export',
      });
    if (wantsTicket) return json(200, { url: `${file}?ticket=${access.ticket(file)}` });
    if (name !== TABLE_FILE || !options.table) return resultFile(results, Number(epoch), name);
    // No row is sent until all are sorted.
    socket.setTimeout(MAX_SORT_MS);
    return wholeTable(options.table, Number(epoch));
  };
}

/**
 * Returns one break, or appends a statement. The token only allows reading the ledger; changing it takes a
 * person's signature.
 */
async function ledgerResponse(ledger: Ledger, path: string, request: IncomingMessage): Promise<HttpResponse> {
  try {
    if (path !== '/ledger')
      return json(200, breakDialog(await ledger.refresh(), path.slice('/ledger/'.length)));
    if (!(Number(request.headers['content-length']) <= MAX_STATEMENT_BYTES))
      return json(413, { error: `a statement has a Content-Length of at most ${MAX_STATEMENT_BYTES}` });
    const signed = parseJsonAs(signedShape, await text(request), 'the request');
    (await ledger.refresh()).append(signed);
    return json(201, { head: ledger.journal.head });
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return json(409, { error: failureLine(error) });
  }
}

const downloadHeaders = (epoch: number, name: string): HttpResponse['headers'] => ({
  'content-type': 'application/octet-stream',
  'content-disposition': `attachment; filename="epoch-${epoch}-${name}"`,
});

function wholeTable(table: (epoch: number) => AsyncIterable<string>, epoch: number): HttpResponse {
  try {
    return { status: 200, headers: downloadHeaders(epoch, TABLE_FILE), body: Readable.from(table(epoch)) };
  } catch (error) {
    if (!isConcordatError(error) || !/^RESULT_(UNAVAILABLE|PRUNED)$/.test(error.code)) throw error;
    return json(404, { error: `epoch ${epoch} has no ${TABLE_FILE}` });
  }
}

async function resultFile(results: ResultReader, epoch: number, name: string): Promise<HttpResponse> {
  const file = await open(results.path(epoch, name)).catch((error) =>
    error.code === 'ENOENT' ? null : Promise.reject(error),
  );
  if (!file) return json(404, { error: `epoch ${epoch} has no ${name}` });
  const headers: HttpResponse['headers'] =
    name === 'report.html'
      ? { 'content-type': HTML, 'content-security-policy': REPORT_POLICY }
      : downloadHeaders(epoch, name);
  return { status: 200, headers, body: file.createReadStream() };
}

/**
 * Serves a node's metrics, probes and page over plain HTTP. An error in a request becomes a notice, and never
 * stops the node.
 * @throws `USAGE_INVALID` if it cannot listen on the address
 */
export async function serveOperator(options: OperatorOptions): Promise<OperatorServer> {
  const { host, port, monitor } = options;
  const route = operatorRoutes(options);
  const failed = (error: unknown): HttpResponse => {
    monitor.notice('error', `A request over HTTP failed: ${failureLine(error)}`);
    return json(500, { error: 'the node could not answer: see its notices' });
  };
  const limits = { headersTimeout: 10_000, requestTimeout: 10_000, connectionsCheckingInterval: 2000 };
  const server = createServer(limits, async (request, response) => {
    const { status, headers, body } = await route(request).catch(failed);
    response.writeHead(status, { ...COMMON_HEADERS, ...headers });
    if (typeof body === 'string') response.end(body);
    // If the client has left or the disk fails, the missing last chunk shows that the response is incomplete.
    else await pipeline(body, response).catch(() => body.destroy());
  });
  server.maxConnections = MAX_CONNECTIONS;
  server.setTimeout(60_000);
  await once(server.listen(port, host), 'listening').catch((cause) =>
    usageError(`cannot listen on ${host}:${port}: ${systemReason(cause)}`, { cause }),
  );
  server.on('error', failed);
  return {
    url: `http://${host.includes(':') ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
