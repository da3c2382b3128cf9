internal import JSONText

/// A capacity limit that a workload reaches eventually or immediately.
struct SizeLimit: Sendable {
  /// The planning horizon.
  static let daysMax = 100 * Workload.daysPerYear

  /// The identifier in JSON output.
  let name: String
  let condition: String
  let consequence: String
  /// The days until it is reached; `nil` if not within a hundred years.
  let days: Int?

  /// Returns the limits of a node with the given RAM and disk, and the built-in limits.
  static func all(_ load: Workload, memoryGB: Int, diskGB: Int) -> [SizeLimit] {
    let disk = SizeEstimate.firstDay(load, last: daysMax) {
      $0.disk * load.replicas.perNode > 1e9 * Double(diskGB)
    }
    let memory = SizeEstimate.firstDay(load, last: daysMax) {
      $0.memory * load.replicas.perNode > 1e9 * Double(memoryGB)
    }
    let snapshot = SizeEstimate.firstDay(load, last: daysMax) {
      $0.snapshot > SizeModel.snapshotBytesMax
    }
    let isBusy =
      load.writes * load.replicas.perNode > SizeModel.writesPerSecond * Workload.secondsPerDay
    let rate =
      Int64(exactly: (load.writes * load.replicas.perNode / Workload.secondsPerDay).rounded())
      ?? .max
    return [
      SizeLimit(
        name: "disk", condition: "the disk reaches \(diskGB) GB",
        consequence: "the node rejects new writes until you free up disk space", days: disk),
      SizeLimit(
        name: "memory", condition: "the in-memory index and caches reach \(memoryGB) GB",
        consequence: "agents and open questions stay in memory: use shards, or more RAM",
        days: memory),
      SizeLimit(
        name: "snapshot", condition: "the final state exceeds the snapshot limit (\(snapshotText))",
        consequence: "new nodes can no longer join from a snapshot: retain less, or add shards",
        days: snapshot),
      SizeLimit(
        name: "writes", condition: "the workload needs \(rate) writes/s",
        consequence:
          "three nodes on two CPUs sustained \(Int(SizeModel.writesPerSecond)): send batches, "
          + "and see 'bench ingest'",
        days: isBusy ? 0 : nil),
    ]
  }

  private static var snapshotText: String { SizeText.bytes(SizeModel.snapshotBytesMax) }

  var json: JSONValue {
    [
      "name": .string(name), "what": .string(condition), "consequence": .string(consequence),
      "days": .number(days),
    ]
  }

  /// A two-line description; `nil` beyond the planning horizon.
  var text: String? {
    days.map { days in
      let moment = days == 0 ? "from the first day" : "after \(SizeText.duration(days: days))"
      return "\(moment): \(condition)\n  \(consequence)"
    }
  }
}
