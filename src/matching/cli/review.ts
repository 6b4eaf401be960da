/**
 * `concordat match --review`: a page on loopback, where one person decides what the rules have left open. It shows a
 * party's break ledger, and appends to its journal exactly as `concordat breaks --by` does. It never changes a book.
 */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import * as v from 'valibot';
import { warn } from '../../cli/output.js';
import { mirrorRow } from '../../data/matching-rules/rules.js';
import { compareValues } from '../../data/resolve/field-claims.js';
import { reasonsOf } from '../../data/schema/schema.js';
import { parseJsonAs } from '../../node/ledger/files.js';
import type { BreakRow } from '../../node/ledger/ledger.js';
import { naturalNumber } from '../../node/ledger/observations.js';
import { type Effect, unsigned } from '../../node/ledger/statements.js';
import { AccessControl } from '../../node/operator/access.js';
import { type HttpHandler, type HttpRoute, json, orConflict } from '../../node/operator/panel.js';
import { createRouter } from '../../node/operator/router.js';
import { failureLine } from '../../report/terminal/failure.js';
import { systemReason, usageError } from '../../system/errors.js';
import type { Book } from '../core/book/book.js';
import { rowText, sharedRow } from '../core/rows.js';
import type { SharedRow } from '../core/types.js';
import { obstacleTo, rowsOf } from '../node/period-breaks.js';
import type { PeriodLedger } from '../node/period-ledger.js';
import { allRows, showsText } from '../report/decisions.js';
import {
  type Decision,
  ENTRIES_PER_PAGE,
  type Entry,
  LISTS,
  type ListName,
  reviewMarkup,
  reviewShell,
} from '../report/review-page.js';
import type { StateFolder } from './state-folder.js';

const MAX_REQUEST_BYTES = 2 ** 16;

/** The effects that the page offers. */
const EFFECTS = ['match', 'rejection', 'write-off', 'withdrawal'] as const satisfies readonly Effect[];

const queryShape = v.object({
  party: naturalNumber,
  list: v.picklist(Object.keys(LISTS) as ListName[]),
  search: v.string(),
  skip: naturalNumber,
  ticked: v.array(v.string()),
});

const decisionShape = v.object({
  party: naturalNumber,
  decision: v.picklist([...EFFECTS, 'reopen']),
  ids: v.pipe(v.array(v.string()), v.minLength(1)),
  by: v.string(),
  reason: v.string(),
});

const rowKeys = ({ ours, theirs }: Entry): string[] => [...ours.map(({ id }) => id), ...theirs.map(rowText)];

/** The review of one party's ledger. Its calls must not overlap. */
class PartyReview {
  /** The open rows of the other parties with their local fields, by the party's name and their shared values. */
  readonly #booked = new Map<string, SharedRow>();

  constructor(
    private readonly books: readonly Book[],
    private readonly book: Book,
    readonly ledger: PeriodLedger,
  ) {
    for (const other of books.filter((each) => each !== book))
      for (const { values } of other.pairWith(book.bank).open.values()) {
        const key = rowText([other.bank, ...sharedRow(book.rules, values, 'second')]);
        if (!this.#booked.has(key)) this.#booked.set(key, mirrorRow(book.rules, values));
      }
  }

  /** Returns one entry for one or more breaks. */
  #entryOf(ids: readonly string[], title: string, decisions?: readonly Decision[]): Entry {
    const { rules, bank } = this.book;
    const breaks = ids.map((id) => this.ledger.observationOf(id));
    const rows = rowsOf(breaks);
    const other = this.books.find((each) => each.bank === rows.counterparty);
    const match = rows.match && other?.pairWith(bank).match(rows.match);
    const theirs =
      match?.ours.map(({ values }) => mirrorRow(rules, values)) ??
      rows.theirs.map((row) => this.#booked.get(rowText([rows.counterparty, ...row])) ?? row);
    const isPossible = (effect: Effect) =>
      (effect === 'match' ? [breaks] : breaks.map((each) => [each])).every(
        (each) => !obstacleTo(rules, effect, each),
      );
    return { ...rows, theirs, ids, title, decisions: decisions ?? EFFECTS.filter(isPossible) };
  }

  /** Returns all lists but that of the closed rows, which are too many. */
  #lists(): Record<Exclude<ListName, 'closed'>, Entry[]> {
    const breaks = this.ledger.breaks();
    const decided = breaks.filter(({ id, status, together }) => status === 'approved' && id === together[0]);
    const entriesOf = (wanted: readonly BreakRow['class'][], title: string): Entry[] =>
      breaks.flatMap((each) =>
        wanted.includes(each.class) && each.status === 'open' ? this.#entryOf([each.id], title) : [],
      );
    // The rows of a proposal are in other breaks too, so a decision about either hides the other.
    const without = (entries: Entry[], isProposal: boolean): Entry[] => {
      const closing = decided.filter(
        (each) => each.effect !== 'rejection' && (each.class === 'proposal') === isProposal,
      );
      const taken = new Set(closing.flatMap(({ together }) => rowKeys(this.#entryOf(together, ''))));
      return entries.filter((entry) => !rowKeys(entry).some((key) => taken.has(key)));
    };
    const differences = without(entriesOf(['with-differences'], 'Paired, but beyond the tolerance'), true);
    const alone = without(entriesOf(['ambiguous', 'unpaired', 'outside'], ''), true);
    const amountOf = (entry: Entry) => allRows(entry)[0]![this.book.rules.amount]!;
    return {
      proposals: without(entriesOf(['proposal'], 'Proposed by the rules'), false),
      differences,
      // Equal amounts come next to each other.
      open: [...differences, ...alone].sort((a, b) => compareValues(amountOf(a), amountOf(b))),
      decided: decided.map(({ together, effect, proposer, reason }) =>
        this.#entryOf(together, `A ${effect} by ${proposer}, as ${reason}`, ['reopen']),
      ),
    };
  }

  view({ list, search, ticked, ...query }: v.InferOutput<typeof queryShape>): object {
    const { rules, bank } = this.book;
    const lists = this.#lists();
    const closed = list === 'closed' ? this.ledger.search(search, query.skip + ENTRIES_PER_PAGE) : null;
    const found =
      list === 'closed'
        ? closed!.found.map(({ id, effect, ...row }) =>
            effect ? this.#entryOf([id], 'To be undone', []) : this.#entryOf([id], `Closed: ${row.class}`),
          )
        : lists[list].filter((entry) => showsText(rules, allRows(entry), search));
    const total = closed?.total ?? found.length;
    // A decision may have emptied the last page.
    const skip = Math.min(
      query.skip,
      ENTRIES_PER_PAGE * Math.floor(Math.max(0, total - 1) / ENTRIES_PER_PAGE),
    );
    const entries = found.slice(skip, skip + ENTRIES_PER_PAGE);
    const selection = ticked.length > 0 ? this.#entryOf(ticked, 'Ticked rows') : null;
    return { ...reviewMarkup({ rules, party: bank, list, lists, entries, skip, total, selection }), skip };
  }

  /** Appends a decision to the journal, which refuses one that does not apply. */
  decide({ decision, ids, by, reason }: v.InferOutput<typeof decisionShape>): void {
    const { ledger } = this;
    const proposal = { type: 'propose', by, reason, effect: decision } as const;
    if (decision === 'reopen') ledger.act({ type: 'reopen', by, break: ids[0]! }, unsigned);
    else if (decision === 'match') ledger.act({ ...proposal, break: ids[0]!, with: ids.slice(1) }, unsigned);
    else for (const id of ids) ledger.act({ ...proposal, break: id }, unsigned);
  }
}

function routesOf(state: StateFolder, onFinish: () => void): HttpRoute[] {
  const { books, schema } = state;
  const reviews: PartyReview[] = [];
  const reviewOf = async (party: number): Promise<PartyReview> => {
    const book = books[party] ?? usageError('there is no such party');
    reviews[party] ??= new PartyReview(books, book, await state.ledgerOf(book));
    // `concordat breaks` may have appended to the journal meanwhile.
    await reviews[party].ledger.refresh();
    return reviews[party];
  };
  const choices = { party: books.map(({ bank }) => bank), reason: reasonsOf(schema) };
  const { body, policy } = reviewShell();
  let queue: Promise<unknown> = Promise.resolve();
  let isFinished = false;
  /** Wraps a call so that it runs after all earlier ones. */
  const inTurn = <S extends v.GenericSchema>(
    shape: S,
    answer: (input: v.InferOutput<S>) => unknown,
  ): HttpHandler =>
    orConflict(async ({ request }) => {
      if (!(Number(request.headers['content-length']) <= MAX_REQUEST_BYTES))
        return json(413, { error: `a request has a Content-Length of at most ${MAX_REQUEST_BYTES}` });
      const input = parseJsonAs(shape, await text(request), 'the request');
      const answered = queue.then(() => (isFinished ? usageError('the review is finished') : answer(input)));
      queue = answered.catch(() => {});
      return json(200, (await answered) ?? {});
    });
  const finish = (): void => {
    isFinished = true;
    // The response is written first.
    setImmediate(onFinish);
  };
  const headers = { 'content-type': 'text/html; charset=utf-8', 'content-security-policy': policy };
  const view = inTurn(queryShape, async (query) => ({
    ...(await reviewOf(query.party)).view(query),
    choices,
  }));
  const decide = inTurn(decisionShape, async (input) => (await reviewOf(input.party)).decide(input));
  return [
    ['GET', '/', 'loopback', () => ({ status: 200, headers, body })],
    ['POST', '/view', 'token', view],
    ['POST', '/decide', 'token', decide],
    ['POST', '/finish', 'token', inTurn(v.object({}), finish)],
  ];
}

/** Serves the page until the person finishes. If the process is stopped first, the next run carries out the decisions. */
export async function review(state: StateFolder): Promise<void> {
  const token = randomBytes(32).toString('hex');
  const routes = routesOf(state, () => server.close().closeAllConnections());
  const access = new AccessControl(token, () => performance.now());
  const server = createServer(
    createRouter(routes, access, (error) => json(500, { error: failureLine(error) })),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening').catch((cause) =>
    usageError(`--review: cannot listen on loopback: ${systemReason(cause)}`, { cause }),
  );
  const { port } = server.address() as AddressInfo;
  warn(`review at http://127.0.0.1:${port}/#${token} and press Finish there to carry out the decisions`);
  await once(server, 'close');
}
