package import Primitives
package import ServiceKit

/// Debounces health conditions: a persistent one is reported once when it begins and once when it
/// ends.
///
/// A condition begins after it has lasted for its debounce delay, and is forgotten if it disappears
/// sooner. It ends after it has been absent for the same delay, and continues if it returns sooner.
package struct ConditionDebouncer: Sendable {
  /// A transition to report.
  package enum Change: Hashable, Sendable {
    /// A condition has outlasted its debounce delay.
    case began(ConditionReport)
    /// A condition has cleared.
    case ended(HealthCondition)
  }

  private struct Entry: Sendable {
    var report: ConditionReport
    let since: Instant
    var isReported = false
    /// `nil` while the condition is present.
    var absentSince: Instant?
  }

  private var entries: [Entry] = []

  package init() {}

  /// The reported conditions that are still present, in declaration order.
  package var active: [ConditionReport] {
    HealthCondition.allCases.compactMap { condition in
      entries.first { $0.report.condition == condition && $0.isReported && $0.absentSince == nil }?
        .report
    }
  }

  /// Records the conditions found at `now`, each at most once, and returns the transitions to
  /// report.
  package mutating func update(
    _ findings: [(condition: HealthCondition, reason: String?)], at now: Instant,
    milliseconds: UInt64
  ) -> [Change] {
    for (condition, reason) in findings {
      guard let index = entries.firstIndex(where: { $0.report.condition == condition }) else {
        entries.append(
          Entry(
            report: ConditionReport(condition, reason, sinceMilliseconds: milliseconds), since: now)
        )
        continue
      }
      let since = entries[index].report.sinceMilliseconds
      entries[index].report = ConditionReport(condition, reason, sinceMilliseconds: since)
      entries[index].absentSince = nil
    }
    var changes: [Change] = []
    var liveEntries: [Entry] = []
    for var entry in entries {
      let condition = entry.report.condition
      let delay = TimeSpan.seconds(UInt64(condition.debounceSeconds))
      if !findings.contains(where: { $0.condition == condition }) {
        let absentSince = entry.absentSince ?? now
        entry.absentSince = absentSince
        guard entry.isReported else { continue }
        if now.since(absentSince) >= delay {
          changes.append(.ended(condition))
          continue
        }
      } else if !entry.isReported, now.since(entry.since) >= delay {
        entry.isReported = true
        changes.append(.began(entry.report))
      }
      liveEntries.append(entry)
    }
    entries = liveEntries
    return changes
  }
}
