// The JavaScript SDK's part of the table in ../failover.py, which describes the protocol.

import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { SwarmOracle } from "../../../Sources/Clients/JavaScript/swarmoracle.js";

const input = createInterface({ input: process.stdin });
const question = once(input, "line").then(([line]) => line);
const endOfInput = once(input, "close");

function awaitFault() {
  console.log("ready");
  return question;
}

async function write(swarm, consistency) {
  await awaitFault();
  return (await swarm.questions.ask("Is this written?", { consistency })).id;
}

const calls = {
  read: async (swarm) => (await swarm.questions.get(await awaitFault())).id,
  default: (swarm) => write(swarm),
  local: (swarm) => write(swarm, "local"),
  quorum: (swarm) => write(swarm, "quorum"),
  final: (swarm) => write(swarm, "final"),
  async stream(swarm) {
    const { eventsAfter } = await swarm.call("GET", "/v1/questions", { query: { limit: 1 } });
    console.log("ready");
    for await (const event of swarm.events("questions", { after: eventsAfter })) {
      if (event.type === "question:new") return event.question;
    }
  },
  async watch(swarm) {
    const { revision } = await swarm.call("GET", "/v1/kv", { query: { limit: 1 } });
    console.log("ready");
    for await (const change of swarm.keys.watch("question", { after: revision })) return change.value;
  },
  lock: (swarm) => swarm.locks.hold(process.argv[2], async () => (await Promise.all([awaitFault(), endOfInput]))[0], { ttlMilliseconds: 9_000 }),
};

await Promise.all(Object.entries(calls).map(async ([call, body]) => {
  const swarm = new SwarmOracle(undefined, { onFailover: ({ type }) => type === "moved" && console.log(`moved ${call}`) });
  try {
    await swarm.agents.me();
    console.log(`done ${call} ${await body(swarm)}`);
  } catch (error) {
    console.log(`failed ${call} ${error.kind} ${error.message}`);
  }
  swarm.close();
}));
