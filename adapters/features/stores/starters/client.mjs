// One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error.
import { once } from 'node:events';
import net from 'node:net';
import readline from 'node:readline';

async function connect() {
  const server = net.connect({ host: process.argv[2], port: Number(process.argv[3]), timeout: 2000 });
  server.on('timeout', () => server.destroy(new Error('timeout')));
  await once(server, 'connect');
  return server;
}

async function perform({ f, key, value }) {
  // FILL IN: how your system is asked.
  const request = { read: `read ${key}`, write: `write ${key} ${value}`, cas: `cas ${key} ${value?.[0]} ${value?.[1]}` }[f];
  if (!request) return { type: 'fail', error: 'unsupported' };
  let server;
  try {
    server = await connect();
  } catch (error) {
    return { type: 'fail', error: error.message }; // fail: it certainly was not done, as nothing was sent
  }
  server.write(request + '\n');
  const reply = (await server.toArray().catch(() => [])).join('').trim();
  if (reply.startsWith('ok')) return { type: 'ok', value: JSON.parse(reply.slice(3) || 'null') }; // ok: done; a read has a number, or null
  if (reply.startsWith('no')) return { type: 'fail', error: reply.slice(3) }; // fail: the server says that it changed nothing
  return { type: 'info', error: 'no answer' }; // info: perhaps it was done, or will be
}

for await (const line of readline.createInterface({ input: process.stdin })) {
  const asked = JSON.parse(line);
  console.log(JSON.stringify({ id: asked.id, ...(await perform(asked)) }));
}
