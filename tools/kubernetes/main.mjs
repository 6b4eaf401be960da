// Follows docs/guides/kubernetes.md with examples/kubernetes. North runs in the example's pods, and south beside them.
// Start it with `.ci/nightly kubernetes`, which makes it root in network and process namespaces of its own.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createKeys } from 'concordat/node';
import { startControlPlane, until } from './control-plane.mjs';
import { Machine, ROOT } from './machine.mjs';

/** The pod's address. A request to it does not come from loopback. */
const POD_IP = '192.0.2.10';
const PASSWORD = 'correct horse battery';

assert.equal(process.pid, 1, 'start this program with `.ci/nightly kubernetes`');
// The first process of a namespace ignores every signal that it does not handle.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
execFileSync('ip', ['link', 'set', 'lo', 'up']);
execFileSync('ip', ['address', 'add', POD_IP, 'dev', 'lo']);
process.umask(0o022);

const folder = fs.mkdtempSync(join(tmpdir(), 'concordat-kubernetes-'));
const at = (path) => join(folder, path);
const read = (path) => fs.readFileSync(at(path), 'utf8');
console.log(`The files and logs are in ${folder}, which is removed if all checks pass.`);

const kubectl = await startControlPlane(folder);
const get = (name) => JSON.parse(kubectl(`-n concordat get -o json ${name}`));
const bootMachine = () => new Machine(folder, (name) => get(`secret/${name}`));
let machine = bootMachine();

const guide = fs.readFileSync(join(ROOT, 'docs/guides/kubernetes.md'), 'utf8');
/** Returns the arguments of the guide's only `kubectl` command that contains a text. */
function guideCommand(text) {
  const lines = guide.match(/(?<=^kubectl ).*/gm).filter((line) => line.includes(text));
  assert.equal(lines.length, 1, `the guide must have one command with "${text}"`);
  return lines[0];
}

/** Runs the program of one of the guide's `kubectl exec` commands as in a pod, and returns its output. */
async function guideExec(pod, text) {
  const [target, command] = guideCommand(text).split(' -- ');
  assert.equal(target.split(' ').at(-1), pod.metadata.name);
  const container = machine.start(pod, { command: command.split(' ') });
  assert.equal(await container.ended, 0, container.output);
  return container.output;
}

/** Returns a copy of a pod with a changed specification. */
function altered(pod, change) {
  const copy = structuredClone(pod);
  change(copy.spec);
  return copy;
}

function startSouth(line) {
  const args = [join(ROOT, 'dist/cli/main.js'), ...line.split(' ')];
  const log = fs.openSync(at('south.log'), 'a');
  return spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', log, log] });
}

async function check(title, run) {
  await run();
  console.log(`ok: ${title}`);
}

/** The example's two pods, as the API server has admitted them. */
let maintenance;
let pod;
/** The container of north's node, and the token of its page. */
let north;
let token;

const portOf = (name) => pod.spec.containers[0].ports.find((port) => port.name === name).containerPort;
const request = (host, path, options) => fetch(`http://${host}:${portOf('http')}${path}`, options);
const withToken = () => ({ headers: { authorization: `Bearer ${token}` } });

/** Returns the HTTP status of one of the pod's probes. */
async function probe(kind) {
  const { path, port } = pod.spec.containers[0][`${kind}Probe`].httpGet;
  return (await fetch(`http://${POD_IP}:${portOf(port)}${path}`)).status;
}

async function startNorth(command) {
  north = machine.start(pod, { command });
  await until(() => north.output.includes('"in service"') || north.process.exitCode !== null);
  assert.equal(north.process.exitCode, null, north.output);
  assert.equal(await probe('startup'), 200);
}

async function stopNorth(signal) {
  north.signal(signal);
  const code = await north.ended;
  if (signal === 'SIGTERM') assert.equal(code, 0, north.output);
}

/** Checks that a container ends with a failure and this message. */
async function expectRefusal(container, message) {
  await until(() => container.process.exitCode !== null || container.output.includes('"in service"'));
  assert.doesNotMatch(container.output, /"in service"/);
  assert.notEqual(await container.ended, 0);
  assert.match(container.output, message);
}

/** Pauses north, and checks that neither its own machine nor another starts a second copy. */
async function expectLockKept() {
  north.signal('SIGSTOP');
  for (const each of [machine, bootMachine()])
    await expectRefusal(each.start(pod, { hasOwnNetwork: true }), /LOG_LOCKED/);
  north.signal('SIGCONT');
}

/** Checks that the banks seal another epoch, and that north takes part in it. */
async function expectEpoch() {
  await until(async () => (await probe('readiness')) === 200);
  const { epoch } = await (await request('127.0.0.1', '/epochs', { ...withToken(), method: 'POST' })).json();
  const result = await until(() => JSON.parse(read(`bank/node/results/00000${epoch}/epoch.json`)));
  assert.deepEqual([result.state, result.notCompared], ['complete', []]);
}

await check('the API server admits the maintenance pod, and refuses one that is not restricted', async () => {
  fs.cpSync(join(ROOT, 'examples/kubernetes'), folder, { recursive: true });
  fs.writeFileSync(at('secret.yaml'), read('secret.yaml').replace('""', PASSWORD));
  kubectl(guideCommand('volume.yaml'));
  kubectl(guideCommand('secret.yaml'));
  await until(() => get('serviceaccount/default'));
  const violating = read('maintenance.yaml').replace('Escalation: false', 'Escalation: true');
  assert.throws(() => kubectl('apply -f -', violating), /forbidden: violates PodSecurity "restricted/);
  kubectl(guideCommand('maintenance.yaml'));
  maintenance = get('pod/maintenance');
  assert.deepEqual(get('pvc/bank').spec.accessModes, ['ReadWriteOncePod']);
});

await check('the maintenance pod sets up a new volume', async () => {
  fs.mkdirSync(at('bank'));
  fs.mkdirSync(at('bank/lost+found'), { mode: 0o700 });
  fs.mkdirSync(at('exports'));
  fs.writeFileSync(at('exports/accounts.csv'), 'id,amount\n1,5.00\n');
  fs.writeFileSync(at('password'), PASSWORD, { mode: 0o600 });
  const fields = { id: { type: 'integer' }, amount: { type: 'decimal', scale: 2 } };
  const banks = { north: `${POD_IP}:7400`, south: '127.0.0.1:7500' };
  const fingerprints = {
    north: /Fingerprint\s+(\w{64})/.exec(await guideExec(maintenance, 'node keygen'))[1],
    south: await createKeys({ bank: 'south', folder: at('south'), password: PASSWORD, kdfCost: 10 }),
  };
  const terms = {
    'schema.json': { name: 'accounts', version: 1, absence: 'vote', key: ['id'], fields },
    'consortium.json': { schema: 'schema.json', profile: 'shared', banks, fingerprints },
  };
  for (const [name, json] of Object.entries(terms)) {
    fs.writeFileSync(at(name), JSON.stringify(json));
    const target = guideCommand(`cp ${name}`).split(':').at(-1);
    const command = ['sh', '-c', `echo '${read(name)}' >${target}`];
    assert.equal(await machine.start(maintenance, { command }).ended, 0);
  }
  async function setUpSouth() {
    await until(() => fs.existsSync(at('bank/exchange')));
    const options = '--data exports/accounts.csv --password-file password --exchange bank/exchange';
    const [code] = await once(startSouth(`node init consortium.json --bank south ${options}`), 'exit');
    assert.equal(code, 0, read('south.log'));
  }
  await Promise.all([guideExec(maintenance, 'node init'), setUpSouth()]);
});

await check('the StatefulSet creates a pod, which its Services reach before it is ready', async () => {
  kubectl(guideCommand('delete pod'));
  kubectl(guideCommand('node.yaml'));
  pod = await until(() => get('pod/node-0'));
  for (const { spec } of get('services').items) {
    assert.equal(
      kubectl(`-n concordat get pods -o name -l ${Object.entries(spec.selector)[0].join('=')}`),
      'pod/node-0\n',
    );
    assert.equal(spec.publishNotReadyAddresses, true);
    for (const { port, targetPort } of spec.ports) assert.equal(portOf(targetPort), port);
  }
  assert.deepEqual(
    get('service/banks').spec.ports.map(({ name }) => name),
    ['banks'],
  );
  for (const member of ['securityContext', 'volumes'])
    assert.deepEqual(maintenance.spec[member], pod.spec[member]);
});

await check('the node is live at once, and ready when the other bank has connected', async () => {
  await startNorth();
  assert.deepEqual([await probe('liveness'), await probe('readiness')], [200, 503]);
  token = (await guideExec(pod, 'node/token')).trim();
  const config = JSON.parse(read('south/node.json'));
  fs.writeFileSync(at('south/node.json'), JSON.stringify({ ...config, epochs: { follow: ['north'] } }));
  startSouth('node --config south/node.json').unref();
  await expectEpoch();
});

await check('the network gets the metrics, but neither the page nor the API', async () => {
  assert.equal((await request(POD_IP, '/metrics')).status, 200);
  for (const path of ['/', '/view', '/ledger.csv']) {
    assert.equal((await request(POD_IP, path, withToken())).status, 403, path);
    assert.equal((await request('127.0.0.1', path, withToken())).status, 200, path);
  }
  assert.match(guideCommand('port-forward'), new RegExp(` ${pod.metadata.name} ${portOf('http')}$`));
});

await check('the node stops on SIGTERM, and starts again on the volume that has its fsGroup', async () => {
  await stopNorth('SIGTERM');
  await startNorth();
  await expectEpoch();
});

await check('a paused node keeps its lock', expectLockKept);

await check('the lock of a killed container is taken over', async () => {
  await stopNorth('SIGKILL');
  await startNorth();
});

await check('the lock of a failed machine is taken over only with CONCORDAT_EXCLUSIVE_VOLUME', async () => {
  await stopNorth('SIGKILL');
  machine = bootMachine();
  const undeclared = altered(pod, ({ containers: [container] }) => {
    container.env = container.env.filter(({ name }) => name !== 'CONCORDAT_EXCLUSIVE_VOLUME');
  });
  await expectRefusal(machine.start(undeclared), /LOG_LOCKED/);
  await startNorth();
  await expectEpoch();
  await stopNorth('SIGTERM');
});

await check('a paused node keeps its lock without the kernel’s lock too', async () => {
  const program = '/opt/concordat/node_modules/concordat/dist/cli/main.js';
  await startNorth(['node', program, ...pod.spec.containers[0].args]);
  await expectLockKept();
  await stopNorth('SIGTERM');
});

await check('the default mode of a Secret is refused, with the setting that passes', async () => {
  const open = altered(pod, ({ volumes }) => {
    volumes.find(({ secret }) => secret).secret.defaultMode = 0o644;
  });
  await expectRefusal(machine.start(open), /password: its mode is 644.*"defaultMode: 0440"/);
});

await check('a keystore that fsGroup has opened is refused, and the guide repairs it', async () => {
  const always = altered(pod, ({ securityContext }) => {
    securityContext.fsGroupChangePolicy = 'Always';
  });
  const refusal = /keystore.json: its mode is 660.*"fsGroupChangePolicy: OnRootMismatch"/;
  await expectRefusal(machine.start(always), refusal);
  await guideExec(maintenance, 'chmod');
  await startNorth();
  await expectEpoch();
  await stopNorth('SIGTERM');
});

// The kernel ends the remaining processes with this one, which is the first of its namespace.
fs.rmSync(folder, { recursive: true, maxRetries: 5 });
process.exit();
