package import Archives
package import Configuration

/// The backup schedule and retention policy. Time is an argument, in Unix milliseconds.
///
/// - P1: a retained chain has no gap: each incremental archive has all its predecessors.
/// - P2: the two newest chains are kept in full regardless of age, since one may prove corrupt.
package struct BackupPlan: Sendable {
  private static let day: UInt64 = 86_400_000

  private let intervalMilliseconds: UInt64
  private let fullIntervalMilliseconds: UInt64
  private let keepDays: UInt64
  private let keepWeeks: UInt64

  package init(_ settings: BackupSettings) {
    intervalMilliseconds = UInt64(settings.everySeconds) * 1_000
    fullIntervalMilliseconds = UInt64(settings.fullSeconds) * 1_000
    keepDays = UInt64(settings.keepDays)
    keepWeeks = UInt64(settings.keepWeeks)
  }

  /// Whether `interval` has elapsed since `start`. A future `start` came from a wrong clock, and
  /// counts as elapsed.
  static func hasPassed(_ interval: UInt64, since start: UInt64, at now: UInt64) -> Bool {
    now < start || now - start >= interval
  }

  /// Whether it is time for another archive.
  package func isDue(after archives: [ArchiveSummary], at now: UInt64) -> Bool {
    !archives.contains {
      !BackupPlan.hasPassed(intervalMilliseconds, since: $0.createdMilliseconds, at: now)
    }
  }

  /// Returns the base of the next archive; `nil` if a full one is due.
  package func previous(in archives: [ArchiveSummary], at now: UInt64) -> ArchiveSummary? {
    guard let chain = ArchiveChain.chains(of: archives).last,
      !BackupPlan.hasPassed(
        fullIntervalMilliseconds, since: chain.full.createdMilliseconds, at: now)
    else { return nil }
    return chain.last
  }

  /// Returns the greatest restorable height.
  func height(of archives: [ArchiveSummary]) -> UInt64 {
    ArchiveChain.chains(of: archives).map(\.last.link.height).max() ?? 0
  }

  /// Returns the archives to delete. Incremental ones are kept for a day, with their whole chain.
  /// The last full archive of each day and week is kept for the configured number of days and
  /// weeks.
  package func obsolete(in archives: [ArchiveSummary], at now: UInt64) -> [ArchiveSummary] {
    func isRecent(_ archive: ArchiveSummary) -> Bool {
      now < archive.createdMilliseconds || now - archive.createdMilliseconds < BackupPlan.day
    }
    let chains = ArchiveChain.chains(of: archives)
    var archivesToKeep = chains.suffix(2).flatMap(\.archives)
    for chain in chains.dropLast(2) where chain.archives.contains(where: isRecent) {
      archivesToKeep += chain.archives
    }
    let fullArchives = chains.map(\.full)
    archivesToKeep += BackupPlan.last(
      ofEach: BackupPlan.day, of: fullArchives, count: keepDays, at: now)
    archivesToKeep += BackupPlan.last(
      ofEach: 7 * BackupPlan.day, of: fullArchives, count: keepWeeks, at: now)
    let paths = Set(archivesToKeep.map(\.path))
    // Orphaned incremental archives are also kept for a day: their base may be copied back.
    return archives.filter { !isRecent($0) && !paths.contains($0.path) }
  }

  /// Returns the last archive of each of the latest `count` periods.
  private static func last(
    ofEach period: UInt64, of fullArchives: [ArchiveSummary], count: UInt64, at now: UInt64
  ) -> [ArchiveSummary] {
    func number(_ archive: ArchiveSummary) -> UInt64 {
      min(archive.createdMilliseconds, now) / period
    }
    var archivesToKeep: [ArchiveSummary] = []
    for full in fullArchives where now / period - number(full) < count {
      if let last = archivesToKeep.last, number(last) == number(full) {
        archivesToKeep.removeLast()
      }
      archivesToKeep.append(full)
    }
    return archivesToKeep
  }
}
