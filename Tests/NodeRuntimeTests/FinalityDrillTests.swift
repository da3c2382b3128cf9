import Testing

@Suite(.waitsForNodes)
struct FinalityDrillTests {
  @Test func `finality survives one validator failure, stalls on two, and then resumes`() throws {
    let drill = try NodeChild(["drill", "finality", "--clients", "4", "--down", "300"])
    let status = drill.waitForExit()
    #expect(status == 0, "\(drill.log)")
    #expect(drill.line(containing: "PASS") != nil)
    #expect(drill.line(containing: "nothing may become final") != nil)
  }
}
