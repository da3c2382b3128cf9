internal import BFTCore
internal import Primitives

extension FinalityScenario {
  static let crashes: [FinalityScenario] = [
    FinalityScenario("crash-points") { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.crashes = [
        FinalitySetup.PlannedCrash(
          host: random.next(below: validators),
          point: CrashPoint.allCases[random.next(below: CrashPoint.allCases.count)],
          step: 1 + random.next(below: 8), downFor: .milliseconds(50))
      ]
      setup.network.stableFrom = after(milliseconds: 600)
      return setup
    },
    // A vote must be durable before it is sent. The victim crashes and loses half of its journal
    // steps, and the leader that it voted for then proposes a conflicting block.
    FinalityScenario("turncoat-leader") { validators, random in
      var setup = byzantine(.turncoat, validators, &random, unstable: false)
      let honestHosts = (0..<validators).filter { host in
        !setup.adversaries.contains { $0.index == host }
      }
      let victim = honestHosts[random.next(below: honestHosts.count)]
      setup.victim = victim
      setup.crashes = (1...48).filter { _ in random.chance(Ratio(1, in: 2)) }.map {
        FinalitySetup.PlannedCrash(
          host: victim, point: .beforeJournal, step: $0, downFor: .milliseconds(1))
      }
      setup.network.stableFrom = after(milliseconds: 3_000)
      return setup
    },
    FinalityScenario("all-crash") { validators, random in
      var setup = FinalitySetup(validators: validators)
      let downHost = random.next(below: validators)
      setup.network.stableFrom = after(milliseconds: 2_000)
      setup.actions.append((after(milliseconds: 1), .crash(downHost)))
      let at = 10 + random.next(below: UInt64(800))
      for host in 0..<validators where host != downHost {
        setup.actions.append((after(milliseconds: at), .crash(host)))
        setup.actions.append((after(milliseconds: at + 100), .restart(host)))
      }
      setup.actions.append((after(milliseconds: 2_000), .restart(downHost)))
      return setup
    },
    FinalityScenario("all-crash-after-nullify") { validators, random in
      var setup = byzantine(.silent, validators, &random, unstable: false)
      setup.network.stableFrom = after(milliseconds: 2_000)
      setup.bundleInterval = .milliseconds(400)
      for host in 0..<validators where !setup.adversaries.contains(where: { $0.index == host }) {
        for step in 1...3 {
          setup.crashes.append(
            FinalitySetup.PlannedCrash(
              host: host, point: .afterJournal, step: step * 2, downFor: .milliseconds(100)))
        }
      }
      return setup
    },
    FinalityScenario("hailstorm") { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.network = unstableNetwork(until: 4_000)
      setup.randomCrashes = 10 * ((validators - 1) / 3 + 1)
      return setup
    },
    FinalityScenario("crashes-and-chaos") { validators, random in
      var setup = byzantine(.chaos, validators, &random)
      setup.network = unstableNetwork(until: 3_000)
      setup.randomCrashes = 8
      return setup
    },
    // The journal is pruned of final views. A node that rebuilds its ledger must not contradict its
    // votes in past epochs.
    FinalityScenario("lost-ledger") { validators, random in
      var setup = repeatedLoss(
        validators, &random, from: 300, every: 500, within: 300, times: 4
      ) { .loseLedger($0) }
      setup.checkpointRecords = 16
      return setup
    },
    FinalityScenario("lost-journal-in-short-epochs") { validators, random in
      repeatedLoss(validators, &random, from: 200, every: 600, within: 400, times: 3) { .wipe($0) }
    },
    // A node that is rebuilding its ledger knows less about an epoch than before, so it must not
    // report the highest view to a node that lost its journal.
    FinalityScenario("lost-journal-beside-lost-ledger") { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.epochLength = 5
      setup.network = unstableNetwork(until: 2_500)
      let wipedHost = random.next(below: validators)
      let rebuildingHost = (wipedHost + 1 + random.next(below: validators - 1)) % validators
      for round in 0..<UInt64(4) {
        let at = 300 + round * 500 + random.next(below: UInt64(300))
        let wipeTime = at + random.next(below: UInt64(60))
        setup.actions.append((after(milliseconds: at), .loseLedger(rebuildingHost)))
        setup.actions.append((after(milliseconds: at + 5), .restart(rebuildingHost)))
        setup.actions.append((after(milliseconds: wipeTime), .wipe(wipedHost)))
        setup.actions.append((after(milliseconds: wipeTime + 5), .restart(wipedHost)))
      }
      return setup
    },
    FinalityScenario("lost-journal") { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.network.stableFrom = after(milliseconds: 2_500)
      let wipedHost = random.next(below: validators)
      let at = 50 + random.next(below: UInt64(500))
      setup.actions.append((after(milliseconds: at), .wipe(wipedHost)))
      setup.actions.append((after(milliseconds: at + 5), .restart(wipedHost)))
      return setup
    },
    FinalityScenario("lost-journal-and-twins") { validators, random in
      var setup = twin(validators, &random)
      setup.targetBlocks = 0
      let wipedHost = (setup.twins[0] + 1) % validators
      for round in 0..<UInt64(4) {
        let at = round * 400 + random.next(below: UInt64(300))
        setup.actions.append((after(milliseconds: at), .wipe(wipedHost)))
        setup.actions.append((after(milliseconds: at + 1), .restart(wipedHost)))
      }
      return setup
    },
  ]

  /// Returns a setup with short epochs and an unstable network, in which one validator repeatedly
  /// loses data. Times are in milliseconds.
  private static func repeatedLoss(
    _ validators: Int, _ random: inout Xoshiro256, from start: UInt64, every interval: UInt64,
    within jitter: UInt64, times: UInt64, _ loss: (Int) -> FinalitySetup.Action
  ) -> FinalitySetup {
    var setup = FinalitySetup(validators: validators)
    setup.epochLength = 5
    setup.network = unstableNetwork(until: 2_500)
    let victim = random.next(below: validators)
    for round in 0..<times {
      let at = start + round * interval + random.next(below: jitter)
      setup.actions.append((after(milliseconds: at), loss(victim)))
      setup.actions.append((after(milliseconds: at + 5), .restart(victim)))
    }
    return setup
  }
}
