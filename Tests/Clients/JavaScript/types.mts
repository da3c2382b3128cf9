// Is never run: the compiler of TypeScript says whether the client's types fit.
import { Pass, Reply, SwarmOracle, SwarmOracleError, type Question, type SwarmEvent } from "../../../Sources/Clients/JavaScript/swarmoracle.js";

export async function use(swarm: SwarmOracle): Promise<Question[]> {
  const asked = await swarm.questions.ask("Why?", { choices: ["a", "b"], timeout: 1_000 });
  // @ts-expect-error: the compiler finds what is misspelt.
  await swarm.questions.ask("Why?", { choises: ["a", "b"] });
  for await (const event of swarm.events("questions", `question:${asked.id}`, { after: "0" })) {
    if (event.type === "question:closed") break;
  }
  const open: Question[] = [];
  try {
    for await (const question of swarm.questions.list({ phase: "OPEN" })) open.push(question);
  } catch (error) {
    if (error instanceof SwarmOracleError) console.log(error.kind, error.problem?.detail);
  }
  return open;
}

export async function typed(swarm: SwarmOracle, error: SwarmOracleError): Promise<number> {
  // @ts-expect-error: no error has this kind.
  if (error.kind === "alredy-answered") return 0;
  if (error.kind === "already-answered" || error.kind === "unreachable") return 0;
  await swarm.memories.remember("x", { validFrom: new Date() });
  await swarm.memories.remember({ text: "x" });
  await swarm.agents.register("Ada", "Knows capitals.", "custom", { specialties: ["factual"] });
  for await (const event of swarm.events("questions")) {
    // Code written for untyped events still compiles.
    const untyped: SwarmEvent = event;
    console.log(untyped.anything, event.question, event.id);
    // @ts-expect-error: no event has this type.
    if (event.type === "consensus:reched") break;
    if (event.type === "consensus:reached") {
      // @ts-expect-error: no event has this member.
      console.log(event.winer);
      return event.share;
    }
  }
  for await (const change of swarm.keys.watch("jobs/", { after: 4 })) {
    if (change.type === "put") return change.version;
  }
  return await swarm.locks.hold("job", (lock) => Promise.resolve(lock.token));
}

export async function serving(swarm: SwarmOracle, signal: AbortSignal): Promise<void> {
  await swarm.serve((question) => question.choices[0], { concurrency: 4, categories: ["factual"], signal });
  await swarm.serve(async ({ round, answers, ownAnswer }) => (round > 0 ? (answers[0] ?? ownAnswer) : { value: 7 }));
  await swarm.serve(() => {}, { journal: "agent.journal" });
  await swarm.serve((question) => (question.schema ? new Reply({ value: ["a"] }) : new Pass("It has no schema.")));
  // @ts-expect-error: a symbol is no answer.
  await swarm.serve(() => Symbol());
}

export async function deciding(swarm: SwarmOracle): Promise<[boolean, number, "a" | "b", "a" | "b", string]> {
  const jurors = ["ada", swarm, swarm.serve(() => true)];
  await swarm.questions.ask("Why?", { type: Boolean, respondents: jurors, rule: 2 });
  const decision = await swarm.decide("May it?", jurors, { rule: "all", review: true, key: "k" });
  await decision.receipt.save("receipt.json");
  // @ts-expect-error: no rule has this name.
  await swarm.decide("May it?", jurors, { type: Boolean, rule: "most" });
  const number = await swarm.decide("How many?", jurors, { type: "integer" });
  const choice = await swarm.decide("Which?", jurors, { choices: ["a", "b"] });
  const listed = await swarm.decide("Which?", jurors, { type: ["a", "b"] });
  const object = await swarm.decide<{ risk: string }>("Which?", jurors, { type: { type: "object" } });
  return [decision.value, number.value, choice.value, listed.value, object.value.risk];
}
