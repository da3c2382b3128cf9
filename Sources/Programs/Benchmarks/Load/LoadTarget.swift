internal import LoadKit
internal import ProgramKit

/// Servers under load and the requests that they get: a cluster of nodes, or of a peer program.
struct LoadTarget {
  /// The name in reports.
  var name = "SwarmOracle"
  /// The guarantee of an acknowledged write.
  var durability = "synced by the node that took it"
  /// Keeps the servers of a peer program running.
  var owner: PeerProcesses?
  let processes: [Int32]
  /// Makes client `number` of `count`.
  let client: (_ number: Int, _ count: Int) -> LoadClient

  /// Measures one round; throws when a connection fails or no request succeeds.
  func measure(clients count: Int, seconds: Int) throws -> LoadFigures {
    let figures = try LoadGenerator(processes: processes)
      .run((0..<count).map { client($0, count) }, seconds: seconds)
    if let fault = figures.fault {
      throw WorkFailure("\(figures.broken) connections to \(name) failed: \(fault)")
    }
    guard figures.operations > 0 else {
      throw WorkFailure("no request to \(name) succeeded; responses: \(figures.refusals)")
    }
    return figures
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
