import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { existsSync, statSync, writeFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { inputError, outputError, systemReason } from '../../system/errors.js';
import { readInput } from '../../system/input.js';

/** For how many milliseconds the address of a file holds. */
export const TICKET_MS = 60_000;

/**
 * The operator's token. Where its file is missing, one of 256 random bits is made, for its owner alone.
 * @throws `INPUT_UNREADABLE` when it is short or all users have access to it; `OUTPUT_FAILED`
 */
export function readToken(file: string): string {
  try {
    if (!existsSync(file))
      writeFileSync(file, `${randomBytes(32).toString('hex')}\n`, { flag: 'wx', mode: 0o600 });
  } catch (cause) {
    outputError(file, systemReason(cause), { cause });
  }
  const token = new TextDecoder().decode(readInput(file, 1024)).trim();
  if (process.platform !== 'win32' && statSync(file).mode & 0o007)
    inputError(file, 'other users have access to the token: chmod 600');
  if (!/^[\w.~+/=-]{32,}$/.test(token))
    inputError(file, 'a token has 32 or more characters of hex or base64; remove the file, and one is made');
  return token;
}

/** Whether the address of a socket is of this machine's loopback. */
export const isLoopback = (address = ''): boolean => /^((::ffff:)?127\.[\d.]+|::1)$/.test(address);

/**
 * Whether a browser may have sent this for another site: under a name that is not loopback's (DNS rebinding), or from another
 * origin. Any port is taken, since a tunnel changes it.
 */
export function isCrossSite({ host = '', origin }: IncomingHttpHeaders): boolean {
  if (!/^(localhost|127(\.\d{1,3}){3}|\[::1\])(:\d{1,5})?$/i.test(host)) return true;
  return origin !== undefined && origin !== `http://${host}`;
}

/** Who may see a node's results. There is no cookie: browsers send those to every port of a host. */
export class AccessControl {
  readonly #key = randomBytes(32);
  readonly #token: string;

  /** @param now milliseconds of a monotonic clock */
  constructor(
    token: string,
    private readonly now: () => number,
  ) {
    this.#token = token;
  }

  /** Whether an `Authorization` header bears the token (RFC 6750). */
  hasToken(authorization = ''): boolean {
    const given = /^Bearer +(\S+)$/i.exec(authorization)?.[1];
    return given !== undefined && this.#isEqual(given, this.#token);
  }

  /** Lets a browser, which sends no header with a link, fetch this one path for {@link TICKET_MS}. */
  ticket(path: string, until = Math.floor(this.now()) + TICKET_MS): string {
    return `${until}.${this.#mac(`${until} ${path}`).toString('hex')}`;
  }

  /** Whether this process gave out the ticket for this path, and it still holds. */
  isTicketValid(path: string, ticket: string): boolean {
    const until = Number.parseInt(ticket, 10);
    return until > this.now() && this.#isEqual(ticket, this.ticket(path, until));
  }

  #mac(text: string): Buffer {
    return createHmac('sha256', this.#key).update(text).digest();
  }

  #isEqual(a: string, b: string): boolean {
    return timingSafeEqual(this.#mac(a), this.#mac(b));
  }
}
