// Attacks and accidents in the first two steps of a recovery, in which banks read and exchange their positions.

import { ok } from 'node:assert/strict';
import { prepareRecovery } from '../../src/node/setup/recovery.js';
import { recordLoss } from '../../src/node/storage/lost-logs.js';
import { openStateFolder } from '../../src/node/storage/state-version.js';
import { Cluster } from '../../src/testing/cluster.js';
import { Random } from '../../src/virtual/random.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';
import { loseFiles } from '../campaign/nodes/files.js';
import { createRecoverable, RecoveryAttempt } from '../campaign/nodes/recovery-attempt.js';
import { SCHEMA, tableOf } from '../campaign/nodes/tables.js';
import { attackTitled, once } from './attack.js';

const BANKS = [...'abcd'];
const cryptography = once(loadCryptography);

/** Marks a stopped bank's logs as lost, as `concordat node restore` does. Its operator then gives no `--log`. */
export function markRestored(cluster: Cluster, bank: string): Promise<void> {
  cluster.nodes.get(bank)!.statedLog = undefined;
  return new RecoveryAttempt(cluster).run(bank, ({ config }) => {
    openStateFolder(config.directory);
    return recordLoss(config.directory, 0);
  });
}

/** Runs these nodes for a while, and stops them. */
async function runNodes({ nodes, scheduler }: Cluster, { banks = BANKS, seals = false } = {}): Promise<void> {
  const handles = await Promise.all(banks.map((bank) => nodes.get(bank)!.start()));
  if (seals) await Promise.all(handles.map((handle) => handle.requestEpoch()));
  await scheduler.advance(5000);
  for (const { computer } of nodes.values()) computer.crash('kill');
}

/** Runs the second step at all banks. Returns bank a's result and lines, or its error. */
async function prepare(attempt: RecoveryAttempt, recoverFrom = 3, remove: string[] = []) {
  const change = { add: {}, remove, roles: [], settings: {}, spell: String, recoverFrom };
  const lines: string[] = [];
  const [own] = await Promise.allSettled([
    attempt.run('a', (node) => prepareRecovery({ ...node, onStatus: (line) => lines.push(line) }, change)),
    ...BANKS.slice(1).map((bank) => attempt.prepare(bank, { from: recoverFrom, remove })),
  ]);
  return own.status === 'fulfilled' ? { result: own.value, lines } : { error: `${own.reason}`, lines };
}

/** Expects that bank a goes on waiting if these members of bank b's position are replaced on their way. */
async function expectIgnored(cluster: Cluster, name: string, members: object): Promise<void> {
  const attempt = new RecoveryAttempt(cluster, `exchange of ${name}`);
  attempt.deliver = ({ from, kind, text }) =>
    from === 'b' && kind === 'position' ? JSON.stringify({ ...JSON.parse(text), ...members }) : text;
  const { result, lines } = await prepare(attempt);
  ok(!result, `forgery: ${name} of a position can be altered`);
  ok(
    lines.some((line) => /waiting for b .*signature is invalid/.test(line)),
    lines.join('\n'),
  );
}

/** Lets bank a consent to a successor that replaces bank d. Only a, b and c together can keep it from sealing. */
const consent = (cluster: Cluster): void =>
  cluster.nodes.get('a')!.consentTo(cluster.prepareSuccessor({ add: ['e'], remove: ['d'] }));

/** The attacks by title. Each gets four stopped banks that have sealed epoch 0. */
export const POSITION_ATTACKS: Readonly<Record<string, (cluster: Cluster) => Promise<void>>> = {
  async 'a carrier alters a position'(cluster) {
    const voided = [{ successor: 'ab'.repeat(32), members: [3], needed: 1 }];
    await expectIgnored(cluster, 'voided', { voided });
    await expectIgnored(cluster, 'seal', { seal: null });
  },
  async 'a carrier replays the signature of a position for another recovery'(cluster) {
    const others = { 'first epoch': { from: 2 }, members: { from: 3, remove: ['d'] } };
    for (const [name, terms] of Object.entries(others)) {
      // The bank publishes its position, and waits in vain.
      await Promise.allSettled([new RecoveryAttempt(cluster).prepare('b', terms)]);
      const text = cluster.nodes.get('b')!.read(`exchange/recover-from-${terms.from}/b.position.json`)!;
      await expectIgnored(cluster, name, { signature: JSON.parse(text).signature });
    }
  },
  async 'a shared folder puts back the positions of an earlier attempt'(cluster) {
    await prepare(new RecoveryAttempt(cluster, 'earlier'));
    await runNodes(cluster, { seals: true });
    // A command replaces `onDiskChange` when it starts.
    const preparing = prepare(new RecoveryAttempt(cluster));
    for (const node of cluster.nodes.values()) {
      const file = `recover-from-3/${node.name}.position.json`;
      node.computer.onDiskChange = () => {
        if (node.read(`exchange/${file}`)) node.write(`exchange/${file}`, node.read(`earlier/${file}`)!);
      };
    }
    const { result } = await preparing;
    ok(result!.link.recovery!.lastSeal!.epoch === 1, 'replay: a bank skips an epoch whose seal it holds');
  },
  async 'an intact log shows that a consent is unsigned'(cluster) {
    consent(cluster);
    const attempt = new RecoveryAttempt(cluster);
    const { error } = await prepare(attempt);
    ok(
      /successors\/after-0\.manifest\.json consents .* delete that file/.test(`${error}`),
      'consent: an unsigned one stays',
    );
    loseFiles(cluster.nodes.get('a')!, /^successors\/after-0\.manifest\.json/);
    const { code, indispensable } = (await prepare(attempt)).result!;
    ok(indispensable.length === 0, 'dependence: a bank is named without need');
    await Promise.all([...'abd'].map((bank) => attempt.confirm(bank, code)));
  },
  async 'a lost log may have had the signature for a consent'(cluster) {
    consent(cluster);
    await markRestored(cluster, 'a');
    const attempt = new RecoveryAttempt(cluster);
    const { result, lines } = await prepare(attempt);
    ok(result?.link.recovery?.voided.length === 1, 'consent: one that may be signed is not declared');
    ok(lines.at(-1)!.startsWith('indispensable: b, c;'), 'dependence: the indispensable banks are not named');
    await Promise.all([...'bcd'].map((bank) => attempt.confirm(bank, result.code)));
  },
  async 'a bank cannot know the last epoch'(cluster) {
    async function expectProposal(state: string, bank: string, expected: number): Promise<void> {
      const proposed = await new RecoveryAttempt(cluster).firstEpoch([bank], 'proposed');
      ok(proposed === expected, `gap: ${state}, a bank proposes epoch ${proposed}`);
    }
    await expectProposal('with an intact log', 'a', 2);
    await markRestored(cluster, 'a');
    await expectProposal('marked as restored', 'a', 1000);
    await runNodes(cluster, { banks: ['a'] });
    await expectProposal('alone since its loss', 'a', 1000);
    // A pending consent has touched the epoch, so the bank abstains from it.
    cluster.nodes.get('c')!.consentTo(cluster.prepareSuccessor({}));
    await runNodes(cluster, { banks: ['c'] });
    await runNodes(cluster);
    await expectProposal('while it abstains', 'a', 1000);
    await runNodes(cluster, { seals: true });
    await expectProposal('after its abstention', 'a', 3);
    loseFiles(cluster.nodes.get('b')!, /^state\/from-0\/log$/);
    await expectProposal('missing its log', 'b', 1001);
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export async function attack(title: string): Promise<void> {
  const cluster = new Cluster({
    ...(await cryptography())(),
    banks: BANKS,
    deal: createRecoverable,
    random: new Random(1),
    startTime: Date.UTC(2030, 0, 1),
    terms: { schema: SCHEMA, parameters: { delta: 200, statistics: 'none' } },
    configOf: () => ({}),
    records: () => tableOf(0),
  });
  try {
    await runNodes(cluster, { seals: true });
    await attackTitled(POSITION_ATTACKS, title)(cluster);
  } finally {
    await cluster.close();
  }
}
