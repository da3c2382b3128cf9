import DecisionCore
import Testing

/// The digests come from two other implementations, in C and NumPy, which agree.
@Suite struct GoldenTests {
  @Test(
    arguments: [
      ("bluebird", 2, 0x6012_4819_d84a_db7c), ("entailment", 2, 0xbca5_9256_7e7d_134b),
      ("music", 10, 0x329f_3c4f_4bd0_246d),
    ] as [(String, Int, UInt64)])
  func `sequential decisions match the golden digests`(
    name: String, choiceCount: Int, digest: UInt64
  ) throws {
    let crowd = try GoldenCrowd(name, choiceCount: choiceCount)
    var expertise = Expertise(agentCount: crowd.agentCount, choiceCount: choiceCount)
    var outcomes: [[Int64]] = []
    for (number, question) in crowd.questions.enumerated() {
      outcomes.append(expertise.decide(question))
      expertise.learn(from: question, number: UInt64(number))
    }
    #expect(GoldenCrowd.digest(outcomes) == digest)
  }

  @Test(
    arguments: [
      ("bluebird", 2, 0x1ed2_293c_5023_b6f5, 0x0005_f149_a893_1f21),
      ("entailment", 2, 0xf811_e23d_7f7f_7792, 0x816f_0bc7_1daf_b006),
      ("music", 10, 0x2dd9_ac11_e2f6_3c73, 0xd953_141f_8bd7_3959),
    ] as [(String, Int, UInt64, UInt64)])
  func `joint decisions match the golden digests`(
    name: String, choiceCount: Int, withoutTruths: UInt64, withTruths: UInt64
  ) throws {
    let crowd = try GoldenCrowd(name, choiceCount: choiceCount)
    for (questions, digest) in [
      (crowd.withoutTruths, withoutTruths), (crowd.questions, withTruths),
    ] {
      let outcomes = JointDecision.decide(
        questions, agentCount: crowd.agentCount, choiceCount: choiceCount)
      #expect(GoldenCrowd.digest(outcomes) == digest)
    }
  }
}
