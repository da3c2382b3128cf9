internal import Histories
package import JSONText
internal import ProgramKit

/// The service that the surviving nodes gave during one failure, or before any.
package struct FailureOutcome: Sendable {
  /// The probes of one level at one node.
  struct Probes: ResponseDecodable, Sendable {
    let node: Int64
    let isAvailable: Bool
    /// 0 if every probe was served, however long the slowest took.
    let outageNanoseconds: Int64
    let p50Nanoseconds: Int64?
    let p99Nanoseconds: Int64?

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      node = try decoder.field("node")
      isAvailable = try decoder.field("available", as: Bool?.self) ?? false
      let wasAlwaysServed = try decoder.field("served", as: Int64.self) == decoder.field("probes")
      outageNanoseconds = wasAlwaysServed ? 0 : try decoder.field("outageNanoseconds")
      p50Nanoseconds = try decoder.field("p50Nanoseconds")
      p99Nanoseconds = try decoder.field("p99Nanoseconds")
    }
  }

  /// One consistency level. Its times are those of the slowest node that serves it.
  struct Level: ResponseDecodable, Sendable {
    let name: String
    /// The verdict's reason why no node serves it, lost ones included.
    let reason: String?
    var nodes: [Probes]

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      name = try decoder.field("tier")
      reason = try decoder.field("reason")
      nodes = try decoder.field("nodes")
    }

    var serving: [Probes] { nodes.filter(\.isAvailable) }
    var isAvailable: Bool { !serving.isEmpty }
    var outageNanoseconds: Int64? { serving.map(\.outageNanoseconds).max() }
    var p50Nanoseconds: Int64? { serving.compactMap(\.p50Nanoseconds).max() }
    var p99Nanoseconds: Int64? { serving.compactMap(\.p99Nanoseconds).max() }
  }

  /// An entry of the verdict's `phases`.
  private struct Phase: ResponseDecodable {
    let label: String
    let levels: [Level]

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      label = try decoder.field("label")
      levels = try decoder.field("levels")
    }
  }

  /// The names of the levels, in the order of a report.
  static let levelNames = WriteTier.allCases.map(\.rawValue)

  let scenario: FailureScenario
  /// The guarantees that the run violated.
  let violations: [String]
  /// The levels at all nodes just before the failure; empty if the run did not get that far.
  let baseline: [Level]
  /// The levels at the survivors during the failure; empty likewise.
  let levels: [Level]

  /// Reads the result of a whole-node run. Throws if a run that passed has no such figures.
  package init(_ scenario: FailureScenario, result: JSONValue) throws {
    self.scenario = scenario
    let decoder = ResponseDecoder(result, to: "the simulation of \(scenario.failure.name)")
    violations = try decoder.field("failures")
    let verdict: ResponseDecoder? = try decoder.field(ifPresent: "verdict")
    let phases: [Phase] = try verdict?.field("phases") ?? []
    guard let index = phases.firstIndex(where: { $0.label.contains("isolate") }), index > 0 else {
      guard !violations.isEmpty else {
        throw WorkFailure("the simulation of \(scenario.failure.name) did not inject its fault")
      }
      baseline = []
      levels = []
      return
    }
    baseline = phases[index - 1].levels
    // The isolated nodes stand for lost ones, so what they serve does not count.
    let survivors = scenario.survivors
    levels = phases[index].levels.map { level in
      var level = level
      level.nodes.removeAll { survivors[$0.node] == nil }
      return level
    }
  }
}
