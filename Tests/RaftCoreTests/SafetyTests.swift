import Primitives
import RaftCore
import Records
import Testing

@Suite struct SafetyTests {
  @Test(arguments: 0..<22) func `elects a leader, commits and converges under random faults`(
    block: Int
  ) {
    for seed in (block * 10)..<(block * 10 + 10) {
      let world = SimulatedCluster(seed: UInt64(seed), count: seed % 3 == 0 ? 5 : 3) { settings in
        settings.snapshotAfterEntries = seed % 2 == 0 ? 12 : 100_000
        settings.keepEntries = 3
      }
      var chaos = Chaos(world, seed: UInt64(seed))
      chaos.run(rounds: 24)
      #expect(world.checker.violations.isEmpty, "seed \(seed): \(world.checker.violations)")
    }
  }
}
