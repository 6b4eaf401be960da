import { ConcordatError } from '../../crypto/encoding/error.js';

/** Why a transport cannot be made or started. */
export type LinkError =
  /** This option or argument is wrong, such as `peers.north` or `limits.silenceMs`. */
  | { readonly code: 'LINK_OPTION'; readonly option: string }
  /** The port cannot be opened. */
  | { readonly code: 'LINK_LISTEN'; readonly address: string }
  /** The secrets or the signer are not this bank's under this manifest. */
  | { readonly code: 'LINK_IDENTITY'; readonly bank: string }
  /** It was started or stopped before, or its manifest runs on this port already. */
  | { readonly code: 'LINK_STARTED' }
  /** Optional packages are missing; `install` is the command. */
  | { readonly code: 'LINK_PACKAGES'; readonly install: string };

export const linkError = (detail: LinkError, message: string, cause?: unknown) =>
  new ConcordatError<LinkError>(detail, message, { cause });

export const badOption = (option: string, fault: string) =>
  linkError({ code: 'LINK_OPTION', option }, `${option} ${fault}`);
