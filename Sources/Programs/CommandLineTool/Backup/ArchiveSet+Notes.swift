internal import Archives
internal import Primitives

/// What `backup verify` and a restore tell the operator about the archives that they have chosen.
extension ArchiveSet {
  /// One sentence for each archive that is not used as its time would suggest.
  var selectionNotes: [String] {
    var notes = damage.map { "left out: \($0); the other backups replace it" }
    if let until = options.untilMilliseconds { notes += self.notes(until: until) }
    if hasStaleSuccessor {
      let source = controlSource
      notes.append(
        "keys and settings are from \(source.path), of \(Self.time(source.header)): a later "
          + "backup has older ones")
    }
    return notes
  }

  private func notes(until: UInt64) -> [String] {
    let chosen =
      "using the backup of \(Self.time(last.header)), the last by "
      + "\(CalendarTime.text(milliseconds: until)), up to height \(height): \(last.path)"
    let omitted = laterArchives.last.map { newest in
      let height = laterArchives.reduce(0) { max($0, $1.link.height) }
      return "later backups left out: \(laterArchives.count), from "
        + "\(Self.time(laterArchives[0].header)) to \(Self.time(newest.header)), up to height "
        + "\(height)"
    }
    let warning =
      "warning: erasures after \(Self.time(last.header)) are undone, like all other changes; "
      + "repeat them after the restore"
    let namesakes =
      namesakeArchiveCount == 0
      ? nil : "backups of later swarms with this name left out: \(namesakeArchiveCount)"
    let omissions = [omitted, namesakes].compactMap(\.self)
    return [chosen] + (omissions.isEmpty ? ["no later backup is left out"] : omissions) + [warning]
  }

  private static func time(_ header: ArchiveHeader) -> String {
    CalendarTime.text(milliseconds: header.createdMilliseconds)
  }
}
