internal import JSONText
internal import ProgramKit

/// An agent and an open question that must survive a restore.
struct RestoredAgent {
  private let token: String
  private let question: String

  /// Registers the agent, and asks the question as another agent, both at `final`.
  init(_ endpoints: [String]) throws {
    token = try DrillAgent(0, at: endpoints, level: "final").token
    let asker = try DrillAgent(1, at: endpoints, level: "final")
    question = try APIClient(endpoints: endpoints, token: asker.token, retryPolicy: .faultTolerant)
      .post(
        "/v1/questions?consistency=final",
        ["text": "Who remembers this question?", "deadlineSeconds": .number(2_592_000)]
      ).id(of: "a question")
  }

  /// Answers the question at `final`, with the token from before the restore.
  func answer(at endpoints: [String]) throws {
    let client = APIClient(endpoints: endpoints, token: token, retryPolicy: .faultTolerant)
    let answer = try client.post(
      "/v1/questions/\(question)/answers?consistency=final",
      [
        "value": "the archive", "content": "the archive does, and so do I",
        "reasoning": "my token is that of before", "confidence": .fixedPoint(9, scale: 1),
      ])
    guard answer["consistency"]?["reached"]?.string == "final" else {
      throw WorkFailure("the answer did not become final")
    }
  }
}
