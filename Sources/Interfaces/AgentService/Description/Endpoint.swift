package import JSONText

/// Who may ask.
package enum Access: Sendable {
  /// Anybody, whatever the settings: probes, descriptions and public keys.
  case always
  /// Anybody; an agent or the operator where the setting `reads` is `token`. The same holds for
  /// `openOrAgent` and `openOrBearer`.
  case open
  /// Anybody, and the operator may do more; only the operator where `registration` is `operator`.
  case openOrOperator
  /// Anybody; a registered agent, when the request has a parameter that is about the caller.
  case openOrAgent(with: String)
  /// Anybody; who sends a token is asked who it is, an agent or the operator.
  case openOrBearer
  /// A registered agent.
  case agent
  /// A registered agent, or the operator.
  case agentOrOperator
  /// The operator.
  case operator_
}

/// What an endpoint reads or writes.
package enum EndpointKind: Sendable {
  /// What this node has.
  case node
  /// The same, or the final state if asked.
  case nodeOrLedger
  /// The final ledger.
  case ledger
  /// The node's lane is written.
  case lane
  /// The control state, as fresh as the caller asks for.
  case control
  /// A command for the control state is ordered.
  case command
}

/// What a request came to, ready for any door.
package struct Output {
  /// Whether the request made something that was not there.
  package let isNew: Bool
  /// The name of what it made, if it has one.
  package let newName: String?
  /// Writes the result as one JSON value.
  package let write: (inout JSONWriter) -> Void

  init(_ response: some Response) {
    isNew = response.isNew
    newName = response.newName
    write = response.write
  }
}

/// One thing that can be asked of a node: who may ask, what comes in, what goes out, what does it.
///
/// All doors work from this list, and so do their descriptions.
///
/// Safe: what an endpoint holds beside values are functions of this module that capture nothing.
package struct Endpoint: @unchecked Sendable {
  /// Its name in descriptions and metrics.
  package let name: String
  /// What it does, in one sentence.
  package let summary: String
  /// Who may ask.
  package let access: Access
  /// What it reads or writes.
  package let use: EndpointKind
  /// The parameters, with those that all requests of its use have.
  package let query: ObjectRule
  /// The object that comes with a request; `nil` for none.
  package let body: ObjectRule?
  /// What a result looks like; `nil` when a door makes it.
  package let result: Shape?
  /// Whether a result holds a secret, which nobody may keep on the way.
  package let isSecret: Bool
  /// Whether requests may have an `Idempotency-Key`: all that change something.
  package let takesKey: Bool
  /// The refusals beyond those that follow from access, parameters and use.
  package let problems: [ProblemKind]
  let run: (RequestContext, FieldValues) throws(APIProblem) -> Deferred<Output>

  /// An endpoint whose requests say something beside their names. `changesNode` marks one that
  /// changes something without writing to a lane or to the Raft log.
  init<Input: Request, Result: Response>(
    _ name: String, _ summary: String, _ access: Access = .open, _ use: EndpointKind = .node,
    isSecret: Bool = false, changesNode: Bool = false, problems: [ProblemKind] = [],
    _ function: @escaping (RequestContext) -> (Input) throws(APIProblem) -> Deferred<Result>
  ) {
    let rule = Input.makeRule()
    let isBody = Input.title != nil
    self.init(
      name, summary, access, use, isSecret, problems, query: isBody ? [] : rule.fields,
      body: isBody ? rule : nil, result: Result.shape, changesNode: changesNode
    ) { call, values throws(APIProblem) in
      try function(call)(Input(values)).map { Output($0) }
    }
  }

  /// An endpoint whose requests say nothing more.
  init<Result: Response>(
    _ name: String, _ summary: String, _ access: Access = .open, _ use: EndpointKind = .node,
    isSecret: Bool = false, problems: [ProblemKind] = [],
    _ function: @escaping (RequestContext) -> () throws(APIProblem) -> Deferred<Result>
  ) {
    self.init(
      name, summary, access, use, isSecret, problems, query: [], body: nil, result: Result.shape
    ) { call, _ throws(APIProblem) in
      try function(call)().map { Output($0) }
    }
  }

  /// An endpoint that a door serves by itself: what it gives is in a form of that door.
  package init(
    ofDoor name: String, _ summary: String, _ access: Access = .open, query: [FieldRule] = [],
    problems: [ProblemKind] = []
  ) {
    self.init(
      name, summary, access, .node, false, problems, query: query, body: nil, result: nil
    ) { _, _ in
      preconditionFailure("\(name) is served by a door")
    }
  }

  private init(
    _ name: String, _ summary: String, _ access: Access, _ use: EndpointKind, _ isSecret: Bool,
    _ problems: [ProblemKind], query: [FieldRule], body: ObjectRule?, result: Shape?,
    changesNode: Bool = false,
    run: @escaping (RequestContext, FieldValues) throws(APIProblem) -> Deferred<Output>
  ) {
    self.name = name
    self.summary = summary
    self.access = access
    self.use = use
    self.isSecret = isSecret
    takesKey =
      switch use {
      case .lane, .command: true
      case .node, .nodeOrLedger, .ledger, .control: changesNode
      }
    self.problems = problems
    self.query = ObjectRule(name, query + CallOptions.rules(for: use))
    self.body = body
    self.result = result
    self.run = run
  }

  /// The bytes of stored content from which on a page of a list ends early.
  package static let pageBytesMax = 2 << 20
  /// The bytes that are reserved for one element of a list: those of the largest record.
  private static let elementBytes = 16 << 10

  /// The bytes to reserve for its result before it runs, given the request's `limit`.
  package func resultBytes(limit: Int64?) -> Int {
    guard let fallback = (body ?? query).fields.first(where: { $0.name == "limit" })?.fallback
    else { return ["exportMemories", "getMemoryHistory"].contains(name) ? Self.pageBytesMax : 0 }
    let count = Int(min(max(limit ?? Int64(fallback) ?? 1, 1), 1_000))
    return min(count * Endpoint.elementBytes, Endpoint.pageBytesMax)
  }

  /// The names of the endpoints that need no swarm.
  static let ofNode = Set(
    (keys + leases + locks + controlPlane + webhooks + node + history + members).map(\.name)
  ).subtracting(["listLanes"])

  /// Every endpoint that all doors have, in the order of the description.
  package static let all: [Endpoint] =
    agents + credentials + patterns + sessions + questions + endings + explanations + estimates
    + answers
    + debates + collections
    + records
    + conflicts + memories + spaces + links + ledger + keys + leases + locks + controlPlane
    + webhooks + node + history + members
}
