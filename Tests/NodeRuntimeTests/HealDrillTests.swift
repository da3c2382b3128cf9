import Testing

@Suite(.waitsForNodes)
struct HealDrillTests {
  /// The defaults of `--limit` and `--busy` assume an idle host; other tests load this one.
  @Test func `all nodes converge and finalize again after two partitions and a crash`() throws {
    let drill = try NodeChild([
      "drill", "heal-storm", "--rounds", "1", "--clients", "1", "--limit", "60000", "--busy", "1",
    ])
    let status = drill.waitForExit()
    #expect(status == 0, "\(drill.log)")
    #expect(drill.line(containing: "PASS") != nil)
    #expect(drill.line(containing: "round 1: converged after") != nil)
  }
}
