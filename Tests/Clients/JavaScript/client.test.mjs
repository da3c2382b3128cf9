// What the client does by itself, beside nodes of the tests' own.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { SwarmOracle, SwarmOracleError, internals } from "../../../Sources/Clients/JavaScript/swarmoracle.js";

const { Tries, Frames, Following, joined } = internals;
const posted = { id: "q", replayed: false, position: "h5" };
const bytes = (text) => new TextEncoder().encode(text);

function problem(kind, status, headers = {}) {
  return { status, headers, document: { type: `/problems/${kind}`, title: kind, status, detail: "because" } };
}

/** A node that gives answers in turn, the last one again and again: a document, a list of pieces of a
 * stream, or nothing, after which the connection ends. */
async function fakeNode(t, ...answers) {
  const requests = [];
  const server = createServer(async (request, response) => {
    let body = "";
    for await (const part of request) body += part;
    const url = new URL(request.url, "http://node");
    requests.push({ url, headers: request.headers, body: body && JSON.parse(body) });
    const answer = answers.length > 1 ? answers.shift() : answers[0];
    if (answer === undefined) return request.socket.destroy();
    if (Array.isArray(answer)) {
      response.writeHead(200, { "Content-Type": "text/event-stream" });
      for (const piece of answer) await new Promise((resolve) => response.write(piece, resolve));
      if (answer.isQuiet) return undefined;
      return request.socket.destroy();
    }
    const { status = 200, headers = {}, document } = answer;
    response.writeHead(status, { "Content-Type": "application/json", ...headers });
    return response.end(JSON.stringify(document));
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const stop = () => {
    server.close();
    server.closeAllConnections();
  };
  t.after(stop);
  return { url: `http://127.0.0.1:${server.address().port}`, requests, stop };
}

function client(t, ...nodes) {
  const swarm = new SwarmOracle(nodes.map((node) => node.url), { token: "so_secret" });
  t.after(() => swarm.close());
  return swarm;
}

test("a dead node is passed over", async (t) => {
  const [dead, alive] = [await fakeNode(t, {}), await fakeNode(t, { status: 201, document: posted })];
  dead.stop();
  const swarm = client(t, dead, alive);
  assert.equal((await swarm.questions.ask("Why?")).id, "q");
  await swarm.questions.ask("How?");
  assert.deepEqual(alive.requests.map((request) => request.headers["x-position"]), [undefined, "h5"]);
});

test("a write is repeated elsewhere under its name", async (t) => {
  const unknown = problem("outcome-unknown", 504);
  const busy = problem("overloaded", 503, { "Retry-After": "3600" });
  const nodes = [await fakeNode(t, undefined), await fakeNode(t, unknown), await fakeNode(t, busy)];
  nodes.push(await fakeNode(t, { status: 201, document: posted }));
  await client(t, ...nodes).questions.ask("Why?", { choices: ["a", "b"] });
  const requests = nodes.flatMap((node) => node.requests);
  assert.equal(requests.length, 4);
  assert.equal(new Set(requests.map((request) => request.headers["idempotency-key"])).size, 1);
  assert.deepEqual(requests[3].body, { text: "Why?", choices: ["a", "b"] });
});

test("when time is up the error names the write", async (t) => {
  const node = await fakeNode(t, problem("outcome-unknown", 504));
  await assert.rejects(client(t, node).questions.ask("Why?", { timeout: 1_010 }), (error) => {
    assert.equal(error.idempotencyKey, node.requests[0].headers["idempotency-key"]);
    return error.kind === "outcome-unknown" && error.message.includes(error.idempotencyKey);
  });
});

test("other refusals are errors by their type", async (t) => {
  for (const [kind, status] of [["already-answered", 409], ["invalid", 422], ["no-finality", 503]]) {
    const node = await fakeNode(t, problem(kind, status, { "Retry-After": "9" }));
    await assert.rejects(client(t, node).answers.submit("q", { value: "a" }), (error) => {
      assert.ok(error instanceof SwarmOracleError);
      return error.kind === kind && error.problem.detail === "because" && error.retryAfter === 9_000;
    });
    assert.equal(node.requests.length, 1);
  }
});

test("Retry-After of zero backs off, and a date is honoured", async (t) => {
  for (const [field, most] of [["0", 10], ["Fri, 01 Jan 2100 00:00:00 GMT", 1]]) {
    const node = await fakeNode(t, problem("overloaded", 503, { "Retry-After": field }));
    await assert.rejects(client(t, node).questions.ask("Why?", { timeout: 1_500 }), { kind: "overloaded" });
    assert.ok(node.requests.length <= most, `${node.requests.length} requests`);
  }
});

test("a read-only node is left, and not asked again", async (t) => {
  const readOnly = () => fakeNode(t, problem("read-only", 421));
  const [one, other] = [await readOnly(), await fakeNode(t, { document: {} })];
  await client(t, one, other).answers.submit("q", { value: "a" });
  // The Fetch standard itself repeats a request once after 421, on a new connection.
  const wasAskedOnce = (node) => [1, 2].includes(node.requests.length);
  assert.ok(wasAskedOnce(one));
  assert.equal(other.requests.length, 1);
  const all = [await readOnly(), await readOnly()];
  await assert.rejects(client(t, ...all).answers.submit("q", { value: "a" }), { kind: "read-only" });
  assert.ok(all.every(wasAskedOnce));
});

test("what has no name is not repeated once it was sent", async (t) => {
  const [one, other] = [await fakeNode(t, undefined), await fakeNode(t, { document: {} })];
  await assert.rejects(client(t, one, other).members.invite(), { kind: "outcome-unknown" });
  assert.equal(other.requests.length, 0);
});

test("a write that only a dead node has keeps nobody waiting", async (t) => {
  const dead = await fakeNode(t, { status: 201, document: posted });
  const behind = () => fakeNode(t, problem("not-ready", 503), { document: { id: "q" } });
  const [one, other] = [await behind(), await behind()];
  const swarm = client(t, dead, one, other);
  await swarm.questions.ask("Why?");
  dead.stop();
  assert.equal((await swarm.questions.get("q")).id, "q");
  assert.equal(swarm.position, undefined);
  const positions = [one, other].map((node) => node.requests[0].headers["x-position"]);
  assert.deepEqual(positions, ["h5", "h5"]);
  const last = [one, other].flatMap((node) => node.requests.slice(1));
  assert.deepEqual(last.map((request) => request.headers["x-position"]), [undefined]);
});

test("a registration brings its own secret and tells it", async (t) => {
  const node = await fakeNode(t, { document: { id: "a" } });
  const agent = await client(t, node).agents.register("Ada", "Counts.", "custom");
  assert.match(agent.apiKey, /^so_[0-9a-f]{64}$/);
  assert.equal(node.requests[0].body.apiKey, agent.apiKey);
});

test("lists go on by themselves", async (t) => {
  const node = await fakeNode(
    t,
    { document: { entries: [{ key: "a" }, { key: "b/c" }], more: true } },
    { document: { entries: [{ key: "d" }], more: false } },
  );
  const keys = [];
  for await (const entry of client(t, node).keys.list({ prefix: "" })) keys.push(entry.key);
  assert.deepEqual(keys, ["a", "b/c", "d"]);
  assert.equal(node.requests[1].url.searchParams.get("after"), "b/c");
});

test("misspelt options and missing names are refused here", async (t) => {
  const swarm = client(t, { url: "127.0.0.1:1" });
  assert.throws(() => swarm.questions.ask("Why?", { choises: [] }), /has no option "choises"/);
  assert.throws(() => swarm.questions.ask(), /questions.ask expects \(text, options\)/);
  assert.throws(() => swarm.questions.get(""), /must not be empty/);
  assert.throws(() => new SwarmOracle("ftp://host"), /such as http/);
});

test("an address without a scheme gets plain HTTP only on loopback", async (t) => {
  const requested = [];
  t.mock.method(globalThis, "fetch", (url) => {
    requested.push(String(url));
    return Promise.resolve(Response.json({ status: "alive" }));
  });
  const plain = ["127.0.0.1:1", "localhost:1", "[::1]:1"];
  const secure = ["192.0.2.1:1", "127.example", "localhost.example"];
  for (const name of [...plain, ...secure]) await client(t, { url: name }).node.health();
  const expected = [...plain.map((name) => `http://${name}`), ...secure.map((name) => `https://${name}`)];
  assert.deepEqual(requested, expected.map((url) => `${url}/health`));
});

test("closing and signals end calls", async (t) => {
  const busy = problem("overloaded", 503, { "Retry-After": "20" });
  const node = await fakeNode(t, busy);
  const [swarm, stop] = [client(t, node), new AbortController()];
  const calls = [swarm.node.status({ signal: stop.signal }), swarm.node.status()];
  stop.abort(new Error("enough"));
  await assert.rejects(calls[0], /enough/);
  swarm.close();
  await assert.rejects(calls[1], { kind: "closed" });
});

const frame = (id, cursor) =>
  `event: answer:submitted\ndata: ${JSON.stringify({ id })}\n${cursor ? `id: ${cursor}\n` : ""}\n`;

test("a stream that is cut within a batch goes on at another node", async (t) => {
  const one = await fakeNode(t, [frame("a", "c1"), frame("b"), frame("c")], problem("not-ready", 503));
  const rest = [frame("c"), frame("d", "c2") + frame("b").slice(0, 9), frame("b").slice(9)];
  const other = await fakeNode(t, problem("overloaded", 503), [...rest, frame("e", "c3"), frame("f", "c4")]);
  const stream = client(t, one, other).events("question:q", { after: "c0" });
  const given = [];
  for await (const event of stream) {
    given.push(event.id);
    if (event.id === "f") break;
  }
  assert.deepEqual([given.join(""), stream.cursor], ["abcdef", "c4"]);
  const cursors = [...one.requests, ...other.requests].map(({ url }) => url.searchParams.get("after"));
  assert.deepEqual(new Set(cursors), new Set(["c0", "c1"]));
});

test("a wait for the next event can be ended", async (t) => {
  const quiet = Object.assign([frame("a", "c1")], { isQuiet: true });
  const stop = new AbortController();
  const swarm = client(t, await fakeNode(t, quiet));
  for (const end of [(stream) => stream.return(), () => stop.abort(), () => swarm.close()]) {
    const stream = swarm.events("questions", { signal: stop.signal });
    if (!stop.signal.aborted) assert.equal((await stream.next()).value.id, "a");
    const next = stream.next();
    end(stream);
    assert.equal((await next).done, true);
  }
});

test("a stream that is refused is an error", async (t) => {
  const node = await fakeNode(t, problem("invalid", 422));
  await assert.rejects(client(t, node).events("question:q", { after: "?" }).next(), { kind: "invalid" });
});

test("what is no stream is an error", async (t) => {
  const node = await fakeNode(t, { document: "hello" });
  await assert.rejects(client(t, node).events("questions").next(), /is it a node/);
});

test("each event is given once, whatever breaks where", () => {
  for (let seed = 1; seed <= 100; seed++) {
    let state = seed;
    const dice = (count) => (state = (state * 48_271) % 2_147_483_647) % count;
    const orders = [0, 1, 2].map(() => {
      const left = { a: 0, b: 0, c: 0 };
      return Array.from({ length: 30 }, () => {
        const lanes = Object.keys(left).filter((lane) => left[lane] < 10);
        const lane = lanes[dice(lanes.length)];
        return [lane, (left[lane] += 1)];
      });
    });
    const [following, given, held] = [new Following(["questions"], "{}"), [], [0, 0, 0]];
    for (let connection = 0; connection < 300; connection++) {
      const node = dice(3);
      held[node] = Math.min(held[node] + dice(7), 30);
      const seen = JSON.parse(following.cursor);
      const lacking = orders[node].slice(0, held[node]).filter(([lane, n]) => n > (seen[lane] ?? 0));
      let text = "";
      lacking.forEach(([lane, number], place) => {
        seen[lane] = number;
        const isLast = place === lacking.length - 1 || dice(4) === 0;
        text += frame(`${lane}${number}`, isLast ? JSON.stringify(seen) : undefined);
      });
      const whole = bytes(`${text}: still here\n\n`);
      const data = whole.slice(0, dice(whole.length + 1));
      const cut = dice(data.length + 1);
      for (const part of [data.slice(0, cut), data.slice(cut)]) {
        for (const event of following.take(part)) given.push(event.id);
      }
      following.broke();
    }
    for (const lane of "abc") {
      const expected = Array.from({ length: 10 }, (_, place) => `${lane}${place + 1}`);
      assert.deepEqual(given.filter((id) => id.startsWith(lane)), expected, `seed ${seed}`);
    }
  }
});

test("frames are read however they are cut", () => {
  const data = bytes(': hello\n\nevent: a\ndata: "ü\u2028"\r\nid: 1\r\n\r\ndata:x\ndata: y\n\n');
  for (let cut = 0; cut < data.length; cut++) {
    const frames = new Frames();
    const given = [...frames.feed(data.slice(0, cut)), ...frames.feed(data.slice(cut))];
    assert.deepEqual(given.slice(1), [
      { type: "a", data: '"ü\u2028"', id: "1" },
      { type: "message", data: "x\ny", id: undefined },
    ]);
  }
});

test("pauses double after each round, and leave time for a last try", () => {
  const [tries, pauses] = [new Tries(2, 0, 0, 60_000, () => 0), []];
  for (let now = 0; pauses.length < 12; now += pauses.at(-1)) pauses.push(tries.failed(now, {}));
  assert.deepEqual(pauses, [0, 500, 0, 1_000, 0, 2_000, 0, 4_000, 0, 8_000, 0, 8_000]);
  const [single, times] = [new Tries(1, 0, 0, 10_000, () => 0), [0]];
  for (let pause; (pause = single.failed(times.at(-1), {})) !== null; ) times.push(times.at(-1) + pause);
  assert.deepEqual(times, [0, 500, 1_500, 3_500, 7_500, 9_000]);
});

test("writes at the same time are both remembered", () => {
  const one = "lD9kjyl5yATEjfNt5rvCiBJLN9XjEcKwC.h81234.r567";
  assert.equal(joined("lD9kjyl5yAQ", "lks31eMRwrAI"), "lD9kjyl5yAZLN9XjEcKwC");
  assert.equal(joined(one, "lMSN823muBQ.h9.r568"), `${one.slice(0, -1)}8`);
  assert.deepEqual([joined(undefined, "h3"), joined("h3", "z9.h1")], ["h3", "z9.h1"]);
});

test("two copies of the module recognize each other's errors", async () => {
  const copy = await import("../../../Sources/Clients/JavaScript/swarmoracle.js?copy");
  class Special extends SwarmOracleError {}
  const [theirs, special] = [new copy.SwarmOracleError("closed", ""), new Special("closed", "")];
  special.name = "Special";
  assert.ok(theirs instanceof SwarmOracleError && special instanceof copy.SwarmOracleError);
  assert.ok(special instanceof Special && !(theirs instanceof Special));
  for (const other of [null, undefined, "closed", new Error(), { ...theirs }]) {
    assert.ok(!(other instanceof SwarmOracleError));
  }
});
