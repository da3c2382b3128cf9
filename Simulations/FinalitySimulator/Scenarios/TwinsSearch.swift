internal import BFTCore
internal import Primitives

/// A depth-first search over all schedules of one twin. Worlds are values, so a common prefix runs
/// only once.
struct TwinsSearch<Engine: FinalityEngine> {
  /// The longest a round may last before the network heals; no view takes longer to time out.
  static var roundTimeout: TimeSpan { .milliseconds(1_500) }
  /// The limit for a stalled round; every node has timed out by then.
  static var stalledTimeout: TimeSpan { .milliseconds(600) }

  let options: [Partition]
  let rounds: Int
  let position: Int
  /// The verifier, shared by all branches so that each signature is checked once.
  var verifier: FinalityVerifier
  var row: TwinsRow
  /// The trace hashes of healed worlds. Equal traces have equal continuations.
  private var visitedTraces: Set<UInt64> = []

  init(options: [Partition], rounds: Int, position: Int, verifier: FinalityVerifier, row: TwinsRow)
  {
    self.options = options
    self.rounds = rounds
    self.position = position
    self.verifier = verifier
    self.row = row
  }

  /// Tries every partition of the next round, or one, each on a copy of the world so far.
  mutating func explore(
    _ world: FinalityWorld<Engine>, after prefix: [Partition], isSymmetric: Bool,
    only single: Partition? = nil
  ) {
    for option in single.map({ [$0] }) ?? options {
      // The twins are interchangeable until a partition distinguishes them.
      let mirror = option.swapping(position, 4)
      if isSymmetric, mirror.sides.lexicographicallyPrecedes(option.sides) { continue }
      let schedule = prefix + [option]
      var branch = world
      branch.setup.network.viewPartitions.append(FinalityNetwork.masks(option.sides))
      swap(&branch.verifier, &verifier)
      let timeout = option.isStalled ? Self.stalledTimeout : Self.roundTimeout
      let hasAdvanced = branch.advance(
        beyond: UInt64(schedule.count), until: branch.now + timeout)
      if hasAdvanced && schedule.count < rounds {
        swap(&branch.verifier, &verifier)
        explore(branch, after: schedule, isSymmetric: isSymmetric && mirror == option)
        continue
      }
      branch.heal()
      guard visitedTraces.insert(branch.trace).inserted else {
        swap(&branch.verifier, &verifier)
        row.pruned += 1
        continue
      }
      let run = branch.runToTarget()
      swap(&branch.verifier, &verifier)
      row.add(
        run, equivocated: branch.observer.sawEquivocation,
        schedule.map(\.description).joined(separator: " / "))
    }
  }
}
