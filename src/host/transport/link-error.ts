import { ConcordatError } from '../../errors/error.js';

/** The errors from creating or starting a transport. */
export type LinkError =
  /** The named option or argument, such as `peers.north` or `limits.silenceMs`, is invalid. */
  | { readonly code: 'LINK_OPTION'; readonly option: string }
  /** This version of Bun or Deno, or OpenSSL in FIPS mode, cannot make the TLS connections between banks. */
  | { readonly code: 'LINK_RUNTIME'; readonly runtime: string; readonly version: string }
  /** The port cannot be opened. */
  | { readonly code: 'LINK_LISTEN'; readonly address: string }
  /** The secrets do not belong to this bank under this manifest. */
  | { readonly code: 'LINK_IDENTITY'; readonly bank: string }
  /** The transport was already started or stopped, or its manifest already runs on this port. */
  | { readonly code: 'LINK_STARTED' };

export const linkError = (detail: LinkError, message: string, cause?: unknown) =>
  new ConcordatError<LinkError>(detail, message, { cause });

export const badOption = (option: string, fault: string) =>
  linkError({ code: 'LINK_OPTION', option }, `${option} ${fault}`);
