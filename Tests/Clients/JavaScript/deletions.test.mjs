// A deletion is sent only if its ID and all its conditions have a value.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { SwarmOracle } from "../../../Sources/Clients/JavaScript/swarmoracle.js";

async function connect(t) {
  const requests = [];
  const server = http.createServer(async (request, response) => {
    requests.push([request.url, await text(request)]);
    response.end("{}");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { swarm: new SwarmOracle(`http://127.0.0.1:${server.address().port}`), requests };
}

test("a missing value is an error, at any depth", async (t) => {
  const { swarm, requests } = await connect(t);
  const calls = [
    (value) => swarm.memories.forgetWhere({ session: value, tags: ["chat"] }),
    (value) => swarm.memories.forgetWhere({ space: value, tags: ["chat"] }),
    (value) => swarm.memories.forgetWhere({ tags: ["chat", value] }),
    (value) => swarm.memories.forgetWhere({ metadata: { app: "shop", user: value } }),
    (value) => swarm.memories.forgetWhere({ metadata: { OR: [{ app: "shop", user: { $ne: value } }] } }),
    (value) => swarm.memories.unlink("a", "b", { relation: value }),
    (value) => swarm.keys.delete("k", { ifVersion: value }),
    (value) => swarm.keys.put("k", { value: "v", ifVersion: value }),
    (value) => swarm.locks.release("l", 1, { token: value }),
    (value) => swarm.records.delete("c", "k", { context: value }),
  ];
  for (const call of calls) {
    for (const value of [undefined, null, () => "ann"]) await assert.rejects(async () => await call(value), /is missing/);
  }
  for (const id of [undefined, null, "", { ifVersion: 3 }]) await assert.rejects(async () => await swarm.keys.delete(id), /an ID/);
  await assert.rejects(async () => await swarm.memories.forgetWhere({ sesion: "a", tags: ["chat"] }), /no option/);
  assert.deepEqual(requests, []);
});

test("an omitted condition is not sent, and a false one is", async (t) => {
  const { swarm, requests } = await connect(t);
  await swarm.memories.forgetWhere({ success: false, until: new Date(0), consistency: undefined });
  await swarm.keys.put("k", { value: "v", ifVersion: 0, lease: undefined });
  assert.deepEqual(requests, [
    ["/v1/memories/forget", '{"until":"1970-01-01T00:00:00.000Z","success":false}'],
    ["/v1/kv/k", '{"value":"v","ifVersion":0}'],
  ]);
});
