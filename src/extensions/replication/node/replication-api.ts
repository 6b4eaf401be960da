/**
 * The HTTP API of the replicated log and the decisions: everything under `/log` and `/decisions`.
 * docs/guides/replicated-log.md describes it.
 */

import { isUtf8 } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import * as v from 'valibot';
import { CLASSIFICATIONS } from '../../../consortium/manifest/roles.js';
import { equalBytes, fromHex, toHex, utf8 } from '../../../crypto/encoding/bytes.js';
import { ConcordatError, isConcordatError } from '../../../errors/error.js';
import { type HttpHandler, type HttpResponse, type HttpRoute, json } from '../../../node/operator/panel.js';
import { failureLine } from '../../../report/terminal/failure.js';
import { parseJsonAs } from '../../../system/json-file.js';
import { startTimer } from '../../../system/time.js';
import { decisionDocument } from '../core/decisions/document.js';
import { DECISION_CHOICES } from '../core/decisions/votes.js';
import { MAX_BATCH, type OperationInput } from '../core/operations/operation.js';
import type { OperationOutcome } from '../core/operations/outcome.js';
import type { HostedDecision } from './decision-host.js';
import type { NodeReplication } from './node-replication.js';
import type { ReplicaHost } from './replica-host.js';

/** The replica and the decisions of a running node. */
export type ReplicationAccess = Pick<NodeReplication, 'manifest' | 'replica' | 'failure' | 'decisions'>;

/** One authenticated request. */
interface Call {
  readonly access: ReplicationAccess;
  readonly request: IncomingMessage;
  readonly query: URLSearchParams;
  /** The decoded rest of the path, for a route that ends in a key or an id. */
  readonly name: string;
}

/** The size limit of a request's body. It leaves room for a full batch in hexadecimal. */
export const MAX_BODY_BYTES = 4 * MAX_BATCH;
/** The default time for which a submission waits for its outcome. */
const WAIT_MS = 30_000;
/** The longest wait. It is below the time after which the server closes an idle connection. */
const MAX_WAIT_MS = 50_000;
/** The default number of items in one page of a scan. */
const SCAN_LIMIT = 100;
/** The most items in one page. With values of the largest size, that is 16 MiB. */
const MAX_SCAN_LIMIT = 256;
/** The highest schema version, which an operation encodes in 16 bits. */
const MAX_SCHEMA = 0xffff;
const MAY_STILL_RUN =
  'the operations may still be executed: repeat the request with the same Idempotency-Key';

/** The HTTP status for each error code. Any other error is the node's own fault. */
const STATUSES: readonly (readonly [RegExp, number])[] = [
  [/^(REQUEST_INVALID|INPUT_UNREADABLE|(DECISION|IDEMPOTENCY_KEY)_INVALID|BYTES_NOT_HEX|ENCODING_\w+)$/, 400],
  [/^NOT_FOUND$/, 404],
  [
    /^(DECISION_(ID_USED|ALREADY_VOTED|VOTES_LOST|NOT_FINAL)|AUDIT_NOT_ANCHORED|IDEMPOTENCY_KEY_REUSED)$/,
    409,
  ],
  [/^(REQUEST|SUBMISSION)_TOO_LARGE$/, 413],
  [/^SUBMISSION_REFUSED$/, 422],
  [/^TOO_MANY_SUBMISSIONS$/, 429],
  [/^(UNAVAILABLE|REPLICA_STOPPED|SUBMISSION_UNKNOWN|DECISIONS_CLOSED|LOG_FAILED)$/, 503],
  [/^STILL_PENDING$/, 504],
];

function refuse(code: string, message: string): never {
  throw new ConcordatError({ code }, message);
}

/**
 * Returns the routes of the log and the decisions.
 * @param current returns those that run now: `unavailable` between two sessions, and null if they are turned
 * off
 */
export function replicationRoutes(current: () => ReplicationAccess | 'unavailable' | null): HttpRoute[] {
  const serve =
    (handle: (call: Call) => HttpResponse | Promise<HttpResponse>): HttpHandler =>
    async ({ request, path, query, parameters: { name = '' } }) => {
      try {
        const access =
          current() ?? refuse('NOT_FOUND', 'this node has no "replication" in its configuration');
        if (access === 'unavailable') refuse('UNAVAILABLE', 'the node is starting or stopping: try again');
        expectWellEncoded(path);
        return await handle({ access, request, query, name });
      } catch (error) {
        return errorResponse(error);
      }
    };
  return [
    ['GET', '/log', 'token', serve(logStatus)],
    ['POST', '/log/operations', 'token', serve(submit)],
    ['GET', '/log/operations/:name{.+}', 'token', serve(outcomeOf)],
    ['GET', '/log/state', 'token', serve(scanState)],
    ['GET', '/log/state/:name{.+}', 'token', serve(getValue)],
    ['POST', '/log/checkpoint', 'token', serve(checkpoint)],
    ['GET', '/log/audit', 'token', serve(exportAudit)],
    ['GET', '/decisions', 'token', serve(listDecisions)],
    ['POST', '/decisions', 'token', serve(vote)],
    ['GET', '/decisions/:name', 'token', serve(getDecision)],
    ['GET', '/decisions/:name/document', 'token', serve(getDocument)],
  ];
}

/** Returns the response for an error, or throws it again if it is the node's fault and not the caller's. */
function errorResponse(error: unknown): HttpResponse {
  if (!isConcordatError(error)) throw error;
  const [, status] = STATUSES.find(([codes]) => codes.test(error.code)) ?? [];
  if (!status) throw error;
  return json(status, { code: error.code, error: failureLine(error) });
}

const ok = (body: unknown): HttpResponse => json(200, body);

/**
 * Refuses a malformed escape, which the router would leave in the name, so that it would name another key.
 */
function expectWellEncoded(path: string): void {
  try {
    decodeURIComponent(path);
  } catch {
    refuse('REQUEST_INVALID', 'the path is not percent-encoded UTF-8');
  }
}

function integerParameter(query: URLSearchParams, name: string, fallback: number, max: number): number {
  const given = query.get(name);
  if (given === null) return fallback;
  if (!/^\d{1,15}$/.test(given) || Number(given) > max) {
    refuse('REQUEST_INVALID', `${name} must be a whole number from 0 to ${max}`);
  }
  return Number(given);
}

async function readBody<S extends v.GenericSchema>(
  request: IncomingMessage,
  shape: S,
): Promise<v.InferOutput<S>> {
  const bytes = await receiveBody(request).catch(() => refuse('REQUEST_INVALID', 'the body is incomplete'));
  if (!bytes) refuse('REQUEST_TOO_LARGE', `the body has more than ${MAX_BODY_BYTES} bytes`);
  if (!isUtf8(bytes)) refuse('REQUEST_INVALID', 'the body is not UTF-8');
  return parseJsonAs(shape, new TextDecoder().decode(bytes), 'the request');
}

/** Receives a body, chunked or not. Returns null as soon as it is known to exceed {@link MAX_BODY_BYTES}. */
async function receiveBody(request: IncomingMessage): Promise<Buffer | null> {
  if (Number(request.headers['content-length']) > MAX_BODY_BYTES) return null;
  const chunks: Buffer[] = [];
  let size = 0;
  // Destroying the request would close the connection before the refusal is sent.
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    size += chunk.length;
    if (size > MAX_BODY_BYTES) break;
    chunks.push(chunk);
  }
  if (size <= MAX_BODY_BYTES) return Buffer.concat(chunks);
  request.resume(); // Discards the rest.
  return null;
}

/**
 * Shows bytes as `value` if they are JSON that a caller can parse without loss, and otherwise as `valueHex`.
 * The parameter `hex` asks for the latter in any case.
 */
function valueJson(bytes: Uint8Array, query: URLSearchParams): object {
  if (query.has('hex')) return { valueHex: toHex(bytes) };
  if (bytes.length === 0) return {};
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    if (equalBytes(utf8(JSON.stringify(value)), bytes)) return { value };
  } catch {
    // The bytes are not JSON.
  }
  return { valueHex: toHex(bytes) };
}

const configuredReplica = ({ replica }: ReplicationAccess): ReplicaHost =>
  replica ?? refuse('NOT_FOUND', 'this node has no "replication.machine" in its configuration');

/** Returns the replica, or throws if the node has none or it has stopped. */
export const runningReplica = (access: ReplicationAccess): ReplicaHost =>
  access.failure ? refuse('REPLICA_STOPPED', access.failure) : configuredReplica(access);

function logStatus({ access }: Call): HttpResponse {
  const { manifest, failure } = access;
  const { status, health } = configuredReplica(access);
  const leader = manifest.banks[status.leader ?? -1]?.id ?? null;
  return ok({ ...status, leader, health, failure });
}

const submissionShape = v.strictObject({
  operations: v.pipe(
    v.array(
      v.strictObject({
        kind: v.string(),
        payload: v.optional(v.unknown()),
        payloadHex: v.optional(v.string()),
        schema: v.exactOptional(v.number()),
        classification: v.exactOptional(v.picklist(CLASSIFICATIONS)),
        compliance: v.exactOptional(v.array(v.string())),
        access: v.exactOptional(v.nullable(v.string())),
      }),
    ),
    v.minLength(1),
  ),
  atomic: v.optional(v.boolean(), true),
});

function operationOf(given: v.InferOutput<typeof submissionShape>['operations'][number]): OperationInput {
  const { payload, payloadHex, ...rest } = given;
  const { schema } = rest;
  if (schema !== undefined && !(Number.isInteger(schema) && schema >= 0 && schema <= MAX_SCHEMA)) {
    refuse('REQUEST_INVALID', `schema is the payload's version, a whole number from 0 to ${MAX_SCHEMA}`);
  }
  if ((payload === undefined) === (payloadHex === undefined)) {
    refuse('REQUEST_INVALID', 'an operation needs either payload or payloadHex');
  }
  if (payloadHex !== undefined) return { ...rest, payload: fromHex(payloadHex, 'payloadHex') };
  try {
    return { ...rest, payload: utf8(JSON.stringify(payload, refuseRounded)) };
  } catch (error) {
    if (error instanceof RangeError) refuse('REQUEST_INVALID', 'a payload is nested too deeply');
    throw error;
  }
}

/** A JSON replacer that refuses large numbers, whose digits parsing may have changed. */
function refuseRounded(_: string, value: unknown): unknown {
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    refuse(
      'REQUEST_INVALID',
      'a payload has a number beyond 2^53, which would be rounded: send it as a string',
    );
  }
  return value;
}

const outcomesJson = (outcomes: readonly OperationOutcome[], query: URLSearchParams): object => ({
  outcomes: outcomes.map((each) =>
    each.type === 'done' ? { type: 'done', ...valueJson(each.value, query) } : each,
  ),
});

async function submit({ access, request, query }: Call): Promise<HttpResponse> {
  const waitMs = integerParameter(query, 'waitMs', WAIT_MS, MAX_WAIT_MS);
  const idempotencyKey = request.headers['idempotency-key'];
  if (typeof idempotencyKey !== 'string') {
    refuse(
      'IDEMPOTENCY_KEY_INVALID',
      'a submission needs the header Idempotency-Key, so that it can be repeated safely',
    );
  }
  const { operations, atomic } = await readBody(request, submissionShape);
  const submission = runningReplica(access).submit(operations.map(operationOf), { idempotencyKey, atomic });
  const pending = `there is no outcome after ${waitMs} ms; ${MAY_STILL_RUN}`;
  return ok(outcomesJson(await within(waitMs, submission.catch(rethrowSubmissionError), pending), query));
}

/** Waits for a result, and fails with this message if it takes longer than `waitMs`. The work goes on. */
function within<T>(waitMs: number, result: Promise<T>, message: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = startTimer(waitMs, () => reject(new ConcordatError({ code: 'STILL_PENDING' }, message)));
    result.then(resolve, reject).finally(() => cancel());
  });
}

/**
 * Rethrows the error of a submission, with advice for a caller over HTTP where that differs from the
 * library's.
 */
function rethrowSubmissionError(error: unknown): never {
  if (isConcordatError(error, 'SUBMISSION_UNKNOWN')) {
    refuse(error.code, `the replica has stopped; ${MAY_STILL_RUN}`);
  }
  if (
    isConcordatError(error, 'SUBMISSION_REFUSED') &&
    'reason' in error.detail &&
    error.detail.reason === 'busy'
  ) {
    refuse(
      'TOO_MANY_SUBMISSIONS',
      'too many submissions are waiting, so this one was not accepted: try again',
    );
  }
  throw error;
}

function outcomeOf({ access, query, name: key }: Call): HttpResponse {
  const found = runningReplica(access).outcomeOf(key);
  return ok(found.status === 'executed' ? { ...found, ...outcomesJson(found.outcomes, query) } : found);
}

function getValue({ access, query, name: key }: Call): HttpResponse {
  const { state, status } = runningReplica(access);
  const value = state.get(key) ?? refuse('NOT_FOUND', 'the state has no such key');
  return ok({ key, ...valueJson(value, query), applied: status.applied });
}

/**
 * Returns one page of the keys with a prefix. `next` is the `after` of the next page, or null on the last.
 */
function scanState({ access, query }: Call): HttpResponse {
  const { state, status } = runningReplica(access);
  const limit = Math.max(1, integerParameter(query, 'limit', SCAN_LIMIT, MAX_SCAN_LIMIT));
  const found = state.scan(query.get('prefix') ?? '', {
    after: query.get('after') ?? undefined,
    limit: limit + 1,
  });
  const items = found.slice(0, limit).map(({ key, value }) => ({ key, ...valueJson(value, query) }));
  return ok({ items, next: found.length > limit ? items.at(-1)!.key : null, applied: status.applied });
}

async function checkpoint({ access, query }: Call): Promise<HttpResponse> {
  const replica = runningReplica(access);
  const waitMs = integerParameter(query, 'waitMs', WAIT_MS, MAX_WAIT_MS);
  await within(
    waitMs,
    replica.checkpoint(),
    `no checkpoint became stable in ${waitMs} ms: is a quorum running?`,
  );
  return ok({ stable: replica.status.stable });
}

function exportAudit({ access, query }: Call): HttpResponse {
  return ok(runningReplica(access).exportAudit(integerParameter(query, 'from', 0, Number.MAX_SAFE_INTEGER)));
}

const voteShape = v.strictObject({
  id: v.string(),
  subject: v.string(),
  choice: v.picklist(DECISION_CHOICES),
  reason: v.optional(v.string()),
  attempt: v.optional(v.number()),
  neverVoted: v.optional(v.boolean()),
});

function decisionJson({ decisions }: ReplicationAccess, result: HostedDecision): object {
  const manifest = decisions.manifestOf(result);
  const { terms, outcome, attempt, invited, heardFrom, lockedOn, certificate, votes, proofs } = result;
  const name = (bank: number): string => manifest.banks[bank]!.id;
  return {
    id: terms.id,
    subject: terms.subject,
    outcome,
    isContested: result.isContested,
    attempt,
    invited,
    lockedOn,
    heardFrom: heardFrom === null ? null : name(heardFrom),
    awaitsHandoverFrom: result.awaitsHandoverFrom.map(name),
    votes: (certificate ?? votes).map(({ bank, choice, reason }) => ({ bank: name(bank), choice, reason })),
    faulty: proofs.map(({ first }) => name(first.bank)),
    consortiumId: toHex(manifest.consortiumId),
  };
}

async function listDecisions({ access }: Call): Promise<HttpResponse> {
  const results = await access.decisions.list();
  return ok({ decisions: results.map((result) => decisionJson(access, result)) });
}

async function vote({ access, request }: Call): Promise<HttpResponse> {
  const options = await readBody(request, voteShape);
  return ok(decisionJson(access, await access.decisions.vote(options)));
}

async function findDecision({ access, name: id }: Call): Promise<HostedDecision> {
  return (
    (await access.decisions.get(id)) ?? refuse('NOT_FOUND', 'this bank has not heard of such a decision')
  );
}

async function getDecision(call: Call): Promise<HttpResponse> {
  return ok(decisionJson(call.access, await findDecision(call)));
}

async function getDocument(call: Call): Promise<HttpResponse> {
  const result = await findDecision(call);
  const manifest = call.access.decisions.manifestOf(result);
  if (!result.certificate && result.proofs.length === 0) {
    refuse('DECISION_NOT_FINAL', `the decision has no certificate yet: its state is ${result.outcome}`);
  }
  return ok(decisionDocument(manifest, result));
}
