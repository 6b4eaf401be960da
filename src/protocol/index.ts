/**
 * The protocol without IO, for a program that hosts a bank itself or checks evidence. Its main class is
 * {@link Bank}, which also runs in a browser. To create a consortium, or to run a bank in a Node.js service,
 * use `concordat/node` instead.
 *
 * This entry point is experimental, apart from the types that it shares with `concordat` and `concordat/sim`.
 *
 * ## Host a bank
 *
 * `Bank` is the protocol as a state machine, and the program that drives it is its *host*. In each *step*,
 * the host passes one input, such as a message, and receives the effects that it must carry out: log entries
 * to `persist`, messages to send, timers to set, and outputs. The example of `Bank` shows this loop, and
 * `docs/reference/protocol.md` defines the terms.
 *
 * **Most programs should use `openBank` instead.** A bank with your own host cannot be in one consortium with
 * banks that use `openBank` or `concordat node`. It does not support the `private` profile, proofs or a
 * reconcile function.
 *
 * Start from the host in `examples/own-host/bank.mjs`, which `node examples/own-host/main.mjs` runs. It takes
 * its keystore and the manifest from the folder that `createConsortium` makes. Never run `openBank` or a node
 * on that folder as well: their log is not yours, so the bank could sign twice. The host covers a single
 * epoch, so add the duties for restarts and history below.
 *
 * The hosts must agree among themselves when to pass the input `start`. Choose a time of day, so that all
 * banks start within Δ, the agreed limit on a message's delay. A bank that starts later can be left out of
 * the epoch.
 *
 * ## The duties of a host
 *
 * 1. **Write `persist` to disk before you send.** Otherwise the bank may contradict itself after a crash,
 *    which is evidence against it. If the disk fails, stop.
 * 2. **Take one step at a time.** Carry out all effects of a step before the next one.
 * 3. **Authenticate and encrypt the links.** The core trusts the stated sender and encrypts nothing. Accept a
 *    peer only if it proves that it holds the X25519 key that the manifest lists for it.
 * 4. **Use a monotonic clock** for timers.
 * 5. **Store `encodeChain(bank.chain)` whenever an epoch begins.** Each epoch builds on the last sealed
 *    table, so that table must be stored too: import `openBaseStore` from `concordat/node`, and give `Bank`
 *    the option `bases: openBaseStore(file, manifest)`. After a crash, restart with that chain, that store,
 *    the whole log and the same records. The input `start` may name a `run`, which identifies the export that
 *    the records come from. If you use that, store the records of every run in `bank.neededRuns` before you
 *    carry out the effects of `start`, because the output `records-request` may ask for them again.
 * 6. **Store each `sealed` output** with `encodeSealedEpoch` before you send anything more. Answer
 *    `history-request` from this store, so that other banks can catch up. If the requested epoch is sealed
 *    but missing from your store, do not answer at all. An empty answer means that the epoch is not sealed,
 *    and would mislead a bank that has lost its log.
 * 7. **Never restart with an empty or outdated log.** If the log is lost, pass `recoveryLog` in its place. At
 *    every start, set the option `incarnation` to 16 fresh random bytes, with which the bank tells new
 *    answers from replayed ones. Then pass the input `catch-up`, so that it asks the others what it has
 *    missed.
 * 8. **Keep the outputs `evidence` and `disclosed`.** No seal has the evidence, and it can show records, so
 *    keep it secret. Alert an operator on `amnesia`, which means that the bank saw a signature of its own
 *    that its log lacks.
 * 9. **Keep the log secret, and prune it with care.** It contains key shares. Drop an epoch's entries only
 *    after you have stored the chain of a later epoch. Never drop entries that record evidence, the loss of a
 *    log, the epochs in which the bank may not sign after such a loss, or a signed reconfiguration. If you
 *    cannot tell them apart, keep everything.
 * 10. **Keep running after your own seal,** for at least (28 + 15(f + 1))Δ, because slower banks still fetch
 *     slices and records from you.
 * 11. **Call `erase()` on the secrets** when the bank will sign nothing more.
 *
 * ## Change the manifest
 *
 * To change the members, keys or terms, make the new manifest with `createConsortium` or `node init`, in a new
 * folder with a copy of the keystore. Agree on an epoch that no bank has begun, from which it will apply. Once
 * a bank has sealed the epoch before it, give it the input `reconfigure`, which makes it sign the change. A
 * bank that has signed takes no further part under the old manifest.
 *
 * Collect the signatures of a quorum, and combine them with `assembleReconfiguration`. Add the combined
 * reconfiguration to a `ConfigurationHistory`. Create a new `Bank` from the history's `manifest` and `chain`,
 * with an empty log.
 *
 * @module concordat/protocol
 *
 * @categoryDescription Hosting a bank
 * Drive the state machine of one bank with your own disk, links and timers.
 *
 * @categoryDescription Manifests and seals
 * Read and write the signed configuration of a consortium and the signed results of its epochs.
 *
 * @categoryDescription Replacing a manifest
 * Certify the successor of a manifest, and follow a consortium through its successors.
 *
 * @categoryDescription Receipts and evidence
 * Prove one row of a sealed result, or the fault of a bank, to an outsider.
 */

export type { OutgoingMessage, StepEffects, TimerRequest } from '../consortium/machine/effects.js';
export { type ChainState, decodeChain, encodeChain } from '../consortium/manifest/chain.js';
export { type ManifestDocument, manifestDocument } from '../consortium/manifest/documents.js';
export { loadManifest } from '../consortium/manifest/load-manifest.js';
export { loadSuite } from '../consortium/manifest/load-suite.js';
export { type BankEntry, Manifest } from '../consortium/manifest/manifest.js';
export type { Profile, ProtocolParameters, StatisticsMode } from '../consortium/manifest/parameters.js';
export type { ProofTermsSummary } from '../consortium/manifest/proof-terms.js';
export {
  assembleReconfiguration,
  type Reconfiguration,
  type ReconfigurationSignature,
} from '../consortium/reconfiguration/reconfiguration.js';
export type { IdentityScheme, Suite } from '../consortium/signing/suite.js';
export type { BaseStore, BaseSummary } from '../data/base/base.js';
export type { OwnerCodes } from '../data/owners/owners.js';
export { Bank, type BankCoreOptions } from './bank/bank.js';
export { encodeSealedEpoch } from './bank/sync/history-sync.js';
export type { HistoryRequest, Input, Output, SealedOutput } from './effects/effects.js';
export { recoveryLog } from './effects/write-ahead-log.js';
export type { Evidence } from './model/evidence/format.js';
export { encodeEvidence, verifyEvidence } from './model/evidence/verify-evidence.js';
export { type Outcome, reconcileByRules } from './model/outcome/outcome.js';
export type { ReconcileRequest } from './model/outcome/request.js';
export { ConfigurationHistory } from './model/seal/configuration-history.js';
export { type SealDocument, sealDocument } from './model/seal/documents.js';
export type { ReceiptClaim, ReceiptDocument } from './model/seal/receipts/receipt.js';
export type { Seal } from './model/seal/seal.js';
export type { SealedEpoch } from './model/seal/sealed-epoch.js';
export { sealedTable } from './steps/resolve/sealed-outcome.js';
