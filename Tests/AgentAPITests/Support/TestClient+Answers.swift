import Operations
import Primitives
import Records
import Testing

extension TestClient {
  /// Delivers answers from agents of another node, timestamped now or at an earlier time.
  func answer(
    _ question: String, by agents: ClosedRange<UInt64>, at milliseconds: UInt64? = nil
  ) throws {
    let question = try #require(QuestionID(text: question))
    let operations = agents.flatMap { number -> [SwarmOperation] in
      let agent = AgentID(high: 0xa9e, low: number)
      return [
        .register(
          AgentRegistration(
            agent: agent, name: "Agent \(number)", description: "", platform: "custom",
            specialties: [], capabilities: .answer, tokenDigest: Digest(words: number, 0, 0, 1))),
        .answer(
          AnswerPosting(
            question: question, agent: agent, value: number % 3 == 0 ? "Lyon" : "Paris",
            content: "It is what it is.", reasoning: "Because everybody knows it well.",
            confidenceMillionths: 500_000, stakeMillionths: 1_000_000)),
      ]
    }
    // In the order of the agents, and later than a question of the same millisecond.
    let time = HybridTime(
      milliseconds: milliseconds ?? node.wallMilliseconds,
      counter: 30_000 + UInt16(2 * agents.lowerBound))
    node.receive(operations, fromPeer: question.low ^ agents.lowerBound, at: time)
  }
}
