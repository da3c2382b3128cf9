internal import Archives
internal import Configuration

/// The warnings of `backup verify` and restore about memories that the archives cannot recover.
struct MemoryFindings {
  /// The maximum number of spaces listed per line.
  private static let listedMax = 20

  /// One sentence for each cause.
  private(set) var lines: [String] = []
  /// Whether the backup lacks data that it should contain, or the secret cannot decrypt all keys.
  let isFailure: Bool

  /// With `mustBeComplete`, it is also a failure that an unencrypted backup omits memories.
  init(_ report: MemoryReport, mustBeComplete: Bool = false) {
    let omitsMemories = mustBeComplete && !report.isIncluded && report.missing > 0
    isFailure = report.lockedKeys > 0 || !report.incompleteSpaces.isEmpty || omitsMemories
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
          + "encrypted, or its format holds no memories; to include them in the next backups, "
          + ArchiveSecret.creationSteps)
  }

  /// Lists the first spaces, and counts the rest.
  static func list(_ spaces: [String]) -> String {
    let rest = spaces.count > listedMax ? " and \(spaces.count - listedMax) more" : ""
    return spaces.prefix(listedMax).joined(separator: ", ") + rest
  }
}
