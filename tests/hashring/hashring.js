// Keys, an empty line, a fleet a line: who owns each key by npm's hashring.
// With the argument `memcached`, by a default client of npm's memcached, which never connects.
'use strict';
const Client = require(process.argv[2] || 'hashring');
const lines = require('fs').readFileSync(0, 'utf8').trimEnd().split('\n');
const keys = lines.splice(0, lines.indexOf(''));
for (const fleet of lines.slice(1)) {
  const servers = {};
  for (const server of fleet.split(' ')) {
    const at = server.lastIndexOf('=');
    servers[server.slice(0, at)] = +server.slice(at + 1);
  }
  const client = new Client(servers);
  const ring = client.HashRing || client;
  process.stdout.write(keys.map((key) => ring.get(key) + '\n').join(''));
}
