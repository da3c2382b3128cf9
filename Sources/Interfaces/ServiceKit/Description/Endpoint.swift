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

/// What a request came to, ready for any API.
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

  /// Erases a handler's result. A ready one skips `map`, whose closure would be allocated, since
  /// this code is not specialized across modules.
  static func of(_ result: Deferred<some Response>) throws(APIProblem) -> Deferred<Output> {
    if case .now(let response) = result { return .now(Output(response)) }
    return try result.map { Output($0) }
  }
}

/// The HTTP route of an endpoint, and its name in the SDKs.
package struct HTTPBinding: Sendable {
  /// An HTTP method.
  package enum Method: String, Sendable { case get, post, put, patch, delete }

  /// The method.
  package let method: Method
  /// The path: `{x}` is a parameter, `{x}...` the rest as one parameter, `{x}/...` as several.
  package let path: String
  /// The resource and the method of the SDKs, such as `questions.ask`. Released names stay.
  package let sdkName: String
  /// The status of success; `nil` for 200, or for 201 when a lane write creates something.
  package let status: Int?
  /// The prefix of the `Location` of what a request creates.
  package let location: String?

  package init(
    _ method: Method, _ path: String, sdk: String, status: Int? = nil, location: String? = nil
  ) {
    self.method = method
    self.path = path
    sdkName = sdk
    self.status = status
    self.location = location
  }
}

/// One thing that can be asked of a node: who may ask, what comes in, what goes out, what does it.
///
/// All APIs work from this list, and so do their descriptions.
///
/// Safe: what an endpoint holds beside values are functions that capture nothing.
package final class Endpoint<Handler>: @unchecked Sendable {
  /// Its name in descriptions and metrics.
  package let name: String
  /// Its route; `nil` when an API serves it.
  package let binding: HTTPBinding?
  /// What it does, in one sentence.
  package let summary: String
  /// Who may ask.
  package let access: Access
  /// What it reads or writes.
  package let use: EndpointKind
  package let policy: EndpointPolicy
  /// The parameters, with those that all requests of its use have.
  package let query: ObjectRule
  /// The object that comes with a request; `nil` for none.
  package let body: ObjectRule?
  /// What a result looks like; `nil` when an API makes it.
  package let result: Shape?
  /// Whether a result holds a secret, which nobody may keep on the way.
  package let isSecret: Bool
  /// Whether requests may have an `Idempotency-Key`: all that change something.
  package let takesKey: Bool
  /// The refusals beyond those that follow from access, parameters and use.
  package let problems: [ProblemKind]
  /// Handles a request whose values have passed the rules.
  package let run: (Handler, FieldValues) throws(APIProblem) -> Deferred<Output>

  private init(
    name: String, binding: HTTPBinding?, summary: String, access: Access, use: EndpointKind,
    policy: EndpointPolicy,
    query: ObjectRule, body: ObjectRule?, result: Shape?, isSecret: Bool, takesKey: Bool,
    problems: [ProblemKind],
    run: @escaping (Handler, FieldValues) throws(APIProblem) -> Deferred<Output>
  ) {
    (self.name, self.binding, self.summary, self.access) = (name, binding, summary, access)
    self.policy = policy
    (self.use, self.query, self.body, self.result) = (use, query, body, result)
    (self.isSecret, self.takesKey, self.problems, self.run) = (isSecret, takesKey, problems, run)
  }
}

extension Endpoint {
  /// An endpoint whose requests say something beside their names. `changesNode` marks one that
  /// changes something without writing to a lane or to the Raft log.
  package convenience init<Input: Request, Result: Response>(
    _ name: String, _ binding: HTTPBinding, _ summary: String, _ access: Access = .open,
    _ use: EndpointKind = .node, policy: EndpointPolicy,
    isSecret: Bool = false, changesNode: Bool = false, problems: [ProblemKind] = [],
    _ function: @escaping (Handler) -> (Input) throws(APIProblem) -> Deferred<Result>
  ) {
    let rule = Input.makeRule()
    let isBody = Input.title != nil
    self.init(
      name, binding, summary, access, use, policy, isSecret, problems,
      query: isBody ? [] : rule.fields,
      body: isBody ? rule : nil, result: Result.shape, changesNode: changesNode
    ) { handler, values throws(APIProblem) in
      try Output.of(function(handler)(Input(values)))
    }
  }

  /// An endpoint whose requests say nothing more.
  package convenience init<Result: Response>(
    _ name: String, _ binding: HTTPBinding, _ summary: String, _ access: Access = .open,
    _ use: EndpointKind = .node, policy: EndpointPolicy,
    isSecret: Bool = false, problems: [ProblemKind] = [],
    _ function: @escaping (Handler) -> () throws(APIProblem) -> Deferred<Result>
  ) {
    self.init(
      name, binding, summary, access, use, policy, isSecret, problems, query: [], body: nil,
      result: Result.shape
    ) { handler, _ throws(APIProblem) in
      try Output.of(function(handler)())
    }
  }

  /// An endpoint that an API serves by itself: what it gives is in a form of that API.
  package convenience init(
    ofProtocol name: String, _ summary: String, _ access: Access = .open, policy: EndpointPolicy,
    query: [FieldRule] = [],
    problems: [ProblemKind] = []
  ) {
    self.init(
      name, nil, summary, access, .node, policy, false, problems, query: query, body: nil,
      result: nil
    ) { _, _ in
      preconditionFailure("\(name) is served by an API")
    }
  }

  private convenience init(
    _ name: String, _ binding: HTTPBinding?, _ summary: String, _ access: Access,
    _ use: EndpointKind, _ policy: EndpointPolicy, _ isSecret: Bool,
    _ problems: [ProblemKind], query: [FieldRule], body: ObjectRule?, result: Shape?,
    changesNode: Bool = false,
    run: @escaping (Handler, FieldValues) throws(APIProblem) -> Deferred<Output>
  ) {
    self.init(
      name: name, binding: binding, summary: summary, access: access, use: use, policy: policy,
      query: ObjectRule(name, query + CallOptions.rules(for: use)), body: body, result: result,
      isSecret: isSecret, takesKey: use == .lane || use == .command || changesNode,
      problems: problems
        + (binding?.path.contains("{questionId}") == true ? [.questionExpired] : []), run: run)
  }

  /// Whether it changes replicated state, which a read-only node refuses.
  package var isWrite: Bool { use == .lane || use == .command }

  /// The bytes to reserve for its result before it runs, given the request's `limit`.
  package func resultBytes(limit: Int64?) -> Int {
    guard let fallback = (body ?? query).fields.first(where: { $0.name == "limit" })?.fallback
    else { return policy.isLarge ? PageLimits.bytesMax : 0 }
    let count = Int(min(max(limit ?? Int64(fallback) ?? 1, 1), 1_000))
    return min(count * PageLimits.elementBytes, PageLimits.bytesMax)
  }

  /// Returns the same endpoint for a caller from which `make` derives the handler.
  package func served<Caller>(by make: @escaping (Caller) -> Handler) -> Endpoint<Caller> {
    running { [run] caller, values throws(APIProblem) in try run(make(caller), values) }
  }

  /// Returns the same endpoint with another handler.
  package func running<Caller>(
    _ run: @escaping (Caller, FieldValues) throws(APIProblem) -> Deferred<Output>
  ) -> Endpoint<Caller> {
    Endpoint<Caller>(
      name: name, binding: binding, summary: summary, access: access, use: use, policy: policy,
      query: query,
      body: body, result: result, isSecret: isSecret, takesKey: takesKey, problems: problems,
      run: run)
  }
}
