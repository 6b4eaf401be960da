/** A stand-in for a service's database, which outlives the service's restarts. */
export interface Database<Account> {
  /** The bank's own records. */
  readonly own: Map<bigint, Account>;
  /** The copy of the rows on which the banks agree. */
  readonly agreed: Map<bigint, Account>;
  /** The epoch that `agreed` reflects. A real service stores both in one transaction. */
  lastEpoch: number | null;
}
