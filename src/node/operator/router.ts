/**
 * Routes the operator's HTTP requests with Hono, and enforces each route's access rule before its handler
 * runs.
 *
 * Responses are written straight to the socket. Hono's adapter would end a stream that fails early as if it
 * were complete, and would print the error to the console of the embedding program.
 */

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { getRequestListener, type HttpBindings } from '@hono/node-server';
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response';
import { type Handler, Hono } from 'hono';
import { type AccessControl, isBrowser, isCrossSite, isLoopback } from './access.js';
import {
  type AccessRule,
  type HttpCall,
  type HttpHandler,
  type HttpResponse,
  type HttpRoute,
  json,
} from './panel.js';

type Environment = { Bindings: HttpBindings };

const COMMON_HEADERS = {
  'cache-control': 'no-store',
  'content-security-policy': "default-src 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

const NOT_LOCAL = json(403, { error: 'served on loopback only' });
const UNAUTHORIZED = json(
  401,
  { error: 'the token is missing or wrong, or the link has expired' },
  { 'www-authenticate': 'Bearer' },
);
const CROSS_SITE = json(403, { error: 'the Host or Origin header does not name this loopback address' });

/** The response for a path that is not served. */
export const NOT_FOUND = json(404, { code: 'NOT_FOUND', error: 'nothing is here' });

/** Returns the path as it was sent. A URL would resolve `..`, which may be part of a key. */
const pathOf = ({ url = '' }: IncomingMessage): string => url.split('?', 1)[0]!;

/** Returns whether a browser asks for a report in order to show it, so that a person reads the answer. */
export const isPageVisit = (request: IncomingMessage): boolean =>
  pathOf(request).endsWith('.html') && (request.headers.accept ?? '').includes('text/html');

/**
 * Returns the listener that serves these routes.
 * @param onError returns the response to a request whose handler threw
 */
export function createRouter(
  routes: readonly HttpRoute[],
  access: AccessControl,
  onError: (error: unknown) => HttpResponse,
): RequestListener {
  const guard =
    (rule: AccessRule, handle: HttpHandler): Handler<Environment> =>
    async ({ req, env: { incoming: request, outgoing } }) => {
      const { path } = req;
      const query = new URLSearchParams(request.url!.slice(path.length));
      const isLocal = isLoopback(request.socket.remoteAddress) && !isCrossSite(request.headers);
      const hasToken = isLocal && access.hasToken(request.headers.authorization);
      const call = { request, path, parameters: req.param(), query, hasToken };
      const answer = async () => refusalOf(rule, call, access) ?? handle(call);
      send(await answer().catch(onError), outgoing);
      return RESPONSE_ALREADY_SENT;
    };
  const app = new Hono<Environment>({ getPath: (_, options) => pathOf(options!.env!.incoming) });
  for (const [method, path, rule, handle] of routes) app.on(method, path, guard(rule, handle));
  // The first handler that matches gives the answer, so the following ones get only what no route serves.
  for (const [, path, rule] of routes) {
    app.all(
      path,
      guard(rule, () => wrongMethod(routes, path)),
    );
  }
  app.all(
    '*',
    guard('token', () => NOT_FOUND),
  );
  // The default host name is for load balancers, whose probes may have no Host header.
  const listener = getRequestListener(app.fetch, {
    hostname: 'localhost',
    overrideGlobalObjects: false,
    autoCleanupIncoming: false,
  });
  return (request, response) => {
    for (const [name, value] of Object.entries(COMMON_HEADERS)) response.setHeader(name, value);
    listener(request, response).catch(onError);
  };
}

/** Returns the response to a call that a rule refuses, or null if the rule admits it. */
function refusalOf(
  rule: AccessRule,
  { request, path, query, hasToken }: HttpCall,
  access: AccessControl,
): HttpResponse | null {
  const { headers, socket } = request;
  if (!isLoopback(socket.remoteAddress)) return rule === 'anybody' ? null : NOT_LOCAL;
  // A sidecar passes probes on over loopback under the pod's name, so the public routes refuse a foreign name
  // only from a browser, where it means DNS rebinding.
  if (isCrossSite(headers) && (rule !== 'anybody' || isBrowser(headers))) return CROSS_SITE;
  if (rule === 'anybody' || rule === 'loopback' || hasToken) return null;
  if (rule === 'ticket' && access.isTicketValid(path, query.get('ticket') ?? '')) return null;
  if (rule !== 'ticket' || !isPageVisit(request)) return UNAUTHORIZED;
  // A reloaded report has outlived its ticket. The operator page gets a new one, and returns to the report.
  return { status: 303, headers: { location: `/?${new URLSearchParams({ report: path })}` }, body: '' };
}

function wrongMethod(routes: readonly HttpRoute[], path: string): HttpResponse {
  const methods = routes.filter(([, each]) => each === path).map(([method]) => method);
  const allow = methods.flatMap((method) => (method === 'GET' ? ['GET', 'HEAD'] : method)).join(', ');
  return json(405, { code: 'METHOD_NOT_ALLOWED', error: `use ${methods.join(', ')}` }, { allow });
}

function send({ status, headers, body }: HttpResponse, response: ServerResponse): void {
  response.writeHead(status, headers);
  if (typeof body === 'string') response.end(body);
  // If the client has left or the disk fails, the missing last chunk shows that the response is incomplete.
  else pipeline(body, response).catch(() => body.destroy());
}
