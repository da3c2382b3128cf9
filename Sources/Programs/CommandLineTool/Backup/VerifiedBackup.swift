internal import Platform
internal import Configuration
internal import Archives
internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// The result of verifying one swarm's archives, if they can be restored.
struct VerifiedBackup {
  let archives: ArchiveSet
  let chain: ArchiveReport
  let memories: MemoryReport

  init(_ archives: ArchiveSet, trust: Genesis?, _ console: Console) throws {
    self.archives = archives
    (chain, memories) = try TemporaryDirectory.withScratch(console) { scratch in
      let index = try ArchivedMemories(archives, scratch: scratch)
      let chain = try ArchiveVerifier.check(
        archives, trust: trust, scratch: scratch, observe: index.collect)
      return (chain, try index.finish(at: SystemClock.wallMilliseconds))
    }
  }

  /// Whether no archive that a restore would prefer is damaged.
  var isSound: Bool { archives.damage.isEmpty }

  var isComplete: Bool {
    let dropsWrites = archives.mustBeComplete && chain.pending.dropped > 0
    let findings = MemoryFindings(memories, mustBeComplete: archives.mustBeComplete)
    return !dropsWrites && !findings.isFailure
  }

  var warnings: [String] {
    archives.selectionNotes + chain.pending.warnings + MemoryFindings(memories).lines
  }
  var summary: String {
    "final up to height \(chain.height), \(chain.pending.operations) operations in "
      + "\(chain.pending.bundles) bundles not final, \(memories.memories) memories"
  }

  private static let fields: [ReportField<VerifiedBackup>] = [
    ReportField("name", "cluster", .left) { .text($0.chain.name) },
    ReportField("cluster", "cluster digest", .left) { .text($0.chain.cluster.digest.hexadecimal) },
    ReportField("snapshotHeight", "snapshot height") { .number($0.chain.snapshotHeight) },
    ReportField("rows", "snapshot rows") { .number($0.chain.rows) },
    ReportField("blocks", "blocks after snapshot") { .number($0.chain.blocks) },
    ReportField("bundles", "bundles after snapshot") { .number($0.chain.bundles) },
    ReportField("operations", "operations after snapshot") { .number($0.chain.operations) },
    ReportField("pendingBundles", "bundles not final") { .number($0.chain.pending.bundles) },
    ReportField("pendingOperations", "operations not final") {
      .number($0.chain.pending.operations)
    },
    ReportField("height", "last height") { .number($0.chain.height) },
    ReportField("hash", "last block") { .text($0.chain.hash.hexadecimal) },
    ReportField("at", "last block time") {
      .text(CalendarTime.text(milliseconds: $0.chain.timestamp))
    },
    ReportField("epoch", "epoch") { .number($0.chain.epoch) },
    ReportField("executedHeight", "certified state height") { .number($0.chain.executedHeight) },
    ReportField("executedRoot", "certified state root") {
      .text($0.chain.executedRoot.hexadecimal)
    },
    ReportField("controlIndex", "Raft log index") { .number($0.chain.controlIndex) },
    ReportField("spaces", "spaces with keys") { .number($0.memories.spaces) },
    ReportField("memories", "memories with content") { .number($0.memories.memories) },
    ReportField("memoriesMissing", "memories without content") { .number($0.memories.missing) },
  ]

  var json: JSONValue {
    var extras: [(String, JSONValue)] = [
      ("includesMemories", .bool(memories.isIncluded)), ("complete", .bool(isComplete)),
      ("missingSpaces", .strings(memories.missingSpaces.map { "\($0)" })),
      ("warnings", .strings(warnings)),
    ]
    if let error = archives.damage.first { extras.append(("finding", .string("\(error)"))) }
    return .object(
      [JSONMember(key: "sound", value: .bool(isSound))] + VerifiedBackup.fields.members(of: self)
        + extras.map { JSONMember(key: $0, value: $1) })
  }

  var lines: [String] {
    let width = VerifiedBackup.fields.compactMap(\.label?.count).max() ?? 0
    let lines = VerifiedBackup.fields.map { field in
      let label = field.label ?? ""
      let spaces = String(repeating: " ", count: width - label.count)
      return "\(label)\(spaces)  \(field.read(self).text)"
    }
    return lines + warnings
  }
}

extension PendingReport {
  var warnings: [String] {
    var lines: [String] = []
    if dropped > 0 {
      lines.append(
        "\(dropped) bundles are left out: their lane has forked, or their backup is unreadable")
    }
    if !unknownAuthors.isEmpty {
      lines.append(
        "no certificate shows that "
          + "\(MemoryFindings.list(unknownAuthors.map(\.key.short).sorted())) "
          + "were members; if they were not, pass --final-only")
    }
    return lines
  }
}
