import ProgramKit
import Testing

struct FinalityViewTests {
  private static let metrics = """
    # HELP swarmoracle_finality_height The height of the last final block.
    # TYPE swarmoracle_finality_height gauge
    swarmoracle_finality_height 12
    swarmoracle_finality_executed_height 11
    swarmoracle_finality_executed_root 171
    swarmoracle_finality_executed_bundles 40
    swarmoracle_finality_blocks_total 9
    swarmoracle_finality_bundles_total 33
    swarmoracle_finality_stands_still 0
    swarmoracle_quic_connections 3

    """

  @Test func `a node's finality state is parsed from its metrics`() throws {
    let view = try #require(FinalityView(metrics: Self.metrics))
    #expect(view.height == 12 && view.executedHeight == 11 && view.executedBundles == 40)
    #expect(view.blocks == 9 && view.bundles == 33 && !view.isHalted)
    #expect(view.rootText == "0000000000ab")
    #expect(FinalityView(metrics: "") == nil)
    let missing = Self.metrics.split(separator: "\n").filter { !$0.contains("executed_root") }
    #expect(FinalityView(metrics: missing.joined(separator: "\n")) == nil)
  }

  @Test func `nodes agree when heights, roots and cuts are equal`() throws {
    let view = try #require(FinalityView(metrics: Self.metrics))
    #expect(view.agrees(with: view))
    for change: (inout FinalityView) -> Void in [
      { $0.height += 1 }, { $0.executedHeight += 1 }, { $0.executedRoot += 1 },
      { $0.executedBundles += 1 },
    ] {
      var other = view
      change(&other)
      #expect(!view.agrees(with: other))
    }
  }
}
