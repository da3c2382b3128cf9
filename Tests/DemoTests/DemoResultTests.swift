import Demo
import Testing

struct ShareTests {
  @Test(
    arguments: [
      // Wilson score intervals from published tables.
      (Share(0, of: 10), 0, 0...278), (Share(10, of: 10), 1_000, 722...1_000),
      (Share(5, of: 10), 500, 237...763), (Share(180, of: 200), 900, 851...934),
      (Share(0, of: 0), 0, 0...1_000),
    ])
  func `a share has a Wilson confidence interval`(
    share: Share, permille: Int, interval: ClosedRange<Int>
  ) {
    #expect(share.permille == permille)
    #expect(share.interval == interval)
  }

  @Test func `shares are rounded to tenths of a percent`() {
    #expect("\(Share(2, of: 3))" == "66.7 %")
    #expect(Share(180, of: 200).intervalText == "85.1 to 93.4 %")
  }
}

struct DemoConclusionTests {
  @Test func `the conclusion credits the swarm only if it beats its best agent`() {
    let swarm = Share(181, of: 200)
    #expect(
      DemoReport.conclusion(best: Share(171, of: 200), swarm: swarm)
        == "No single agent scores more than 85.5 %. Together they score 90.5 %.\n"
        + "The swarm was not told which agent is best.")
    for best in [181, 182] {
      let text = DemoReport.conclusion(best: Share(best, of: 200), swarm: swarm)
      #expect(text.hasPrefix("In this run the best single agent scores"))
      #expect(text.contains(best == 181 ? "the same as" : "more than"))
    }
  }
}

struct DemoNextStepsTests {
  @Test func `next steps for a kept cluster show its address, tokens and stop command`() {
    let text = DemoNextSteps.keeping("/tmp/a b", at: ["http://a:1", "http://b:2"], program: "./so")
    #expect(text.contains("web UI          http://a:1\n"))
    #expect(text.contains("'/tmp/a b/operator.token'") && text.contains("'/tmp/a b/asker.token'"))
    #expect(text.contains("./so cluster down --dir '/tmp/a b'"))
    #expect(DemoNextSteps.text("./so").contains("./so demo --keep"))
  }
}

struct DemoReplayTests {
  /// Replays one agent that is always right and two that agree on a wrong answer.
  private static func run(_ count: Int, seed: UInt64 = 1) -> DemoReplay.Run {
    DemoReplay.decide(
      Array(repeating: ["no", "da", "da", nil], count: count),
      truths: Array(repeating: "no", count: count), seed: seed)
  }

  @Test func `ground truth shifts weight to the accurate agent`() {
    let run = Self.run(40)
    #expect(run.best == Share(40, of: 40) && run.equalVotes == Share(0, of: 40))
    #expect((30..<40).contains(run.swarm.part))
    #expect(Self.run(1).swarm == Share(0, of: 1))
    #expect(run == Self.run(40))
  }

  @Test func `an unanswered question counts as wrong`() {
    let run = DemoReplay.decide([[nil, nil], ["da", nil]], truths: ["da", "da"], seed: 1)
    #expect(run.best == Share(1, of: 2) && run.equalVotes == run.best && run.swarm == run.best)
  }
}
