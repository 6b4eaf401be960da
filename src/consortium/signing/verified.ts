/**
 * Marks the type of a certificate or vote whose signatures are known to be valid, so that a forgotten check
 * fails to compile. A value gets the mark from its verifier, from being signed or aggregated locally, or from
 * the bank's own write-ahead log. The mark does not say that the value is for the expected epoch, view or
 * phase.
 *
 * It does not exist at run time. It is a private member, because `{ ...certificate, value }` must lose it.
 */
export declare class VerifiedMark {
  private readonly isVerified: true;
}
