internal import Journal
package import Platform
internal import Records

extension ControlStorage {
  /// Truncates a closed log at its first corruption, or returns false if no usable prefix remains.
  ///
  /// This loses acknowledged entries, so it is only for a node without peers. `prepare` runs before
  /// the first change; it receives the last surviving index, or `nil` if no entry is lost.
  package static func truncate(_ directory: Directory, prepare: (UInt64?) throws -> Void) throws
    -> Bool
  {
    let scan = try DirectoryScan(directory)
    guard let slots = scan.slots, let log = scan.log, let active = log.activeIndex,
      scan.corruptions.allSatisfy({ SnapshotFile.index(of: $0.file) == nil })
    else { return false }
    let snapshotIndex = scan.snapshot?.index ?? 0
    let last = log.entries.last?.index ?? snapshotIndex
    let segment = log.segments[active]
    let first = log.entries.first?.index ?? 0
    let supersededFrames = scan.snapshot?.supersededFrames ?? 0
    guard last >= snapshotIndex, first <= snapshotIndex + 1, supersededFrames <= log.chain.lastFrame
    else { return false }
    try prepare(scan.mark != nil && log.chain.lastFrame >= scan.durableFrames ? nil : last)
    for name in try directory.names().reversed() {
      guard let number = SegmentHeader.number(of: name) else { continue }
      if number > segment.header.number { try directory.remove(name) }
    }
    let file = try directory.openExisting(segment.file)
    try file.truncate(to: segment.end)
    try file.sync()
    var slot = slots.newest
    slot.counter = max(slot.counter, log.slotCounter)
    slot.state = RaftHardState(
      term: max(slot.state.term, log.entries.last?.term ?? 0) + 1, vote: nil,
      commit: min(slot.state.commit, last))
    slot.durableFrame = log.chain.lastFrame
    try HardStateFile.create(directory, BlockWriter(), after: slot)
    try JournalMark.remove(of: directory.path)
    return true
  }
}
