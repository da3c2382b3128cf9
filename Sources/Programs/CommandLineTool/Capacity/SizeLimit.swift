internal import JSONText

/// Something that a cluster comes to the end of when it is used for long, or at once.
struct SizeLimit: Sendable {
  /// Further ahead nobody plans.
  static let daysMax = 100 * Workload.daysPerYear

  /// Its name for programs.
  let name: String
  /// What is reached.
  let what: String
  /// What follows from it.
  let consequence: String
  /// After how many days; `nil` when not within a hundred years.
  let days: Int?

  /// What a node of some gigabytes comes to, and what the product does not do beyond.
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
        name: "disk", what: "the disk reaches \(diskGB) GB",
        consequence: "the node rejects new writes until you free up disk space", days: disk),
      SizeLimit(
        name: "memory", what: "the in-memory index and caches reach \(memoryGB) GB",
        consequence: "agents and open questions stay in memory: use shards, or more RAM",
        days: memory),
      SizeLimit(
        name: "snapshot", what: "the final state exceeds the snapshot limit (\(snapshotText))",
        consequence: "new nodes can no longer join from a snapshot: retain less, or add shards",
        days: snapshot),
      SizeLimit(
        name: "writes", what: "the workload needs \(rate) writes/s",
        consequence:
          "three nodes on two CPUs sustained \(Int(SizeModel.writesPerSecond)): send batches, "
          + "and see 'bench ingest'",
        days: isBusy ? 0 : nil),
    ]
  }

  private static var snapshotText: String { SizeText.bytes(SizeModel.snapshotBytesMax) }

  var json: JSONValue {
    [
      "name": .string(name), "what": .string(what), "consequence": .string(consequence),
      "days": .number(days),
    ]
  }

  /// Two lines for people; `nil` when it is too far away.
  var text: String? {
    days.map { days in
      let moment = days == 0 ? "from the first day" : "after \(SizeText.duration(days: days))"
      return "\(moment): \(what)\n  \(consequence)"
    }
  }
}
