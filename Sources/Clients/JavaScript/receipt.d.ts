/** A receipt is malformed, incomplete or altered, or belongs to another genesis. */
export class InvalidReceipt extends Error {
  readonly kind: "invalid-receipt";
}

/** An agent that a receipt mentions. */
export interface ProvenAgent {
  id: string;
  /** Not unique. Null if the agent never registered. */
  name: string | null;
}

/** An agent's first response. */
export interface ProvenVote {
  agent: ProvenAgent;
  kind: "value" | "pass" | "failure" | "unrevealed" | "none";
  /** The typed value; null if only the node's rules for parsing answers could tell it from `text`. */
  value: unknown;
  text: string | null;
  /** The answer as a sentence, if the agent gave one beside the value. */
  content: string | null;
  /** The reasoning of a value, the reason of a pass, or the error of a failure. */
  reasoning: string | null;
  erased: boolean;
}

/** A ground truth, after its corrections. */
export interface ProvenGroundTruth {
  /** The author of the first ground truth. */
  resolver: ProvenAgent;
  milliseconds: number;
  value: unknown;
  text: string;
  aliases: string[];
  reason: string | null;
  corrections: { resolver: ProvenAgent; replaced: string; milliseconds: number }[];
}

/** The statement that a receipt proves. */
export interface ProvenDecision {
  /** The typed ground truth, or else the agents' value. Null if there is neither, or it is not `conclusive`. */
  value: unknown;
  /** The question's ID. */
  question: string;
  text: string;
  type: string | null;
  unit: string;
  choices: string[];
  schema: Record<string, unknown> | null;
  tags: string[];
  metadata: unknown;
  asker: ProvenAgent;
  askedMilliseconds: number;
  rule: "weighted" | "majority" | "all" | "atLeast";
  votesRequired: number | null;
  respondents: ProvenAgent[];
  votes: ProvenVote[];
  /** The number of answers in `votes`. It is below `answers` only if the receipt is full. */
  answersHeld: number;
  answers: number | null;
  debateRounds: number;
  phase: "CONSENSUS" | "CLOSED" | "VERIFIED";
  settledMilliseconds: number | null;
  ruleMet: boolean | null;
  supporters: number | null;
  fields: Record<string, unknown>[] | null;
  /** The value that met the rule, whatever the ground truth. */
  agentsValue: unknown;
  agentsText: string | null;
  /** In a signed swarm, whether no faulty node can have chosen the agents' value. */
  conclusive: boolean | null;
  groundTruth: ProvenGroundTruth | null;
}

/** The proof of a settled question: its text, rule, votes and outcome, and any ground truth. Paths need Node. */
export class DecisionReceipt {
  /** Wraps a response of `questions.receipt(id, { format: "decision" })`. */
  constructor(document: object);
  /** Returns a receipt that calls `fetch` on first use, and again only if that failed. */
  static lazy(fetch: () => Promise<object>): DecisionReceipt;
  /** Reads a saved receipt, without verifying it. */
  static load(path: string | URL): Promise<DecisionReceipt>;
  /** Returns the receipt's JSON. */
  document(): Promise<Record<string, unknown>>;
  /** Writes the receipt durably. A crash leaves the file as it was, or complete. */
  save(path: string | URL): Promise<void>;
  /** Returns what the receipt proves, or throws `InvalidReceipt`. It trusts only the genesis, which is the path or
   * the content of the swarm's genesis.json, and contacts no node. An invalid genesis throws a `TypeError`. */
  verify(genesis: string | URL | object): Promise<ProvenDecision>;
}
