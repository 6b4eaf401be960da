/**
 * The rules by which an omitted bank requests inclusion and a voting bank waits for it, as parameters that a
 * test can change. Times are multiples of Δ.
 */
export interface Rules {
  /**
   * The banks begin an epoch strictly less than this far apart. This is an assumption about their hosts, not
   * a rule.
   */
  readonly beginWithin: number;
  /**
   * Set if a bank forwards a partial draft to the banks that it omits, and any draft to the banks that it
   * includes by request.
   */
  readonly forwards: boolean;
  /** The time for which it then waits for inclusion requests. */
  readonly waitForRequest: number;
  /** Set if a bank asks for the draft of a notice even if it has not entered that view. */
  readonly asksBeforeView: boolean;
  /** The time by which a request for the draft extends the wait for inclusion requests. */
  readonly extraWait: number;
  /** Set if an inclusion request stops a bank from attesting. */
  readonly refuses: boolean;
  /** The recipients of an inclusion request: each bank that forwards the draft, or all banks, once. */
  readonly sendsRequest: 'to the forwarder' | 'to all, once';
  /** Says whether a bank always answers, or only in its highest slot of a view that it has not given up. */
  readonly answers: 'always' | 'while it may vote';
  /**
   * Set if a bank forwards the draft to non-attesting inputs, and waits for them as it does for banks
   * included by request.
   */
  readonly asks: boolean;
  /**
   * Set if a bank votes for a proposal with non-attesting inputs only when it has accepted no later draft.
   */
  readonly onlyLastDraft: boolean;
  /**
   * The time for which a vote on a proposal waits for the acknowledgement of an input that did not attest.
   */
  readonly waitForAcknowledgement: number;
  /** The longest time for which that input waits for slices. */
  readonly waitForSlices: number;
  /** Set if a bank repeats its acknowledgement when it is forwarded the same draft again. */
  readonly acknowledgesAgain: boolean;
  /** The draft that a bank keeps, among those forwarded to it before it began. */
  readonly keepsEarly: 'none' | 'the last' | 'the highest';
  /** The notice that a bank keeps, among those sent to it before it began. */
  readonly keepsEarlyNotice: Rules['keepsEarly'];
}

/** The protocol's rules, under which the search finds no violation. */
export const RULES: Rules = {
  beginWithin: 1,
  forwards: true,
  waitForRequest: 2,
  asksBeforeView: true,
  extraWait: 2,
  refuses: true,
  sendsRequest: 'to the forwarder',
  answers: 'always',
  asks: true,
  onlyLastDraft: true,
  waitForAcknowledgement: 4,
  waitForSlices: 2,
  acknowledgesAgain: true,
  keepsEarly: 'the highest',
  keepsEarlyNotice: 'the highest',
};

/** The way in which the two banks enter the view. */
export type Beginning =
  /** In the first view, each begins by itself, less than {@link Rules.beginWithin} apart. */
  | 'by itself'
  /** In a later view, the timeout certificate that comes with a draft brings a bank in. */
  | 'brought in';

/** A change to one rule, with the way of entering the view under which it leads to a violation. */
export interface Change {
  readonly name: string;
  readonly rule: string;
  readonly beginning: Beginning;
  readonly rules: Partial<Rules>;
  /** The bounds of the search, if the violation needs finer ticks than usual. */
  readonly bounds?: { readonly slots: number; readonly delta: number };
}

export const CHANGES: readonly Change[] = [
  {
    name: 'begin-within',
    rule: 'banks begin an epoch less than Δ apart, not less than 2 Δ',
    beginning: 'by itself',
    rules: { beginWithin: 2 },
  },
  {
    name: 'show',
    rule: 'the banks that a partial draft omits are told of it',
    beginning: 'brought in',
    rules: { forwards: false },
  },
  {
    name: 'wait-for-request',
    rule: 'a bank waits 2 Δ for an inclusion request, not Δ',
    beginning: 'brought in',
    rules: { waitForRequest: 1 },
  },
  {
    name: 'refuse',
    rule: 'a bank that holds an inclusion request does not attest',
    beginning: 'brought in',
    rules: { refuses: false },
  },
  {
    name: 'request-to-forwarder',
    rule: 'an inclusion request goes to each bank that forwards the draft, not to all once',
    beginning: 'brought in',
    rules: { sendsRequest: 'to all, once' },
  },
  {
    name: 'answer-always',
    rule: 'a bank answers also below the highest slot that it knows, and when it has given up the view',
    beginning: 'brought in',
    rules: { answers: 'while it may vote' },
  },
  {
    name: 'ask',
    rule: 'an input that seems not to have attested is asked for its list',
    beginning: 'brought in',
    rules: { asks: false },
  },
  {
    name: 'of-the-last-draft',
    rule: "a proposal without an input's list gets a vote only if its draft is the last one accepted",
    beginning: 'by itself',
    rules: { onlyLastDraft: false },
  },
  {
    name: 'wait-for-acknowledgement',
    rule: 'a bank waits 4 Δ for an acknowledgement, not 3 Δ',
    beginning: 'brought in',
    rules: { waitForAcknowledgement: 3 },
  },
  {
    name: 'acknowledge-again',
    rule: 'a bank repeats its acknowledgement when it is shown the draft again',
    beginning: 'brought in',
    rules: { acknowledgesAgain: false },
  },
  {
    name: 'keep-early',
    rule: 'a draft shown to a bank that has not begun is kept for it',
    beginning: 'by itself',
    rules: { keepsEarly: 'none' },
  },
  {
    name: 'keep-highest-early',
    rule: 'of several such drafts from one bank the highest is kept, not the last',
    beginning: 'by itself',
    rules: { keepsEarly: 'the last' },
  },
  {
    name: 'ask-before-view',
    rule: 'a bank asks for the draft of a notice also before it has entered that view',
    beginning: 'brought in',
    rules: { asksBeforeView: false },
  },
  {
    name: 'extra-wait',
    rule: 'a bank that is asked for the draft waits 2 Δ more, not Δ',
    beginning: 'brought in',
    rules: { extraWait: 1 },
    bounds: { slots: 1, delta: 4 },
  },
  {
    name: 'keep-early-notice',
    rule: 'a notice to a bank that has not begun is kept for it',
    beginning: 'by itself',
    rules: { keepsEarlyNotice: 'none' },
  },
  {
    name: 'keep-highest-notice',
    rule: 'of several such notices from one bank the highest is kept, not the last',
    beginning: 'by itself',
    rules: { keepsEarlyNotice: 'the last' },
  },
];
