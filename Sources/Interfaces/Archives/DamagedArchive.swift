internal import Platform
internal import Records

/// A file that is named like an archive and cannot be read whole, with what is known about it.
package struct DamagedArchive: Sendable {
  package let error: ArchiveError
  let header: ArchiveHeader?
  /// Its last height, if the header or the trailer has it.
  let height: UInt64?
  /// Its metadata, if only its records are damaged.
  let summary: ArchiveSummary?

  /// Describes an archive whose header and trailer are intact.
  init(_ summary: ArchiveSummary, error: ArchiveError) {
    self.error = error
    self.summary = summary
    header = summary.header
    height = summary.link.height
  }

  /// Reads whichever of a file's header and trailer is intact.
  init(_ error: ArchiveError) {
    self.error = error
    summary = nil
    // `error` is the failure of one of these reads.
    let file = try? ArchiveInput(error.path)
    header = try? file?.readEnvelope().header
    height = header?.origin?.height ?? (try? file?.readEnd().height)
  }

  /// The time in its file name, as `20270131T143005Z`; `nil` if it was renamed.
  var timeInName: String? {
    let words = Files.name(of: error.path).split(separator: "-")
    let time = words.dropLast().last?.prefix { $0 != "_" }
    return time.flatMap { $0.count == 16 && $0.last == "Z" ? String($0) : nil }
  }

  /// Returns whether intact archives hold the blocks that this one had. Its pending bundles can be
  /// checked only once the final cut is known; see `PendingBundles`.
  ///
  /// - Parameters:
  ///   - chain: the chain that a restore would use instead.
  ///   - archives: all intact archives.
  /// - Returns: `false` if that is unknown.
  func isReplaced(by chain: [ArchiveSummary], among archives: [ArchiveSummary]) -> Bool {
    guard let last = chain.last else { return false }
    if archives.contains(where: { $0.header == header }) { return true }
    guard let height else { return isReplacedByName(among: archives) }
    guard height == last.link.height, let header else { return height <= last.link.height }
    // An incremental archive without blocks exists for its control state, whose revision only a
    // newer header has.
    return header.origin != nil || header.previous != last.link
  }

  /// Whether a copy elsewhere has its name, or its directory has a later full backup.
  private func isReplacedByName(among archives: [ArchiveSummary]) -> Bool {
    guard let timeInName else { return false }
    return archives.contains { archive in
      guard Files.parent(of: archive.path) == Files.parent(of: error.path) else {
        return archive.fileName == Files.name(of: error.path)
      }
      return archive.isFull && ArchiveHeader.timeInName(archive.createdMilliseconds) > timeInName
    }
  }
}
