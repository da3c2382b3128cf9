internal import Records

/// Consecutive steps (`ControlWrite` values) coalesced into one write.
///
/// The newest hard state is written first, so that a term is durable before any of its entries;
/// entries superseded by a later step are skipped. No step is acknowledged until all are durable,
/// so a crash leaves a state that writing them one by one could have left, except that the term and
/// vote may be newer: a promise that was never sent.
struct StepBatch: Sendable {
  private(set) var lastSequence: UInt64 = 0
  private(set) var stepCount = 0
  private(set) var incarnation: UInt64?
  private(set) var hardState: RaftHardState?
  private(set) var installedSnapshot: RaftSnapshot?
  private(set) var entries: [RaftEntry] = []
  private(set) var localSnapshot: RaftSnapshot?
  private(set) var compactedThrough: UInt64?

  /// Splits steps where order matters: an installed snapshot starts a batch, and a step with a
  /// local snapshot forms its own, so that only later steps wait for a snapshot.
  static func split(_ steps: [ControlWrite]) -> [StepBatch] {
    var batches: [StepBatch] = []
    for step in steps {
      let continues = batches.last.map { $0.localSnapshot == nil } ?? false
      let isPlain = step.installedSnapshot == nil && step.localSnapshot == nil
      if !continues || !isPlain { batches.append(StepBatch()) }
      batches[batches.count - 1].add(step)
    }
    return batches
  }

  private mutating func add(_ step: ControlWrite) {
    lastSequence = step.sequence
    stepCount += 1
    incarnation = step.incarnation ?? incarnation
    hardState = step.hardState ?? hardState
    installedSnapshot = step.installedSnapshot ?? installedSnapshot
    localSnapshot = step.localSnapshot
    if let through = step.compactedThrough {
      compactedThrough = max(through, compactedThrough ?? 0)
    }
    if let first = step.entries.first?.index, let last = entries.last?.index {
      precondition(
        first <= last + 1, "step \(step.sequence): entry \(first) does not follow \(last)")
    }
    entries.replaceSuffix(with: step.entries)
  }
}
