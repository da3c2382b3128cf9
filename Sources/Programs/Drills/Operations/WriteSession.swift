internal import JSONText
internal import Platform
internal import ProgramKit

/// The client through which one `WriteKind` is written once, at one node and consistency level.
struct WriteSession {
  /// A consistency level.
  enum Level: String, Sendable {
    case local, quorum, final, ordered
  }

  /// The timeout for one request.
  static let timeoutMilliseconds = 5_000

  /// A unique name for this session's writes.
  let name = "w" + APIClient.freshKey().filter { $0 != "-" }.prefix(20)
  let kind: String
  let level: Level
  let member: OperationsClients.Member
  let retryPolicy: RetryPolicy
  let isCancelled: @Sendable () -> Bool
  let fixture: WriteFixture
  let writes: Monitor<AcknowledgedWrites>
  /// The value of `AcknowledgedWrites.losses` when the session started.
  let losses: Int

  /// Sends a write with an idempotency key, as the fixture's writer unless another token is given.
  @discardableResult
  func send(
    _ method: String, _ path: String, _ body: JSONValue? = nil, as token: String? = nil
  ) throws -> JSONValue {
    let consistency = level == .ordered ? "" : "consistency=\(level.rawValue)&"
    return try client(token).send(
      method,
      "\(path)\(path.contains("?") ? "&" : "?")\(consistency)timeout=\(Self.timeoutMilliseconds)",
      body, key: APIClient.freshKey())
  }

  /// Creates a resource, and returns its id.
  func create(_ path: String, _ body: JSONValue, as token: String? = nil) throws -> String {
    try send("POST", path, body, as: token).id(of: path)
  }

  /// Registers an agent.
  func register() throws -> DrillAgent {
    let agent = AgentRegistration(name, "Writes in a drill")
    return DrillAgent(id: try create("/v1/agents/register", agent.body), token: agent.token)
  }

  /// Returns a client of the node, for requests that stay there unless they name a level.
  func client(_ token: String? = nil) -> APIClient {
    APIClient(
      endpoints: [member.endpoint], token: token ?? fixture.writer.token,
      retryPolicy: retryPolicy, abortsInFlight: true, isCancelled: isCancelled
    ).workingLocally()
  }

  /// Records that from now on a read must succeed, with a body that passes the test.
  func expect(
    _ path: String, query: JSONValue? = nil, as token: String? = nil,
    _ isExpected: @escaping @Sendable (JSONValue) -> Bool = { _ in true }
  ) {
    record(path, query, token ?? fixture.writer.token, .body(isExpected))
  }

  /// Records that from now on a read must fail with a status.
  func expect(_ path: String, as token: String? = nil, status: Int) {
    record(path, nil, token ?? fixture.writer.token, .status(status))
  }

  /// Records that from now on a read by the operator must succeed, with a body that passes the
  /// test.
  func expectAsOperator(_ path: String, _ isExpected: @escaping @Sendable (JSONValue) -> Bool) {
    record(path, nil, nil, .body(isExpected))
  }

  private func record(
    _ path: String, _ query: JSONValue?, _ token: String?, _ result: Expectation.Result
  ) {
    let expectation = Expectation(
      write: "node \(member.node + 1) acknowledged \(kind) at \(level.rawValue)", level: level,
      node: member.node, token: token, path: path, query: query,
      result: result)
    writes.update { $0.record(expectation, lossesAtStart: losses) }
  }
}
