internal import ProgramKit

/// The estimated write latency and throughput of a cluster of hosts like this one.
///
/// Latency is the critical path to the write's consistency level. With C for a commit, V for a
/// vote, R for a round trip and P for the CPU time of one step:
///
/// - `local = C + P`: this node's disk
/// - `quorum = local + R + C + 2 P`: a round trip and a peer's disk
/// - `final = 2 C + 3 V + 2 R + 9 P`: this node's disk, the proposal, two rounds of votes, and the
///   executed block. A peer's commit overlaps the proposal.
///
/// With group commit, concurrent clients add no fsyncs, so the CPU is the bottleneck: every node
/// applies and executes all writes, mostly on one thread, which limits throughput to that of one
/// core.
struct WriteForecast: Sendable {
  /// Signature verifications per second on the host where the constants below were measured.
  private static let referenceVerifications = 10_000.0
  /// The CPU time of one step (P).
  private static let stepMicroseconds = 700.0
  /// The CPU time of a write on each node, by consistency level.
  private static let costMicroseconds = (local: 320.0, quorum: 500.0, final: 950.0)

  let level: String
  /// The p50 latency with one client.
  let microseconds: Double
  /// The throughput with many clients.
  let writesPerSecond: Double

  /// Returns a forecast per level; `roundTrips` are the RTTs to the other nodes, in microseconds.
  static func all(
    _ disk: DiskSpeed, _ cpu: CPUSpeed, roundTrips: [Int]
  ) -> [WriteForecast] {
    let slowdown =
      cpu.slowdown * referenceVerifications / Double(max(1, cpu.verificationsPerSecond))
    let (commit, vote) = (Double(disk.commit.median), Double(disk.vote.median))
    let step = stepMicroseconds * slowdown
    let (majority, quorum) = quorumRoundTrips(roundTrips)
    let local = commit + step
    let replicated = local + (majority.map { $0 + commit + 2 * step } ?? 0)
    // A single node also votes, but waits for no peer.
    let network = (majority.map { $0 + 2 * step } ?? 0) + (quorum ?? 0)
    let final = local + network + 3 * vote + commit + 6 * step
    return [
      ("local", local, costMicroseconds.local), ("quorum", replicated, costMicroseconds.quorum),
      ("final", final, costMicroseconds.final),
    ].map { level, microseconds, cost in
      WriteForecast(
        level: level, microseconds: microseconds, writesPerSecond: 1e6 / (cost * slowdown))
    }
  }

  /// Returns the RTTs to the farthest node needed for a majority and for a validator quorum; `nil`
  /// for a single node.
  private static func quorumRoundTrips(_ roundTrips: [Int]) -> (majority: Double?, quorum: Double?)
  {
    guard !roundTrips.isEmpty else { return (nil, nil) }
    let sorted = roundTrips.sorted()
    let nodes = sorted.count + 1
    let peerCounts = (majority: nodes / 2, quorum: nodes - (nodes - 1) / 3 - 1)
    return (Double(sorted[peerCounts.majority - 1]), Double(sorted[peerCounts.quorum - 1]))
  }

  static let fields: [ReportField<WriteForecast>] = [
    ReportField("level", "LEVEL", .left) { .text($0.level) },
    ReportField("milliseconds", "LATENCY, MS") { .decimal($0.microseconds / 1_000, 1) },
    ReportField("writesPerSecondOfOneClient", "ONE CLIENT, WRITES/S") {
      .decimal(1e6 / max(1, $0.microseconds), 0)
    },
    ReportField("writesPerSecond", "MANY CLIENTS, WRITES/S") {
      // The estimate has only two significant digits.
      .decimal(($0.writesPerSecond / 100).rounded() * 100, 0)
    },
  ]
}
