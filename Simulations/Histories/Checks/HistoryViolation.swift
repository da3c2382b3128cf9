/// A violation of a control plane guarantee, found in a history.
package struct HistoryViolation: Equatable, Sendable {
  /// A guarantee.
  package enum Rule: String, CaseIterable, Sendable {
    /// Revisions are unique and increase over time across all keys.
    case revisionOrder = "revision-order"
    /// A later holder of a lock has a greater fencing token, and no two have the same.
    case tokenOrder = "token-order"
    /// A lock is not granted until its holder releases it.
    case lockOverlap = "lock-overlap"
    /// A watch delivers in the order of revisions, each once.
    case watchOrder = "watch-order"
    /// A watch delivers every change it covers.
    case watchGap = "watch-gap"
    /// A watch delivers nothing that was not written.
    case watchInvention = "watch-invention"
  }

  package let rule: Rule
  /// The key, the lock, or the watched prefix.
  package let key: String
  package let detail: String

  /// A one-line description.
  package var line: String { "\(rule.rawValue): \"\(key)\": \(detail)" }
}

/// A bounded list of violations, with their total count.
package struct HistoryViolations: Equatable, Sendable {
  /// The limit on stored violations.
  package static let entriesMax = 100

  /// The first violations.
  package private(set) var entries: [HistoryViolation] = []
  /// The number of violations, stored or not.
  package private(set) var count = 0

  package init() {}

  package var isEmpty: Bool { count == 0 }

  /// Records a violation.
  mutating func add(
    _ rule: HistoryViolation.Rule, _ key: String, _ detail: @autoclosure () -> String
  ) {
    count += 1
    guard entries.count < Self.entriesMax else { return }
    entries.append(HistoryViolation(rule: rule, key: key, detail: detail()))
  }

  /// Merges the violations of another check.
  package mutating func add(_ others: HistoryViolations) {
    count += others.count
    entries += others.entries.prefix(max(0, Self.entriesMax - entries.count))
  }
}
