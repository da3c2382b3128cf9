/// An archive as a source of the control state.
///
/// The time of a backup says little, since a node that is cut off keeps making them. So the highest
/// revision wins, among the states that no other is known to supersede.
struct ControlCandidate {
  /// More than the clocks of two nodes usually differ by.
  private static let clockSkewMilliseconds: UInt64 = 60_000

  let path: String
  let header: ArchiveHeader
  let height: UInt64
  let revision: UInt64
  /// The reference that its successors store; `nil` if its trailer is damaged.
  var link: ArchiveLink?

  /// Returns the candidates that have the newest state, in their given order.
  static func newest(of candidates: [ControlCandidate]) -> [ControlCandidate] {
    var predecessors: [ArchiveLink: ArchiveLink] = [:]
    for candidate in candidates {
      if let link = candidate.link { predecessors[link] = candidate.header.previous }
    }
    let confirmed = candidates.filter { $0.header.origin?.control.standing == .confirmed }
    // Revisions start again when a Raft log is reset or cut off.
    let recent = candidates.filter { candidate in
      let isSuperseded = confirmed.contains {
        $0.seemsLater(than: candidate) && !candidate.follows($0, predecessors)
      }
      if isSuperseded { return false }
      return !candidates.contains { $0.wasReset(since: candidate, predecessors) }
    }
    // A deposed leader's log can be the longest, and still lack what its successor committed.
    let term = recent.compactMap(\.header.origin?.control.term).max() ?? 0
    let current = recent.filter { candidate in
      guard let position = candidate.header.origin?.control else { return true }
      return position.standing != .logged || position.term == term
    }
    let revision = current.map(\.revision).max()
    return current.filter { $0.revision == revision }
  }

  /// Whether both the clocks and the heights say that this backup was made after another.
  private func seemsLater(than other: ControlCandidate) -> Bool {
    let time = header.createdMilliseconds
    let otherTime = other.header.createdMilliseconds
    if header.origin?.node == other.header.origin?.node {
      return height >= other.height && time > otherTime
    }
    return height > other.height && time > otherTime + Self.clockSkewMilliseconds
  }

  /// Whether the node's revision has fallen while its ledger grew. A node that is cut off, or is
  /// still fetching its Raft log, finalizes nothing.
  private func wasReset(since other: ControlCandidate, _ predecessors: [ArchiveLink: ArchiveLink])
    -> Bool
  {
    guard revision < other.revision, height > other.height else { return false }
    guard let node = header.origin?.node, let otherNode = other.header.origin?.node else {
      return follows(other, predecessors)
    }
    return node == otherNode && header.createdMilliseconds > other.header.createdMilliseconds
  }

  /// Whether this backup continues another, as after a clock was set back.
  private func follows(_ other: ControlCandidate, _ predecessors: [ArchiveLink: ArchiveLink])
    -> Bool
  {
    guard let previous = header.previous else { return false }
    // Bounded, because forged links could form a cycle.
    return sequence(first: previous) { predecessors[$0] }.prefix(predecessors.count + 1)
      .contains { $0 == other.link }
  }
}

extension ControlCandidate {
  init(_ archive: ArchiveSummary) {
    // If the restore needs this archive, reading it reports the error.
    let revision = try? archive.controlRevision()
    self.init(
      path: archive.path, header: archive.header, height: archive.link.height,
      revision: revision ?? 0, link: archive.link)
  }

  /// Returns `nil` if the header does not say what the archive had. The control state is at the
  /// start of a file, so it may have survived.
  init?(_ damaged: DamagedArchive) {
    if let summary = damaged.summary {
      self.init(summary)
      return
    }
    guard let header = damaged.header, let origin = header.origin else { return nil }
    self.init(
      path: damaged.error.path, header: header, height: origin.height,
      revision: origin.control.revision)
  }
}
