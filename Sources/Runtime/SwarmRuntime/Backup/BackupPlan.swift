package import Archives
package import Configuration

/// What a node's next archive follows, and which older ones may go. Time is an argument, in
/// milliseconds since 1970.
///
/// - P1: what stays of a chain has no gap: whoever has an increment has all that it needs.
/// - P2: the two newest chains stay whole, whatever their age: one of them may turn out damaged.
package struct BackupPlan: Sendable {
  private static let day: UInt64 = 86_400_000

  private let everyMilliseconds: UInt64
  private let fullMilliseconds: UInt64
  private let keepDays: UInt64
  private let keepWeeks: UInt64

  /// Goes by the operator's settings.
  package init(_ settings: BackupSettings) {
    everyMilliseconds = UInt64(settings.everySeconds) * 1_000
    fullMilliseconds = UInt64(settings.fullSeconds) * 1_000
    keepDays = UInt64(settings.keepDays)
    keepWeeks = UInt64(settings.keepWeeks)
  }

  /// Whether a time has passed since a moment. One that lies ahead is of a clock that was wrong.
  static func hasPassed(_ span: UInt64, since moment: UInt64, at now: UInt64) -> Bool {
    now < moment || now - moment >= span
  }

  /// Whether it is time for another archive.
  package func isDue(after marks: [ArchiveSummary], at now: UInt64) -> Bool {
    !marks.contains {
      !BackupPlan.hasPassed(everyMilliseconds, since: $0.createdMilliseconds, at: now)
    }
  }

  /// The archive that the next one follows; `nil` when it is to be a full one.
  package func previous(in marks: [ArchiveSummary], at now: UInt64) -> ArchiveSummary? {
    guard let chain = ArchiveChain.chains(of: marks).last,
      !BackupPlan.hasPassed(fullMilliseconds, since: chain.full.createdMilliseconds, at: now)
    else { return nil }
    return chain.last
  }

  /// The greatest height to which archives lead.
  func height(of marks: [ArchiveSummary]) -> UInt64 {
    ArchiveChain.chains(of: marks).map(\.last.link.height).max() ?? 0
  }

  /// The archives that are kept no longer. Increments stay for a day, and with them all that their
  /// chain has; of full archives the last one of each day and week stays for as many of these as
  /// the operator says.
  package func obsolete(in marks: [ArchiveSummary], at now: UInt64) -> [ArchiveSummary] {
    func isYoung(_ mark: ArchiveSummary) -> Bool {
      now < mark.createdMilliseconds || now - mark.createdMilliseconds < BackupPlan.day
    }
    let chains = ArchiveChain.chains(of: marks)
    var kept = chains.suffix(2).flatMap(\.archives)
    for chain in chains.dropLast(2) where chain.archives.contains(where: isYoung) {
      kept += chain.archives
    }
    let fulls = chains.map(\.full)
    kept += BackupPlan.last(ofEach: BackupPlan.day, of: fulls, count: keepDays, at: now)
    kept += BackupPlan.last(ofEach: 7 * BackupPlan.day, of: fulls, count: keepWeeks, at: now)
    let paths = Set(kept.map(\.path))
    // Increments that follow nothing stay for a day, too: what they need may be brought back.
    return marks.filter { !isYoung($0) && !paths.contains($0.path) }
  }

  /// Of each of the latest `count` periods the archive that was made last in it.
  private static func last(
    ofEach period: UInt64, of fulls: [ArchiveSummary], count: UInt64, at now: UInt64
  ) -> [ArchiveSummary] {
    func number(_ mark: ArchiveSummary) -> UInt64 { min(mark.createdMilliseconds, now) / period }
    var kept: [ArchiveSummary] = []
    for full in fulls where now / period - number(full) < count {
      if let last = kept.last, number(last) == number(full) { kept.removeLast() }
      kept.append(full)
    }
    return kept
  }
}
