// Attacks on the rules by which a successor manifest keeps the table, or gives it up.

import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { Manifest } from '../../src/consortium/manifest/manifest.js';
import {
  assembleReconfiguration,
  encodeReconfiguration,
  RECONFIGURATION_FORMAT,
} from '../../src/consortium/reconfiguration/reconfiguration.js';
import { equalBytes, toHex } from '../../src/crypto/encoding/bytes.js';
import { refusalOf } from '../../src/errors/error.js';
import { successorTerms } from '../../src/node/setup/membership.js';
import { Bank } from '../../src/protocol/bank/bank.js';
import { sealDocument } from '../../src/protocol/model/seal/documents.js';
import { followReconfiguration } from '../../src/protocol/model/seal/reconfiguration-document.js';
import { searchSuccessors } from '../model/base/successors.js';
import { consortium, Net } from '../protocol/fixtures/network.js';
import type { Attacks } from './attack.js';

export async function inheritanceAttacks(): Promise<Attacks> {
  const parameters = { statistics: 'none' } as const;
  const old = await consortium(4, 1, { parameters });
  const keeping = await consortium(5, 1, { parameters });
  const empty = await consortium(4, 1, { parameters, emptyStart: true });
  const { manifest, suite, secrets } = old;

  /** Has a quorum sign for the successor after two epochs, and follows the document as a new bank does. */
  function admitBank(net: Net) {
    const signatures = [0, 1, 2].map((bank) => {
      net.input(bank, { type: 'reconfigure', epoch: 2, successor: keeping.manifest });
      return net.output(bank, 'reconfiguration-signed')[0]!.signed;
    });
    const reconfiguration = assembleReconfiguration(
      manifest,
      keeping.manifest,
      net.banks[0]!.next,
      signatures,
      suite,
    );
    const document = {
      format: RECONFIGURATION_FORMAT,
      version: 1,
      succession: toHex(encodeReconfiguration(reconfiguration)),
      seal: sealDocument(manifest, net.output(0, 'sealed')[1]!.seal),
    };
    return followReconfiguration({ manifest, chain: genesisChain(manifest) }, document, suite);
  }

  /** Restarts a copy of a bank in epoch 1 with its log and without its bases, and asks it to sign. */
  function signsWithoutBase(net: Net, index: number, successor: Manifest): boolean {
    const chain = net.banks[index]!.next;
    const bank = new Bank({ manifest, index, secrets: secrets[index]!, suite, chain, log: net.logs[index]! });
    return !refusalOf(() => bank.step({ type: 'reconfigure', epoch: 1, successor }));
  }

  return {
    'manifests change their terms in any order': () => {
      const { found } = searchSuccessors();
      return found ? [found] : [];
    },

    'a new bank asks for every base that a seal names, also after a restart': () => {
      const before = new Net(old).start().run().start().run();
      const next = admitBank(before);
      const rootsOf = (net: Net) => net.output(0, 'sealed').map(({ seal }) => seal.base.root);
      if (!next.chain.base || !equalBytes(next.chain.base.root, rootsOf(before)[1]!))
        return ['the successor starts from another base than the last seal names'];
      const after = new Net(keeping);
      for (const [index, own] of keeping.secrets.entries()) {
        const bases = before.bases[index] ?? after.bases[index]!;
        after.bases[index] = bases;
        after.banks[index] = new Bank({ ...next, index, secrets: own, suite, bases });
      }
      after.start().run().restart(0, null);
      return [...rootsOf(before), ...rootsOf(after)].flatMap((root, epoch) =>
        [0, 1].flatMap((server) => {
          const bytes = keeping.encode({ type: 'base-request', root, height: 4, subtrees: [0] });
          const { output } = after.banks[server]!.step({ type: 'message', from: 4, bytes });
          const isServed = output.some(({ type }) => type === 'base-served');
          const isEntitled = epoch > 0;
          return isServed === isEntitled
            ? []
            : [`the base of epoch ${epoch} is ${isServed ? 'served' : 'withheld'}`];
        }),
      );
    },

    'all bases are lost at any moment of an epoch': () => {
      const net = new Net(old).start().run();
      const violations = new Set<string>();
      if (!signsWithoutBase(net, 0, empty.manifest))
        violations.add('an empty start is refused between epochs');
      if (signsWithoutBase(net, 0, keeping.manifest)) violations.add('a lost base is inherited');
      net.start();
      while (net.output(0, 'sealed').length < 2) {
        const results = net.packets('result').filter(({ message }) => message.epoch === 1);
        for (const signer of new Set(results.map(({ from }) => from)))
          if (signsWithoutBase(net, signer, empty.manifest))
            violations.add('a bank signs both the result of an epoch and an empty start');
        net.run(100);
      }
      return [...violations];
    },

    'an empty start is slipped into a manifest or a rotation': () => {
      const violations: string[] = [];
      if (
        !refusalOf(() =>
          Manifest.assemble({ ...manifest.body, emptyStart: true }, manifest.signatures, suite),
        )
      )
        violations.push('the manifest keeps its signatures');
      const rotate = { bank: empty.manifest.banks[0]!.id, fingerprint: '' };
      const change = { add: {}, remove: [], roles: [], settings: {}, spell: String, rotate };
      if (successorTerms(empty.manifest, change).agreed.emptyStart)
        violations.push('a rotation repeats the empty start');
      return violations;
    },
  };
}
