internal import Records

/// The configurations in the log, by entry index.
///
/// A configuration takes effect when its entry is appended and is rolled back if the entry is
/// truncated, so the last one is always active.
struct ConfigurationHistory: Sendable {
  /// Ascending by index; the first is the snapshot's or the bootstrap configuration.
  private(set) var entries: [(index: UInt64, configuration: RaftConfiguration)]

  init(index: UInt64, _ configuration: RaftConfiguration) {
    entries = [(index, configuration)]
  }

  /// The active configuration.
  var current: RaftConfiguration { entries[entries.count - 1].configuration }

  /// The log index of the active configuration.
  var currentIndex: UInt64 { entries[entries.count - 1].index }

  /// Returns the configuration that was active at `index`; `nil` if it was compacted.
  func configuration(at index: UInt64) -> RaftConfiguration? {
    entries.last { $0.index <= index }?.configuration
  }

  mutating func append(_ configuration: RaftConfiguration, at index: UInt64) {
    precondition(index > currentIndex, "R6: configuration \(index) behind \(currentIndex)")
    entries.append((index, configuration))
  }

  /// Rolls back the configurations after `index`. Returns whether the active one changed.
  mutating func truncate(after index: UInt64) -> Bool {
    let before = entries.count
    while entries.count > 1, currentIndex > index { entries.removeLast() }
    return entries.count < before
  }

  /// Drops the configurations that were superseded at or before `index`.
  mutating func compact(through index: UInt64) {
    while entries.count > 1, entries[1].index <= index { entries.removeFirst() }
  }
}
