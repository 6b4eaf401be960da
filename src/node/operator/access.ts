/**
 * Access control for the operator's HTTP server: a bearer token, short-lived download tickets, and checks
 * against cross-site requests.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { throwInputError } from '../../system/errors.js';
import { existsSync, statSync } from '../../system/files.js';
import { readInput } from '../../system/input.js';
import { createFiles, SECRET_FILE } from '../../system/output.js';
import { randomBytes } from '../../system/random.js';

/** The lifetime of a download ticket. */
export const TICKET_MS = 60_000;

/**
 * Reads the operator's token. If the file is missing, creates it with 256 random bits, readable only by its
 * owner.
 * @throws `INPUT_UNREADABLE` if the token is too short or all users can access it; `OUTPUT_FAILED`
 */
export function readToken(file: string): string {
  if (!existsSync(file)) {
    // An empty file, as a power failure could leave after a plain write, would keep the node from starting.
    createFiles([{ path: file, text: `${randomBytes(32).toString('hex')}\n`, mode: SECRET_FILE }]);
  }
  const token = new TextDecoder().decode(readInput(file, 1024)).trim();
  if (process.platform !== 'win32' && statSync(file).mode & 0o007) {
    throwInputError(file, 'other users have access to the token. Run chmod 600 on it');
  }
  if (!/^[\w.~+/=-]{32,}$/.test(token)) {
    throwInputError(
      file,
      'a token has 32 or more characters of hex or base64, and this file does not. Remove it, and the node makes a new token',
    );
  }
  return token;
}

/** Returns whether a socket's address is a loopback address. */
export const isLoopback = (address = ''): boolean => /^((::ffff:)?127\.[\d.]+|::1)$/.test(address);

/**
 * Returns whether a browser may have sent a request on behalf of another site: under a host name that is not
 * loopback (DNS rebinding), or from another origin. Any port is accepted, because a tunnel changes it.
 */
export function isCrossSite({ host = '', origin }: IncomingHttpHeaders): boolean {
  if (!/^(localhost|127(\.\d{1,3}){3}|\[::1\])(:\d{1,5})?$/i.test(host)) return true;
  return origin !== undefined && origin !== `http://${host}`;
}

/**
 * Returns whether a request may come from a browser. Browsers add `Accept-Language` to every request, whereas
 * Prometheus and the probes of Kubernetes do not. They send `Sec-Fetch-Site` only to trustworthy origins.
 */
export const isBrowser = (headers: IncomingHttpHeaders): boolean =>
  headers['accept-language'] !== undefined || headers.origin !== undefined;

/**
 * Decides who may see a node's results. It uses no cookie, because browsers send cookies to every port of a
 * host.
 */
export class AccessControl {
  readonly #key = randomBytes(32);
  readonly #token: string;

  /** @param now a monotonic clock in milliseconds */
  constructor(
    token: string,
    private readonly now: () => number,
  ) {
    this.#token = token;
  }

  /** Returns whether an `Authorization` header carries the bearer token (RFC 6750). */
  hasToken(authorization = ''): boolean {
    const given = /^Bearer +(\S+)$/i.exec(authorization)?.[1];
    return given !== undefined && this.#isEqual(given, this.#token);
  }

  /**
   * Issues a ticket that grants access to one path for {@link TICKET_MS}. A browser needs it in the URL,
   * because it sends no `Authorization` header when following a link.
   */
  ticket(path: string, until = Math.floor(this.now()) + TICKET_MS): string {
    return `${until}.${this.#mac(`${until} ${path}`).toString('hex')}`;
  }

  /** Returns whether this process issued the ticket for this path, and it has not expired. */
  isTicketValid(path: string, ticket: string): boolean {
    const until = Number.parseInt(ticket, 10);
    return until > this.now() && this.#isEqual(ticket, this.ticket(path, until));
  }

  #mac(text: string): Buffer {
    return createHmac('sha256', this.#key).update(text).digest();
  }

  /** Compares two strings of any lengths in constant time. */
  #isEqual(a: string, b: string): boolean {
    return timingSafeEqual(this.#mac(a), this.#mac(b));
  }
}
