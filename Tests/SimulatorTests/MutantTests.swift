import Simulator
import Testing

@Suite struct MutantTests {
  @Test func `every mutant has a test case`() {
    #expect(Set(MutantCase.all.map(\.mutant)) == Set(Mutant.allCases))
  }

  @Test(arguments: MutantCase.all) func `each mutant is caught by the expected checker`(
    testCase: MutantCase
  ) throws {
    let verdict = try #require(
      try testCase.run(Shipped.scenario), "\(testCase) was not noticed")
    let violation = try #require(verdict.violation)
    #expect(testCase.checkers.contains(violation.checker), "\(describe(verdict))")
  }
}
