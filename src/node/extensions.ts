/**
 * The registrations of a node's extensions. No other code of the node imports one. Most are imported on use,
 * because many commands run no node.
 */

import { decisionCalls, logCalls } from '../extensions/replication/node/replication-calls.js';
import { LOG_RULES } from '../extensions/replication/node/rules.js';
import { throwUsageError } from '../system/errors.js';
import type { ConsortiumRules, SideJob } from './service/consortium-rules.js';
import type { HandleContext } from './service/handle.js';
import type { ProofSystem } from './service/proof-system.js';
import type { ResultHook } from './service/result-hook.js';

type Loaders<T> = readonly (() => Promise<T>)[];

const SIDE_JOBS: Loaders<SideJob> = [
  async () => (await import('../extensions/replication/node/inspect.js')).REPLICATION,
];

const RESULT_HOOKS: Loaders<ResultHook> = [
  async () => (await import('../extensions/ledger/node/result-hook.js')).LEDGER_HOOK,
];

const PROOF_SYSTEMS: Loaders<ProofSystem> = [
  async () => (await import('../extensions/zk/node/proof-system.js')).GROTH16,
];

/** The rules of the kinds of consortium that reconcile no table. */
export const OTHER_KINDS: readonly ConsortiumRules[] = [LOG_RULES];

/** The members that extensions add to a bank's handle. `BankHandle` documents them. */
const HANDLE_CALLS = { log: logCalls, decisions: decisionCalls };

/** The extensions' part of a bank's handle. */
export type ExtensionCalls = {
  readonly [Name in keyof typeof HANDLE_CALLS]: ReturnType<(typeof HANDLE_CALLS)[Name]>;
};

/** Creates the extensions' part of a bank's handle. */
export function extensionCalls(context: HandleContext): ExtensionCalls {
  const members = Object.entries<(context: HandleContext) => unknown>(HANDLE_CALLS);
  return Object.fromEntries(members.map(([name, create]) => [name, create(context)])) as ExtensionCalls;
}

/** Imports the jobs that may run beside reconciliation. */
export const sideJobs = (): Promise<SideJob[]> => Promise.all(SIDE_JOBS.map((load) => load()));

/** Imports the hooks for sealed results. */
export const resultHooks = (): Promise<ResultHook[]> => Promise.all(RESULT_HOOKS.map((load) => load()));

/**
 * Imports the system that proves statistics.
 * @throws `USAGE_INVALID` if none is registered
 */
export const proofSystem = (): Promise<ProofSystem> =>
  PROOF_SYSTEMS[0]?.() ?? throwUsageError('this build of Concordat has no prover');
