package import Primitives
package import SwarmBackend

/// The levels that a node reports to its clients. One is withdrawn only once it has been missing
/// for longer than an election takes, and is reported again at once.
package struct LevelDebouncer {
  package static let delay = TimeSpan.seconds(1)

  package private(set) var reported: ServedLevels = []
  private var missingSince: [ServedLevels: Instant] = [:]

  package init() {}

  /// Records the levels that the node can serve at an instant.
  package mutating func update(_ served: ServedLevels, at now: Instant) {
    reported.formUnion(served)
    for (_, level) in ServedLevels.named where reported.contains(level) {
      guard !served.contains(level) else {
        missingSince[level] = nil
        continue
      }
      let since = missingSince[level] ?? now
      missingSince[level] = since
      // A node that takes no writes is stopping or broken, which no election explains.
      if served.isEmpty || now.since(since) >= Self.delay {
        reported.remove(level)
        missingSince[level] = nil
      }
    }
  }
}
