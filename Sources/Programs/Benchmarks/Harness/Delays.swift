internal import Configuration
internal import Glibc
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit

/// The latencies that a benchmark adds to imitate slower disks and distant hosts.
struct Delays: Sendable {
  static let options: [Option] = [
    .value("sync-delay", "MS", "milliseconds added to every fsync, such as 0.5; disables --vs"),
    .value("rtt", "MS", "milliseconds added to round trips between nodes; disables --vs"),
  ]

  private let syncMicroseconds: UInt64
  private let roundTripMicroseconds: UInt64

  init(_ arguments: ArgumentList?) throws {
    func read(_ name: String) throws -> UInt64 {
      let text = arguments?.value(name) ?? "0"
      guard let number = Double(text.dropLast(text.hasSuffix("ms") ? 2 : 0)),
        (0...500).contains(number)
      else {
        throw UsageError("--\(name) expects 0 to 500 milliseconds, not \(text)")
      }
      return UInt64((number * 1_000).rounded())
    }
    syncMicroseconds = try read("sync-delay")
    roundTripMicroseconds = try read("rtt")
  }

  var isEmpty: Bool { syncMicroseconds == 0 && roundTripMicroseconds == 0 }

  var text: String {
    isEmpty
      ? ""
      : "with \(syncMicroseconds) µs added per sync and \(roundTripMicroseconds) µs to the RTT\n"
  }

  var json: JSONValue {
    isEmpty
      ? [:]
      : [
        "syncDelayMicroseconds": .number(syncMicroseconds),
        "rttMicroseconds": .number(roundTripMicroseconds),
      ]
  }

  /// Slows down the syncs of the nodes and of this process, which runs the SQLite baselines. Call
  /// it before any thread starts.
  func begin(_ arguments: ArgumentList, _ console: Console) throws {
    guard !isEmpty else { return }
    guard !arguments.has("api") else {
      throw UsageError("--sync-delay and --rtt cannot be applied to the nodes of --api")
    }
    if let peer = arguments.value("vs") {
      console.error("\(peer) is left out, because it cannot be given the same delays")
    }
    setenv(Environment.syncDelayName, "\(syncMicroseconds)", 1)
  }

  /// Delays the packets between running nodes.
  func apply(to cluster: LocalCluster) throws {
    guard roundTripMicroseconds > 0 else { return }
    let nodes = cluster.file.nodes
    let faults = LinkFaults.slow(
      nil, of: nodes.count, delay: .microseconds(roundTripMicroseconds / 2), lossMillionths: 0)
    for (index, node) in nodes.enumerated() {
      try AdminRequests.send(
        AdminRequests.faults(faults.links(of: index), ids: nodes.map(\.id), seed: 1), to: node)
    }
  }
}
