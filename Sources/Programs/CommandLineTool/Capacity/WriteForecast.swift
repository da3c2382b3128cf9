internal import ProgramKit

/// How soon a cluster of hosts like this one confirms a write, and how many in a second.
///
/// A write takes as long as what must happen one after the other until its level is reached. With C
/// for a commit, V for a vote, R for a round trip and P for a processor's part in one step:
///
///     local   = C + P                      this node's disk
///     quorum  = local + R + C + 2 P        the other's disk, there and back
///     final   = quorum + R + 3 V + C + 6 P the proposal, two rounds of votes, the executed block
///
/// Of many clients at once the disk does not see more, since writes are committed in groups. Then
/// processors are what there is least of: every node applies and executes all writes, mostly on one
/// thread, so a second has room for as many as one processor can do.
struct WriteForecast: Sendable {
  /// What the constants below were measured with: signatures checked in a second.
  private static let referenceChecks = 10_000.0
  /// A processor's part in one step (P), in microseconds.
  private static let stepMicroseconds = 700.0
  /// Processor time that a write costs each node, in microseconds, by level.
  private static let costMicroseconds = (local: 320.0, quorum: 500.0, final: 950.0)

  let level: String
  /// Until half of the writes of one client are confirmed.
  let microseconds: Double
  /// Writes that many clients together get confirmed in a second.
  let writesPerSecond: Double

  /// What is to be expected; `roundTrips` are those to the other nodes, in microseconds.
  static func all(
    _ disk: DiskSpeed, _ processor: ProcessorSpeed, roundTrips: [Int]
  ) -> [WriteForecast] {
    let slowness =
      processor.stretch * referenceChecks / Double(max(1, processor.checksPerSecond))
    let (commit, vote) = (Double(disk.commit.median), Double(disk.vote.median))
    let step = stepMicroseconds * slowness
    let (majority, quorum) = distances(roundTrips)
    let local = commit + step
    let copied = local + (majority.map { $0 + commit + 2 * step } ?? 0)
    // A node alone votes, too; it only waits for nobody.
    let final = copied + (quorum ?? 0) + 3 * vote + commit + 6 * step
    return [
      ("local", local, costMicroseconds.local), ("quorum", copied, costMicroseconds.quorum),
      ("final", final, costMicroseconds.final),
    ].map { level, microseconds, cost in
      WriteForecast(
        level: level, microseconds: microseconds, writesPerSecond: 1e6 / (cost * slowness))
    }
  }

  /// Round trips to the last node that a majority needs, and to the last one that a quorum of
  /// validators needs; `nil` for a node alone.
  private static func distances(_ roundTrips: [Int]) -> (majority: Double?, quorum: Double?) {
    guard !roundTrips.isEmpty else { return (nil, nil) }
    let sorted = roundTrips.sorted()
    let nodes = sorted.count + 1
    let others = (majority: nodes / 2, quorum: nodes - (nodes - 1) / 3 - 1)
    return (Double(sorted[others.majority - 1]), Double(sorted[others.quorum - 1]))
  }

  static let figures: [ReportField<WriteForecast>] = [
    ReportField("level", "LEVEL", .left) { .text($0.level) },
    ReportField("milliseconds", "LATENCY, MS") { .decimal($0.microseconds / 1_000, 1) },
    ReportField("writesPerSecondOfOneClient", "ONE CLIENT, WRITES/S") {
      .decimal(1e6 / max(1, $0.microseconds), 0)
    },
    ReportField("writesPerSecond", "MANY CLIENTS, WRITES/S") {
      // Two digits are as much as this knows.
      .decimal(($0.writesPerSecond / 100).rounded() * 100, 0)
    },
  ]
}
