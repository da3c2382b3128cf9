// A client's level, and its errors without a quorum.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import { test } from "node:test";
import { SwarmOracle } from "../../../Sources/Clients/JavaScript/swarmoracle.js";

const posted = [201, { id: "q" }];
const cutOff = { "X-Serves": "cluster=aa, local" };
const advice = /create the client with \{ consistency: "local" \}/;
const problem = (kind, status) => [status, { type: `/problems/${kind}`, detail: "nothing was written" }];

/** Responds as a node without a quorum does. */
function isolated({ url, headers }) {
  if (headers["x-require"]?.includes("quorum")) return [...problem("not-ready", 503), cutOff];
  if (url === "/ready" || headers["x-consistency"] === "local") return [...posted, cutOff];
  return [...problem("no-quorum", 503), cutOff];
}

/** Gives the answers in turn, and the last one again and again. */
async function fakeNode(t, ...answers) {
  const requests = [];
  const server = http.createServer((request, response) => {
    requests.push(request.resume());
    const answer = answers.length > 1 ? answers.shift() : answers[0];
    const [status, body, headers] = typeof answer === "function" ? answer(request) : answer;
    response.writeHead(status, headers).end(JSON.stringify(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${server.address().port}`, requests };
}

test("the header is sent only if the client has a level and the call has none", async (t) => {
  const node = await fakeNode(t, posted);
  for (const consistency of [undefined, "local"]) {
    const swarm = new SwarmOracle(node.url, { consistency });
    await swarm.questions.ask("Why?");
    await swarm.questions.get("q");
    await swarm.questions.ask("Why?", { consistency: "final" });
  }
  const levels = node.requests.map(({ headers }) => headers["x-consistency"] ?? "");
  assert.deepEqual(levels, ["", "", "", "local", "local", ""]);
  assert.throws(() => new SwarmOracle(node.url, { consistency: "ordered" }), RangeError);
});

test("without a quorum a local client works, and another is told how", async (t) => {
  const nodes = [await fakeNode(t, isolated), await fakeNode(t, isolated)];
  const urls = nodes.map(({ url }) => url);
  assert.equal((await new SwarmOracle(urls, { consistency: "local" }).questions.ask("Why?")).id, "q");
  const patient = new SwarmOracle(urls, { timeout: 3_600_000 });
  await assert.rejects(patient.questions.ask("Why?"), { kind: "no-quorum", message: advice });
  assert.ok(nodes[1].requests.every(({ url }) => url === "/ready"));
});

test("a referral at the timeout names the choice", async (t) => {
  const node = await fakeNode(t, isolated);
  // The probe after the refusal gets no response, and so outlasts the call.
  t.mock.method(globalThis, "fetch", (url, request) => {
    if (url.endsWith("/ready")) return once(request.signal, "abort").then(() => Promise.reject(new Error("silent")));
    return new Response(JSON.stringify(problem("not-ready", 503)[1]), { status: 503, headers: cutOff });
  });
  await assert.rejects(new SwarmOracle(node.url, { timeout: 100 }).questions.get("q"), { message: advice });
});

test("a client that stays moves on from a refusal", async (t) => {
  const urls = [(await fakeNode(t, isolated)).url, (await fakeNode(t, posted)).url];
  assert.equal((await new SwarmOracle(urls, { preferQuorum: false }).questions.ask("Why?")).id, "q");
});

test("a quorum that returns at once is no error", async (t) => {
  const node = await fakeNode(t, problem("no-quorum", 503), posted);
  assert.equal((await new SwarmOracle(node.url).questions.ask("Why?")).id, "q");
});

test("a refusal does not deny an earlier attempt", async (t) => {
  const node = await fakeNode(t, problem("outcome-unknown", 504), isolated);
  const error = await new SwarmOracle(node.url).questions.ask("Why?", { idempotencyKey: "k" }).catch((error) => error);
  assert.deepEqual([error.kind, error.idempotencyKey, error.status], ["outcome-unknown", "k", undefined]);
  assert.match(error.message, advice);
  assert.doesNotMatch(error.message, /nothing was written/);
});

test("a wait for an outcome can name its level", async (t) => {
  const node = await fakeNode(t, [200, { settled: true }]);
  await new SwarmOracle(node.url).outcome("q", { consistency: "local" });
  assert.match(node.requests[0].url, /consistency=local/);
});
