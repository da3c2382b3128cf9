internal import Archives

/// What `backup verify` and a restore say about memories that archives do not bring back.
struct MemoryFindings {
  /// The greatest number of spaces that a line names.
  private static let namedMax = 20

  /// One sentence for each cause.
  private(set) var lines: [String] = []
  /// Whether the backup lacks something that it was meant to have, or the secret is not enough.
  let isFailure: Bool

  init(_ report: MemoryReport) {
    isFailure = report.lockedKeys > 0 || !report.incompleteSpaces.isEmpty
    if report.lockedKeys > 0 {
      lines.append(
        "this secret key cannot decrypt \(report.lockedKeys) space keys; use the key of a "
          + "recipient in the cluster setting backupRecipients")
    }
    if !report.incompleteSpaces.isEmpty {
      let names = MemoryFindings.list(report.incompleteSpaces.map { "\($0)" })
      lines.append("the backup could not include these spaces completely: \(names)")
    }
    guard report.missing > 0 else { return }
    let names = MemoryFindings.list(report.missingSpaces.map { "\($0)" })
    lines.append(
      report.isIncluded
        ? "\(report.missing) memories have no readable content in the backup, in these "
          + "spaces: \(names)"
        : "the content of \(report.missing) memories is not in this backup: it is not "
          + "encrypted, or was created before version 0.8.0")
  }

  /// Names the first of some spaces, and counts the rest.
  static func list(_ spaces: [String]) -> String {
    let rest = spaces.count > namedMax ? " and \(spaces.count - namedMax) more" : ""
    return spaces.prefix(namedMax).joined(separator: ", ") + rest
  }
}
