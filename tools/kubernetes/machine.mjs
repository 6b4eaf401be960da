// Stands in for the kubelet and the container runtime: runs the container of a pod, as the API server stores it, with
// `unshare`. The image is this machine's /usr with the layout of the Containerfile. There is no seccomp profile and
// no cgroup, and the pod has the test's network.
import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../..');

const containerfile = fs.readFileSync(join(ROOT, 'examples/node/Containerfile'), 'utf8');
const lastInstruction = (name) => [...containerfile.matchAll(new RegExp(`^${name} (.*)`, 'gm'))].at(-1)[1];
const quote = (word) => `'${String(word).replaceAll("'", "'\\''")}'`;
const shellLine = (...words) => words.map(quote).join(' ');

/** Gives a volume to a pod's `fsGroup`, by the rules of the kubelet's `pkg/volume/volume_linux.go`. */
function applyFsGroup(volume, { fsGroup, fsGroupChangePolicy }) {
  if (fsGroup === undefined) return;
  const { gid, mode } = fs.statSync(volume);
  if (fsGroupChangePolicy === 'OnRootMismatch' && gid === fsGroup && (mode & 0o2770) === 0o2770) return;
  execFileSync('chgrp', ['-R', String(fsGroup), volume]);
  execFileSync('chmod', ['-R', 'ug+rw', volume]);
  execFileSync('find', [volume, '-type', 'd', '-exec', 'chmod', 'ug+x,g+s', '{}', '+']);
}

/** Writes a Secret as the kubelet does: as root's files, behind symbolic links. */
function writeSecret(volume, { data }, defaultMode, fsGroup) {
  fs.mkdirSync(join(volume, '..data'));
  for (const [key, value] of Object.entries(data)) {
    const file = join(volume, '..data', key);
    fs.writeFileSync(file, Buffer.from(value, 'base64'));
    fs.chownSync(file, 0, fsGroup ?? 0);
    fs.chmodSync(file, fsGroup === undefined ? defaultMode : defaultMode | 0o440);
    fs.symlinkSync(join('..data', key), join(volume, key));
  }
}

/** A running container. `unshare` is its process outside, and the parent of its first process. */
class Container {
  output = '';

  constructor(script, hasOwnNetwork) {
    const namespaces = [
      '--mount',
      '--pid',
      '--uts',
      '--ipc',
      '--kill-child',
      ...(hasOwnNetwork ? ['--net'] : []),
    ];
    this.process = spawn('unshare', [...namespaces, 'sh', '-ec', script], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.process.stdout, this.process.stderr])
      stream.on('data', (chunk) => {
        this.output += chunk;
      });
    /** Resolves to the exit code. */
    this.ended = once(this.process, 'close').then(([code]) => code);
  }

  /** Sends a signal to the container's first process. */
  signal(name) {
    const { pid } = this.process;
    process.kill(Number(execFileSync('pgrep', ['-P', String(pid)])), name);
  }
}

/** One boot of a machine of the cluster. Machines differ in their boot ids, and share the real kernel. */
export class Machine {
  #bootId = randomUUID();

  /**
   * @param folder has a folder for each volume claim, under its name
   * @param readSecret returns a Secret by its name
   */
  constructor(folder, readSecret) {
    this.folder = folder;
    this.readSecret = readSecret;
  }

  /**
   * Starts a pod's container, or another command in its place. With `hasOwnNetwork` it is unreachable, but its ports
   * do not collide with those of a running pod.
   */
  start({ metadata, spec }, { command, hasOwnNetwork } = {}) {
    const [container] = spec.containers;
    const { runAsUser, runAsGroup, fsGroup } = spec.securityContext;
    const root = fs.mkdtempSync(join(this.folder, 'root-'));
    fs.chmodSync(root, 0o755);
    const bind = (source, target, isReadOnly) => {
      fs.mkdirSync(join(root, target), { recursive: true });
      return shellLine('mount', '--bind', '-o', isReadOnly ? 'ro' : 'rw', source, join(root, target));
    };
    const system = ['/usr', '/bin', '/sbin', '/lib', '/lib64', '/etc', '/dev'].filter(fs.existsSync);
    fs.mkdirSync(join(root, 'proc'));
    fs.writeFileSync(join(root, 'boot-id'), `${this.#bootId}\n`);
    const [, launcher, program] = /^install -m 755 node_modules\/concordat\/(\S+) (\S+)$/.exec(
      lastInstruction('RUN'),
    );
    const environment = [
      'PATH=/usr/local/bin:/usr/bin:/bin',
      'KUBERNETES_SERVICE_HOST=10.96.0.1',
      ...container.env.map(({ name, value }) => `${name}=${value}`),
    ];
    const words = command ?? [
      ...(container.command ?? JSON.parse(lastInstruction('ENTRYPOINT'))),
      ...(container.args ?? []),
    ];
    const user = [`--reuid=${runAsUser}`, `--regid=${runAsGroup}`, `--groups=${fsGroup ?? runAsGroup}`];
    const script = [
      shellLine('hostname', metadata.name),
      bind(root, '/', container.securityContext.readOnlyRootFilesystem),
      ...system.map((path) => bind(path, path, true)),
      bind(ROOT, '/opt/concordat/node_modules/concordat', true),
      shellLine('mount', '-t', 'tmpfs', '-o', 'mode=755', 'programs', join(root, 'usr/local/bin')),
      shellLine('touch', join(root, 'usr/local/bin/node')),
      shellLine('mount', '--bind', '-o', 'ro', process.execPath, join(root, 'usr/local/bin/node')),
      shellLine('install', '-m', '755', join(ROOT, launcher), join(root, program)),
      shellLine('mount', '-t', 'proc', 'proc', join(root, 'proc')),
      shellLine('mount', '--bind', join(root, 'boot-id'), join(root, 'proc/sys/kernel/random/boot_id')),
      ...container.volumeMounts.map(({ name, mountPath, readOnly }) =>
        bind(this.#prepareVolume(spec, name), mountPath, readOnly),
      ),
      shellLine(
        ...['exec', 'chroot', root, 'setpriv', ...user, '--no-new-privs', '--bounding-set=-all'],
        ...[
          'env',
          '-i',
          `--chdir=${container.workingDir ?? lastInstruction('WORKDIR')}`,
          ...environment,
          ...words,
        ],
      ),
    ];
    return new Container(script.join('\n'), hasOwnNetwork);
  }

  /** Returns the folder of a pod's volume, with the owners and modes that it has when the pod starts. */
  #prepareVolume({ volumes, securityContext }, name) {
    const { persistentVolumeClaim: claim, secret } = volumes.find((volume) => volume.name === name);
    if (claim) {
      const volume = join(this.folder, claim.claimName);
      if (!claim.readOnly) applyFsGroup(volume, securityContext);
      return volume;
    }
    const volume = fs.mkdtempSync(join(this.folder, `${name}-`));
    fs.chmodSync(volume, 0o777);
    if (secret)
      writeSecret(volume, this.readSecret(secret.secretName), secret.defaultMode, securityContext.fsGroup);
    return volume;
  }
}
