package import JSONText
internal import Platform
internal import ProgramKit

/// A publisher that stores a drill's verdict in a running cluster, whose web UI shows the latest
/// verdict of each drill.
///
/// The verdict is a record in the `drills` collection, keyed by the drill's name. It is written by
/// the agent whose token is in `SWARMORACLE_TOKEN`, or by a new agent.
package struct DrillReport {
  static let option = Option.value(
    "report", "URL", "also store the verdict in a running cluster, for its web UI")

  /// Limits that keep a verdict within the size of a record.
  private static let failuresMax = 16
  private static let charactersMax = 200

  private let client: APIClient

  /// Checks before the drill that the cluster will accept the verdict. Returns `nil` without
  /// `--report`.
  init?(_ arguments: ArgumentList) throws {
    guard let endpoint = arguments.value("report") else { return nil }
    // With a deployed cluster, the token is the operator's, which cannot write records.
    try self.init(
      to: endpoint,
      token: arguments.has("api") || arguments.has("context")
        ? nil : try APIOptions.token(arguments))
  }

  /// Prepares to write through `endpoint`, registering a new agent if there is no token.
  package init(to endpoint: String, token: String?) throws {
    let agent = AgentRegistration("drills", "keeps the verdicts of drills")
    if token == nil {
      _ = try APIClient(endpoints: [endpoint]).register(agent)
    }
    let token = token ?? agent.token
    _ = try APIClient(endpoints: [endpoint], token: token)
      .send("PUT", "/v1/collections/drills", ["policy": "lww"])
    client = APIClient(endpoints: [endpoint], token: token, retryPolicy: .faultTolerant)
  }

  /// Stores a verdict, with only its scalar metrics.
  package func write(
    _ drill: String, isPassed: Bool, failures: [String], metrics: JSONValue
  ) throws {
    let scalars = (metrics.object ?? []).filter { metric in
      switch metric.value {
      case .bool, .integer, .decimal: true
      case .string(let text): text.count <= DrillReport.charactersMax
      case .null, .array, .object: false
      }
    }
    let excerpts = failures.prefix(DrillReport.failuresMax)
      .map { String($0.prefix(DrillReport.charactersMax)) }
    let value: JSONValue = [
      "passed": .bool(isPassed), "atMilliseconds": .number(SystemClock.wallMilliseconds),
      "failures": .strings(excerpts), "figures": .object(scalars),
    ]
    // Scenario names can contain any character.
    let key = String(
      drill.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") ? $0 : "-" })
    _ = try client.send(
      "PUT", "/v1/records/drills/\(key)", ["value": value], key: APIClient.freshKey())
  }

  /// Stores a verdict. An error is only printed, so that it does not mask the drill's result.
  func publish(
    _ drill: String, isPassed: Bool, failures: [String], metrics: JSONValue, _ console: Console
  ) {
    do {
      try write(drill, isPassed: isPassed, failures: failures, metrics: metrics)
    } catch {
      console.error("the verdict was not reported: \(error)")
    }
  }
}
