// Attacks by a member that has retired keys, which run on whole nodes. Each rejects with the rule that it has
// seen broken. Bank a is Byzantine.

import { doubtsAboutSeal } from '../../src/cli/verify-confirmation.js';
import { unlessRefused } from '../../src/errors/error.js';
import { genesisConfiguration } from '../../src/node/jobs/registry.js';
import { epochFolder } from '../../src/node/results/folders.js';
import { latestConfiguration } from '../../src/node/service/reconfiguration.js';
import { readSeal, sealDocument } from '../../src/protocol/model/seal/documents.js';
import {
  readReconfiguration,
  reconfigurationDocument,
} from '../../src/protocol/model/seal/reconfiguration-document.js';
import type { Seal } from '../../src/protocol/model/seal/seal.js';
import { defineAdversary } from '../../src/sim/adversaries/adversary.js';
import { alterMessages, flipBit } from '../../src/sim/adversaries/toolkit/attack-steps.js';
import { KeyThief, withOtherCounts } from '../campaign/nodes/key-thief.js';
import { SEAL_ADVERSARIES } from '../campaign/nodes/seal-attacks.js';
import { resolvedValueOf } from '../campaign/nodes/tables.js';
import { FetchingWorld } from '../node/fetching/world.js';
import { ensure } from './attack.js';
import { missChange } from './fetching-seals.js';

/** The file of the change that `missChange` makes. It has the seal of epoch 3. */
const SUCCESSION_FILE = 'successors/4.succession.json';

const firstManifestOf = ({ cluster }: FetchingWorld) => cluster.generations[0]!.manifest;

const sealFile = (epoch: number): string => `${epochFolder('results', epoch)}/seal.json`;

/** Returns bank c's seal of an epoch of the first manifest. */
const trueSeal = (world: FetchingWorld, epoch: number): Seal =>
  readSeal(JSON.parse(world.node('c').read(sealFile(epoch))!), firstManifestOf(world));

/** Returns the document of a seal that the thief has altered. */
function forgedDocument(world: FetchingWorld, epoch: number, alter: (seal: Seal) => Seal): object {
  const forged = new KeyThief(world.cluster, ['a']).resign(alter(trueSeal(world, epoch)))!;
  return sealDocument(firstManifestOf(world), forged);
}

/** Returns whether bank d has stored the counts of `withOtherCounts`. */
const hasFalseCounts = (world: FetchingWorld, epoch: number): boolean =>
  JSON.parse(world.node('d').read(sealFile(epoch)) ?? '{}').totals?.unanimous === 1000;

/**
 * Replaces the seal in the succession file of bank d.
 * @param hasIdentityKeys whether the thief can sign the reconfiguration again, as it cannot if tokens hold them
 */
function plantSeal(world: FetchingWorld, alter: (seal: Seal) => Seal, hasIdentityKeys = true): void {
  const file = JSON.parse(world.node('c').read(SUCCESSION_FILE)!);
  const { link } = readReconfiguration(file, world.cluster.options.suite);
  const resigned = new KeyThief(world.cluster, ['a']).resignLink(link, alter(trueSeal(world, 3)));
  const document = reconfigurationDocument(
    hasIdentityKeys ? resigned : link,
    forgedDocument(world, 3, alter),
  );
  world.node('d').write(SUCCESSION_FILE, document);
}

/** Makes the reconcile function fail at every bank in one epoch. */
function failFunctionIn(world: FetchingWorld, failing: number): void {
  world.resolve = (_, epoch) => {
    if (epoch === failing) throw new Error('the function fails');
    return resolvedValueOf(epoch);
  };
}

/** Starts bank d, and returns the message with which it stops by itself, or null if it runs. */
async function stopOfD(world: FetchingWorld, meanwhile = () => world.wait(30)): Promise<string | null> {
  let message: string | null = null;
  world.onError = (bank, error) => {
    if (bank === 'd') message = error.message;
  };
  const refusal = await world.start('d').catch((error: Error) => error.message);
  if (refusal) return refusal;
  await meanwhile();
  return world.node('d').handle!.status().state === 'failed' ? message : null;
}

/** Ensures that a message begins with the path of this file of bank d, and has the remedy. */
function ensureNames(world: FetchingWorld, message: string | null, name: string, remedy: RegExp): void {
  ensure(message, 'validity: d runs although its seals form no chain');
  const isClear = message!.startsWith(`${world.node('d').path(name)}: `) && remedy.test(message!);
  ensure(isClear, `advice: d stops with "${message}"`);
}

async function ensureReturnOfD(world: FetchingWorld): Promise<void> {
  await world.start('d');
  await world.wait(20);
  await world.seal(1);
  await world.wait(20);
  await world.ensureEveryTable('bcd');
}

/**
 * The function fails in epoch 0, and some banks rotate their keys. All stay online.
 * @param held the banks whose signatures the thief has beside the retired ones
 */
const certifyFailedNight = (rotate: string, held: string): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    failFunctionIn(world, 0);
    await world.start();
    await world.seal(1);
    await world.changeManifest('abcd', { rotate: [...rotate] });
    const thief = new KeyThief(world.cluster, [...held]);
    world.node('a').adversary = thief.strategy();
    await world.seal(1);
    await world.wait(20);

    ensure(thief.forgeries > 0, 'the attack has not run');
    for (const bank of 'bcd') {
      ensure(!world.hasFile(bank, 0, 'late/list.json'), `validity: ${bank} publishes the thief's table`);
    }
  });

/** On its return, bank d reaches only the thief, until it has stopped waiting for the seals. */
const sendOtherCounts = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await missChange(world, 'bc');
    const thief = new KeyThief(world.cluster, ['a']);
    world.node('a').adversary = thief.strategy();
    world.cut('d', 'bc');
    await world.start('d');
    await world.wait(20);
    ensure(thief.forgeries > 0, 'the attack has not run');

    world.cluster.network.heal();
    await world.wait(40);
    ensure(!hasFalseCounts(world, 1), 'validity: d stores false counts');
    await world.ensureEveryTable('bcd');
  });

/** Bank b vouches for a true seal first. The thief is the second witness, and its copy has a false certificate. */
const addCertificateToSeal = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    failFunctionIn(world, 2);
    await missChange(world, 'abcd');
    const thief = new KeyThief(world.cluster, ['a']);
    world.node('a').adversary = thief.strategy((seal) => ({
      ...seal,
      resolution: seal.resolution ?? thief.certify(seal, flipBit(seal.root))!,
    }));
    world.cut('d', 'ac');
    await world.start('d');
    await world.wait(10);
    world.cut('d', 'b');
    world.cluster.network.setCut('d', 'a', false);
    await world.until('d writes no folder', () => world.hasFile('d', 2));

    ensure(thief.forgeries > 0, 'the attack has not run');
    const { resolution } = JSON.parse(world.node('d').read(sealFile(2))!);
    ensure(!resolution.isCertified, "validity: d stores the thief's certificate");
  });

/** The operator of b has copied a seal from the thief, which then needs only that one honest witness. */
const useCopiedSeal = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await missChange(world, 'bc');
    world.crash('b');
    world.remove('b', 'results/000003');
    world.node('b').write('results/seals/000003/seal.json', forgedDocument(world, 3, withOtherCounts));
    plantSeal(world, withOtherCounts);
    world.node('a').adversary = new KeyThief(world.cluster, ['a']).strategy();
    world.cut('c');
    await world.start('bd');
    await world.wait(60);

    const hasAsked = world.sent.some(({ to, message }) => to === 'b' && message.type === 'seal-request');
    ensure(hasAsked, 'the attack has not run');
    ensure(!world.hasFile('d', 3), 'validity: d stores false counts');
  });

const plantCounts = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await missChange(world, 'bc');
    plantSeal(world, withOtherCounts);
    await world.start('d');
    await world.wait(20);
    await world.seal(1);
    ensure(!hasFalseCounts(world, 3), 'validity: d stores false counts');
    await world.ensureEveryTable('bcd');
  });

/** The file names the table of epoch 0, which d holds. Only c sends seals until the next epoch is over. */
const plantTable = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await missChange(world, 'abc');
    plantSeal(world, (seal) => ({ ...seal, base: trueSeal(world, 0).base }));
    for (const bank of 'ab') world.node(bank).adversary = SEAL_ADVERSARIES['withheld-seals'];
    let hasBegun = false;
    world.onLog = (bank, event) => {
      hasBegun ||= bank === 'd' && event === 'epoch begun';
    };

    const message = await stopOfD(world, async () => {
      await world.wait(5);
      const { problems } = world.node('d').handle!.status();
      await world.node('d').handle!.requestEpoch();
      await world.seal(1, 'abc');
      ensure(!hasBegun, 'validity: d states its records against a false table');
      ensure(/retired keys/.test(`${problems}`), `advice: d has the problems [${problems}]`);
      for (const bank of 'ab') world.node(bank).adversary = null;
      await world.wait(60);
    });
    ensureNames(world, message, SUCCESSION_FILE, /Replace the file/);
    world.node('d').write(SUCCESSION_FILE, world.node('c').read(SUCCESSION_FILE)!);
    await ensureReturnOfD(world);
  });

/** The log of d begins from the false file. The others seal nothing until d has the true one. */
const plantInLastFile = (alter: (seal: Seal) => Seal): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await missChange(world, 'bc');
    plantSeal(world, alter);
    ensureNames(world, await stopOfD(world), SUCCESSION_FILE, /Replace the file/);
    world.node('d').write(SUCCESSION_FILE, world.node('c').read(SUCCESSION_FILE)!);
    await ensureReturnOfD(world);
    ensure((await world.result('d', 4)).seal.inputs.includes('d'), 'termination: d has no part in the epoch');
  });

/** A new member cannot ask for the seal in its file, so only the signatures of the change protect its table. */
const plantTableWithVotingKeys = (): Promise<void> =>
  FetchingWorld.run({ banks: 'abce' }, async (world) => {
    await world.start();
    await world.seal(4);
    await world.changeManifest('abce', { rotate: ['b', 'c'], add: ['d'] });
    plantSeal(world, (seal) => ({ ...seal, base: trueSeal(world, 0).base }), false);
    const message = await stopOfD(world, async () => {});
    ensure(message, 'validity: d starts from a table that only retired voting keys have named');
    ensureNames(world, message, SUCCESSION_FILE, /another last seal/);
  });

/** A new member cannot ask for the seal in its file, and learns of the true chain from the next epoch. */
const plantRootAtNewcomer = (): Promise<void> =>
  FetchingWorld.run({ banks: 'abce' }, async (world) => {
    await world.start();
    await world.seal(4);
    await world.changeManifest('abce', { rotate: ['b', 'c'], add: ['d'] });
    plantSeal(world, (seal) => ({ ...seal, root: flipBit(seal.root) }));
    const message = await stopOfD(world, async () => {
      await world.seal(1);
      await world.wait(40);
    });
    ensureNames(world, message, SUCCESSION_FILE, /Replace the file/);
  });

/**
 * Bank d has epoch 0, and then hears only the thief, which runs the first manifest with the retired keys. Its
 * operator finally copies the true succession file.
 * @param trueEpochs the number of epochs that the first manifest has really sealed
 * @param forged the epochs that d gets from the thief, which its operator must move away in this order
 */
async function giveOtherChain(trueEpochs: number, forged: readonly number[]): Promise<void> {
  const disk = await FetchingWorld.run({}, async (world) => {
    await world.start();
    await world.seal(1);
    world.crash('d');
    await world.seal(forged.length, 'abc');
    await world.start('d');
    await world.wait(20);
    await world.ensureEveryTable('ad');
    await world.node('d').handle!.close();
    return world.node('d').backUp();
  });

  await FetchingWorld.run({}, async (world) => {
    await world.start();
    await world.seal(1);
    const d = world.node('d');
    d.replaceDisk(disk);
    // A node that has results from a manifest's first epoch on, but no log of it, asks for `--log lost`.
    d.statedLog = forged.includes(trueEpochs) ? 'lost' : undefined;
    // The true epochs differ from the thief's, whatever the rows are.
    for (const { computer } of world.cluster.nodes.values()) computer.clockOffset += 60_000;
    await world.seal(trueEpochs - 1, 'abc');
    await world.changeManifest('abc', { rotate: ['b', 'c'] });
    d.copyReconfigurations(world.node('b'));

    for (const epoch of forged) {
      const folder = epochFolder('results', epoch);
      ensureNames(world, await stopOfD(world), folder, /move (the|this) folder/);
      world.remove('d', folder);
    }
    await ensureReturnOfD(world);
  });
}

/** Banks c and d lose a result. The thief offers it to d alone, whose offer c then needs beside that of b. */
const offerCertificateToOne = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await world.start();
    await world.seal(2);
    await world.changeManifest('abcd', { rotate: ['a', 'b'] });
    world.crash('cd');
    for (const bank of 'cd') world.remove(bank, 'results/000000');
    world.node('a').adversary = defineAdversary({
      name: 'certificate-for-one',
      attack: alterMessages('result-part', (part, _, to) =>
        to === 2 ? { ...part, length: 0, resolution: null } : part,
      ),
    });
    world.cut('d', 'ab');
    await world.start('cd');
    await world.wait(20);
    ensure(await world.difference('bc'), 'the attack has not run');

    world.cluster.network.heal();
    await world.wait(20);
    await world.ensureEveryTable('bcd');
  });

/** An auditor has every succession file and the true later seals. The thief signs another root for epoch 1. */
const showOldSeal = (): Promise<void> =>
  FetchingWorld.run({}, async (world) => {
    await missChange(world, 'bc');
    await world.seal(1, 'abc');
    const c = world.node('c');
    const { suite } = world.cluster.options;
    const genesis = genesisConfiguration(firstManifestOf(world));
    const json = forgedDocument(world, 1, (seal) => ({ ...seal, root: flipBit(seal.root) }));
    const input = { file: 'seal.json', json, manifestJson: null, suite };
    const doubtsWith = (flags: { confirmedBy?: string }) =>
      c.computer.operate(() => {
        const latest = latestConfiguration(genesis, c.path('successors'), suite);
        const seal = readSeal(json, genesis.manifest);
        return unlessRefused(() =>
          doubtsAboutSeal({ ...input, flags: { manifest: '', ...flags } }, latest, seal),
        );
      });

    ensure(doubtsWith({})?.unconfirmed, 'verification: a forged seal is not marked');
    ensure(!doubtsWith({ confirmedBy: c.path('results') }), 'verification: later seals confirm a forged one');
  });

/** The attacks, by what the thief does. */
export const RETIRED_KEY_ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'a thief certifies a table for a night whose function failed': () => certifyFailedNight('bc', 'a'),
  // The key of c stands for a vote that c has cast for an output which never had a quorum.
  'a thief completes a certificate with one retired key': () => certifyFailedNight('b', 'ac'),
  'a thief sends seals with other counts': sendOtherCounts,
  'a thief adds a certificate to a true seal': addCertificateToSeal,
  'a thief has given its seal to the operator of a peer': useCopiedSeal,
  'a thief puts other counts into a succession file': plantCounts,
  'a thief puts another table into a succession file': plantTable,
  'a thief puts a false summary into a succession file': () =>
    plantInLastFile((seal) => ({ ...seal, base: { ...seal.base, rows: seal.base.rows - 1 } })),
  'a thief puts another root into a succession file': () =>
    plantInLastFile((seal) => ({ ...seal, root: flipBit(seal.root) })),
  'a thief gives a new bank a succession file with another root': plantRootAtNewcomer,
  'a thief of voting keys gives a new bank another table': plantTableWithVotingKeys,
  'a thief replaces the last epoch for an absent bank': () => giveOtherChain(2, [1]),
  'a thief replaces earlier epochs for an absent bank': () => giveOtherChain(5, [2, 1]),
  'a thief continues a replaced manifest for an absent bank': () => giveOtherChain(1, [1, 2]),
  'a certificate that needs a retired key is offered to one bank only': offerCertificateToOne,
  'a thief shows an auditor an old seal': showOldSeal,
};
