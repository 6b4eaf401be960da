import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import type { Prover } from '../../crypto/proofs/chunk.js';
import type { VerificationKey } from '../../crypto/proofs/groth16.js';
import type { Claims } from '../../data/base/claims.js';
import type { CustomRules } from '../../data/outcome/host-rules.js';
import type { ChainState } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { expectRules, reconcileFunctionOf } from '../../protocol/local/result-rules.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import { baseParts } from '../host/base-copy.js';
import { Node } from '../host/node.js';
import { signerError } from '../host/signer.js';
import { epochRequestCodec, type SignerSealedOutput } from '../host/signer-requests.js';
import { signStoredRoot } from '../host/stored-root.js';
import { expectOprf } from '../oprf/host.js';
import { isMarkedDamaged } from '../storage/base-store.js';
import { decodeClaims } from '../storage/claims-segments.js';
import { basesPath } from '../storage/store.js';
import type { SignerService } from './service.js';

/**
 * The options of {@link epochService}. The signer computes each result itself, and never signs one supplied
 * by the host.
 * @category Signer services
 * @experimental
 */
export interface EpochServiceOptions {
  /** The position at which a successor manifest begins, from `ConfigurationHistory`. The default is the genesis. */
  readonly chain?: ChainState;
  /** The number of sealed epochs to keep for banks that need to catch up, at least 2. By default all are kept. */
  readonly keepEpochs?: number;
  /** The result of `openProver` from `concordat/zk`. It is required if the manifest demands proofs. */
  readonly prover?: Prover & { readonly key: VerificationKey };
  /** Custom rules for disputed keys, which must be the same at every bank. */
  readonly rules?: CustomRules;
  /**
   * The manifests that the host may ask to have signed as successors. There are none by default, because a
   * successor can name any keys.
   */
  readonly successors?: readonly Manifest[];
}

/** The outputs that request work. The signer does that work itself, so the host does not see them. */
const WORK_OUTPUTS: ReadonlySet<string> = new Set([
  'reconcile',
  'records-request',
  'prove',
  'verify',
  'history-request',
]);

/** The number of its latest results whose bases a signer keeps, for a host that is away or slow. */
const KEPT_BASES = 8;

const forHost = ({ outcome, ...sealed }: SealedOutput): SignerSealedOutput => ({
  ...sealed,
  outcome: outcome && { ...outcome, base: outcome.base.summary },
});

/**
 * Returns the signer service that runs epochs, with the bank's write-ahead log. A signer runs it by default. List
 * it in the module that `concordat signer run --services` names, to give it options or to add other services.
 * @category Signer services
 * @experimental
 */
export function epochService({
  successors = [],
  rules,
  ...options
}: EpochServiceOptions = {}): SignerService {
  return {
    name: 'epochs',
    async open(context) {
      if (rules) expectRules(context.manifest.schema, rules);
      const keptRoots: Uint8Array[] = [];
      const onSealed = (sealed: SealedOutput): void => {
        context.emit(forHost(sealed));
        keptRoots.push(sealed.seal.base.root);
        if (keptRoots.length >= KEPT_BASES) node.pruneBases(keptRoots.shift()!);
      };
      const node: Node = await Node.open({
        ...(rules && { reconcile: reconcileFunctionOf(rules) }),
        ...options,
        ...context,
        oprf: context.oprf && {
          ...context.oprf,
          onEvent: (event) => {
            context.oprf!.onEvent?.(event);
            context.emit({ type: 'oprf', event });
          },
        },
        // A missing log is created empty. If the signer has run before, `resume` then reports a rollback.
        log: context.lost ? 'lost' : 'init',
        onOutput: (output) => {
          if (output.type === 'sealed') onSealed(output);
          else if (!WORK_OUTPUTS.has(output.type)) context.emit(output);
        },
      });
      try {
        context.resume(node.position, node.granted);
      } catch (error) {
        await node.close();
        throw error;
      }
      const claimsIn = (segments: Uint8Array[]): Claims => {
        const claims = decodeClaims(context.manifest.schema, node.bases, segments);
        if (claims) return claims;
        throw signerError({ code: 'SIGNER_REFUSED', what: 'claims' }, 'the claims fit no base of the signer');
      };
      let latest: Promise<SignerSealedOutput> | null = null;
      const call = async (bytes: Uint8Array): Promise<unknown> => {
        const request = decode(epochRequestCodec, bytes);
        switch (request.type) {
          case 'status': {
            const { epoch, next, abstains, evidence, base } = node;
            return { epoch, next, abstains, evidence, base: base?.summary ?? null };
          }
          case 'base-parts':
            return baseParts(node.bases, request);
          case 'latest':
            return latest;
          case 'catch-up':
            return node.catchUp();
          case 'withdraw':
            return node.withdraw(request.epoch, request.run);
          case 'history':
            return node.history(request.epoch);
          case 'sign-root':
            return signStoredRoot(node, context, request.epoch);
          case 'oprf-evaluate':
            return expectOprf(node.oprf).evaluate(claimsIn(request.claims));
          case 'oprf-transcript':
            return expectOprf(node.oprf).transcript(request.keyDigest);
          case 'oprf-status':
            return expectOprf(node.oprf).status();
          case 'reconcile': {
            const { claims, epoch, run } = request;
            const options = { ...(run !== null && { run }), ...(epoch !== null && { epoch }) };
            // A call that is refused as busy must not replace the one that a reconnecting host waits for.
            const isRefused = node.isBusyFor(options);
            const sealed = node.reconcile(claimsIn(claims), options).then(forHost);
            if (!isRefused) latest = sealed;
            return sealed;
          }
          case 'succeed': {
            const successor = successors.find((each) => equalBytes(each.consortiumId, request.successor));
            if (successor) return node.signReconfiguration(successor, request.epoch);
            throw signerError(
              { code: 'SIGNER_REFUSED', what: 'successor' },
              'this successor is not configured in the signer',
            );
          }
        }
      };
      return {
        call: (bytes) =>
          call(bytes).catch((error) => {
            // Every such request would fail until the next start, which sets the store aside.
            if (isMarkedDamaged(basesPath(context.directory))) context.onFailure(error);
            throw error;
          }),
        position: () => node.position,
        ...(node.oprf && { granted: () => node.granted }),
        settled: () => node.settled(),
        close: () => node.close(),
      };
    },
  };
}
