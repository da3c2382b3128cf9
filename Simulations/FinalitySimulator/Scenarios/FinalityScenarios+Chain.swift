internal import BFTCore
internal import Primitives

extension FinalityScenario {
  static let chain: [FinalityScenario] = [
    FinalityScenario("slow-execution") { validators, _ in
      var setup = FinalitySetup(validators: validators)
      setup.executionDelay = .milliseconds(300)
      return setup
    },
    FinalityScenario("divergent-execution") { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.divergentHosts = [random.next(below: validators)]
      setup.actions.append((after(milliseconds: 100), .corrupt(setup.divergentHosts[0])))
      return setup
    },
    FinalityScenario("idle") { validators, _ in
      var setup = FinalitySetup(validators: validators)
      setup.bundlesUntil = after(milliseconds: 300)
      setup.quietFrom = after(milliseconds: 2_000)
      setup.targetBlocks = 2
      return setup
    },
    FinalityScenario("epochs") { validators, random in
      var setup = byzantine(.silent, validators, &random, unstable: false)
      setup.epochLength = 5
      setup.targetBlocks = 12
      return setup
    },
    FinalityScenario("epochs-with-storm") { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.network = unstableNetwork(until: 2_000)
      setup.randomCrashes = 6
      setup.epochLength = 4
      setup.targetBlocks = 10
      return setup
    },
    // An epoch's last block is final long before it is executed. The lag varies by node, and one
    // node has high network latency.
    FinalityScenario("epochs-executed-late") { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.network = unstableNetwork(until: 1_500)
      let distant = random.next(below: validators)
      setup.network.delayFactors = (0..<validators).map { $0 == distant ? 8 : 1 }
      setup.diskJitter = .milliseconds(60)
      setup.executionJitter = .milliseconds(200)
      setup.epochLength = 4
      setup.targetBlocks = 12
      return setup
    },
    FinalityScenario("removed-validator", sizes: [5, 8]) { validators, random in
      var setup = FinalitySetup(validators: validators)
      setup.epochLength = 6
      let removed = random.next(below: validators)
      setup.epochs = [
        Array(0..<validators), (0..<validators).filter { $0 != removed },
      ]
      setup.adversaries = [(removed, .outdated)]
      setup.targetBlocks = 14
      return setup
    },
  ]
}
