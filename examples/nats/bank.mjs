// A bank that reaches the other banks through a NATS server, and listens on no port. The server cannot read or
// forge their messages. docs/guides/links.md explains the setup.
// Run it with: node bank.mjs north/node.json [server]
import { connect } from '@nats-io/transport-node';
import { openBank, secureTransport } from 'concordat/node';

const [config, servers = '127.0.0.1:4222'] = process.argv.slice(2);
// By default the client gives up after ten attempts to reconnect.
const nats = await connect({ servers, maxReconnectAttempts: -1 });

const transport = secureTransport({
  send: (to, bytes) => nats.publish(`concordat.${to}`, bytes),
  onMessage: (handler, bank) =>
    nats.subscribe(`concordat.${bank}`, {
      callback: (error, message) => (error ? console.error(error) : handler(message.data)),
    }),
});

const accounts = [
  { id: 1, balance: '12.50' },
  { id: 2, balance: '7.00' },
];

try {
  const bank = await openBank({ config, transport, records: () => accounts, onError: console.error });
  process.once('SIGINT', () => bank.close());
  for await (const { epoch, seal, rows: table } of bank.results()) {
    const rows = [];
    for await (const row of table ?? []) rows.push(row);
    rows.sort((a, b) => Number(a.id - b.id));
    console.log(JSON.stringify({ epoch, root: seal.resultRoot, rows }));
  }
} finally {
  await nats.close();
}
