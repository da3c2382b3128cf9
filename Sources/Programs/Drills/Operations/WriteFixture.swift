internal import JSONText
internal import ProgramKit

/// The agents and objects that all kinds of writes share. They are created at the start, so every
/// episode writes to objects that have survived all earlier episodes.
struct WriteFixture: Sendable {
  /// Collections of records, each named like its policy.
  static let policies = ["lww", "counter", "set"]
  /// Questions outlast the drill, so that no deadline triggers a block in an idle episode.
  static let deadline = JSONValue.number(2_592_000)
  static let reviewPanel = "reviews"

  let writer: DrillAgent
  let partner: DrillAgent
  /// The members of `reviewPanel`.
  let reviewers: [DrillAgent]
  /// Spaces of memories that the writer owns and all may use; several, to have different replicas.
  let spaces: [String]
  /// A question that is never answered, so that its topic has no events.
  let question: String

  /// Creates the fixture at `final`.
  init(_ endpoints: [String], operatorToken: String) throws {
    let retryPolicy = RetryPolicy.untilConfirmed(
      attemptTimeoutMilliseconds: WriteSession.timeoutMilliseconds)
    func register(_ name: String) throws -> DrillAgent {
      let agent = AgentRegistration(name, "Writes in a drill", "ask", "answer", "resolve")
      let client = APIClient(endpoints: endpoints, token: operatorToken, retryPolicy: retryPolicy)
      return DrillAgent(id: try client.register(agent, level: "final"), token: agent.token)
    }
    (writer, partner) = (try register("writer"), try register("partner"))
    reviewers = [writer, partner, try register("reviewer")]
    let client = APIClient(endpoints: endpoints, token: writer.token, retryPolicy: retryPolicy)
    func write(_ method: String, _ path: String, _ body: JSONValue) throws -> JSONValue {
      try client.send(method, "\(path)?consistency=final", body, key: APIClient.freshKey())
    }
    for policy in Self.policies {
      _ = try write("PUT", "/v1/collections/\(policy)", ["policy": .string(policy)])
    }
    spaces = try (1...4).map { number in
      try write("POST", "/v1/spaces", ["name": .string("shared \(number)"), "readers": "swarm"])
        .id(of: "a space")
    }
    question = try write(
      "POST", "/v1/questions", ["text": "Who never answers?", "deadlineSeconds": Self.deadline]
    ).id(of: "a question")
    for (panel, members) in [(Self.reviewPanel, reviewers), ("drill", [partner])] {
      let definition: JSONValue = [
        "members": .strings(members.map(\.id)), "seconds": .number(3_600),
      ]
      _ = try write("PUT", "/v1/panels/\(panel)", definition)
    }
    // Create the implicit spaces now: one created by a `local` write could be lost, key included,
    // with one disk.
    _ = try write("POST", "/v1/memories", ["text": "The first memory of its own."])
    _ = try write("POST", "/v1/memories", ["text": "The first common memory.", "space": "common"])
  }
}
