internal import Primitives

/// The results for one position of the twins in the leader rotation.
package struct TwinsRow: Hashable, Sendable {
  package let name: String
  /// Schedules that ran to completion.
  package var schedules = 0
  /// Schedules skipped because their trace equals another's up to the point of healing.
  package var pruned = 0
  /// Schedules with a safety violation.
  package var violations = 0
  /// Schedules after which the healed network finalized nothing.
  package var stuck = 0
  /// Schedules in which the twins equivocated.
  package var equivocations = 0
  /// The first failing schedule and its violation.
  package var firstFailure: String?
  /// Set only for sampled schedules.
  package var firstFailingSeed: UInt64?

  package var isPassed: Bool { schedules > 0 && violations == 0 && stuck == 0 }

  mutating func add(_ run: FinalityRun, equivocated: Bool, _ schedule: @autoclosure () -> String) {
    schedules += 1
    if !run.safetyViolations.isEmpty { violations += 1 }
    if run.isStuck { stuck += 1 }
    if equivocated { equivocations += 1 }
    if firstFailure == nil, let violation = run.violations.first {
      firstFailure = "\(schedule()): \(violation)"
    }
  }

  /// Merges another row into this one.
  mutating func add(_ other: TwinsRow) {
    schedules += other.schedules
    pruned += other.pruned
    violations += other.violations
    stuck += other.stuck
    equivocations += other.equivocations
    firstFailure = firstFailure ?? other.firstFailure
    firstFailingSeed = firstFailingSeed ?? other.firstFailingSeed
  }
}

/// Twins testing of the BFT core: partition schedules in which some validators run twice,
/// unmodified, with one key.
///
/// Bano et al., "Twins: BFT Systems Made Robust" (OPODIS 2021). A round is a view: a message is
/// subject to the partition of the view it refers to, whenever it is sent. After the last round, or
/// when no node can leave a round, the network heals and blocks must become final.
///
/// Leaders rotate round-robin, so the twins' position determines the leader schedule. Honest
/// validators differ only in their position, so one labeling covers all permutations.
package enum TwinsCampaign<Engine: FinalityEngine> {
  /// Runs every schedule for one twin among four validators, and returns a row per twin position.
  /// Schedules with the same first partition form one unit of work.
  package static func exhaustive(
    rounds: Int, positions: Range<Int> = 0..<4, mutant: FinalityMutant? = nil,
    executor: ParallelFor? = nil
  ) -> [TwinsRow] {
    let partitions = Partition.relevant(nodes: 5, twins: [(0, 4)])
    let count = partitions.count
    let parts = Parallel.map(positions.count * count, executor ?? Parallel.serial) { index in
      let position = positions.lowerBound + index / count
      var world = FinalityWorld<Engine>(setup(4, twins: [position], mutant: mutant), seed: 1)
      world.begin()
      let options = partitions.map { $0.swapping(0, position) }
      var search = TwinsSearch<Engine>(
        options: options, rounds: rounds, position: position, verifier: world.verifier,
        row: TwinsRow(name: "twin at position \(position)"))
      search.explore(world, after: [], isSymmetric: true, only: options[index % count])
      return search.row
    }
    return positions.indices.map { offset in
      let rows = parts[
        (offset - positions.lowerBound) * count..<(offset - positions.lowerBound + 1) * count]
      return rows.reduce(into: TwinsRow(name: "twin at position \(offset)")) { $0.add($1) }
    }
  }

  /// Runs one random schedule per seed, with f twins.
  package static func sampled(
    validators: Int, rounds: Int, seeds: ClosedRange<UInt64>, mutant: FinalityMutant? = nil,
    executor: ParallelFor? = nil
  ) -> TwinsRow {
    let faults = (validators - 1) / 3
    let parts = Parallel.map(seeds.count, executor ?? Parallel.serial) { index in
      var row = TwinsRow(name: "drawn")
      let seed = seeds.lowerBound + UInt64(index)
      var random = Xoshiro256(seed: seed, purpose: "twins-campaign")
      var positions = Array(0..<validators)
      random.shuffle(&positions)
      let twins = Array(positions.prefix(faults))
      let pairs = twins.indices.map { (twins[$0], validators + $0) }
      var world = FinalityWorld<Engine>(setup(validators, twins: twins, mutant: mutant), seed: seed)
      let schedule = (0..<rounds).map { _ in
        Partition.sample(nodes: validators + faults, twins: pairs, &random)
      }
      world.setup.network.viewPartitions = schedule.map { FinalityNetwork.masks($0.sides) }
      world.begin()
      for round in 1...UInt64(rounds) {
        guard world.advance(beyond: round, until: world.now + TwinsSearch<Engine>.roundTimeout)
        else {
          break
        }
      }
      world.heal()
      let run = world.runToTarget()
      row.add(
        run, equivocated: world.observer.sawEquivocation,
        "seed \(seed), \(schedule.map(\.description).joined(separator: " / "))")
      if row.firstFailure != nil { row.firstFailingSeed = seed }
      return row
    }
    return parts.reduce(into: TwinsRow(name: "drawn")) { $0.add($1) }
  }

  private static func setup(_ validators: Int, twins: [Int], mutant: FinalityMutant?)
    -> FinalitySetup
  {
    var setup = FinalitySetup(validators: validators)
    setup.twins = twins
    setup.network.jitter = .zero
    setup.bundleInterval = .milliseconds(40)
    // Twins that lead at the same time must propose different blocks.
    setup.clockErrors = Array(repeating: 0, count: validators) + twins.map { _ in 1 }
    setup.targetBlocks = 3
    setup.hasForgers = false
    setup.mutant = mutant
    return setup
  }
}

extension TwinsRow {
  /// Formats rows as a table.
  package static func table(_ rows: [TwinsRow]) -> String {
    var lines = [
      line([
        "schedules of", "all", "run", "pruned", "broken", "stuck", "twins clash", "first bad",
      ])
    ]
    for row in rows {
      lines.append(
        line([
          row.name, "\(row.schedules + row.pruned)", "\(row.schedules)", "\(row.pruned)",
          "\(row.violations)", "\(row.stuck)", "\(row.equivocations)", row.firstFailure ?? "-",
        ]))
    }
    let run = rows.reduce(0) { $0 + $1.schedules }
    let pruned = rows.reduce(0) { $0 + $1.pruned }
    return lines.joined(separator: "\n")
      + "\n\(run + pruned) schedules, \(pruned) pruned as equal to others, "
      + "\(rows.reduce(0) { $0 + $1.violations }) broken, \(rows.reduce(0) { $0 + $1.stuck }) stuck"
  }

  private static func line(_ cells: [String]) -> String {
    let widths = [18, 8, 8, 8, 7, 6, 12, 0]
    return zip(cells, widths).map { cell, width in
      cell + String(repeating: " ", count: max(0, width - cell.count))
    }.joined(separator: " ")
  }
}
