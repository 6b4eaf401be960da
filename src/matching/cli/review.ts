/**
 * `concordat match --review`: a page on loopback, where one person decides what the rules have left open. A decision
 * goes into both books as an approval, and takes effect in a co-signed period, as it does between nodes.
 */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import * as v from 'valibot';
import { warn } from '../../cli/output.js';
import { parseJsonAs } from '../../node/ledger/files.js';
import { naturalNumber } from '../../node/ledger/observations.js';
import { AccessControl } from '../../node/operator/access.js';
import { type HttpHandler, type HttpRoute, json, orConflict } from '../../node/operator/panel.js';
import { createRouter } from '../../node/operator/router.js';
import { failureLine } from '../../report/terminal/failure.js';
import { systemReason, usageError } from '../../system/errors.js';
import type { Book } from '../core/book/book.js';
import {
  type Decision,
  ENTRIES_PER_PAGE,
  LISTS,
  type ListName,
  reviewMarkup,
  reviewShell,
} from '../report/review-page.js';
import { resultsOf, runPeriod } from '../sim/simulate-matching.js';
import type { MatchingSimulation } from '../sim/simulation.js';
import type { SimulatedMatching } from '../sim/types.js';
import { ReviewLists } from './review-lists.js';
import type { StateFolder } from './state-folder.js';

const MAX_REQUEST_BYTES = 2 ** 16;

/** The page's message after each decision. */
const DONE: Readonly<Record<Decision, string>> = {
  confirm: 'Confirmed. You can undo it under “Closed”.',
  reject: 'Rejected. The rows stay open.',
  match: 'Matched. You can undo it under “Closed”.',
  'write-off': 'Written off. You can undo it under “Closed”.',
  undo: 'Undone.',
};

const queryShape = v.object({
  pair: naturalNumber,
  list: v.picklist(Object.keys(LISTS) as ListName[]),
  search: v.string(),
  skip: naturalNumber,
  ticked: v.array(v.string()),
});
type Query = v.InferOutput<typeof queryShape>;

/** A decision on an entry of the list that `query` gave, or with an empty `entry` on the ticked rows. */
const decisionShape = v.object({
  query: queryShape,
  version: naturalNumber,
  decision: v.picklist(Object.keys(DONE) as Decision[]),
  entry: v.string(),
});

const randomHex = (): string => randomBytes(32).toString('hex');

/** The views and decisions of one review. Its calls must not overlap. */
class ReviewSession {
  /** The period that the last decision has caused. */
  lastPeriod: MatchingSimulation | null = null;
  readonly #pairs: (readonly [Book, Book])[];
  readonly #lists = new Map<number, ReviewLists>();
  /** The number of decisions so far. Entries are named by their places, so a page that has missed one cannot decide. */
  #version = 0;

  constructor(
    private readonly state: StateFolder,
    private readonly day: number,
  ) {
    const { books } = state;
    this.#pairs = books.flatMap((left, index) =>
      books.slice(index + 1).map((right) => [left, right] as const),
    );
  }

  #listsOf({ pair }: Query): ReviewLists {
    const books = this.#pairs[pair] ?? usageError('there is no such pair');
    if (!this.#lists.has(pair)) this.#lists.set(pair, new ReviewLists(...books));
    return this.#lists.get(pair)!;
  }

  view(query: Query): object {
    const lists = this.#listsOf(query);
    const books = this.#pairs[query.pair]!;
    const { found, total } = lists.find(query.list, query.search, query.skip + ENTRIES_PER_PAGE);
    // A decision may have emptied the last page.
    const skip = Math.min(
      query.skip,
      ENTRIES_PER_PAGE * Math.floor(Math.max(0, total - 1) / ENTRIES_PER_PAGE),
    );
    const markup = reviewMarkup({
      rules: books[0].rules,
      names: books.map(({ bank }) => bank),
      list: query.list,
      counts: lists.counts,
      entries: found.slice(skip),
      skip,
      total,
      selection: lists.selection(query.ticked),
    });
    const pairs = this.#pairs.map(([left, right]) => `${left.bank} and ${right.bank}`);
    return { ...markup, pairs, skip, version: this.#version };
  }

  async decide({
    query,
    version,
    decision,
    entry: id,
  }: v.InferOutput<typeof decisionShape>): Promise<object> {
    const { state, day } = this;
    if (version !== this.#version) usageError('the rows have changed meanwhile, so look at them again');
    const lists = this.#listsOf(query);
    const entry =
      id === ''
        ? lists.selection(query.ticked)
        : lists
            .find(query.list, query.search, query.skip + ENTRIES_PER_PAGE)
            .found.find((each) => each.id === id);
    if (!entry?.decisions.includes(decision)) return usageError('this decision does not apply to these rows');
    this.#version++;
    this.#lists.clear();
    state.transaction(() => {
      for (const [book, approval] of entry.approvals(decision, randomHex)) state.approve(book, approval, day);
    });
    this.lastPeriod = await runPeriod(state.books, day, {
      schema: state.schema,
      consortium: state.consortium,
    });
    const [violation] = this.lastPeriod.checkHonestPairs();
    return { said: violation ? `Saved, but the period has failed: ${violation}.` : DONE[decision] };
  }
}

function routesOf(session: ReviewSession, onFinish: () => void): HttpRoute[] {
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
      return json(200, await answered);
    });
  const finish = (): object => {
    isFinished = true;
    // The response is written first.
    setImmediate(onFinish);
    return {};
  };
  const headers = { 'content-type': 'text/html; charset=utf-8', 'content-security-policy': policy };
  return [
    ['GET', '/', 'loopback', () => ({ status: 200, headers, body })],
    ['POST', '/view', 'token', inTurn(queryShape, (query) => session.view(query))],
    ['POST', '/decide', 'token', inTurn(decisionShape, (decision) => session.decide(decision))],
    ['POST', '/finish', 'token', inTurn(v.object({}), finish)],
  ];
}

/**
 * Serves the page until the person finishes. If the process is stopped first, the next run reports the decisions.
 * @returns the results of `run`, and those of the decisions
 */
export async function review(
  state: StateFolder,
  day: number,
  run: SimulatedMatching,
): Promise<SimulatedMatching> {
  const session = new ReviewSession(state, day);
  const token = randomHex();
  const routes = routesOf(session, () => server.close().closeAllConnections());
  const access = new AccessControl(token, () => performance.now());
  const server = createServer(
    createRouter(routes, access, (error) => json(500, { error: failureLine(error) })),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening').catch((cause) =>
    usageError(`--review: cannot listen on loopback: ${systemReason(cause)}`, { cause }),
  );
  const { port } = server.address() as AddressInfo;
  warn(`review at http://127.0.0.1:${port}/#${token} and press Finish there to write the files`);
  await once(server, 'close');
  return session.lastPeriod ? { ...resultsOf(session.lastPeriod), traffic: run.traffic } : run;
}
