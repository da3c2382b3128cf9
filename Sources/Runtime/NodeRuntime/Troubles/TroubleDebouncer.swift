package import Primitives
package import ServiceKit

/// Decides which troubles are told: those that last, once when they begin and once when they end.
///
/// ```
/// found ── lasts as long as its patience ─► told ── is gone for as long ─► over
///   └──────── gone before that ─► forgotten        └── comes back ─► goes on
/// ```
package struct TroubleDebouncer: Sendable {
  /// Something to say.
  package enum News: Hashable, Sendable {
    /// A trouble lasts.
    case began(ConditionReport)
    /// It is over.
    case ended(HealthCondition)
  }

  private struct Entry: Sendable {
    var report: ConditionReport
    let since: Instant
    var isTold = false
    /// Since when it is gone; `nil` while it is there.
    var goneSince: Instant?
  }

  private var entries: [Entry] = []

  package init() {}

  /// The troubles that are told and there, in the order of the table.
  package var present: [ConditionReport] {
    HealthCondition.allCases.compactMap { trouble in
      entries.first { $0.report.condition == trouble && $0.isTold && $0.goneSince == nil }?.report
    }
  }

  /// Takes what was found at `now`, each trouble at most once; returns what is to be said.
  package mutating func note(
    _ found: [(trouble: HealthCondition, reason: String?)], at now: Instant, milliseconds: UInt64
  ) -> [News] {
    for (trouble, reason) in found {
      guard let index = entries.firstIndex(where: { $0.report.condition == trouble }) else {
        entries.append(
          Entry(
            report: ConditionReport(trouble, reason, sinceMilliseconds: milliseconds), since: now))
        continue
      }
      let since = entries[index].report.sinceMilliseconds
      entries[index].report = ConditionReport(trouble, reason, sinceMilliseconds: since)
      entries[index].goneSince = nil
    }
    var news: [News] = []
    var kept: [Entry] = []
    for var entry in entries {
      let trouble = entry.report.condition
      let patience = TimeSpan.seconds(UInt64(trouble.debounceSeconds))
      if !found.contains(where: { $0.trouble == trouble }) {
        let goneSince = entry.goneSince ?? now
        entry.goneSince = goneSince
        guard entry.isTold else { continue }
        if now.since(goneSince) >= patience {
          news.append(.ended(trouble))
          continue
        }
      } else if !entry.isTold, now.since(entry.since) >= patience {
        entry.isTold = true
        news.append(.began(entry.report))
      }
      kept.append(entry)
    }
    entries = kept
    return news
  }
}
