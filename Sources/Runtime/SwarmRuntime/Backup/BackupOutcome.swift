package import Archives
package import JSONText
package import Records

/// The result of a `BackupRun`.
package struct BackupOutcome: Sendable {
  /// The greatest number of spaces in a response of the admin socket, whose lines have 64 KiB.
  private static let listedMax = 1_000

  /// The archive that was made; `nil` when nothing is new.
  package var created: ArchiveSummary?
  /// Whether the run was skipped because the newest archive is too recent.
  package var isTooSoon = false
  /// Whether the checksums of the existing chain were read.
  var wasScrubbed = false
  /// Whether the directory is that of the scheduled backups.
  package var isScheduledDirectory = false
  /// All archives in the directory, in chain order.
  package var archives: [ArchiveSummary] = []
  /// The spaces that the newest chain could not include, ascending.
  package var missingSpaces: [SpaceID] = []
  /// The cause and remedy of what the backups omit; `nil` when they are complete.
  package var missingReason: String?

  /// The newest archive in the directory; `nil` when there is none.
  package var newest: ArchiveSummary? { archives.last }

  /// Writes the result as fields of an object: `file` and `bytes` are null when nothing is new.
  package func write(into writer: inout JSONWriter) {
    let last = created ?? newest
    let inventory = created?.inventory
    let pendingCount = last?.header.pending.count ?? 0
    let fields: [(String, JSONValue)] = [
      ("file", created.map { .string($0.path) } ?? .null), ("bytes", Self.number(created?.bytes)),
      ("full", created.map { .bool($0.isFull) } ?? .null),
      ("height", Self.number(last?.link.height ?? 0)),
      ("hasPending", .bool(pendingCount > 0)),
      ("encrypted", last.map { .bool($0.isEncrypted) } ?? .null),
      ("texts", Self.number(inventory?.contents)), ("keys", Self.number(inventory?.keys)),
      ("lostTexts", Self.number(inventory?.lostContents)),
      ("lostKeys", Self.number(inventory?.lostKeys)),
      ("missingSpaceCount", .integer(Int64(missingSpaces.count))),
      ("missingSpaces", .array(missingSpaces.prefix(Self.listedMax).map { .string("\($0)") })),
      ("missingReason", missingReason.map { .string($0) } ?? .null),
    ]
    for (key, value) in fields {
      writer.key(key)
      writer.value(value)
    }
  }

  private static func number(_ value: UInt64?) -> JSONValue {
    value.map { .integer(Int64(clamping: $0)) } ?? .null
  }
}
