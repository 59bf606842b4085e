// Uses kv-redis through Debian's node-redis. The test deletes the keys of databases 0 and 1.
//
//     node client.cjs URL|SOCKET
'use strict';
const assert = require('assert/strict');
const { commandOptions, createClient, WatchError } = require('redis');

async function connect(options = {}) {
  const address = process.argv[2];
  const where = address.startsWith('/') ? { socket: { path: address } } : { url: address };
  const client = createClient({ ...where, ...options });
  await client.connect();
  return client;
}

const tests = {
  async 'conditional writes'(store) {
    assert.equal(await store.set('owner', 'ann', { XX: true }), null);
    assert.equal(await store.set('owner', 'ann', { NX: true }), 'OK');
    assert.equal(await store.setNX('owner', 'bob'), false);
    assert.equal(await store.set('owner', 'zoë', { GET: true }), 'ann');
    assert.deepEqual(await store.mGet(['owner', 'deputy']), ['zoë', null]);
  },

  async 'buffers as keys and values'(store) {
    const bytes = Buffer.from([...Array(256).keys()]);
    await store.set(bytes, bytes);
    assert.deepEqual(await store.get(commandOptions({ returnBuffers: true }), bytes), bytes);
  },

  async 'automatic pipelines keep their order'(store) {
    const numbers = Array.from({ length: 2000 }, (_, index) => index + 1);
    assert.deepEqual(await Promise.all(numbers.map(() => store.incr('ticket'))), numbers);
  },

  async 'an error rejects only its own command'(store) {
    const results = await Promise.allSettled([store.set('word', 'x'), store.incr('word'), store.strLen('word')]);
    assert.deepEqual(results.map(result => result.value), ['OK', undefined, 1]);
    assert.match(results[1].reason.message, /^ERR value is not an integer/);
  },

  async 'a transaction fails only if a watched key has changed'(store) {
    await store.watch('stock');
    assert.deepEqual(await store.multi().set('stock', '5').decr('stock').get('stock').exec(), ['OK', 4, '4']);
    await store.executeIsolated(async isolated => {
      await isolated.watch('stock');
      await store.decr('stock');
      await assert.rejects(isolated.multi().set('stock', '9').exec(), WatchError);
    });
    assert.equal(await store.get('stock'), '3');
  },

  async 'the scan iterator returns all matching keys'(store) {
    const pages = Array.from({ length: 40 }, (_, index) => `page:${index}`);
    await store.mSet([...pages, 'user:1'].map(key => [key, 'x']));
    const found = new Set();
    for await (const key of store.scanIterator({ MATCH: 'page:*', COUNT: 7 })) {
      found.add(key);
    }
    assert.deepEqual(found, new Set(pages));
  },

  async 'the handshake sets the database and the name'(store) {
    const cache = await connect({ database: 1, name: 'cache' });
    await store.set('key', 'data');
    await cache.set('key', 'copy');
    await cache.flushDb();
    assert.deepEqual([await store.get('key'), await cache.get('key')], ['data', null]);
    assert.equal(await cache.clientGetName(), 'cache');
    await cache.quit();
  },
};

// A failed assertion or an error of a connection makes node exit with status 1.
async function main() {
  const store = await connect();
  for (const [name, test] of Object.entries(tests)) {
    console.log(name);
    await store.flushDb();
    await test(store);
  }
  await store.quit();
}

main();
