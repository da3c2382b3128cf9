internal import Archives
internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// The result of `backup verify` for archives that are not corrupt.
struct VerifiedBackup {
  let chain: ArchiveReport
  let memories: MemoryReport

  private static let fields: [ReportField<VerifiedBackup>] = [
    ReportField("name", "cluster", .left) { .text($0.chain.name) },
    ReportField("cluster", "cluster digest", .left) { .text($0.chain.cluster.digest.hexadecimal) },
    ReportField("snapshotHeight", "snapshot height") { .number($0.chain.snapshotHeight) },
    ReportField("rows", "snapshot rows") { .number($0.chain.rows) },
    ReportField("blocks", "blocks after snapshot") { .number($0.chain.blocks) },
    ReportField("bundles", "bundles after snapshot") { .number($0.chain.bundles) },
    ReportField("operations", "operations after snapshot") { .number($0.chain.operations) },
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
    let findings = MemoryFindings(memories)
    let extras: [(String, JSONValue)] = [
      ("includesMemories", .bool(memories.isIncluded)), ("complete", .bool(!findings.isFailure)),
      ("missingSpaces", .strings(memories.missingSpaces.map { "\($0)" })),
      ("warnings", .strings(findings.lines)),
    ]
    return .object(
      [JSONMember(key: "sound", value: .bool(true))] + VerifiedBackup.fields.members(of: self)
        + extras.map { JSONMember(key: $0, value: $1) })
  }

  func text(isTrusted: Bool, _ console: Console) -> String {
    let width = VerifiedBackup.fields.compactMap(\.label?.count).max() ?? 0
    let lines = VerifiedBackup.fields.map { field in
      let label = field.label ?? ""
      let spaces = String(repeating: " ", count: width - label.count)
      return "\(label)\(spaces)  \(field.read(self).text)"
    }
    let findings = MemoryFindings(memories)
    let verdict =
      findings.isFailure ? console.colored("incomplete", .red) : console.colored("valid", .green)
    let caveat =
      isTrusted
      ? "" : ", but only against its own genesis: compare the cluster digest, or pass --genesis"
    return (lines + findings.lines + [verdict + caveat]).map { $0 + "\n" }.joined()
  }
}
