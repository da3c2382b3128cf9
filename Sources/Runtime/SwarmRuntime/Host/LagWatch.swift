package import Primitives

/// Tells who is behind from who is merely busy: who is behind lacks still what others had some time
/// ago.
///
/// It keeps a goal, which is what others had when it was set, until that is reached, and then takes
/// a new one.
package struct LagWatch<Goal: Sendable>: Sendable {
  /// How long it may take to reach a goal.
  package static var patience: TimeSpan { .seconds(10) }
  /// How soon a new goal follows: setting one may be costly.
  private static var period: TimeSpan { .seconds(2) }

  private var goal: (value: Goal, at: Instant)?

  package init() {}

  /// How much is lacking of what others had `patience` ago, or longer; 0 when nothing is. `next`
  /// gives what others have now, `lack` how much of a goal is lacking.
  package mutating func look(
    at now: Instant, next: () -> Goal, lack: (Goal) -> UInt64
  ) -> UInt64 {
    if let goal {
      let missing = lack(goal.value)
      let span = now.since(goal.at)
      if missing > 0 { return span >= Self.patience ? missing : 0 }
      guard span >= Self.period else { return 0 }
    }
    goal = (next(), now)
    return 0
  }
}
