// Module loading, failover, timeouts, arguments, the environment, watches and locks.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import http from "node:http";
import https from "node:https";
import { tmpdir } from "node:os";
import process from "node:process";
import { test } from "node:test";
import { promisify } from "node:util";
import { SwarmOracle } from "../../../Sources/Clients/JavaScript/swarmoracle.js";

const run = promisify(execFile);
const held = [200, { lease: 7, token: 9 }];
const problem = (kind, status) => [status, { type: `/problems/${kind}`, detail: "because" }];
const frame = (type, cursor, data) => `${cursor ? `id: ${cursor}\n` : ""}event: ${type}\ndata: ${JSON.stringify(data)}\n\n`;

/** `answer` returns a status, a document and headers, the text of a stream, or nothing to drop the connection. */
async function fakeNode(t, answer, tls) {
  const requests = [];
  const server = (tls ? https : http).createServer(tls ?? {}, async (request, response) => {
    let body = "";
    for await (const part of request) body += part;
    requests.push({ method: request.method, url: request.url, body: body && JSON.parse(body) });
    const reply = await answer(requests.at(-1), request.headers);
    if (reply === undefined) request.socket.destroy();
    else if (typeof reply === "string") response.writeHead(200, { "Content-Type": "text/event-stream" }).end(reply);
    else response.writeHead(reply[0], reply[2]).end(JSON.stringify(reply[1]));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { url: `${tls ? "https" : "http"}://127.0.0.1:${server.address().port}`, requests };
}

function setEnvironment(t, name, value) {
  const former = process.env[name];
  process.env[name] = value;
  t.after(() => (former === undefined ? delete process.env[name] : (process.env[name] = former)));
}

test("the package can be required", { skip: !process.features.require_module }, async () => {
  const cwd = new URL("../../../Sources/Clients/JavaScript", import.meta.url);
  const script = 'typeof require("swarmoracle").SwarmOracle';
  const { stdout } = await run(process.execPath, ["--input-type=commonjs", "-p", script], { cwd });
  assert.equal(stdout.trim(), "function");
});

test("the modules import each other without a cycle", async () => {
  const reached = new Set();
  async function visit(module, importers) {
    assert.ok(!importers.includes(module), [...importers, module].join(" imports "));
    reached.add(module);
    const source = await readFile(new URL(module), "utf8");
    for (const [, path] of source.matchAll(/(?:from |await import\()"(\.[^"]+)"/g)) {
      await visit(new URL(path, module).href, [...importers, module]);
    }
  }
  await visit(new URL("../../../Sources/Clients/JavaScript/swarmoracle.js", import.meta.url).href, []);
  for (const name of ["signing/key.js", "worker/retry.js"]) assert.ok([...reached].some((url) => url.endsWith(name)));
});

test("writes work without a global crypto, as on Node 18", async (t) => {
  const node = await fakeNode(t, () => held);
  const module = new URL("../../../Sources/Clients/JavaScript/swarmoracle.js", import.meta.url);
  const script = `delete globalThis.crypto; const { SwarmOracle } = await import("${module}");
    await new SwarmOracle("${node.url}").agents.register("Ada", "", "custom");`;
  await run(process.execPath, ["--input-type=module", "-e", `{ ${script} }`]);
  assert.match(node.requests[0].body.apiKey, /^so_[0-9a-f]{64}$/);
});

test("a recall fails over, and its failure is not an unknown outcome", async (t) => {
  const [bad, good] = [await fakeNode(t, () => {}), await fakeNode(t, () => [200, { memories: [] }])];
  assert.deepEqual(await new SwarmOracle([bad.url, good.url]).memories.recall("tea"), { memories: [] });
  await assert.rejects(new SwarmOracle(bad.url).memories.recall("tea", { timeout: 500 }), { kind: "unreachable" });
});

test("a call that gives up reports a node's error rather than another's referral", async (t) => {
  const broken = await fakeNode(t, () => problem("storage-failed", 500));
  const cutOff = await fakeNode(t, ({ url }) => {
    // The call's time runs out during the survey that the referral starts.
    if (url === "/ready") t.mock.method(performance, "now", () => 1e12);
    return [...problem("not-ready", 503), { "X-Serves": "cluster=ab, local" }];
  });
  await assert.rejects(new SwarmOracle([broken.url, cutOff.url]).keys.get("k"), { kind: "storage-failed" });
});

test("an attempt lasts as long as the request needs", async (t) => {
  const swarm = new SwarmOracle((await fakeNode(t, () => held)).url);
  const timers = t.mock.method(globalThis, "setTimeout");
  const firstTimer = async (call) => {
    timers.mock.resetCalls();
    await call();
    return Math.round(timers.mock.calls[0].arguments[1] / 1_000);
  };
  assert.equal(await firstTimer(() => swarm.locks.acquire("job", 7)), 8);
  assert.equal(await firstTimer(() => swarm.locks.acquire("job", 7, { waitMilliseconds: 60_000 })), 68);
  assert.equal(await firstTimer(() => swarm.locks.acquire("job", 7, { waitMilliseconds: 60_000, timeout: 5_000 })), 5);
  assert.equal(await firstTimer(() => swarm.call("GET", "/v1/kv", { query: { timeout: 20_000 } })), 23);
  assert.equal(await firstTimer(() => swarm.call("POST", "/v1/unrepeatable")), 30);
});

test("a lost response to a key replacement does not lock the agent out", async (t) => {
  const replace = ({ url }) =>
    new SwarmOracle(url, { token: "so_old" }).call("POST", "/v1/agents/me/key", { body: {}, key: "k", secret: "apiKey" });
  const refused = problem("unauthenticated", 401);
  const node = await fakeNode(t, ({ body }, { authorization }) => {
    if (node.requests.length > 1) return authorization === `Bearer ${body.apiKey}` ? [200, {}] : refused;
  });
  assert.equal((await replace(node)).apiKey, node.requests[0].body.apiKey);
  const refusing = await fakeNode(t, () => (refusing.requests.length > 1 ? refused : undefined));
  await assert.rejects(replace(refusing), (error) => error.apiKey === refusing.requests[0].body.apiKey);
});

test("text and dates are ordinary arguments", async (t) => {
  const node = await fakeNode(t, () => [200, { questions: [] }]);
  const swarm = new SwarmOracle(node.url);
  const [date, text] = [new Date(0), "1970-01-01T00:00:00.000Z"];
  await swarm.memories.remember("x");
  await swarm.memories.remember("x", { at: date });
  await swarm.memories.remember({ text: "x" });
  await swarm.questions.list({ since: date }).next();
  const bodies = node.requests.slice(0, 3).map(({ body }) => body);
  assert.deepEqual(bodies, [{ text: "x" }, { text: "x", at: text }, { text: "x" }]);
  assert.equal(new URL(node.requests[3].url, node.url).searchParams.get("since"), text);
  await assert.rejects(swarm.questions.ask("Why?", { deadline: new Date("never") }), RangeError);
});

test("the token comes from the environment unless one is given", (t) => {
  setEnvironment(t, "SWARMORACLE_TOKEN", " so_x\n");
  const tokens = [undefined, "so_y", ""].map((token) => new SwarmOracle("a:1", { token }).token);
  assert.deepEqual(tokens, ["so_x", "so_y", ""]);
});

test("a private authority comes from the environment", async (t) => {
  const cwd = await mkdtemp(`${tmpdir()}/tls`);
  t.after(() => rm(cwd, { recursive: true }));
  const command = "req -x509 -newkey ed25519 -nodes -keyout key -out cert -subj /CN=node";
  await run("openssl", [...command.split(" "), "-addext", "subjectAltName=IP:127.0.0.1"], { cwd });
  const tls = { key: await readFile(`${cwd}/key`), cert: await readFile(`${cwd}/cert`) };
  const node = await fakeNode(t, ({ url }) => (url === "/v1/watch" ? frame("put", 1, { key: "a" }) : held), tls);
  const swarm = new SwarmOracle(node.url);
  await assert.rejects(swarm.keys.get("k", { timeout: 500 }), { kind: "unreachable" });
  setEnvironment(t, "SSL_CERT_FILE", `${cwd}/cert`);
  assert.equal((await swarm.leases.grant(1_000)).lease, 7);
  assert.deepEqual(node.requests.map(({ body }) => body), [{ ttlMilliseconds: 1_000 }]);
  for await (const change of swarm.keys.watch()) return assert.equal(change.key, "a");
});

test("a watch resumes without repeating a revision that was cut", async (t) => {
  const cut = frame("delete", undefined, { key: "b" });
  const first = await fakeNode(t, () => frame("bookmark", 4, {}) + frame("put", 5, { key: "a" }) + cut);
  const rest = frame("delete", 6, { key: "c" }) + frame("compacted", undefined, { oldest: 9 });
  const second = await fakeNode(t, () => cut + rest);
  const watch = new SwarmOracle([first.url, second.url]).keys.watch("jobs/");
  const keys = [];
  await assert.rejects(async () => {
    for await (const { key } of watch) keys.push(key);
  }, { kind: "compacted" });
  assert.deepEqual([keys, watch.cursor], [["a", "b", "c"], "6"]);
  assert.equal(second.requests[0].url, "/v1/watch?prefix=jobs%2F&after=5");
});

test("the lease of a held lock is renewed, then revoked", async (t) => {
  let onRenewal;
  const renewed = new Promise((resolve) => (onRenewal = resolve));
  const node = await fakeNode(t, ({ url }) => {
    if (url.endsWith("/keepalive")) onRenewal();
    return held;
  });
  const body = (lock) => renewed.then(() => lock.token);
  assert.equal(await new SwarmOracle(node.url).locks.hold("job", body, { ttlMilliseconds: 1_500 }), 9);
  assert.deepEqual(node.requests.at(-1), { method: "DELETE", url: "/v1/leases/7", body: "" });
});

test("a lease that ends or cannot be renewed loses the lock", async (t) => {
  for (const failure of [problem("not-found", 404), undefined]) {
    const node = await fakeNode(t, ({ url }) => (url.endsWith("/keepalive") ? failure : held));
    const body = ({ signal }) => once(signal, "abort");
    await assert.rejects(new SwarmOracle(node.url).locks.hold("job", body, { ttlMilliseconds: 900 }), {
      kind: "lock-lost",
    });
  }
});

test("a long wait takes several requests, and a refusal revokes the lease", async (t) => {
  const node = await fakeNode(t, ({ url }) => (url === "/v1/locks/job" ? problem("lock-taken", 409) : held));
  const holding = new SwarmOracle(node.url).locks.hold("job", assert.fail, { waitMilliseconds: 70_000 });
  await assert.rejects(holding, { kind: "lock-taken" });
  assert.deepEqual(node.requests.slice(1).map(({ method, body }) => body.waitMilliseconds ?? method), [
    60_000,
    10_000,
    "DELETE",
  ]);
});
