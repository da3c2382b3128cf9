internal import Primitives

extension FinalityScenario {
  static let replacements: [FinalityScenario] = [
    // There are no writes, so only recovery advances the view.
    FinalityScenario("replaced-disks-idle", sizes: Array(3...7)) { validators, random in
      var setup = replacing(FinalitySetup(validators: validators), &random)
      setup.bundlesUntil = after(milliseconds: 100)
      return setup
    },
    FinalityScenario("replaced-disks-busy", sizes: Array(3...7)) { validators, random in
      replacing(FinalitySetup(validators: validators), &random)
    },
    // The Byzantine validators help each node to vote ahead of the honest ones before its wipe,
    // deny it afterwards, and sign whatever would complete a conflicting certificate.
    FinalityScenario("late-votes") { validators, random in
      replacing(byzantine(.accomplice, validators, &random, unstable: false), &random)
    },
  ]

  /// Replaces the disk of every honest validator in turn, and one of them twice in a row.
  private static func replacing(_ base: FinalitySetup, _ random: inout Xoshiro256) -> FinalitySetup
  {
    var setup = base
    setup.network.stableFrom = after(milliseconds: 120_000)
    setup.network.loss = random.chance(Ratio(1, in: 3)) ? Ratio(1, in: 20) : .zero
    setup.bundleInterval = .milliseconds(40)
    setup.epochLength = random.chance(Ratio(1, in: 2)) ? 1_000 : 5 + random.next(below: UInt64(8))
    setup.checkpointRecords = random.chance(Ratio(1, in: 2)) ? 1_024 : 16
    setup.targetBlocks = 3
    var order = (0..<setup.validators).filter { host in
      !setup.adversaries.contains { $0.index == host }
    }
    random.shuffle(&order)
    let repeatIndex = random.next(below: order.count)
    order.insert(order[repeatIndex], at: repeatIndex)
    setup.replacements = order.map { replacement(of: $0, among: base.validators, &random) }
    setup.replacements[0].startDelay = .milliseconds(300 + random.next(below: UInt64(100)))
    return setup
  }

  private static func replacement(
    of host: Int, among validators: Int, _ random: inout Xoshiro256
  ) -> DiskReplacement {
    func delay(below milliseconds: UInt64) -> TimeSpan {
      .microseconds(random.next(below: milliseconds * 1_000))
    }
    var replacement = DiskReplacement(host: host)
    replacement.startDelay = delay(below: 100)
    replacement.leadTime = delay(below: 400)
    replacement.releaseDelay = delay(below: 600)
    let restartAfter = delay(below: 300)
    let partitionDuration = delay(below: 1_500)
    switch random.next(below: 5) {
    case 0: replacement.restarts = ([host], restartAfter)
    case 1: replacement.restarts = (Array(0..<validators), restartAfter)
    case 2:
      replacement.partition = (
        (0..<validators).map { _ in random.next(below: 2) }, partitionDuration
      )
    default: break
    }
    return replacement
  }
}
