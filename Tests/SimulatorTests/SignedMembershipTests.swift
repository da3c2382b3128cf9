import Simulator
import Testing

struct SignedMembershipTests {
  @Test(arguments: UInt64(1)...4)
  func `signed changes complete under faults, and no member changes a validator`(seed: UInt64) {
    let violation = Simulation.runMembership(seed: seed).violation
    #expect(violation == nil)
  }
}
