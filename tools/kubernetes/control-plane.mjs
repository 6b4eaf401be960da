// Runs a real control plane of Kubernetes without any kubelet: etcd, the API server and the controllers.
import { execFileSync, spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const PATIENCE_MS = 180_000;

/** Repeats a check until it neither throws nor returns a falsy value, and returns that value. */
export async function until(check) {
  const deadline = Date.now() + PATIENCE_MS;
  for (let cause; ; await delay(250)) {
    try {
      const value = await check();
      if (value) return value;
    } catch (error) {
      cause = error;
    }
    if (Date.now() > deadline) throw new Error(`this never became true: ${check}`, { cause });
  }
}

/**
 * Starts the control plane on its usual ports, with its files and logs in `folder`.
 * @returns a function that runs `kubectl` in that folder and returns its output. A warning counts as a failure.
 */
export async function startControlPlane(folder) {
  const write = (name, text) => writeFileSync(join(folder, name), text);
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  write('accounts.key', privateKey.export({ type: 'pkcs1', format: 'pem' }));
  write('tokens.csv', `${token},admin,admin,system:masters\n`);
  const cluster = { server: 'https://127.0.0.1:6443', 'insecure-skip-tls-verify': true };
  const kubeconfig = {
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'admin', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    'current-context': 'test',
  };
  write('kubeconfig', JSON.stringify(kubeconfig));

  function start(program, ...args) {
    const log = openSync(join(folder, `${program}.log`), 'w');
    spawn(program, args, { cwd: folder, stdio: ['ignore', log, log] }).unref();
  }
  function kubectl(line, input) {
    const args = ['--kubeconfig=kubeconfig', '--cache-dir=cache', '--warnings-as-errors', ...line.split(' ')];
    return execFileSync('kubectl', args, { cwd: folder, input, encoding: 'utf8', stdio: 'pipe' });
  }

  start('etcd');
  start(
    'kube-apiserver',
    '--etcd-servers=http://127.0.0.1:2379',
    '--cert-dir=certificates',
    '--advertise-address=192.0.2.1',
    '--service-cluster-ip-range=10.96.0.0/16',
    '--token-auth-file=tokens.csv',
    '--service-account-issuer=https://kubernetes.default.svc',
    '--service-account-key-file=accounts.key',
    '--service-account-signing-key-file=accounts.key',
  );
  await until(() => kubectl('get --raw /readyz'));
  start(
    'kube-controller-manager',
    '--kubeconfig=kubeconfig',
    '--controllers=statefulset,serviceaccount',
    '--leader-elect=false',
    '--secure-port=0',
  );
  return kubectl;
}
