package import JSONText
internal import Platform
internal import ProgramKit

/// Keeps the verdict of a drill where others see it: at a running cluster, whose page shows the
/// latest verdict of each drill.
///
/// It is a record of the collection `drills` under the drill's name, written by the agent whose
/// token `SWARMORACLE_TOKEN` has, or by a new one.
package struct DrillReport {
  static let option = Option.value(
    "report", "URL", "also store the verdict in a running cluster, for its web UI")

  /// What a record has room for.
  private static let failuresMax = 16
  private static let charactersMax = 200

  private let client: APIClient

  /// Finds out before the drill whether that cluster will take the verdict; `nil` when the command
  /// line asks for no report.
  init?(_ arguments: ArgumentList) throws {
    guard let endpoint = arguments.value("report") else { return nil }
    // The token of a deployed cluster is its operator's, who writes no records.
    try self.init(to: endpoint, token: arguments.has("api") ? nil : try APIOptions.token(arguments))
  }

  /// Makes ready to write to the cluster of a node, as a new agent if there is no token.
  package init(to endpoint: String, token: String?) throws {
    let agent = AgentRegistration("drills", "keeps the verdicts of drills")
    if token == nil {
      _ = try APIClient(endpoints: [endpoint]).register(agent, level: "local")
    }
    let token = token ?? agent.token
    _ = try APIClient(endpoints: [endpoint], token: token)
      .send("PUT", "/v1/collections/drills", ["policy": "lww"])
    client = APIClient(endpoints: [endpoint], token: token, retryPolicy: .faultTolerant)
  }

  /// Writes a verdict down: of its figures those that are one value.
  package func write(
    _ drill: String, isPassed: Bool, failures: [String], figures: JSONValue
  ) throws {
    let plain = (figures.object ?? []).filter { figure in
      switch figure.value {
      case .bool, .integer, .decimal: true
      case .string(let text): text.count <= DrillReport.charactersMax
      case .null, .array, .object: false
      }
    }
    let shown = failures.prefix(DrillReport.failuresMax)
      .map { String($0.prefix(DrillReport.charactersMax)) }
    let value: JSONValue = [
      "passed": .bool(isPassed), "atMilliseconds": .number(SystemClock.wallMilliseconds),
      "failures": .strings(shown), "figures": .object(plain),
    ]
    // A scenario may be called anything.
    let key = String(
      drill.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") ? $0 : "-" })
    _ = try client.send(
      "PUT", "/v1/records/drills/\(key)", ["value": value], key: APIClient.freshKey())
  }

  /// Writes a verdict down, or says why not: the verdict itself is what the drill was for.
  func tell(
    _ drill: String, isPassed: Bool, failures: [String], figures: JSONValue, _ console: Console
  ) {
    do {
      try write(drill, isPassed: isPassed, failures: failures, figures: figures)
    } catch {
      console.error("the verdict was not reported: \(error)")
    }
  }
}
