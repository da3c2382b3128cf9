import Simulator
import Testing

@Suite struct `Planted bugs` {
  @Test func `every one of them is tried`() {
    #expect(Set(MutantHunt.all.map(\.mutant)) == Set(Mutant.allCases))
  }

  @Test(arguments: MutantHunt.all) func `each is found by the checker whose rule it breaks`(
    hunt: MutantHunt
  ) throws {
    let verdict = try #require(
      try hunt.run(Shipped.scenario), "\(hunt) was not noticed")
    let violation = try #require(verdict.violation)
    #expect(hunt.checkers.contains(violation.checker), "\(describe(verdict))")
  }
}
