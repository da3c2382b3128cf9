internal import Operations
internal import Records

/// How many operations each agent has written in the last minute, in whatever lane: by their
/// stamps, so that every node with the same lanes counts the same.
///
/// Time goes in steps of five seconds, and each step has a table of its own, which leaves as a
/// whole: an operation costs one look, and of an agent that falls silent nothing is left after a
/// minute. The present step and the eleven before count, so a minute has 55 to 60 seconds. One step
/// more is kept for lanes whose clocks are ahead; what comes later than a minute is not counted.
///
/// While nothing is limited nothing is counted.
package struct RecentWrites: Sendable {
  /// The length of a step.
  static let stepMilliseconds: UInt64 = 5_000
  /// The steps that count, without those that are yet to come.
  static let stepsOfMinute = 12
  /// Agents that are counted in one step; what others write in it is not.
  package static let writersMax = 65_536

  /// What an agent may write in a minute that has no record to speak for it; 0: any number.
  package private(set) var perMinute: UInt64 = 0
  /// The number of the first step, counted from 1970.
  private var first: UInt64 = 0
  /// For lookup alone. Empty while nothing is limited.
  private var steps: [[AgentID: UInt32]] = []

  /// Limits what agents may write, or ends that.
  package mutating func limit(to perMinute: UInt64) {
    self.perMinute = perMinute
    if perMinute == 0 { steps = [] }
  }

  /// Forgets what no longer counts at a time, in milliseconds since 1970.
  package mutating func advance(to milliseconds: UInt64) {
    guard perMinute > 0 else { return }
    let oldest = RecentWrites.oldestStep(at: milliseconds)
    guard oldest != first || steps.isEmpty else { return }
    if oldest > first, oldest - first < UInt64(steps.count) {
      steps.removeFirst(Int(oldest - first))
    } else {
      // The time goes back only when it was wrong, and then the stamps were.
      steps = []
    }
    first = oldest
    while steps.count <= RecentWrites.stepsOfMinute { steps.append([:]) }
  }

  /// Counts an operation that was applied.
  mutating func count(_ operation: SwarmOperation, at time: HybridTime) {
    guard perMinute > 0 else { return }
    guard let writer = operation.writer,
      let step = place(of: RecentWrites.step(at: time.milliseconds)),
      steps[step].count < RecentWrites.writersMax || steps[step][writer] != nil
    else { return }
    // Nobody applies 2^32 operations within a minute.
    steps[step][writer, default: 0] += 1
  }

  /// How many writes of an agent count at a time: by step, the oldest first, and the present one as
  /// the last but one.
  func counts(of agent: AgentID, at milliseconds: UInt64) -> [UInt64] {
    let oldest = RecentWrites.oldestStep(at: milliseconds)
    return (0...UInt64(RecentWrites.stepsOfMinute)).map { step in
      place(of: oldest + step).flatMap { steps[$0][agent] }.map(UInt64.init) ?? 0
    }
  }

  private func place(of step: UInt64) -> Int? {
    step >= first && step - first < UInt64(steps.count) ? Int(step - first) : nil
  }

  private static func step(at milliseconds: UInt64) -> UInt64 { milliseconds / stepMilliseconds }

  /// The first step that counts at a time.
  static func oldestStep(at milliseconds: UInt64) -> UInt64 {
    let before = UInt64(stepsOfMinute - 1)
    return max(step(at: milliseconds), before) - before
  }
}
