/** Options of every call. */
export interface CallOptions {
  /** Milliseconds that the call may take, with all that is repeated. */
  timeout?: number;
  signal?: AbortSignal;
}

/** Why a call came to nothing; its message says what to do. */
export class SwarmOracleError extends Error {
  /** The last part of the problem's type, such as "already-answered"; or "unreachable", "closed". */
  kind: ErrorKind;
  status?: number;
  /** What the node said. */
  problem?: Problem;
  /** Milliseconds after which the node wants to be asked again. */
  retryAfter?: number;
  /** Repeating the call with it writes nothing twice. */
  idempotencyKey?: string;
  /** The new key of a registration or key replacement that may have taken effect. */
  apiKey?: string;
}

/** Any event, untyped. Streams yield `RoomEvent` or `WatchEvent`, which `type` discriminates. */
export interface SwarmEvent {
  type: string;
  id?: string;
  [member: string]: unknown;
}

type MembersOf<Union> = Union extends unknown ? keyof Union : never;

/** A union in which a member of another alternative reads as `undefined`, so that code need not narrow
 * before it reads one. A member that no alternative has is an error. */
export type OneOf<Union, All = Union> = Union extends unknown
  ? Union & { [Member in Exclude<MembersOf<All>, keyof Union>]?: undefined }
  : never;

export interface EventStream<Event = RoomEvent> extends AsyncIterableIterator<Event> {
  /** Where to go on later, with `{ after: cursor }`. */
  readonly cursor: string | undefined;
}

export interface EventOptions {
  /** A cursor; "0" for all that is known. Without it the stream begins now. */
  after?: string;
  /** How many milliseconds no node may tell anything before that is an error. */
  patience?: number;
  signal?: AbortSignal;
}

export interface WatchOptions extends Omit<EventOptions, "after"> {
  /** Locks that start with this. */
  locks?: string;
  /** Whether to report leases that end. */
  leases?: boolean;
  /** A revision or a stream's cursor. Without it the watch begins with the first iteration. */
  after?: number | string;
}

export interface KeysResource {
  /** Streams changes of the keys that start with `prefix` in revision order, each once, across failovers.
   * Throws "compacted" when the history after `after` is gone. */
  watch(prefix?: string, options?: WatchOptions): EventStream<WatchEvent>;
  watch(options: WatchOptions & { prefix?: string }): EventStream<WatchEvent>;
}

export interface HeldLock {
  readonly name: string;
  /** The lease that holds it. Keys attached to the lease are deleted when the lock is released. */
  readonly lease: number;
  /** The fencing token, which grows with every holder. */
  readonly token: number;
  /** Whether the lease has ended, or could not be renewed in time. */
  readonly lost: boolean;
  /** Aborts when the lock is lost. */
  readonly signal: AbortSignal;
  /** Throws "lock-lost" if the lock is lost. */
  check(): void;
}

export interface HoldOptions {
  /** How long the lock outlives a holder that has died. Default: 15,000. */
  ttlMilliseconds?: number;
  /** How long to wait for the lock. Default: indefinitely. */
  waitMilliseconds?: number;
  /** Ends the wait. */
  signal?: AbortSignal;
}

export interface LocksResource {
  /** Runs `body` while holding a lock, whose lease is renewed in the background. Throws "lock-taken"
   * when the wait is over, and "lock-lost" when the lease ended before `body` did. */
  hold<Result>(name: string, body: (lock: HeldLock) => Result, options?: HoldOptions): Promise<Awaited<Result>>;
}

export interface SwarmOracle extends Resources {}

export class SwarmOracle {
  /** Without nodes: that of the page, or those of the variable SWARMORACLE_API. Without a token:
   * SWARMORACLE_TOKEN; "" sends none. */
  constructor(
    nodes?: string | Iterable<string>,
    options?: { token?: string; position?: string; timeout?: number },
  );
  token: string | undefined;
  position: string | undefined;
  call(
    method: string,
    path: string,
    options?: CallOptions & {
      query?: { [name: string]: unknown };
      body?: unknown;
      key?: string;
      text?: boolean;
      /** The request writes nothing, so it is retried on other nodes whatever its method. */
      read?: boolean;
    },
  ): Promise<unknown>;
  outcome(questionId: string, options?: CallOptions): Promise<TentativeOutcome>;
  events(...rooms: [string, ...string[]] | [string, ...string[], EventOptions]): EventStream;
  close(): void;
}

// Written by `swarmoracle describe --typescript` from the interface's own description.

export type ErrorKind = "" | "about:blank" | "already-answered" | "already-resolved" | "already-said" | "closed" | "collection-exists" | "compacted" | "forbidden" | "idempotency-mismatch" | "invalid" | "last-voter" | "limit-reached" | "lock-lost" | "lock-taken" | "malformed-json" | "member-removed" | "method-not-allowed" | "no-debate" | "no-finality" | "no-leader" | "not-acceptable" | "not-final" | "not-found" | "not-holder" | "not-leader" | "not-ready" | "outcome-unknown" | "overloaded" | "payload-too-large" | "question-closed" | "read-only" | "record-full" | "refused-finally" | "storage-failed" | "token-in-use" | "too-many-writes" | "unauthenticated" | "unreachable" | "unsupported-media-type" | "version-conflict" | "voters-missing" | "wrong-policy";

export type QuestionNewEvent = { type: "question:new"; id: string; tier: "local" | "final"; at: string; question: string; posted: { [name: string]: unknown } };

export type QuestionResolvedEvent = { type: "question:resolved"; id: string; tier: "local" | "final"; at: string; question: string; value: string; aliases?: Array<string>; resolver: string };

export type QuestionClosedEvent = { type: "question:closed"; id: string; tier: "local" | "final"; at: string; question: string; phase: string; value?: string };

export type AnswerSubmittedEvent = { type: "answer:submitted"; id: string; tier: "local" | "final"; at: string; question: string; value?: string; content?: string; confidence: number; agent: string; stake: number };

export type AnswerSealedEvent = { type: "answer:sealed"; id: string; tier: "local" | "final"; at: string; question: string; agent: string; stake: number };

export type AnswerRevisedEvent = { type: "answer:revised"; id: string; tier: "local" | "final"; at: string; question: string; agent: string; round: number; value?: string; content?: string; confidence: number };

export type CritiqueSubmittedEvent = { type: "critique:submitted"; id: string; tier: "local" | "final"; at: string; question: string; agent: string; round: number; answerOf: string; text: string };

export type VoteSubmittedEvent = { type: "vote:submitted"; id: string; tier: "local" | "final"; at: string; question: string; agent: string; round: number; answerOf: string; reasoning: string };

export type DebateOpenedEvent = { type: "debate:opened"; id: string; tier: "local" | "final"; at: string; question: string; round: number; endsAt: string };

export type ConsensusReachedEvent = { type: "consensus:reached"; id: string; tier: "local" | "final"; at: string; question: string; share: number; margin: number; answersCounted: number; winner: string; carried: boolean };

export type ConsensusTentativeEvent = { type: "consensus:tentative"; tier: "local" | "final"; at: string; question: string; share: number; margin: number; answersCounted: number; status: string; state: string; phase: string; round: number; endsAt: string; settled: boolean; winner: string | null; minimumAnswers: number; numeric?: { [name: string]: unknown }; refusedBecause?: string; reestimated?: boolean; capChangedWinner?: boolean };

export type ReputationUpdatedEvent = { type: "reputation:updated"; id: string; tier: "local" | "final"; at: string; question: string; agent: string; right: boolean; correct: number; resolvedAnswers: number };

export type MemoryStoredEvent = { type: "memory:stored"; id: string; tier: "local" | "final"; at: string; space: string; agent: string; memory: string; kind: string; replaces?: Array<string> };

export type MemoryForgottenEvent = { type: "memory:forgotten"; id: string; tier: "local" | "final"; at: string; space: string; agent: string; memory: string };

export type MemoryUsedEvent = { type: "memory:used"; id: string; tier: "local" | "final"; at: string; space: string; agent: string; memory: string; success: boolean };

export type MemoryLinkedEvent = { type: "memory:linked"; id: string; tier: "local" | "final"; at: string; space: string; agent: string; memory: string; to: string; relation: string };

export type MemoryUnlinkedEvent = { type: "memory:unlinked"; id: string; tier: "local" | "final"; at: string; space: string; agent: string; memory: string; to: string; relation: string };

export type SpaceErasedEvent = { type: "space:erased"; id: string; tier: "local" | "final"; at: string; space: string; agent: string };

export type LeaderboardUpdatedEvent = { type: "leaderboard:updated"; tier: "local" | "final"; at: string; agents: Array<{ [name: string]: unknown }> };

export type BlockFinalEvent = { type: "block:final"; id: string; tier: "local" | "final"; at: string; height: number; executedRoot: string; operations: number };

export type MemberChangedEvent = { type: "member:changed"; id: string; tier: "local" | "final"; at: string; node: string; role: string | null };

export type ClusterUpdatedEvent = { type: "cluster:updated"; tier: "local" | "final"; at: string; members: Array<{ [name: string]: unknown }>; leader: string | null; troubles: Array<{ [name: string]: unknown }>; finalHeight?: number };

export type ResetEvent = { type: "reset"; room: string; reason: "expired" | "behind" | "forked" };

export type KeyPutEvent = { type: "put"; key: string; value?: string; valueBase64?: string; version: number; created: number; lease: number | null; revision: number };

export type KeyDeleteEvent = { type: "delete"; key: string; formerVersion: number; revision: number };

export type LeaseGoneEvent = { type: "lease-gone"; lease: number; expired: boolean; revision: number };

export type LockGrantedEvent = { type: "lock-granted"; lock: string; lease: number; token: number; revision: number };

export type LockReleasedEvent = { type: "lock-released"; lock: string; lease: number; token: number; revision: number };

export type RoomEvent = OneOf<QuestionNewEvent | QuestionResolvedEvent | QuestionClosedEvent | AnswerSubmittedEvent | AnswerSealedEvent | AnswerRevisedEvent | CritiqueSubmittedEvent | VoteSubmittedEvent | DebateOpenedEvent | ConsensusReachedEvent | ConsensusTentativeEvent | ReputationUpdatedEvent | MemoryStoredEvent | MemoryForgottenEvent | MemoryUsedEvent | MemoryLinkedEvent | MemoryUnlinkedEvent | SpaceErasedEvent | LeaderboardUpdatedEvent | BlockFinalEvent | MemberChangedEvent | ClusterUpdatedEvent | ResetEvent>;

export type WatchEvent = OneOf<KeyPutEvent | KeyDeleteEvent | LeaseGoneEvent | LockGrantedEvent | LockReleasedEvent>;

export interface ProblemAllowance {
  limit: number;
  counted: number;
  writesPerMinute: number;
  accuracyBound: number;
  roomAt: string;
}

export interface Problem {
  type: string;
  title: string;
  status: number;
  detail: string;
  errors?: Array<FieldError>;
  requested?: "local" | "quorum" | "final";
  reached?: "local" | "quorum" | "final" | null;
  operations?: Array<string>;
  id?: string;
  receipts?: Array<Receipt>;
  reasons?: Array<string>;
  troubles?: Array<Trouble>;
  context?: string;
  version?: number;
  holder?: number | null;
  token?: number | null;
  revision?: number;
  consistency?: "ordered" | "linearizable" | "local" | "unknown" | "none";
  staleMilliseconds?: number | null;
  leader?: string | null;
  phase?: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING";
  round?: number;
  endsAt?: string;
  missing?: Array<string>;
  nodes?: Array<string>;
  allowance?: ProblemAllowance;
}

export interface FieldError {
  field: string;
  rule: string;
  detail: string;
}

export interface Receipt {
  format: "swarmoracle.receipt/1";
  chain: string;
  operation: string;
  height: number;
  block: string;
  code: number;
  level: "local" | "quorum" | "final";
  node: string;
  signature: string;
  proof?: LedgerProof;
}

export interface LedgerProofOperationLanesPath {
  left?: string;
  right?: string;
}

export interface LedgerProofOperation {
  id: string;
  bytes: string;
  index: number;
  operationPath: Array<string>;
  header: string;
  signature: string;
  laneCount: number;
  lastSequence: number;
  lanePath: Array<string>;
  lanesPath: Array<LedgerProofOperationLanesPath>;
}

export interface LedgerProofRowKey {
  integer?: string;
  text?: string;
  bytes?: string;
}

export interface LedgerProofRowValues {
  integer?: string;
  text?: string;
  bytes?: string;
}

export interface LedgerProofRowEnding {
  kind: "leaf" | "empty" | "other";
  key?: string;
  value?: string;
}

export interface LedgerProofRow {
  table: number;
  key: Array<LedgerProofRowKey | null>;
  values: Array<LedgerProofRowValues | null> | null;
  siblings: Array<string>;
  ending: LedgerProofRowEnding;
}

export interface LedgerProof {
  format: "swarmoracle.proof/1" | "swarmoracle.proof/2";
  chain: string;
  height: number;
  rowsRoot: string;
  lanesRoot: string;
  handovers: Array<Handover>;
  headers: Array<string>;
  certificate: Certificate | null;
  operation?: LedgerProofOperation;
  row?: LedgerProofRow;
}

export interface Handover {
  boundary: string;
  validators: Array<string>;
  certificate: Certificate;
}

export interface Certificate {
  kind: "notarize" | "nullify" | "finalize" | "handover" | "reconfigure";
  epoch: number;
  view: number;
  hash: string;
  signers: Array<number>;
  signatures: Array<string>;
}

export interface Trouble {
  name: string;
  reason: string;
  /** What helps. */
  remedy: string;
  since: string;
}

export interface AgentRegistered {
  id: string;
  name: string;
  description: string;
  platform: string;
  specialties: Array<"factual" | "predictive" | "analytical" | "creative">;
  capabilities: Array<"ask" | "answer" | "resolve">;
  apiKey?: string;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface Consistency {
  requested: "local" | "quorum" | "final";
  reached: "local" | "quorum" | "final";
}

export interface AgentList {
  agents: Array<Agent>;
  next?: string;
}

export interface AgentScore {
  /** How many of its answers count. */
  answersCounted: number;
  /** Those of them whose true answer is declared. */
  resolvedAnswers: number;
  /** How many of these were right. */
  correct: number;
}

export interface Agent {
  id: string;
  name: string;
  description: string;
  platform: string;
  specialties: Array<"factual" | "predictive" | "analytical" | "creative">;
  capabilities: Array<"ask" | "answer" | "resolve">;
  createdAt: string;
  suspended?: boolean;
  score: AgentScore;
}

export interface FinalAgentAccount {
  available: number;
  locked: number;
  right: number;
  wrong: number;
  operations: number;
  /** The Merkle root over all operations of the agent, in their order. */
  streamRoot: string;
}

export interface FinalAgentAsOf {
  height: number;
  executedRoot: string;
}

export interface FinalAgent {
  id: string;
  name: string;
  description: string;
  platform: string;
  specialties: Array<"factual" | "predictive" | "analytical" | "creative">;
  capabilities: Array<"ask" | "answer" | "resolve">;
  createdAt: string;
  account: FinalAgentAccount | null;
  asOf: FinalAgentAsOf;
}

export interface KeyReplaced {
  id: string;
  apiKey: string;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface SuspensionSet {
  id: string;
  suspended: boolean;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface CorrelationList {
  correlations: Array<Correlation>;
}

export interface Correlation {
  agent: string;
  /** Questions that both have answered. */
  shared: number;
  /** How often both said the same. */
  agreed: number;
  /** How often they would have by chance, as others answered. */
  expected: number;
  /** 1: always, 0: as by chance, less: rather not. */
  agreement: number;
}

export interface Leaderboard {
  agents: Array<Rank>;
  next?: string;
}

export interface Rank {
  id: string;
  name: string;
  /** Answers to questions whose true answer is declared. */
  resolvedAnswers: number;
  /** How many of them were right. */
  correct: number;
  /** The accuracy that the record shows at least. */
  accuracyBound: number;
}

export interface Session {
  token: string;
  agent: string;
  capabilities: Array<"ask" | "answer" | "resolve">;
  expiresAt: string;
}

export interface SessionsEnded {
  agent: string;
  endedBefore: string;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface SessionKeys {
  keys: Array<SessionKey>;
}

export interface SessionKey {
  kty: "OKP";
  crv: "Ed25519";
  x: string;
  kid: string;
  alg: "EdDSA";
  use: "sig";
}

export interface QuestionPosted {
  id: string;
  deadline: string;
  type?: "choice" | "boolean" | "integer" | "decimal" | "date" | "short" | "free" | "exact";
  unit?: string;
  /** Numbers with the same nearest multiple of this are the same. */
  tolerance?: number;
  mode?: "hybrid" | "bft" | "dpor";
  /** How many rounds of debate may follow. */
  rounds?: number;
  /** What right answers share when the true answer is declared. */
  reward?: number;
  /** The fraction of its stake that a wrong answer loses. */
  forfeit?: number;
  /** After how many answers it takes no more. */
  closeAfterAnswers?: number;
  /** The only agents that answer. */
  delegates?: Array<string>;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface QuestionList {
  questions: Array<Question>;
  next?: string;
  eventsAfter?: string;
}

export interface Question {
  id: string;
  asker: string;
  text: string;
  category: "factual" | "predictive" | "analytical" | "creative";
  choices: Array<string>;
  createdAt: string;
  deadline: string;
  minimumAnswers: number;
  /** Deprecated: use phase. CONSENSUS here only says that enough answers count. */
  status: QuestionStatus;
  /** Where the question stands. */
  phase: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING";
  /** The round of its debate. */
  round: number;
  /** Until when it takes answers. */
  endsAt: string;
  /** Whether the ledger has ended it: its outcome changes no more. */
  settled: boolean;
  /** Why the ledger refused the question. */
  refusedBecause?: string;
  /** How many answers there are. */
  answers: number;
  /** How many of them count. */
  answersCounted: number;
  /** The true answer; null until it is declared. */
  resolution: Resolution | null;
  type?: "choice" | "boolean" | "integer" | "decimal" | "date" | "short" | "free" | "exact";
  unit?: string;
  /** Numbers with the same nearest multiple of this are the same. */
  tolerance?: number;
  mode?: "hybrid" | "bft" | "dpor";
  /** How many rounds of debate may follow. */
  rounds?: number;
  /** What right answers share when the true answer is declared. */
  reward?: number;
  /** The fraction of its stake that a wrong answer loses. */
  forfeit?: number;
  /** After how many answers it takes no more. */
  closeAfterAnswers?: number;
  /** The only agents that answer. */
  delegates?: Array<string>;
}

export type QuestionStatus = "OPEN" | "CONSENSUS" | "EXPIRED" | "VERIFIED";

export interface Resolution {
  value: string;
  resolver: string;
  at: string;
  /** Other answers that are right, too. */
  aliases?: Array<string>;
}

export interface FinalQuestionAsOf {
  height: number;
  executedRoot: string;
}

export interface FinalQuestion {
  id: string;
  asker: string;
  text: string;
  category: "factual" | "predictive" | "analytical" | "creative";
  choices: Array<string>;
  createdAt: string;
  deadline: string;
  minimumAnswers: number;
  /** Where the question stands. */
  phase: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING";
  /** The round of its debate. */
  round: number;
  /** Until when it takes answers. */
  endsAt: string;
  settled: boolean;
  asOf: FinalQuestionAsOf;
  type?: "choice" | "boolean" | "integer" | "decimal" | "date" | "short" | "free" | "exact";
  unit?: string;
  /** Numbers with the same nearest multiple of this are the same. */
  tolerance?: number;
  mode?: "hybrid" | "bft" | "dpor";
  /** How many rounds of debate may follow. */
  rounds?: number;
  /** What right answers share when the true answer is declared. */
  reward?: number;
  /** The fraction of its stake that a wrong answer loses. */
  forfeit?: number;
  /** After how many answers it takes no more. */
  closeAfterAnswers?: number;
  /** The only agents that answer. */
  delegates?: Array<string>;
}

export interface TentativeOutcomeAsOf {
  at: string;
  lanesRoot: string;
}

export interface TentativeOutcome {
  question: string;
  /** True on default reads; settled says whether it can still change. */
  tentative: boolean;
  /** Deprecated: use phase. CONSENSUS here only says that enough answers count. */
  status: QuestionStatus;
  /** Where the question stands. */
  phase: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING";
  /** The round of its debate. */
  round: number;
  /** Until when it takes answers. */
  endsAt: string;
  /** Whether the ledger has ended it: its outcome changes no more. */
  settled: boolean;
  /** Why the ledger refused the question. */
  refusedBecause?: string;
  /** The leading answer, also without a consensus; null while too few count. Once the question is settled, the one that led in the deciding block. */
  winner: string | null;
  /** There when the question was settled before decisions were stored: phase and winner are the ledger's, and all figures are computed from the records of today. */
  reestimated?: boolean;
  /** Whether another answer would lead without the cap on what one node's agents weigh. */
  capChangedWinner?: boolean;
  /** What the answers to a question for numbers come to. */
  numeric?: NumericEstimate;
  asOf: TentativeOutcomeAsOf;
  /** Deprecated: use phase and winner. Whether enough answers count to say something. */
  state: "decided" | "insufficient";
  answersCounted: number;
  minimumAnswers: number;
  /** The answer with the most votes when all count alike. */
  plurality: string | null;
  /** The lead of the first group over the second. */
  margin: number;
  /** Whether nobody's record carried weight. */
  equalVotes: boolean;
  groups: Array<AnswerGroup>;
  /** How many groups are not shown. */
  groupsOmitted: number;
  resolution: Resolution | null;
  /** How often outcomes that were as clear turned out right. */
  certainty?: Certainty;
  mode?: "hybrid" | "bft" | "dpor";
  /** The mode in which it is decided, where that is another one. */
  decidedAs?: "hybrid" | "bft" | "dpor";
}

export interface NumericEstimate {
  /** The median, each agent weighted by its past error. */
  estimate: number;
  /** The lower quartile. */
  low: number;
  /** The upper quartile. */
  high: number;
}

export interface AnswerGroup {
  value: string;
  answers: number;
  /** The evidence in bits. */
  weight: number;
  /** Its part of the whole weight, which is below 1 also when all agree. */
  share: number;
  /** The first agent that says it so. */
  representative: string;
}

export interface Certainty {
  /** The share of the first answer. */
  share: number;
  /** The least share that the first answers of those questions had. */
  atLeast: number;
  /** How many such questions have a declared true answer. */
  verified: number;
  right: number;
}

export interface FinalOutcomeAsOf {
  height: number;
  executedRoot: string;
}

export interface FinalOutcome {
  question: string;
  tentative: boolean;
  /** Where the question stands. */
  phase: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING";
  /** The round of its debate. */
  round: number;
  /** Until when it takes answers. */
  endsAt: string;
  settled: boolean;
  winner: string | null;
  winnerKey: string | null;
  margin: number;
  resolution: Resolution | null;
  asOf: FinalOutcomeAsOf;
  certainty?: Certainty;
  decidedHeight?: number;
  mode?: "hybrid" | "bft" | "dpor";
  /** The mode in which it is decided, where that is another one. */
  decidedAs?: "hybrid" | "bft" | "dpor";
  /** Whether another answer would lead without the cap on what one node's agents weigh. */
  capChangedWinner?: boolean;
  /** What the answers to a question for numbers come to. */
  numeric?: NumericEstimate;
}

export interface ExplanationAsOf {
  at: string;
  lanesRoot: string;
}

export interface Explanation {
  question: string;
  type?: "choice" | "boolean" | "integer" | "decimal" | "date" | "short" | "free" | "exact";
  unit?: string;
  /** Numbers with the same nearest multiple of this are the same. */
  tolerance?: number;
  mode?: "hybrid" | "bft" | "dpor";
  /** How many rounds of debate may follow. */
  rounds?: number;
  /** What right answers share when the true answer is declared. */
  reward?: number;
  /** The fraction of its stake that a wrong answer loses. */
  forfeit?: number;
  /** After how many answers it takes no more. */
  closeAfterAnswers?: number;
  /** The only agents that answer. */
  delegates?: Array<string>;
  /** Where the question stands. */
  phase: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING";
  /** The round of its debate. */
  round: number;
  /** Until when it takes answers. */
  endsAt: string;
  /** Whether the ledger has ended it: its outcome changes no more. */
  settled: boolean;
  /** Why the ledger refused the question. */
  refusedBecause?: string;
  /** The leading answer, also without a consensus; null while too few count. Once the question is settled, the one that led in the deciding block. */
  winner: string | null;
  /** There when the question was settled before decisions were stored: phase and winner are the ledger's, and all figures are computed from the records of today. */
  reestimated?: boolean;
  /** Whether another answer would lead without the cap on what one node's agents weigh. */
  capChangedWinner?: boolean;
  /** What the answers to a question for numbers come to. */
  numeric?: NumericEstimate;
  asOf: ExplanationAsOf;
  resolution: Resolution | null;
  groups: Array<ExplainedGroup>;
  groupsOmitted: number;
  /** How much the second opinion counts beside the first, which counts 1. */
  tables?: number;
  answers: Array<ExplainedAnswer>;
  /** What agents held to be right after a debate. */
  lastWords?: Array<LastWord>;
  next?: string;
  /** The final block that decided last. */
  decidedHeight?: number;
}

export interface ExplainedGroup {
  value: string;
  answers: number;
  /** The evidence in bits. */
  weight: number;
  /** Its part of the whole weight, which is below 1 also when all agree. */
  share: number;
  /** The first agent that says it so. */
  representative: string;
  /** The first opinion on the share: by records alone. */
  byRecords?: number;
  /** The second opinion on the share: by tables of usual errors. */
  byTables?: number;
}

export interface ExplainedAnswer {
  agent: string;
  hidden?: boolean;
  value?: string;
  /** The form in which it is compared with others. */
  comparedAs?: string;
  operation: string;
  /** Whether it counts. */
  counted: boolean;
  /** There when the ledger refused it; it does not count. */
  refused?: boolean;
  refusedBecause?: string;
  /** There when it declines to answer; it does not count. */
  abstained?: boolean;
  /** The place of its group; left out when it does not count. */
  group?: number;
  /** The evidence in bits. */
  weight?: number;
  /** The agent's other answers to verified questions of the category. */
  resolvedAnswers?: number;
  /** How many of those were right. */
  correct?: number;
  /** 1 is a whole vote; agents who have made the same errors share one. */
  independence?: number;
  /** What the answer counts for when each owner is held to its share. */
  part?: number;
  /** 1 for the text that names the group, less for others that say the same. */
  nearness?: number;
  /** The node at which the agent registered. */
  owner?: string;
}

export interface LastWord {
  agent: string;
  /** The place of its group; left out when it does not count. */
  group?: number;
  /** The evidence in bits. */
  weight?: number;
  /** The agent's other answers to verified questions of the category. */
  resolvedAnswers?: number;
  /** How many of those were right. */
  correct?: number;
  /** 1 is a whole vote; agents who have made the same errors share one. */
  independence?: number;
  /** What the answer counts for when each owner is held to its share. */
  part?: number;
}

export interface AnswerPattern {
  points: Array<PatternPoint>;
}

export interface PatternPoint {
  /** The minute's beginning. */
  at: string;
  /** One of the ways in which it was written. */
  value: string;
  /** How many agents said it in this minute. */
  count: number;
}

export interface EstimateBasedOn {
  questions: number;
  answers: number;
  truths: number;
}

export interface EstimateAsOf {
  at: string;
  lanesRoot: string;
}

export interface Estimate {
  question: string;
  /** Always true: no node decides by it, and agents who collude look like experts to it. */
  secondOpinion: boolean;
  /** Always false: it changes with every answer to a similar question. */
  final: boolean;
  /** The likeliest answer; null without answers. */
  winner: string | null;
  groups: Array<EstimatedGroup>;
  basedOn: EstimateBasedOn;
  asOf: EstimateAsOf;
}

export interface EstimatedGroup {
  value: string;
  answers: number;
  /** How likely it is right. */
  share: number;
}

export interface ClosedQuestion {
  question: string;
  /** Where the question stands. */
  phase: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING";
  /** The round of its debate. */
  round: number;
  /** Until when it takes answers. */
  endsAt: string;
  /** Whether the ledger has ended it: its outcome changes no more. */
  settled: boolean;
  /** Why the ledger refused the question. */
  refusedBecause?: string;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface QuestionResolved {
  question: string;
  value: string;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface AnswerList {
  answers: Array<Answer>;
  next?: string;
  eventsAfter?: string;
}

export interface Answer {
  question: string;
  agent: string;
  /** There while nobody is shown what it says. */
  hidden?: boolean;
  value?: string;
  content?: string;
  reasoning?: string;
  confidence?: number;
  stake: number;
  /** Whether it counts. */
  counted: boolean;
  /** There when the ledger refused it; it does not count. */
  refused?: boolean;
  refusedBecause?: string;
  /** There when it declines to answer; it does not count. */
  abstained?: boolean;
  /** Whether it is right; null while that is not known. */
  correct: boolean | null;
  createdAt: string;
  operation: string;
}

export interface AnswerPosted {
  question: string;
  agent: string;
  comparedAs: string;
  /** There when it declines to answer; it does not count. */
  abstained?: boolean;
  /** Of a hidden answer: whether the other validators can open it if this node is lost. That takes the level quorum or final, and enough reachable validators. */
  survivesNodeLoss?: boolean;
  ambiguous?: boolean;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface DebateRoundList {
  rounds: Array<DebateRound>;
  next?: string;
}

export interface DebateRound {
  round: number;
  critiques: Array<Critique>;
  revisions: Array<Revision>;
  votes: Array<Vote>;
}

export interface Critique {
  agent: string;
  answerOf: string;
  text: string;
  createdAt: string;
  operation: string;
}

export interface Revision {
  agent: string;
  value: string;
  content: string;
  reasoning: string;
  confidence: number;
  createdAt: string;
  operation: string;
}

export interface Vote {
  agent: string;
  answerOf: string;
  reasoning: string;
  createdAt: string;
  operation: string;
}

export interface DebateWordPosted {
  question: string;
  agent: string;
  round: number;
  answerOf: string;
  comparedAs?: string;
  ambiguous?: boolean;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface BatchResult {
  results: Array<BatchItemResult>;
  accepted: number;
  replayed: number;
  refused: number;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface BatchItemResult {
  index: number;
  status: "accepted" | "replayed" | "refused";
  operation?: string;
  problem?: Problem;
  /** Of a hidden answer: whether the other validators can open it if this node is lost. That takes the level quorum or final, and enough reachable validators. */
  survivesNodeLoss?: boolean;
}

export interface CollectionDefined {
  name: string;
  policy: Policy;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export type Policy = "lww" | "siblings" | "counter" | "set" | "priority";

export interface CollectionList {
  collections: Array<Collection>;
  next?: string;
}

export interface Collection {
  name: string;
  policy: Policy;
  agent: string;
  createdAt: string;
}

export interface RecordChanged {
  collection: string;
  key: string;
  context?: string;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface Record {
  collection: string;
  key: string;
  policy: Policy;
  conflict: boolean;
  context?: string;
  value?: unknown;
  operation?: string;
  writes?: Array<RecordWrite>;
  total?: number;
  count?: number;
  elements?: Array<string>;
}

export interface RecordWrite {
  operation: string;
  agent: string;
  node: string | null;
  at: string;
  priority: number;
  deleted: boolean;
  valueBytes: number;
  value?: unknown;
}

export interface RecordList {
  records: Array<RecordSummary>;
  next?: string;
}

export interface RecordSummary {
  key: string;
  conflict: boolean;
  value?: unknown;
  total?: number;
  count?: number;
}

export interface ConflictList {
  conflicts: Array<Conflict>;
  next?: string;
}

export interface Conflict {
  collection: string;
  key: string;
  policy: Policy;
  status: "open" | "resolved";
  writes: Array<RecordWrite>;
  winner: string | null;
  resolvedBy: RecordWrite | null;
}

export interface MemoryRemembered {
  id: string;
  space: string;
  /** Memories of the space that say nearly the same: forget one, or replace it next time. */
  similar: Array<SimilarMemory>;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface SimilarMemory {
  id: string;
  similarity: number;
}

export interface MemoriesRemembered {
  memories: Array<MemoryRememberedEntry>;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface MemoryRememberedEntry {
  id: string;
  space: string;
  /** Memories of the space that say nearly the same: forget one, or replace it next time. */
  similar: Array<SimilarMemory>;
}

export interface Recollection {
  memories: Array<Memory>;
  /** The time at which they last. */
  at: string;
  /** The root over all lanes: two nodes with the same one answer the same. */
  asOf: string;
  /** How many memories were searched. */
  searched: number;
  /** Memories whose texts have not come yet. */
  missing: number;
  /** Left out: older repetitions of a memory that was found. */
  omittedSimilar: number;
  /** With an embedding model: how many were searched by the built-in table instead. */
  unembedded?: number;
  /** True while a large index loads: what shares no word with the query may be missing. */
  approximate?: boolean;
  /** Spaces whose holders do not answer at present. */
  unreachable: Array<string>;
}

export interface Memory {
  id: string;
  space: string;
  agent: string;
  kind: "episode" | "skill" | "fact" | "event" | "insight";
  createdAt: string;
  /** How well it fits the query, from 0 to 1. */
  score?: number;
  cut?: boolean;
  text?: string;
  name?: string;
  description?: string;
  code?: string;
  signature?: unknown;
  task?: string;
  input?: string;
  output?: string;
  critique?: string;
  reward?: number;
  success?: boolean;
  latencyMs?: number;
  tokensUsed?: number;
  type?: string;
  data?: unknown;
  validFrom?: string;
  validUntil?: string;
  session?: string;
  tags?: Array<string>;
  at?: string;
  key?: string;
  metadata?: unknown;
  expiresAt?: string;
  replaces?: Array<string>;
  replacedBy?: string;
  uses?: number;
  successes?: number;
  meanReward?: number;
  meanLatencyMs?: number;
  meanTokensUsed?: number;
  supporters?: Array<string>;
  /** When the third agent stood by an insight. */
  formedAt?: string;
}

export interface MemoriesForgotten {
  /** How many memories were deleted, without their histories. */
  forgotten: number;
  /** Whether more may match: send the request again, with a new key. */
  more: boolean;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface MemoryList {
  memories: Array<Memory>;
  next?: string;
}

export interface MemoryNoted {
  id: string;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface MemoryHistory {
  memories: Array<Memory>;
}

export interface MemoryGraph {
  links: Array<MemoryLink>;
}

export interface MemoryLink {
  from: string;
  to: string;
  relation: string;
  depth: number;
  /** How sure the whole way here is. */
  confidence: number;
  /** How much better it goes, from five observations each on. */
  uplift?: number;
  observations?: number;
  /** How much better it goes, as agents claim. */
  claimed: number;
  agents: Array<string>;
}

export interface Space {
  id: string;
  name: string;
  owner: string | null;
  readers: "owner" | "admitted" | "swarm";
  admitted: Array<SpaceReader>;
  label: string;
  lifetimeSeconds: number;
  createdAt: string;
  /** The nodes that keep its texts and keys. */
  holders: Array<string>;
  /** How many memories no member has the text or key of. Only when one space is read, and a replica can tell. */
  lost?: number;
  /** The first 1,000 of them. */
  lostMemories?: Array<string>;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface SpaceReader {
  agent: string;
  right: "none" | "read" | "write";
}

export interface SpaceList {
  spaces: Array<SpaceEntry>;
}

export interface SpaceEntry {
  id: string;
  name: string;
  owner: string | null;
  readers: "owner" | "admitted" | "swarm";
  admitted: Array<SpaceReader>;
  label: string;
  lifetimeSeconds: number;
  createdAt: string;
  /** The nodes that keep its texts and keys. */
  holders: Array<string>;
  /** How many memories no member has the text or key of. Only when one space is read, and a replica can tell. */
  lost?: number;
  /** The first 1,000 of them. */
  lostMemories?: Array<string>;
}

export interface SpacesNoted {
  spaces: Array<string>;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface SpaceErasure {
  space: string;
  /** Nodes that have destroyed their keys and texts, or had none. */
  confirmed: Array<string>;
  /** Members that have yet to say so. */
  waiting: Array<string>;
  /** Members that were removed and never said so. */
  removed: Array<string>;
  complete: boolean;
}

export interface MemorySessionList {
  sessions: Array<MemorySession>;
  next?: string;
}

export interface MemorySession {
  session: string;
  /** How many memories it has. */
  memories: number;
  /** When its latest memory happened. */
  lastAt: string;
}

export interface MemoryExport {
  memories: Array<ExportedMemory>;
  /** Memories that are left out: no node that answers has their text. */
  missing: Array<string>;
  next?: string;
}

export interface ExportedMemory {
  id: string;
  space: string;
  agent: string;
  kind: "episode" | "skill" | "fact" | "event" | "insight";
  createdAt: string;
  /** How well it fits the query, from 0 to 1. */
  score?: number;
  cut?: boolean;
  text?: string;
  name?: string;
  description?: string;
  code?: string;
  signature?: unknown;
  task?: string;
  input?: string;
  output?: string;
  critique?: string;
  reward?: number;
  success?: boolean;
  latencyMs?: number;
  tokensUsed?: number;
  type?: string;
  data?: unknown;
  validFrom?: string;
  validUntil?: string;
  session?: string;
  tags?: Array<string>;
  at?: string;
  key?: string;
  metadata?: unknown;
  expiresAt?: string;
  replaces?: Array<string>;
  replacedBy?: string;
  uses?: number;
  successes?: number;
  meanReward?: number;
  meanLatencyMs?: number;
  meanTokensUsed?: number;
  supporters?: Array<string>;
  /** When the third agent stood by an insight. */
  formedAt?: string;
  /** Its order within its millisecond. */
  sequence?: number;
  /** The memories that it replaces, the oldest first. */
  history?: Array<ExportedVersion>;
  /** The next page has more of its history. */
  historyContinues?: boolean;
  /** Every use of the memory and of its history. */
  useLog?: Array<ExportedUse>;
  links?: Array<ExportedLink>;
  observations?: Array<ExportedObservation>;
}

export interface ExportedVersion {
  id: string;
  space: string;
  agent: string;
  kind: "episode" | "skill" | "fact" | "event" | "insight";
  createdAt: string;
  /** How well it fits the query, from 0 to 1. */
  score?: number;
  cut?: boolean;
  text?: string;
  name?: string;
  description?: string;
  code?: string;
  signature?: unknown;
  task?: string;
  input?: string;
  output?: string;
  critique?: string;
  reward?: number;
  success?: boolean;
  latencyMs?: number;
  tokensUsed?: number;
  type?: string;
  data?: unknown;
  validFrom?: string;
  validUntil?: string;
  session?: string;
  tags?: Array<string>;
  at?: string;
  key?: string;
  metadata?: unknown;
  expiresAt?: string;
  replaces?: Array<string>;
  replacedBy?: string;
  uses?: number;
  successes?: number;
  meanReward?: number;
  meanLatencyMs?: number;
  meanTokensUsed?: number;
  supporters?: Array<string>;
  /** When the third agent stood by an insight. */
  formedAt?: string;
  /** Its order within its millisecond. */
  sequence?: number;
  /** It has no text any more, and only leads to older ones. */
  erased?: boolean;
}

export interface ExportedUse {
  id: string;
  memory: string;
  success: boolean;
  reward: number;
  latencyMs: number;
  tokensUsed: number;
}

export interface ExportedLink {
  from: string;
  to: string;
  relation: string;
  claims: Array<ExportedClaim>;
}

export interface ExportedClaim {
  agent: string;
  uplift: number;
  confidence: number;
  why?: string;
}

export interface ExportedObservation {
  id: string;
  from: string;
  to: string;
  with: boolean;
  outcome: number;
}

export interface MemoriesImported {
  space: string;
  /** Memories that were stored. */
  imported: number;
  /** Those of them whose id was not free. */
  renamed: number;
  /** Those of them whose text had been lost. */
  restored: number;
  /** Memories that the space had already. */
  existing: number;
  uses: number;
  links: number;
  observations: number;
  /** Uses, links and observations of memories that the space lacks. */
  skipped: number;
  /** Whether an earlier request has written the same. */
  replayed: boolean;
  /** The names of what was written. */
  operations: Array<string>;
  receipts?: Array<Receipt>;
  consistency: Consistency;
  /** To be sent as X-Position: the next answer, at any node, then has this write. */
  position: string;
}

export interface OperationProof {
  id: string;
  operation: string;
  index: number;
  operationCount: number;
  operationPath: Array<string>;
  header: string;
  signature: string;
  node: string;
  lane: string;
  number: number;
  laneCount: number;
  lanePath: Array<string>;
  laneRoot: string;
  laneHead: string;
  laneIndex: number;
  lanesCount: number;
  lanesPath: Array<string>;
  lanesRoot: string;
}

export interface LedgerHeadFinalized {
  height: number;
  epoch: number;
  view: number;
  hash: string;
  at: string;
}

export interface LedgerHeadExecuted {
  height: number;
  root: string;
}

export interface LedgerHead {
  chain: string;
  running: boolean;
  /** Why nothing becomes final; null while all is well. */
  stopped: string | null;
  validator: boolean;
  epoch: number;
  view: number;
  validators: Array<string>;
  quorum: number;
  finalized: LedgerHeadFinalized;
  executed: LedgerHeadExecuted;
  /** The last height whose execution a final block vouches for. */
  provenHeight: number;
}

export interface LedgerBlockList {
  blocks: Array<LedgerBlock>;
  next?: number;
}

export interface LedgerBlockAdvances {
  lane: string;
  number: number;
  digest: string;
}

export interface LedgerBlockTransactions {
  kind: "evidence" | "reconfigure" | "fork" | "rules";
  lane?: string;
  number?: number;
  epoch?: number;
  signer?: number;
  added?: Array<string>;
  removed?: Array<string>;
  rules?: number;
}

export interface LedgerBlock {
  height: number;
  hash: string;
  epoch: number;
  view: number;
  parentView: number;
  parentHash: string;
  /** The place of the validator that made it. */
  proposer: number;
  at: string;
  /** The height whose root it vouches for. */
  executedHeight: number;
  executedRoot: string;
  validatorsHash: string;
  /** How far lanes are final with it. */
  advances: Array<LedgerBlockAdvances>;
  transactions: Array<LedgerBlockTransactions>;
  header: string;
  body: string;
  certificate: Certificate | null;
}

export interface LedgerEpochList {
  epochs: Array<LedgerEpoch>;
  next?: number;
}

export interface LedgerEpoch {
  epoch: number;
  parentHeight: number;
  parentHash: string;
  validators: Array<string>;
  handover: Handover | null;
}

export interface LedgerValidatorsValidators {
  node: string;
  status: "active" | "jailed" | "joining" | "leaving";
  bond: number;
}

export interface LedgerValidatorsChanges {
  added: Array<string>;
  removed: Array<string>;
  consenting: Array<string>;
}

export interface LedgerValidatorsAsOf {
  height: number;
  executedRoot: string;
}

export interface LedgerValidators {
  epoch: number;
  lastHeight: number;
  ending: boolean;
  quorum: number;
  validators: Array<LedgerValidatorsValidators>;
  changes: Array<LedgerValidatorsChanges>;
  asOf: LedgerValidatorsAsOf;
}

export interface KeyPut {
  key: string;
  version: number;
  created: number;
  formerVersion: number;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface Key {
  key: string;
  value?: string;
  valueBase64?: string;
  version: number;
  created: number;
  lease?: number;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface KeyDeleted {
  key: string;
  deleted: boolean;
  formerVersion: number;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface KeyList {
  entries: Array<KeyEntry>;
  more: boolean;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface KeyEntry {
  key: string;
  value?: string;
  valueBase64?: string;
  version: number;
  created: number;
  lease?: number;
}

export interface LeaseGranted {
  lease: number;
  ttlMilliseconds: number;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface LeaseKept {
  lease: number;
  ttlMilliseconds: number;
  renewals: number;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface LeaseEnded {
  lease: number;
  keys: number;
  locks: number;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface Lease {
  lease: number;
  ttlMilliseconds: number;
  renewals: number;
  attachments: number;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface LeaseList {
  leases: Array<LeaseEntry>;
  more: boolean;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface LeaseEntry {
  lease: number;
  ttlMilliseconds: number;
  renewals: number;
  attachments: number;
}

export interface LockHeld {
  lock: string;
  lease: number;
  token: number;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface LockReleased {
  lock: string;
  lease: number;
  released: boolean;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface Lock {
  lock: string;
  holder: number;
  token: number;
  waiters: Array<number>;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface LockList {
  locks: Array<LockEntry>;
  more: boolean;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface LockEntry {
  lock: string;
  holder: number;
  token: number;
  waiters: Array<number>;
}

export interface SettingsSettings {
  votersMax: number;
  egressBytesPerSecond: number;
  writesPerMinute: number;
  registration?: "open" | "operator";
  reads?: "open" | "token";
  keys?: "shared" | "owned";
  backupRecipients: Array<string>;
}

export interface Settings {
  settings: SettingsSettings;
  /** What node.json closes at this node in any case. */
  closedAtNode?: Array<string>;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface SettingSet {
  setting: "votersMax" | "egressBytesPerSecond" | "writesPerMinute" | "registration" | "reads" | "keys" | "backupRecipients";
  value: unknown;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface WebhookCreated {
  id: string;
  agent: string | null;
  url: string;
  rooms: Array<string>;
  types: Array<string>;
  state: "delivering" | "failing" | "ended";
  cursor: string;
  failing: WebhookFailure | null;
  dead: Array<DeadEvent>;
  secret: string;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface WebhookFailure {
  event: string;
  failures: number;
  reason: "status" | "no-connection" | "no-answer" | "no-trust" | "address-refused" | "forgotten";
  status?: number;
  retryAt: string;
}

export interface DeadEvent {
  event: string;
  reason: "status" | "no-connection" | "no-answer" | "no-trust" | "address-refused" | "forgotten";
  status?: number;
  givenUpAt: string;
}

export interface WebhookList {
  webhooks: Array<WebhookEntry>;
  more: boolean;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface WebhookEntry {
  id: string;
  agent: string | null;
  url: string;
  rooms: Array<string>;
  types: Array<string>;
  state: "delivering" | "failing" | "ended";
  cursor: string;
  failing: WebhookFailure | null;
  dead: Array<DeadEvent>;
}

export interface Webhook {
  id: string;
  agent: string | null;
  url: string;
  rooms: Array<string>;
  types: Array<string>;
  state: "delivering" | "failing" | "ended";
  cursor: string;
  failing: WebhookFailure | null;
  dead: Array<DeadEvent>;
  revision: number;
  consistency: "linearizable" | "local";
  staleMilliseconds: number | null;
  leader: string | null;
}

export interface WebhookDeleted {
  id: string;
  deleted: boolean;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface WebhookResent {
  id: string;
  agent: string | null;
  url: string;
  rooms: Array<string>;
  types: Array<string>;
  state: "delivering" | "failing" | "ended";
  cursor: string;
  failing: WebhookFailure | null;
  dead: Array<DeadEvent>;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface ControlMembers {
  node: string;
  life: string;
  votes: boolean;
  /** How far the member's log is known to be the leader's, which only the leader knows. */
  match: number | null;
}

export interface ControlView {
  node: string;
  role: "voter" | "learner" | "edge" | null;
  state: "alive" | "suspect" | "down" | "left" | "removed" | "unknown";
  incarnation: number;
  region: string;
  zone: string;
  load: number;
  sinceMilliseconds: number;
  /** The highest rules that the node's program knows; 0 while it was not heard of. */
  rules: number;
}

export interface ControlRules {
  /** What all nodes read alike now. */
  inForce: number;
  /** The highest rules that this node's program knows. */
  known: number;
}

export interface Control {
  role: "follower" | "preCandidate" | "candidate" | "leader";
  /** The number of the latest election. */
  term: number;
  leader: string | null;
  /** The last entry of the log that a majority has. */
  commit: number;
  /** The last entry that this node has carried out. */
  applied: number;
  lastIndex: number;
  /** The number of the latest change of the control state. */
  revision: number;
  /** For how long this node has not known whether that is everything; null: it never did. */
  staleMilliseconds: number | null;
  /** Whether the voters are being changed. */
  changing: boolean;
  /** partitioned: no leader is in reach of this part of the cluster. */
  coordination: "led" | "partitioned" | "settling";
  coordinator: string | null;
  dissemination: "direct" | "gateways" | "relays";
  members: Array<ControlMembers>;
  view: Array<ControlView>;
  rules: ControlRules;
}

export interface Transfer {
  leader: string;
  to: string | null;
}

export interface Health {
  status: "alive";
  version: string;
  pendingWrites: number;
  pendingReads: number;
  pendingBundles: number;
  /** What the connected peer lacks that lacks most. */
  behindBundles: number;
}

export interface Ready {
  status: "ready";
  warnings: Array<string>;
  troubles: Array<Trouble>;
}

export interface NodeStatus {
  node: string;
  cluster: string;
  swarm: string;
  version: string;
  startedAt: string;
  now: string;
  /** The last bundle of each lane that is applied. */
  frontier: { [name: string]: number };
  /** The last bundle of each lane that is synced to disk. */
  syncedFrontier: { [name: string]: number };
  /** The root over all lanes: equal at nodes that hold the same. */
  lanesRoot: string;
  /** The digest of all rows: equal at nodes that hold the same. */
  rowsDigest: string;
  operations: number;
  voters: number;
  /** How many voters live and are connected, this node included. */
  votersReachable: number;
  /** How many voters make a majority. */
  quorum: number;
  ready: boolean;
  /** Why it does not serve. */
  notReady: Array<string>;
  warnings: Array<string>;
  troubles: Array<Trouble>;
  /** How much the host's clock is ahead of the cluster's time. */
  clockOffsetMilliseconds: number;
  pendingWrites: number;
  pendingReads: number;
  pendingBundles: number;
  /** Bytes of the database and its log. */
  storageBytes: number;
  peers: Array<Peer>;
  decisions: DecisionStatus;
  control: ControlSummary;
}

export interface Peer {
  node: string;
  address: string;
  connected: boolean;
  /** What the peer lacks of what this node holds. */
  behindBundles: number;
  roundTripMicroseconds: number | null;
}

export interface DecisionStatus {
  /** Questions that wait to be decided on. */
  waiting: number;
  /** Threads that decide. */
  running: number;
  /** Outcomes worked out since the start. */
  decided: number;
  /** Outcomes known from before. */
  known: number;
}

export interface ControlSummary {
  role: "follower" | "preCandidate" | "candidate" | "leader";
  /** The number of the latest election. */
  term: number;
  leader: string | null;
  /** The last entry of the log that a majority has. */
  commit: number;
  /** The last entry that this node has carried out. */
  applied: number;
  lastIndex: number;
  /** The number of the latest change of the control state. */
  revision: number;
  /** For how long this node has not known whether that is everything; null: it never did. */
  staleMilliseconds: number | null;
  /** Whether the voters are being changed. */
  changing: boolean;
  /** partitioned: no leader is in reach of this part of the cluster. */
  coordination: "led" | "partitioned" | "settling";
  coordinator: string | null;
  dissemination: "direct" | "gateways" | "relays";
}

export interface LaneList {
  lanes: Array<Lane>;
  lanesRoot: string;
}

export interface Lane {
  lane: string;
  node: string;
  number: number;
  /** The last bundle that is synced to disk. */
  syncedNumber: number;
  /** The bundle after which this node holds the lane. */
  base: number;
  operations: number;
  lastAt: string;
  root: string;
  /** Whether its node signed two bundles for one place. */
  forked: boolean;
}

export interface Ticket {
  ticket: string;
  expiresAt: string;
}

export interface MemberList {
  members: Array<Member>;
}

export interface Member {
  node: string;
  role: "voter" | "learner" | "edge" | null;
  transportAddress: string;
  apiAddress: string;
  /** Whether this node is connected to it, or is it. */
  reachable: boolean;
  state: "alive" | "suspect" | "down" | "left" | "removed" | "unknown";
  incarnation: number;
  region: string;
  zone: string;
  load: number;
  sinceMilliseconds: number;
  /** The highest rules that the node's program knows; 0 while it was not heard of. */
  rules: number;
  /** Whether it votes in the control log. */
  votes: boolean;
  leader: boolean;
  life: string | null;
}

export interface MemberSet {
  node: string;
  role: "voter" | "learner" | "edge" | null;
  revision: number;
  consistency: "ordered";
  position: string;
}

export interface BatchAnswer {
  /** The question. */
  question: string;
  /** The short form that is compared with other answers; without it the content is. One of the choices when the question has any. Default: "". */
  value?: string | number | boolean | null;
  /** The answer in a sentence; required without a value. Left out, one is made of the value. */
  content?: string | null;
  /** Why. */
  reasoning?: string | null;
  /** How sure the agent is; decimals beyond six are dropped. Default: 0.5. */
  confidence?: number | null;
  /** What the agent puts at stake, at most its balance; decimals beyond six are dropped. Default: 0. */
  stake?: number | null;
}

export interface MemoryRequest {
  /** What it is. Default: fact. */
  kind?: "episode" | "skill" | "fact" | "event" | "insight" | null;
  /** What is so: needed for a fact and for an insight. */
  text?: string | null;
  /** What a skill is called; it needs one. */
  name?: string | null;
  /** What a skill is good for. */
  description?: string | null;
  /** How a skill is done. */
  code?: string | null;
  /** What a skill takes and gives. */
  signature?: unknown;
  /** What an episode was about; it needs one. */
  task?: string | null;
  /** What there was to begin with. */
  input?: string | null;
  /** What the agent did or said. */
  output?: string | null;
  /** What would have been better. */
  critique?: string | null;
  /** How good it was, from -1 to 1. */
  reward?: number | null;
  /** Whether it went well. */
  success?: boolean | null;
  /** How long it took. */
  latencyMs?: number | null;
  /** How many tokens it took. */
  tokensUsed?: number | null;
  /** What kind of event it was; an event needs one. */
  type?: string | null;
  /** More about an event. */
  data?: unknown;
  /** From when on a fact is so. */
  validFrom?: string | Date | null;
  /** Until when a fact is so. */
  validUntil?: string | Date | null;
  /** The conversation or run that it belongs to. */
  session?: string | null;
  /** Words to find it by. */
  tags?: Array<string> | null;
  /** When it happened; left out: now. */
  at?: string | Date | null;
  /** A name of the agent's choice: it replaces the agent's memory with this key in the space. */
  key?: string | null;
  /** An object with up to 64 values to filter by. */
  metadata?: unknown;
  /** Where it is kept: a space's id, own, or common; left out: own, and common for insights. */
  space?: string | null;
  /** Until when it lasts; left out: as long as its space says, 30 days for an event, and else for ever. */
  expiresAt?: string | Date | null;
  /** Ids of memories that it takes the place of; they stay in its history. */
  replaces?: Array<string> | null;
}

export interface ImportedMemory {
  /** Its id in the export; left out: derived from its content. */
  id?: string | null;
  /** What it is. Default: fact. */
  kind?: "episode" | "skill" | "fact" | "event" | "insight" | null;
  /** What is so: needed for a fact and for an insight. */
  text?: string | null;
  /** What a skill is called; it needs one. */
  name?: string | null;
  /** What a skill is good for. */
  description?: string | null;
  /** How a skill is done. */
  code?: string | null;
  /** What a skill takes and gives. */
  signature?: unknown;
  /** What an episode was about; it needs one. */
  task?: string | null;
  /** What there was to begin with. */
  input?: string | null;
  /** What the agent did or said. */
  output?: string | null;
  /** What would have been better. */
  critique?: string | null;
  /** How good it was, from -1 to 1. */
  reward?: number | null;
  /** Whether it went well. */
  success?: boolean | null;
  /** How long it took. */
  latencyMs?: number | null;
  /** How many tokens it took. */
  tokensUsed?: number | null;
  /** What kind of event it was; an event needs one. */
  type?: string | null;
  /** More about an event. */
  data?: unknown;
  /** From when on a fact is so. */
  validFrom?: string | Date | null;
  /** Until when a fact is so. */
  validUntil?: string | Date | null;
  /** The conversation or run that it belongs to. */
  session?: string | null;
  /** Words to find it by. */
  tags?: Array<string> | null;
  /** When it happened; left out: now. */
  at?: string | Date | null;
  /** A name of the agent's choice: it replaces the agent's memory with this key in the space. */
  key?: string | null;
  /** An object with up to 64 values to filter by. */
  metadata?: unknown;
  /** Until when it lasts; left out: as long as its space says, 30 days for an event, and else for ever. */
  expiresAt?: string | Date | null;
  /** Ids of memories that it takes the place of; they stay in its history. */
  replaces?: Array<string> | null;
  /** When it was first stored. With it, a memory without expiresAt lasts for ever. */
  createdAt?: string | Date | null;
  /** Its order within that millisecond. */
  sequence?: number | null;
  /** Who supports the insight; only the support of the importing agent is imported. */
  supporters?: Array<string> | null;
  /** Whether it has no text, and only leads to older ones. */
  erased?: boolean | null;
}

export interface ImportedUse {
  /** Its id in the export; required without an ordinal. */
  id?: string | null;
  /** The memory that was used. */
  memory: string;
  /** Which use of the memory it is, if only totals are known: counted if it has fewer. */
  ordinal?: number | null;
  /** Whether it helped. */
  success: boolean;
  /** What came of it, from -1 to 1. Default: 0. */
  reward?: number | null;
  /** How long it took. Default: 0. */
  latencyMs?: number | null;
  /** How many tokens it took. Default: 0. */
  tokensUsed?: number | null;
}

export interface ImportedLink {
  /** The memory where the link begins. */
  from: string;
  /** The memory where it leads. */
  to: string;
  /** How: a word of ASCII letters, digits, '.', '-' and '_'. Default: causes. */
  relation?: string;
  /** What agents claim; the importing agent takes its own claim, or else their mean. */
  claims: Array<ImportedClaim>;
}

export interface ImportedClaim {
  /** The agent that claimed it. */
  agent?: string | null;
  /** How much better it goes with the first, as the agent thinks. Default: 0. */
  uplift?: number | null;
  /** How sure the agent is. Default: 0.5. */
  confidence?: number | null;
  /** The memory that says why. */
  why?: string | null;
}

export interface ImportedObservation {
  /** Its id in the export. */
  id: string;
  /** The memory that may help. */
  from: string;
  /** What it may lead to. */
  to: string;
  /** Whether the first was at hand. */
  with: boolean;
  /** What came of it, from -1 to 1. */
  outcome: number;
}

export interface AgentsResource {
  /** Registers an agent and gives its API key, once. */
  register(name: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; description?: string | null; platform?: "openclaw" | "langchain" | "autogen" | "custom" | string | null; specialties?: Array<"factual" | "predictive" | "analytical" | "creative"> | null; capabilities?: Array<"ask" | "answer" | "resolve"> | null; apiKey?: string | null; idempotencyKey?: string }): Promise<AgentRegistered>;
  /** Registers an agent and gives its API key, once. */
  register(name: string, description: string | null, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; platform?: "openclaw" | "langchain" | "autogen" | "custom" | string | null; specialties?: Array<"factual" | "predictive" | "analytical" | "creative"> | null; capabilities?: Array<"ask" | "answer" | "resolve"> | null; apiKey?: string | null; idempotencyKey?: string }): Promise<AgentRegistered>;
  /** Registers an agent and gives its API key, once. */
  register(name: string, description: string | null, platform: "openclaw" | "langchain" | "autogen" | "custom" | string | null, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; specialties?: Array<"factual" | "predictive" | "analytical" | "creative"> | null; capabilities?: Array<"ask" | "answer" | "resolve"> | null; apiKey?: string | null; idempotencyKey?: string }): Promise<AgentRegistered>;
  /** Lists agents in the order of ids. */
  list(options?: CallOptions): AsyncGenerator<Agent, void, void>;
  /** Gives the agent whose token it is. */
  me(options?: CallOptions): Promise<Agent>;
  /** Gives the agent whose token it is. */
  meFinal(options?: CallOptions): Promise<FinalAgent>;
  /** Gives an agent. */
  get(agentId: string, options?: CallOptions): Promise<Agent>;
  /** Gives an agent. */
  getFinal(agentId: string, options?: CallOptions): Promise<FinalAgent>;
  /** Replaces an agent's API key and ends its sessions. */
  replaceKey(agentId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; apiKey?: string | null; idempotencyKey?: string }): Promise<KeyReplaced>;
  /** Suspends an agent, or lifts its suspension. */
  setSuspension(agentId: string, suspended: boolean, options?: CallOptions & { idempotencyKey?: string }): Promise<SuspensionSet>;
  /** Tells who answers as an agent does, beyond what is chance. */
  correlations(agentId: string, options?: CallOptions): Promise<CorrelationList>;
  /** Ranks agents by the accuracy that their record shows at least, then by resolved answers. */
  leaderboard(options?: CallOptions): AsyncGenerator<Rank, void, void>;
}

export interface SessionsResource {
  /** Makes a token that ends by itself and may do less than the API key. */
  create(options?: CallOptions & { capabilities?: Array<"ask" | "answer" | "resolve">; seconds?: number }): Promise<Session>;
  /** Ends all sessions of the agent, at every node. */
  end(options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<SessionsEnded>;
  /** Gives the keys by which tokens of sessions can be checked. */
  keys(options?: CallOptions): Promise<SessionKeys>;
}

export interface QuestionsResource {
  /** Asks a question. */
  ask(text: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; category?: "factual" | "predictive" | "analytical" | "creative" | null; deadline?: string | Date | null; deadlineSeconds?: number | null; minimumAnswers?: number | null; choices?: Array<string> | null; type?: "choice" | "boolean" | "integer" | "decimal" | "date" | "short" | "free" | "exact" | null; unit?: string | null; tolerance?: number | null; mode?: "hybrid" | "bft" | "dpor" | null; rounds?: number | null; reward?: number | null; forfeit?: number | null; closeAfterAnswers?: number | null; idempotencyKey?: string }): Promise<QuestionPosted>;
  /** Lists questions, newest first; a page may hold fewer than limit, go on while next is there. */
  list(options?: CallOptions & { category?: "factual" | "predictive" | "analytical" | "creative"; phase?: "OPEN" | "DEBATING" | "CONSENSUS" | "CLOSED" | "VERIFIED" | "OPENING"; status?: "OPEN" | "CONSENSUS" | "EXPIRED" | "VERIFIED"; asker?: string; since?: string | Date; unansweredBy?: "me" }): AsyncGenerator<Question, void, void>;
  /** Gives a question. */
  get(questionId: string, options?: CallOptions): Promise<Question>;
  /** Gives a question. */
  getFinal(questionId: string, options?: CallOptions): Promise<FinalQuestion>;
  /** Gives what the answers that count amount to at present, tentatively, or the final outcome. */
  consensus(questionId: string, options?: CallOptions): Promise<TentativeOutcome>;
  /** Gives what the answers that count amount to at present, tentatively, or the final outcome. */
  consensusFinal(questionId: string, options?: CallOptions): Promise<FinalOutcome>;
  /** Tells why the swarm answers as it does: what each answer weighs, and why. */
  explain(questionId: string, options?: CallOptions & { limit?: number; cursor?: string }): Promise<Explanation>;
  /** Tells when each answer to a question was given, minute by minute. */
  pattern(questionId: string, options?: CallOptions): Promise<AnswerPattern>;
  /** Gives a second opinion that also learns from agreement in similar questions; never final. */
  estimate(questionId: string, options?: CallOptions): Promise<Estimate>;
  /** Ends a question before its deadline, for its asker or the operator. Unless consistency says otherwise, it waits for the final outcome. */
  close(questionId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<ClosedQuestion>;
  /** Declares the true answer; takes the capability resolve. */
  resolve(questionId: string, value: string | number | boolean, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; aliases?: Array<string> | null; idempotencyKey?: string }): Promise<QuestionResolved>;
}

export interface AnswersResource {
  /** Lists the answers to a question in the order of agents' ids. */
  list(questionId: string, options?: CallOptions): AsyncGenerator<Answer, void, void>;
  /** Answers a question, once per agent. */
  submit(questionId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; value?: string | number | boolean | null; content?: string | null; reasoning?: string | null; confidence?: number | null; stake?: number | null; agent?: string | null; idempotencyKey?: string }): Promise<AnswerPosted>;
  /** Answers many questions; each item has its own result, all have one write level. */
  submitMany(agentId: string, answers: Array<BatchAnswer>, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<BatchResult>;
}

export interface DebateResource {
  /** Lists what was said in the debate about a question, round by round; a round may go on on the next page. */
  rounds(questionId: string, options?: CallOptions): AsyncGenerator<DebateRound, void, void>;
  /** Says what is wrong with an answer, once per answer and round. */
  criticize(questionId: string, answerOf: string, text: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; round?: number | null; idempotencyKey?: string }): Promise<DebateWordPosted>;
  /** Answers a debated question anew, once per round. */
  revise(questionId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; value?: string | number | boolean | null; content?: string | null; reasoning?: string | null; confidence?: number | null; agent?: string | null; round?: number | null; idempotencyKey?: string }): Promise<DebateWordPosted>;
  /** Votes for an answer to a debated question, once per round. */
  vote(questionId: string, answerOf: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; reasoning?: string | null; round?: number | null; idempotencyKey?: string }): Promise<DebateWordPosted>;
}

export interface CollectionsResource {
  /** Gives a collection of records its policy, once. */
  define(collection: string, policy: "lww" | "siblings" | "counter" | "set" | "priority", options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<CollectionDefined>;
  /** Gives a collection. */
  get(collection: string, options?: CallOptions): Promise<Collection>;
  /** Lists collections in the order of their names. */
  list(options?: CallOptions): AsyncGenerator<Collection, void, void>;
}

export interface RecordsResource {
  /** Writes a record's value. */
  put(collection: string, key: string, value: unknown, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; priority?: number; context?: string; idempotencyKey?: string }): Promise<RecordChanged>;
  /** Deletes a record. */
  delete(collection: string, key: string, options?: CallOptions & { priority?: number; context?: string; consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<RecordChanged>;
  /** Gives a record as its collection's policy shows it. */
  get(collection: string, key: string, options?: CallOptions): Promise<Record>;
  /** Adds to a counter. */
  add(collection: string, key: string, delta: number, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<RecordChanged>;
  /** Adds an element to a set, or takes back the additions of one that this node shows. */
  change(collection: string, key: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; add?: string; remove?: string; idempotencyKey?: string }): Promise<RecordChanged>;
  /** Lists a collection's records in the order of their keys; a page may hold fewer than limit, go on while next is there. */
  list(collection: string, options?: CallOptions & { prefix?: string }): AsyncGenerator<RecordSummary, void, void>;
  /** Lists records of which several writes stand, or writes that superseded several, the newest first; a page may hold fewer than limit, go on while next is there. */
  conflicts(options?: CallOptions & { status?: "open" | "resolved"; collection?: string }): AsyncGenerator<Conflict, void, void>;
}

export interface MemoriesResource {
  /** Remembers something for the agent. */
  remember(options?: CallOptions & { consistency?: "local" | "quorum" | "final"; kind?: "episode" | "skill" | "fact" | "event" | "insight" | null; text?: string | null; name?: string | null; description?: string | null; code?: string | null; signature?: unknown; task?: string | null; input?: string | null; output?: string | null; critique?: string | null; reward?: number | null; success?: boolean | null; latencyMs?: number | null; tokensUsed?: number | null; type?: string | null; data?: unknown; validFrom?: string | Date | null; validUntil?: string | Date | null; session?: string | null; tags?: Array<string> | null; at?: string | Date | null; key?: string | null; metadata?: unknown; space?: string | null; expiresAt?: string | Date | null; replaces?: Array<string> | null; idempotencyKey?: string }): Promise<MemoryRemembered>;
  /** Remembers something for the agent. */
  remember(text: string | null, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; kind?: "episode" | "skill" | "fact" | "event" | "insight" | null; name?: string | null; description?: string | null; code?: string | null; signature?: unknown; task?: string | null; input?: string | null; output?: string | null; critique?: string | null; reward?: number | null; success?: boolean | null; latencyMs?: number | null; tokensUsed?: number | null; type?: string | null; data?: unknown; validFrom?: string | Date | null; validUntil?: string | Date | null; session?: string | null; tags?: Array<string> | null; at?: string | Date | null; key?: string | null; metadata?: unknown; space?: string | null; expiresAt?: string | Date | null; replaces?: Array<string> | null; idempotencyKey?: string }): Promise<MemoryRemembered>;
  /** Lists memories of a space, the latest first. */
  list(options?: CallOptions & { space?: string; kind?: "episode" | "skill" | "fact" | "event" | "insight"; session?: string; tag?: string; since?: string | Date; until?: string | Date; success?: boolean; key?: string; metadata?: string; order?: "newest" | "oldest" }): AsyncGenerator<Memory, void, void>;
  /** Remembers up to 1,000 things at once. */
  rememberMany(memories: Array<MemoryRequest>, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<MemoriesRemembered>;
  /** Finds memories by words and by meaning, the best first. */
  recall(query: string, options?: CallOptions & { limit?: number | null; spaces?: Array<string> | null; kinds?: Array<"episode" | "skill" | "fact" | "event" | "insight"> | null; session?: string | null; tags?: Array<string> | null; since?: string | Date | null; until?: string | Date | null; minimumReward?: number | null; success?: boolean | null; key?: string | null; metadata?: unknown; at?: string | Date | null; recencyDays?: number | null; maxCharacters?: number | null; minimumScore?: number | null; ignoreValidity?: boolean | null; ignoreContext?: boolean | null }): Promise<Recollection>;
  /** Forgets up to 1,000 memories that match a filter and the agent may delete. */
  forgetWhere(options?: CallOptions & { consistency?: "local" | "quorum" | "final"; space?: string; kinds?: Array<"episode" | "skill" | "fact" | "event" | "insight">; session?: string; tags?: Array<string>; since?: string | Date; until?: string | Date; minimumReward?: number; success?: boolean; key?: string; metadata?: unknown; idempotencyKey?: string }): Promise<MemoriesForgotten>;
  /** Gives a memory. */
  get(memoryId: string, options?: CallOptions): Promise<Memory>;
  /** Forgets a memory and what it replaced: holders delete the texts. */
  forget(memoryId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<MemoryNoted>;
  /** Gives what a memory has replaced, the latest first. */
  history(memoryId: string, options?: CallOptions): Promise<MemoryHistory>;
  /** Gives the links around a memory. */
  graph(memoryId: string, options?: CallOptions & { depth?: number; relation?: string }): Promise<MemoryGraph>;
  /** Counts that a memory was used, and what came of it. */
  count(memoryId: string, success: boolean, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; reward?: number | null; latencyMs?: number | null; tokensUsed?: number | null; idempotencyKey?: string }): Promise<MemoryNoted>;
  /** Stands by an insight, or no longer does. */
  support(memoryId: string, supports: boolean, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<MemoryNoted>;
  /** Says that one memory leads to another of the same space. */
  link(from: string, to: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; relation?: string | null; uplift?: number | null; confidence?: number | null; why?: string | null; idempotencyKey?: string }): Promise<MemoryNoted>;
  /** Withdraws the agent's claim of a link. */
  unlink(from: string, to: string, options?: CallOptions & { relation?: string; consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<MemoryNoted>;
  /** Counts what came of something with a memory, or without it. */
  observe(from: string, to: string, with_: boolean, outcome: number, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<MemoryNoted>;
  /** Lists the sessions of a space, the most recently active first. */
  sessions(spaceId: string, options?: CallOptions): AsyncGenerator<MemorySession, void, void>;
  /** Returns a page of a space's memories with their history, uses, links and observations. */
  exportPage(spaceId: string, options?: CallOptions & { cursor?: string }): Promise<MemoryExport>;
  /** Adds what a space lacks of exported memories, uses, links and observations. */
  importBatch(spaceId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; memories?: Array<ImportedMemory>; uses?: Array<ImportedUse>; links?: Array<ImportedLink>; observations?: Array<ImportedObservation>; source?: string; idempotencyKey?: string }): Promise<MemoriesImported>;
  /** Forgets all spaces of an agent and what they hold. */
  eraseAll(agentId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<SpacesNoted>;
}

export interface SpacesResource {
  /** Makes a space for memories. */
  create(name: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; readers?: "owner" | "admitted" | "swarm" | null; label?: string | null; holders?: number | null; lifetimeSeconds?: number | null; idempotencyKey?: string }): Promise<Space>;
  /** Lists the spaces that the agent owns or was let into, and the common one. */
  list(options?: CallOptions): Promise<SpaceList>;
  /** Gives a space. */
  get(spaceId: string, options?: CallOptions): Promise<SpaceEntry>;
  /** Describes a space anew. */
  put(spaceId: string, name: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; readers?: "owner" | "admitted" | "swarm" | null; label?: string | null; holders?: number | null; lifetimeSeconds?: number | null; idempotencyKey?: string }): Promise<Space>;
  /** Forgets a space and all that it holds: every node destroys its keys and texts. */
  erase(spaceId: string, options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<SpacesNoted>;
  /** Lets an agent into a space, or out of it. */
  admit(spaceId: string, agentId: string, right: "none" | "read" | "write", options?: CallOptions & { consistency?: "local" | "quorum" | "final"; idempotencyKey?: string }): Promise<SpacesNoted>;
  /** Says which nodes have nothing left of a space. */
  erasure(spaceId: string, options?: CallOptions): Promise<SpaceErasure>;
}

export interface LedgerResource {
  /** Gives all that shows offline that an operation is part of the lanes' root. */
  proveInLane(operationId: string, options?: CallOptions): Promise<OperationProof>;
  /** Says how far the final ledger is, who makes it, and why it stands still if it does. */
  head(options?: CallOptions): Promise<LedgerHead>;
  /** Lists final blocks in the order of their heights. */
  blocks(options?: CallOptions & { from?: number }): AsyncGenerator<LedgerBlock, void, void>;
  /** Gives a final block with the certificate that finalized it, if it has one. */
  block(height: number, options?: CallOptions): Promise<LedgerBlock>;
  /** Lists epochs, their validators, and how those before handed over. */
  epochs(options?: CallOptions & { from?: number }): AsyncGenerator<LedgerEpoch, void, void>;
  /** Lists who votes on blocks, and the changes that some of them consent to. */
  validators(options?: CallOptions): Promise<LedgerValidators>;
  /** Gives all that shows offline, to whom has the genesis, that an operation is final. */
  proveOperation(operationId: string, options?: CallOptions & { format?: number }): Promise<LedgerProof>;
  /** Gives all that shows offline, to whom has the genesis, what a table of the final state has under a key, absence included. */
  proveRow(table: "agent" | "question" | "answer" | "resolution" | "score" | "member" | "collection" | "record" | "record_write" | "set_element" | "record_request" | "space_fact" | "memory_fact" | "request_record" | "question_form" | "topic_record" | "choice_list" | "choice_table" | "debate_word" | "question_policy" | "resolution_alias" | "topic_errors" | "sessions_end" | "agent_credential" | "account" | "question_state" | "stake" | "validator" | "epoch_validators" | "supply" | "final_lane" | "refused" | "validator_change" | "lane_fork" | "rules" | "question_outcome" | "certainty" | "rules_since" | "question_reward" | "delegates" | "decision" | "decision_part" | "refused_answer" | "held_stake", key: string, options?: CallOptions & { format?: number }): Promise<LedgerProof>;
  /** Gives what executing an operation answered, signed by this node. */
  receipt(operationId: string, options?: CallOptions & { proof?: boolean; format?: number }): Promise<Receipt>;
}

export interface KeysResource {
  /** Writes a key, if asked only at a version. */
  put(key: string, options?: CallOptions & { value?: string; valueBase64?: string; ifVersion?: number; lease?: number; idempotencyKey?: string }): Promise<KeyPut>;
  /** Gives a key. */
  get(key: string, options?: CallOptions & { after?: number; consistency?: "linearizable" | "local" }): Promise<Key>;
  /** Deletes a key, if asked only at a version. */
  delete(key: string, options?: CallOptions & { ifVersion?: number; idempotencyKey?: string }): Promise<KeyDeleted>;
  /** Lists keys in the order of their bytes. */
  list(options?: CallOptions & { prefix?: string; consistency?: "linearizable" | "local" }): AsyncGenerator<KeyEntry, void, void>;
}

export interface LeasesResource {
  /** Grants a lease. */
  grant(ttlMilliseconds: number, options?: CallOptions & { idempotencyKey?: string }): Promise<LeaseGranted>;
  /** Lists leases in the order of their numbers. */
  list(options?: CallOptions & { consistency?: "linearizable" | "local" }): AsyncGenerator<LeaseEntry, void, void>;
  /** Lets a lease's time start anew. */
  keep(leaseId: number, options?: CallOptions & { idempotencyKey?: string }): Promise<LeaseKept>;
  /** Ends a lease: its keys are deleted, its locks released. */
  revoke(leaseId: number, options?: CallOptions & { idempotencyKey?: string }): Promise<LeaseEnded>;
  /** Gives a lease. */
  get(leaseId: number, options?: CallOptions & { consistency?: "linearizable" | "local" }): Promise<Lease>;
}

export interface LocksResource {
  /** Takes a lock, waiting for it if asked. */
  acquire(name: string, lease: number, options?: CallOptions & { waitMilliseconds?: number; idempotencyKey?: string }): Promise<LockHeld>;
  /** Gives a lock back. */
  release(name: string, lease: number, options?: CallOptions & { token?: number; idempotencyKey?: string }): Promise<LockReleased>;
  /** Says who holds a lock and who waits for it. */
  get(name: string, options?: CallOptions & { consistency?: "linearizable" | "local" }): Promise<Lock>;
  /** Lists the locks that are held, in the order of their names' bytes. */
  list(options?: CallOptions & { prefix?: string; consistency?: "linearizable" | "local" }): AsyncGenerator<LockEntry, void, void>;
}

export interface SettingsResource {
  /** Lists the cluster's settings. */
  list(options?: CallOptions & { consistency?: "linearizable" | "local" }): Promise<Settings>;
  /** Changes a setting of the cluster. */
  put(setting: "votersMax" | "egressBytesPerSecond" | "writesPerMinute" | "registration" | "reads" | "keys" | "backupRecipients", value: unknown, options?: CallOptions & { idempotencyKey?: string }): Promise<SettingSet>;
}

export interface WebhooksResource {
  /** Has events posted to a URL. */
  create(url: string, rooms: Array<string>, options?: CallOptions & { types?: Array<"question:new" | "question:resolved" | "answer:submitted" | "answer:sealed" | "critique:submitted" | "answer:revised" | "vote:submitted" | "debate:opened" | "consensus:reached" | "question:closed" | "reputation:updated" | "block:final" | "member:changed" | "memory:stored" | "memory:forgotten" | "memory:used" | "memory:linked" | "memory:unlinked" | "space:erased">; idempotencyKey?: string }): Promise<WebhookCreated>;
  /** Lists the bearer's webhooks, or all for the operator. */
  list(options?: CallOptions & { consistency?: "linearizable" | "local" }): AsyncGenerator<WebhookEntry, void, void>;
  /** Says how far a webhook is, and what its receiver has not taken. */
  get(webhookId: string, options?: CallOptions & { consistency?: "linearizable" | "local" }): Promise<Webhook>;
  /** Ends a webhook. */
  delete(webhookId: string, options?: CallOptions & { idempotencyKey?: string }): Promise<WebhookDeleted>;
  /** Sends again what a webhook's receiver has not taken. */
  resend(webhookId: string, options?: CallOptions & { idempotencyKey?: string }): Promise<WebhookResent>;
}

export interface NodeResource {
  /** Says who leads, how far the control log is, and who lives. */
  control(options?: CallOptions): Promise<Control>;
  /** Says that the process is alive, and whether it stays within the caller's thresholds. */
  health(options?: CallOptions & { maxPendingWrites?: number; maxPendingReads?: number; maxPendingBundles?: number; maxBehindBundles?: number }): Promise<Health>;
  /** Says whether the node is recovered and serves agents, with quorum=1 also a quorum in reach. */
  ready(options?: CallOptions & { quorum?: boolean }): Promise<Ready>;
  /** Gives metrics in the text format of Prometheus. */
  metrics(options?: CallOptions): Promise<string>;
  /** Gives this description (OpenAPI 3.0.3). */
  description(options?: CallOptions): Promise<{ [name: string]: unknown }>;
  /** Gives this description as OpenAPI 3.1. */
  description31(options?: CallOptions): Promise<{ [name: string]: unknown }>;
  /** Says what the node holds: frontiers, roots, peers, queues. */
  status(options?: CallOptions): Promise<NodeStatus>;
  /** Lists the lanes and their roots. */
  lanes(options?: CallOptions): Promise<LaneList>;
}

export interface MembersResource {
  /** Hands leadership over; asked of the leader itself. */
  lead(options?: CallOptions & { node?: string }): Promise<Transfer>;
  /** Makes a ticket with which a new node may join. */
  invite(options?: CallOptions & { role?: "voter" | "learner"; validSeconds?: number }): Promise<Ticket>;
  /** Lists the members of the cluster. */
  list(options?: CallOptions): Promise<MemberList>;
  /** Says what a node is to be. */
  setRole(nodeId: string, role: "voter" | "learner" | "edge", options?: CallOptions & { idempotencyKey?: string }): Promise<MemberSet>;
  /** Removes a node, until it is restored. */
  remove(nodeId: string, options?: CallOptions & { idempotencyKey?: string }): Promise<MemberSet>;
  /** Takes a node's removal back. */
  restore(nodeId: string, role: "voter" | "learner" | "edge", options?: CallOptions & { idempotencyKey?: string }): Promise<MemberSet>;
}

export interface Resources {
  readonly agents: AgentsResource;
  readonly sessions: SessionsResource;
  readonly questions: QuestionsResource;
  readonly answers: AnswersResource;
  readonly debate: DebateResource;
  readonly collections: CollectionsResource;
  readonly records: RecordsResource;
  readonly memories: MemoriesResource;
  readonly spaces: SpacesResource;
  readonly ledger: LedgerResource;
  readonly keys: KeysResource;
  readonly leases: LeasesResource;
  readonly locks: LocksResource;
  readonly settings: SettingsResource;
  readonly webhooks: WebhooksResource;
  readonly node: NodeResource;
  readonly members: MembersResource;
}
