internal import Archives
internal import ControlCore
internal import Primitives

/// What `backup verify` and a restore tell the operator about the archives that they have chosen.
extension ArchiveSet {
  /// One sentence for each archive that is not used as its time would suggest.
  var selectionNotes: [String] {
    var notes = damage.map { "warning: \($0); the other backups replace it" }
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

  /// Returns a warning for each protection that the archives' nodes had, and the new ones lack.
  ///
  /// - Parameters:
  ///   - kept: the protections of the new nodes.
  ///   - state: the restored control state, whose settings can keep access closed.
  ///   - remedy: the way to get a protection back.
  /// - Returns: no warning if nothing is dropped.
  func securityWarnings(
    keeping kept: NodeSecurity, _ state: ControlState, remedy: (NodeSecurity) -> String
  ) -> [String] {
    // If the header does not record the protections, only the access policy hints at --secure.
    let wasSecure = state.accessPolicy?.isClosed ?? false
    var dropped = (security ?? (wasSecure ? [.tls, .encryptionAtRest] : [])).subtracting(kept)
    if state.settings.isOn(.registration), state.settings.isOn(.reads) {
      dropped.remove(.closedAccess)
    }
    let effects: [(NodeSecurity, String)] = [
      (.tls, "served the API over TLS, and the new ones send tokens in plain text"),
      (.encryptionAtRest, "were encrypted at rest, and the new ones are not"),
      (.closedAccess, "restricted access in node.json, and the new ones do not"),
    ]
    let subject = security == nil ? "the old nodes probably" : "the old nodes"
    return effects.filter { dropped.contains($0.0) }.map { protection, effect in
      "warning: \(subject) \(effect); \(remedy(protection))"
    }
  }

  private static func time(_ header: ArchiveHeader) -> String {
    CalendarTime.text(milliseconds: header.createdMilliseconds)
  }
}
