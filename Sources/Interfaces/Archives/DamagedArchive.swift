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

  /// Returns whether intact archives hold the blocks and pending bundles that this one had.
  ///
  /// - Parameters:
  ///   - chain: the chain that a restore would use instead.
  ///   - pending: the pending bundles of all intact archives; `nil` if they are not wanted.
  func isReplaced(by chain: [ArchiveSummary], pending: Frontier?) -> Bool {
    guard let height, let last = chain.last, height <= last.link.height else { return false }
    // Without the final cut at a greater height, it is unknown which bundles have become final.
    guard height == last.link.height, let header else { return true }
    // An incremental archive without blocks exists for its control state, whose revision only a
    // newer header has.
    if header.origin == nil, header.previous == last.link { return false }
    return pending?.covers(header.pending) ?? true
  }
}
