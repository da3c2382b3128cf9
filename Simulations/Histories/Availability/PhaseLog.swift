/// The phases of a run, in which changes that follow each other closely count as one.
package struct PhaseLog: Sendable {
  /// The time from a phase's start within which further changes belong to it.
  private static let mergeNanoseconds: UInt64 = 50_000_000

  package private(set) var phases: [FaultPhase]

  /// Begins with the phase before any fault, which no change is merged into.
  package init(first: FaultPhase) { phases = [first] }

  /// Adds the phase that a change has begun.
  package mutating func add(_ next: FaultPhase) {
    guard phases.count > 1, let last = phases.last, next.start <= last.start + Self.mergeNanoseconds
    else { return phases.append(next) }
    var merged = FaultPhase("\(last.label), \(next.label)", from: last.start)
    merged.isDisruptive = last.isDisruptive || next.isDisruptive
    merged.stopped = next.stopped
    merged.restarted = last.restarted.union(last.stopped).subtracting(next.stopped)
    merged.impaired = next.impaired
    merged.blocked = next.blocked
    merged.delayMax = next.delayMax
    phases[phases.count - 1] = merged
  }
}
