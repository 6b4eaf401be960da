// The runs that test the links over real TCP, between network namespaces.

import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { calm, WAIT_FOR_ALL } from './scenarios.mjs';

const MINUTE_MS = 60_000;
/** The time within which a dead connection must be replaced, from the first message that gets no answer. */
const REPLACEMENT_MS = 15_000;
/** The age from which a connection may be replaced. */
const SETTLED_MS = 11_000;
/** The largest packet that passes the second firewall. A handshake fits, and an epoch's sketches do not. */
const LARGEST_PACKET = 1300;
/** The share by which the simulated payload of idle links may differ from the real one. */
const TOLERANCE = 0.1;
/** The Ethernet, IPv4 and TCP headers of a packet, with timestamps. */
const HEADER_BYTES = 66;

const inputsOf = (member, epoch) => member.logged('epoch sealed').find((line) => line.epoch === epoch).inputs;

/** Returns whether a bank counts a peer as linked in its metrics. */
async function isLinked(member, peer) {
  const metrics = await member.http('GET', '/metrics');
  return new RegExp(`^concordat_peer_up\\{.*peer="${peer.id}".*\\} 1$`, 'm').test(metrics);
}

/**
 * A firewall forgets the connections of one bank, which must still be an input of the next epoch. It then
 * drops the large packets of another, which must be named as the cause, and must not stop the others.
 */
export async function firewall(testbed, options) {
  await testbed.open(calm({ divergence: 0.2, ...options }, 2000), WAIT_FOR_ALL);
  const { members, network } = testbed;
  const [witness, forgotten, choked] = members;
  await testbed.runEpoch();
  await sleep(SETTLED_MS);

  testbed.expect(
    network.forgetConnections(forgotten.index) === 3,
    `${forgotten.id} had no three connections`,
  );
  const restoredPeers = () => new Set(forgotten.logged('link restored').map(({ peer }) => peer));
  let requestedAt;
  const epoch = testbed.runEpoch([], () => {
    requestedAt = performance.now();
  });
  await testbed.until('three new links', () => restoredPeers().size === 3);
  const replacedMs = Math.round(performance.now() - requestedAt);
  testbed.log(`the connections of ${forgotten.id} were replaced after ${replacedMs} ms`);
  testbed.expect(replacedMs <= REPLACEMENT_MS, `that took longer than ${REPLACEMENT_MS} ms`);
  await epoch;
  testbed.expect(inputsOf(witness, 1).includes(forgotten.id), `${forgotten.id} was left out`);

  network.dropLargePackets(choked.index, LARGEST_PACKET);
  await testbed.runEpoch([choked.index]);
  const namesTheCause = (member, peer) =>
    member.lines.some((line) => line.peer === peer.id && /large packets/.test(line.reason));
  const others = members.filter((member) => member !== choked);
  const ends = others.flatMap((other) => [
    [choked, other],
    [other, choked],
  ]);
  await testbed.until('a word of large packets', () => ends.some((end) => namesTheCause(...end)));
  const [member, peer] = ends.find((end) => namesTheCause(...end));
  testbed.log(`${member.id} says that large packets to ${peer.id} may be dropped`);
  testbed.expect(!(await isLinked(member, peer)), `${member.id} counts ${peer.id} as linked`);
  testbed.expect(await isLinked(witness, forgotten), `${witness.id} counts ${forgotten.id} as unlinked`);

  network.dropLargePackets(choked.index, null);
  await testbed.waitForCatchUp();
  await testbed.runEpoch();
  testbed.expect(inputsOf(witness, 3).length === members.length, 'a bank was left out after the repair');
  await testbed.stopAndVerify();
}

/**
 * Counts the traffic of seven idle banks from their second minute on, and compares it with the simulation.
 * That gives each acknowledgement of TCP a packet, whereas Linux may let it travel with the answer to a
 * heartbeat. The payloads must therefore agree, and the simulation may only overstate the whole.
 */
export async function idle(testbed, options) {
  const { minutes = 60 } = options;
  const banks = 7;
  const cron = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
  await testbed.open({ ...calm(options, 10), banks, faults: 2 }, { cron });
  await sleep(MINUTE_MS);
  const before = testbed.network.interfaceTraffic();
  await sleep((minutes - 1) * MINUTE_MS);
  const after = testbed.network.interfaceTraffic();
  const real = { bytes: after.bytes - before.bytes, packets: after.packets - before.packets };
  testbed.log(`in ${minutes - 1} minutes, the interfaces sent ${JSON.stringify(real)}`);

  const program = ['../run.mjs', '../measurements/idle-bytes.ts'].map((path) =>
    resolve(import.meta.dirname, path),
  );
  const simulated = JSON.parse(execFileSync(process.execPath, [...program, banks, minutes]));
  testbed.log(`the simulation sent ${JSON.stringify(simulated)}`);
  const payloadOf = ({ bytes, packets }) => bytes - HEADER_BYTES * packets;
  testbed.expect(Math.abs(payloadOf(simulated) / payloadOf(real) - 1) <= TOLERANCE, 'the payloads differ');
  testbed.expect(real.bytes <= simulated.bytes, 'the simulation understates the bytes');
}
