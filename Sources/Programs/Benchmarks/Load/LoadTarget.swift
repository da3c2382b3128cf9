internal import LoadKit
internal import ProgramKit

/// The servers under load and their requests: SwarmOracle nodes, or a third-party baseline.
struct LoadTarget {
  /// The name in reports.
  var name = "SwarmOracle"
  /// The guarantee of an acknowledged write.
  var durability = "synced by the node that took it"
  /// Keeps the third-party servers running.
  var owner: PeerProcesses?
  let processes: [Int32]
  /// Makes client `number` of `count`.
  let client: (_ number: Int, _ count: Int) -> LoadClient

  /// Measures one round; throws when a connection fails or no request succeeds.
  func measure(clients count: Int, seconds: Int) throws -> LoadStatistics {
    let result = try LoadGenerator(processes: processes)
      .run((0..<count).map { client($0, count) }, seconds: seconds)
    if let fault = result.fault {
      throw WorkFailure("\(result.failedConnections) connections to \(name) failed: \(fault)")
    }
    guard result.operations > 0 else {
      throw WorkFailure("no request to \(name) succeeded; responses: \(result.refusals)")
    }
    return result
  }
}

/// The keys and values that clients write to every kind of server.
struct KeyWorkload: Sendable {
  private static let keyCount = 1_000

  /// The value of every key.
  let value: String

  /// Returns the keys of one client, which no other client writes.
  func keys(of number: Int, among count: Int) -> [String] {
    stride(from: number, to: max(Self.keyCount, count), by: count).prefix(64).map { "bench/\($0)" }
  }
}
