internal import BFTCore
package import Primitives

/// A named generator of run setups from seeds.
package struct FinalityScenario: Sendable {
  package let name: String
  /// The validator counts to run with.
  package let sizes: [Int]
  /// Generates the setup of a run.
  package let make: @Sendable (_ validators: Int, _ random: inout Xoshiro256) -> FinalitySetup

  init(
    _ name: String, sizes: [Int] = [4, 7],
    make: @escaping @Sendable (_ validators: Int, _ random: inout Xoshiro256) -> FinalitySetup
  ) {
    self.name = name
    self.sizes = sizes
    self.make = make
  }

  /// Returns the setup for a seed.
  package func setup(validators: Int, seed: UInt64) -> FinalitySetup {
    var random = Xoshiro256(seed: seed, purpose: name)
    return make(validators, &random)
  }

  /// The regular scenarios, in report order.
  package static let all = network + adversaries + crashes + replacements + chain

  /// Scenarios that take much longer than the others.
  package static let long = [
    FinalityScenario("day-long-outage") { validators, _ in
      outage(validators, of: .seconds(24 * 3_600))
    }
  ]

  /// Looks up a scenario by name.
  package static func named(_ name: String) -> FinalityScenario? {
    (all + long).first { $0.name == name }
  }

  /// Returns a setup in which all nodes are connected, but too many lack the proposed bundles, so
  /// every view is nullified.
  static func outage(_ validators: Int, of duration: TimeSpan) -> FinalitySetup {
    var setup = FinalitySetup(validators: validators)
    setup.network.stableFrom = after(milliseconds: 0) + duration
    setup.lateLearners = Array(0...(validators - 1) / 3)
    setup.bundleInterval = .seconds(300)
    setup.targetBlocks = 1
    return setup
  }

  /// Virtual time counted from the start of a run.
  static func after(milliseconds: UInt64) -> Instant {
    Instant.origin + .seconds(1) + .milliseconds(milliseconds)
  }

  /// Returns a network that delays, drops and duplicates messages until the given time.
  static func unstableNetwork(until milliseconds: UInt64) -> FinalityNetwork {
    var network = FinalityNetwork()
    network.stableFrom = after(milliseconds: milliseconds)
    network.unstableJitter = .milliseconds(200)
    network.loss = Ratio(1, in: 10)
    network.duplicates = Ratio(1, in: 10)
    return network
  }
}
