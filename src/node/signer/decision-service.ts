import { decode } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { DecisionOptions } from '../../replication/decisions/types.js';
import { signerError } from '../host/signer.js';
import { decisionRequestCodec, type VoteRequest } from '../host/signer-requests.js';
import { DecisionHost } from '../replication/decision-host.js';
import { expectRecordIntact } from './replica-service.js';
import type { SignerService } from './service.js';

/**
 * The options of {@link decisionService}. `rule` and `rounds` apply to new decisions, and must be the same at
 * all banks.
 * @category Signer services
 * @experimental
 */
export interface DecisionServiceOptions extends Pick<DecisionOptions, 'rule' | 'rounds' | 'timeoutMs'> {
  /**
   * Decides whether the host may cast this vote for the bank. It must return `true` synchronously: a
   * `Promise` counts as a refusal.
   */
  readonly permit: (vote: VoteRequest) => boolean;
}

/**
 * Returns the signer service that takes part in decisions, and casts the votes that `permit` allows. The host votes
 * through {@link BankHandle.decisions}.
 * @category Signer services
 * @experimental
 */
export function decisionService(options: DecisionServiceOptions): SignerService {
  return {
    name: 'decisions',
    async open(context) {
      expectRecordIntact(context, 'decisions');
      const host = await DecisionHost.open({
        ...options,
        ...context,
        log: 'init',
        checkLogSize: (bytes) => context.resume(bytes),
        onOutput: (output) => context.emit(output),
      });
      const call = async (bytes: Uint8Array): Promise<unknown> => {
        const request = decode(decisionRequestCodec, bytes);
        if (request.type === 'result') return host.get(request.id);
        if (request.type === 'list') return host.list();
        if (options.permit(request) !== true)
          throw signerError({ code: 'SIGNER_REFUSED', what: 'vote' }, 'the signer does not permit this vote');
        return host.vote(request).catch((error) => {
          if (!isConcordatError(error, 'DECISION_ID_USED')) throw error;
          throw signerError({ code: 'SIGNER_REFUSED', what: 'subject' }, error.message, error);
        });
      };
      return { call, position: () => host.logSize, settled: () => host.settled(), close: () => host.close() };
    },
  };
}
