/** The interface through which a job adds routes, metrics and sections to the operator's server. */

import type { IncomingMessage } from 'node:http';
import type { Readable } from 'node:stream';
import { isConcordatError } from '../../errors/error.js';
import type { BreakLink } from '../../report/html/breaks/table.js';
import type { Html } from '../../report/html/html.js';
import type { Section } from '../../report/html/page-shell.js';
import { failureLine } from '../../report/terminal/failure.js';
import { printableJson } from '../../system/json-file.js';
import type { PageResults } from './page-results.js';

/** A response, without the headers that all responses share. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Readable;
}

/** Returns a response with a JSON body. */
export const json = (status: number, value: unknown, headers = {}): HttpResponse => ({
  status,
  headers: { 'content-type': 'application/json', ...headers },
  body: `${printableJson(JSON.stringify(value))}\n`,
});

/** Returns a response that the browser saves as a file. */
export function attachment(body: Readable, filename: string): HttpResponse {
  const headers = {
    'content-type': 'application/octet-stream',
    'content-disposition': `attachment; filename="${filename}"`,
  };
  return { status: 200, headers, body };
}

/**
 * The callers that a route serves: anybody, those on loopback, those on loopback with the token, or those on
 * loopback with either the token or a ticket for the path.
 */
export type AccessRule = 'anybody' | 'loopback' | 'token' | 'ticket';

/** A request that has passed the access rule of its route. Its body has not been read. */
export interface HttpCall {
  readonly request: IncomingMessage;
  /** The path as it was sent. */
  readonly path: string;
  /** The decoded parameters of the path. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly hasToken: boolean;
}

/** The function that answers the requests of a route. */
export type HttpHandler = (call: HttpCall) => HttpResponse | Promise<HttpResponse>;

/** Wraps a handler so that it answers a `ConcordatError` with the status 409. */
export const orConflict =
  (handle: HttpHandler): HttpHandler =>
  async (call) => {
    try {
      return await handle(call);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      return json(409, { error: failureLine(error) });
    }
  };

/** An HTTP route. Its path is a pattern of Hono. */
export type HttpRoute = readonly [
  method: 'GET' | 'POST',
  path: string,
  rule: AccessRule,
  handle: HttpHandler,
];

/** The value of a metric. A boolean counts as 0 or 1. */
export type MetricValue = number | boolean;

/** The metrics of one scrape. A metric whose name ends in `_total` is a counter, and any other is a gauge. */
export interface Scrape {
  /** Adds a metric with one sample, or with none if the value is undefined. */
  single(name: string, help: string, value: MetricValue | undefined, labels?: Record<string, number>): void;
  /**
   * Adds a metric with one sample for each value of a label, or for each combination of the values of
   * several.
   */
  labelled(
    name: string,
    help: string,
    label: string | string[],
    values: Iterable<readonly [string | string[], MetricValue]>,
  ): void;
  /** Adds the histogram of the durations that the monitor has reported. */
  addEpochDurations(): void;
}

/** Returns a time as the value of a metric, in Unix seconds. */
export const unixSeconds = (date?: Date | null): number | undefined =>
  date ? date.getTime() / 1000 : undefined;

/** The results that the page lists, and the other panels' sections about them. */
export interface Listing {
  readonly results: PageResults;
  /** The numbers of all epochs, newest first. */
  readonly all: readonly number[];
  /** The index in `all` of the first one to list. */
  readonly first: number;
  readonly resultSections: readonly Section[];
  /** Returns the links from the breaks of an epoch into those sections. */
  readonly breakLinks?: Panel['breakLinks'];
}

/** The part of the page that the main job renders. */
export interface PageContent {
  /** The consortium's way of working, in a few words. */
  readonly kind: string;
  readonly sections: readonly Section[];
  readonly tiles: readonly Html[];
  /** The work that the last result leaves for this bank, in a few words. It stands beside the verdict. */
  readonly finding?: string | undefined;
  /** The sentences for the top of the page, each without its full stop. */
  readonly callouts?: readonly string[];
  /** The current epoch in a sentence. */
  readonly progress: string;
  /** The number of banks that are proven faulty. */
  readonly faulty: number;
}

/** The part of the operator's server that a job or an extension adds. */
export interface Panel {
  /** The server adds a route under `/ticket` for each of these that takes a ticket. */
  readonly routes: readonly HttpRoute[];
  /** Renders the sections about the results, which the main job places among its own. */
  resultSections?(query: URLSearchParams): Promise<readonly Section[]>;
  /** Returns the links from the breaks of an epoch into the sections that have just been rendered. */
  readonly breakLinks?: ((epoch: number) => BreakLink) | undefined;
  /** Renders the sections of the page that follow those of the main job. */
  sections?(): Promise<readonly Section[]>;
  /** Adds the job's metrics to a scrape. */
  measure(metrics: Scrape, results: PageResults): void | Promise<void>;
}

/** The panel of the job that writes the results. */
export interface MainPanel extends Panel {
  /** The names of the files of a result that are served. */
  readonly files: readonly string[];
  /** Renders the job's part of the page. */
  render(listing: Listing, query: URLSearchParams): PageContent | Promise<PageContent>;
}

/** The panels of all of a node's jobs. */
export type Panels = readonly [MainPanel, ...Panel[]];
