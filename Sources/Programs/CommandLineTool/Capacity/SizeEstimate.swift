internal import Primitives
internal import JSONText
internal import ProgramKit

/// The resource requirements of one replica of a swarm after some days of use; bytes unless
/// stated otherwise.
struct SizeEstimate: Sendable {
  /// In `log.db`: the retained operation history.
  let lanes: Double
  /// In `state.db`.
  let rows: Double
  /// In `ledger.db`.
  let ledger: Double
  /// The file of the ledger's Merkle tree.
  let tree: Double
  /// One snapshot of the ledger.
  let snapshot: Double
  let memory: Double
  /// Daily traffic sent to peers because of writes.
  let sentPerDay: Double
  /// Daily traffic sent to peers even when idle.
  let idlePerDay: Double
  let startSeconds: Double

  /// Disk usage that does not expire with the history.
  var permanentBytes: Double { rows + ledger + tree + SizeModel.snapshots * snapshot }
  var disk: Double { permanentBytes + lanes + SizeModel.workingBytes }

  init(_ load: Workload, days: Double) {
    let answer = RecordSize.answer(characters: Double(load.characters), batch: load.batch)
    let agents = load.shardAgents
    let retainedDays =
      load.retentionDays == 0
      ? days : min(days, Double(load.retentionDays) + Double(load.openHours) / 24)
    let tombstones = (days - retainedDays) * load.questions
    func sum(_ size: (RecordSize) -> Double, days: Double) -> Double {
      agents * size(.agent) + tombstones * size(.tombstone) + days
        * (load.answers * size(answer) + load.questions * (size(.question) + size(.truth)))
    }
    let historyDays = min(days, Double(load.historyDays))
    let leaves =
      SizeModel.leavesPerRecord * (agents + retainedDays * 2 * load.questions) + retainedDays
      * load.answers
      + tombstones
    lanes = sum(\.lanes, days: historyDays) + historyDays * load.bundles * SizeModel.bundleLaneBytes
    rows = sum(\.rows, days: retainedDays)
    ledger =
      sum(\.ledger, days: retainedDays)
      + (load.prunesBlocks ? max(retainedDays, historyDays) : days)
      * (load.bundles * SizeModel.bundleLedgerBytes
        + load.blocks * SizeModel.blockLedgerBytes(quorum: load.quorum))
    tree = leaves * SizeModel.treeBytesPerLeaf
    snapshot = sum(\.snapshot, days: retainedDays)

    let questions = load.questions * min(days, Double(load.openHours) / 24)
    let openAnswers = load.answers * min(days, Double(load.openHours) / 24)
    let data = lanes + rows + ledger
    memory =
      SizeModel.programMemory / load.replicas.perNode + min(SizeModel.busyMemoryMax, 2 * data)
      + agents * SizeModel.agentMemory + questions * SizeModel.questionMemory
      + openAnswers * SizeModel.openAnswerMemory
      + min(leaves * SizeModel.leafMemory, SizeModel.treeMemoryMax)
    startSeconds =
      SizeModel.emptyStart + agents * SizeModel.agentStart + questions * SizeModel.questionStart
      + openAnswers * SizeModel.openAnswerStart
      + SizeModel.treeStartMax * min(1, leaves / SizeModel.treeChangesMax)

    // Each node accepts an equal share of the writes, and sends it to the others.
    let peerCount = Double(load.hosts - 1)
    let writtenBytes =
      load.bundles * SizeModel.bundleSentBytes
      + (load.answers + 2 * load.questions) * SizeModel.recordSentBytes
      + load.answers * Double(load.characters) * SizeModel.characterSentBytes
    sentPerDay =
      peerCount
      * (writtenBytes / Double(load.hosts)
        + load.blocks * SizeModel.blockSentBytes(quorum: load.quorum))
    idlePerDay = peerCount > 0 ? SizeModel.idleBytesPerSecond * Workload.secondsPerDay : 0
  }

  /// Returns the first day on which a monotonic condition holds; `nil` if that is after `last`.
  static func firstDay(
    _ load: Workload, last: Int, _ condition: (SizeEstimate) -> Bool
  ) -> Int? {
    guard condition(SizeEstimate(load, days: Double(last))) else { return nil }
    return (0..<last).partitionPoint { !condition(SizeEstimate(load, days: Double($0))) }
  }
}

/// One column of the size report: per node, or for all nodes.
struct SizeColumn: Sendable {
  let estimate: SizeEstimate
  /// Permanent disk growth per day.
  let growth: Double
  let count: Double

  func bytes(_ perReplica: Double) -> ReportValue {
    let sum = perReplica * count
    return ReportValue(.number(Int64(exactly: sum.rounded())), SizeText.bytes(sum))
  }

  static func fields(historyDays: Int) -> [ReportField<SizeColumn>] {
    [
      ReportField("memoryBytes", "memory") { $0.bytes($0.estimate.memory) },
      ReportField("diskBytes", "disk") { $0.bytes($0.estimate.disk) },
      ReportField("foreverBytes", "  permanent") { $0.bytes($0.estimate.permanentBytes) },
      ReportField("historyBytes", "  operations of \(SizeText.duration(days: historyDays))") {
        $0.bytes($0.estimate.lanes)
      },
      ReportField("workingBytes", "  logs and votes, at most") { $0.bytes(SizeModel.workingBytes) },
      ReportField("foreverBytesPerDay", "disk growth per day") { $0.bytes($0.growth) },
      ReportField("networkBytesPerDay", "peer traffic sent per day") {
        $0.bytes($0.estimate.sentPerDay + $0.estimate.idlePerDay)
      },
      ReportField("networkBytesPerSecond", "  per second") {
        $0.bytes(($0.estimate.sentPerDay + $0.estimate.idlePerDay) / Workload.secondsPerDay)
      },
      ReportField("writesNetworkBytesPerDay") { $0.bytes($0.estimate.sentPerDay) },
      ReportField("rowsBytes") { $0.bytes($0.estimate.rows) },
      ReportField("ledgerBytes") { $0.bytes($0.estimate.ledger) },
      ReportField("treeBytes") { $0.bytes($0.estimate.tree) },
      ReportField("snapshotBytes") { $0.bytes($0.estimate.snapshot) },
    ]
  }
}

/// Human-readable sizes and durations.
enum SizeText {
  /// Formats bytes in the largest fitting unit, with one decimal below 10.
  static func bytes(_ count: Double) -> String {
    var (number, units) = (count, ["B", "kB", "MB", "GB", "TB", "PB"][...])
    while number >= 999.5, units.count > 1 {
      number /= 1_000
      units.removeFirst()
    }
    let omitsDecimal = number >= 9.95 || units.first == "B"
    return "\(ReportValue.decimal(number, omitsDecimal ? 0 : 1).text) \(units.first ?? "")"
  }

  /// Formats seconds, or minutes from two minutes on.
  static func time(seconds: Double) -> String {
    let isLong = seconds >= 120
    let number = isLong ? seconds / 60 : seconds
    return "\(ReportValue.decimal(number, number < 10 ? 1 : 0).text) \(isLong ? "min" : "s")"
  }

  /// Formats days, or years for long durations.
  static func duration(days: Int) -> String {
    if days < 2 * Workload.daysPerYear, days != Workload.daysPerYear {
      return days == 1 ? "1 day" : "\(days) days"
    }
    let tenths = (days * 10 + Workload.daysPerYear / 2) / Workload.daysPerYear
    if tenths == 10 { return "1 year" }
    return (tenths.isMultiple(of: 10) ? "\(tenths / 10)" : "\(tenths / 10).\(tenths % 10)")
      + " years"
  }
}
