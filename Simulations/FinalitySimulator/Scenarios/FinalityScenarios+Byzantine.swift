internal import BFTCore
internal import Primitives

extension FinalityScenario {
  /// Returns a setup with f Byzantine validators of one kind.
  static func byzantine(
    _ kind: Adversary, _ validators: Int, _ random: inout Xoshiro256,
    unstable isUnstable: Bool = true
  ) -> FinalitySetup {
    var setup = FinalitySetup(validators: validators)
    if isUnstable { setup.network = unstableNetwork(until: 1_500) }
    var indices = Array(0..<validators)
    random.shuffle(&indices)
    setup.adversaries = indices.prefix((validators - 1) / 3).map { ($0, kind) }
    return setup
  }

  /// Returns a setup in which two copies of a validator run on opposite sides of a partition.
  static func twin(_ validators: Int, _ random: inout Xoshiro256) -> FinalitySetup {
    var setup = FinalitySetup(validators: validators)
    setup.network.stableFrom = after(milliseconds: 1_600)
    setup.twins = [random.next(below: validators)]
    for round in 0..<UInt64(4) {
      var sides = (0..<validators + 1).map { _ in random.next(below: 2) }
      sides[validators] = 1 - sides[setup.twins[0]]
      setup.network.outages.append(
        FinalityNetwork.LinkOutage(
          from: after(milliseconds: round * 400), until: after(milliseconds: round * 400 + 400),
          sides: sides))
    }
    return setup
  }

  /// Returns a setup with f + 1 twinned validators, one copy of each on either side of a partition.
  /// Two chains become final until the partition heals.
  static func twoChains(_ validators: Int, _ random: inout Xoshiro256) -> FinalitySetup {
    var setup = FinalitySetup(validators: validators)
    var indices = Array(0..<validators)
    random.shuffle(&indices)
    let count = (validators - 1) / 3 + 1
    setup.twins = indices.prefix(count).sorted()
    let honest = indices.dropFirst(count)
    var sides = Array(repeating: 0, count: validators) + Array(repeating: 1, count: count)
    for index in honest.prefix(honest.count / 2) { sides[index] = 1 }
    let healTime = 200 + random.next(below: UInt64(4_000))
    setup.network.stableFrom = after(milliseconds: healTime)
    setup.network.outages = [
      FinalityNetwork.LinkOutage(from: .origin, until: setup.network.stableFrom, sides: sides)
    ]
    setup.expectsHalt = true
    return setup
  }

  static let adversaries: [FinalityScenario] = [
    FinalityScenario("silent-leader") { byzantine(.silent, $0, &$1, unstable: false) },
    FinalityScenario("equivocating-leader") { byzantine(.equivocator, $0, &$1) },
    FinalityScenario("selective-leader") { byzantine(.selective, $0, &$1, unstable: false) },
    FinalityScenario("withheld-votes") { byzantine(.withholder, $0, &$1) },
    FinalityScenario("conflicter") { validators, random in
      var setup = byzantine(.conflicter, validators, &random, unstable: false)
      setup.expectsEvidence = true
      return setup
    },
    FinalityScenario("nuller") { validators, random in
      var setup = byzantine(.nuller, validators, &random, unstable: false)
      setup.expectsEvidence = true
      return setup
    },
    FinalityScenario("impersonator") { byzantine(.impersonator, $0, &$1) },
    FinalityScenario("usurper") { byzantine(.usurper, $0, &$1, unstable: false) },
    FinalityScenario("skipper") { byzantine(.skipper, $0, &$1, unstable: false) },
    FinalityScenario("outdated") { byzantine(.outdated, $0, &$1) },
    FinalityScenario("replayer") { byzantine(.replayer, $0, &$1) },
    FinalityScenario("chaos") { byzantine(.chaos, $0, &$1) },
    FinalityScenario("twins") { twin($0, &$1) },
    FinalityScenario("two-chains") { twoChains($0, &$1) },
    FinalityScenario("flood") { validators, random in
      var setup = byzantine(.silent, validators, &random, unstable: false)
      for adversary in setup.adversaries {
        setup.actions.append(
          (after(milliseconds: 50), .flood(from: adversary.index, count: 200)))
      }
      return setup
    },
  ]
}
