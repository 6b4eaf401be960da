#!/usr/bin/env bash
# Bun before 1.4.4 generates and loads Ed25519 keys, but its node:tls cannot complete a handshake with an Ed25519 certificate,
# although TLS 1.3 provides for them and Node.js accepts them. The same program works with a P-256 certificate.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cd "$folder"
openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout ed25519.key -out ed25519.crt 2>/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout p256.key -out p256.crt 2>/dev/null
cat > greet.mjs <<'JS'
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer } from 'node:tls';

const [key, cert] = ['key', 'crt'].map((ending) => readFileSync(`${process.argv[2]}.${ending}`));
const server = createServer({ key, cert, minVersion: 'TLSv1.3' }, (socket) => socket.end('greeted'));
await once(server.listen(0, '127.0.0.1'), 'listening');
const client = connect({ host: '127.0.0.1', port: server.address().port, servername: 'localhost', ca: cert });
console.log(await once(client, 'data').then(String, () => 'failed'));
process.exit();
JS

# expect VERSION CERTIFICATE RESULT
expect() {
  if [ ! -d "$1" ]; then
    mkdir "$1"
    echo '{ "allowScripts": { "bun": true } }' >"$1/package.json"
    (cd "$1" && npm install --no-audit --no-fund --silent "bun@$1")
  fi
  result="$("$1/node_modules/.bin/bun" greet.mjs "$2")"
  echo "Bun $1 with $2: $result"
  [ "$result" = "$3" ] || { echo 'this has changed' >&2; exit 1; }
}
expect 1.4.3 p256 greeted
expect 1.4.3 ed25519 failed
expect 1.4.4 ed25519 greeted
