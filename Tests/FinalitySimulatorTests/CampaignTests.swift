import BFTCore
import FinalitySimulator
import Testing

@Suite struct CampaignTests {
  @Test func `every one-round Twins schedule preserves all invariants`() {
    let rows = TwinsCampaign<BFT>.exhaustive(rounds: 1)
    #expect(rows.count == 4)
    for row in rows {
      #expect(row.isPassed, "\(TwinsRow.table([row]))")
      // Of the 23 partitions of five nodes, twelve involve twins that are still indistinguishable.
      #expect(row.schedules + row.pruned == 16)
    }
  }

  @Test func `sampled schedules with two twins among seven preserve all invariants`() {
    let row = TwinsCampaign<BFT>.sampled(validators: 7, rounds: 4, seeds: 1...4)
    #expect(row.isPassed, "\(TwinsRow.table([row]))")
    #expect(row.equivocations > 0)
  }

  @Test func `Twins schedules detect a finalize vote after a nullify`() {
    let row = TwinsCampaign<BFT>.sampled(
      validators: 7, rounds: 4, seeds: 5...5, mutant: .finalizeAfterNullify)
    #expect(row.violations == 1)
  }

  @Test func `a run recovers from every crash point of one journal`() {
    let row = CrashCampaign<BFT>.row("checkpoints", validators: 4, allNodes: true, only: 1)
    #expect(row.isPassed, "\(CrashRow.table([row]))")
    #expect(row.points > row.steps)
  }
}
