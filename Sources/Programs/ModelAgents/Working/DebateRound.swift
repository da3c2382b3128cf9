internal import JSONText
internal import Operations
internal import ProgramKit

/// An agent's view of a debate round on an ordinary question: its own answer, and one of each rival
/// group. The model sees neither authors nor counts, so that it cannot follow the majority.
struct DebateRound: Hashable, Sendable {
  /// An agent's latest answer.
  struct Position: Hashable, Sendable {
    let agent: String
    let answer: String
    let reasoning: String

    init(_ json: JSONValue) {
      agent = json["agent"]?.string ?? ""
      answer =
        [json["value"], json["content"]].compactMap { $0?.string }.first { !$0.isEmpty } ?? ""
      reasoning = json["reasoning"]?.string ?? ""
    }

    fileprivate var json: JSONValue {
      ["answer": .string(answer), "reasoning": .string(reasoning)]
    }
  }

  private static let labels = "ABCDEFGH".map(String.init)

  let number: Int64
  private let ownAnswer: Position
  private let rivals: [Position]

  /// Reads a round from a node; `nil` if the agent has no answer or no rival, or has taken part.
  init?(_ number: Int64, of question: AskedQuestion, for agent: String, _ client: APIClient) throws
  {
    var positions = try client.answers(to: question).map(Position.init)
    guard var ownAnswer = positions.first(where: { $0.agent == agent }) else { return nil }
    for round in try client.list("rounds", of: question, cursor: "after") {
      let messages = round["revisions"]?.array ?? []
      let ownRevision = messages.first { $0["agent"]?.string == agent }
      let vote = round["votes"]?.array?.first { $0["agent"]?.string == agent }
      guard round["round"]?.integer ?? number < number else {
        if ownRevision != nil || vote != nil { return nil }
        continue
      }
      let standing = messages.filter { $0["refused"] == nil }.map(Position.init)
      positions = positions.map { old in standing.first { $0.agent == old.agent } ?? old }
      let votedFor = vote?["refused"] == nil ? vote?["answerOf"]?.string : nil
      ownAnswer =
        positions.first { $0.agent == votedFor } ?? standing.first { $0.agent == agent }
        ?? ownAnswer
    }
    var answerKeys: Set = [question.key(of: ownAnswer.answer)]
    rivals = Array(
      positions.filter { answerKeys.insert(question.key(of: $0.answer)).inserted }.prefix(
        Self.labels.count))
    guard !rivals.isEmpty else { return nil }
    self.number = number
    self.ownAnswer = ownAnswer
  }

  func request(_ question: AskedQuestion) -> ChatRequest {
    let candidates = zip(rivals, Self.labels).map { $0.json.merging(["label": .string($1)]) }
    return ChatPrompt.debate(
      question, on: .string(question.text), ownAnswer: ownAnswer.json, rivals: candidates)
  }

  /// Returns the writes for a reply: its critique, if any, and its answer as a revision. It never
  /// votes for a rival, whose answer may be revised in the same round.
  func writes(_ answer: ProgramAnswer, _ reply: ChatCompletion) -> [ModelAgent.Write] {
    let revision = ModelAgent.Write(
      list: "revisions", body: answer.body.merging(["round": .integer(number)]))
    let (text, label) = reply.critique(labels: Array(Self.labels.prefix(rivals.count)))
    guard let text, OperationLimits.critique.contains(text.unicodeScalars.count),
      let target = label.flatMap(Self.labels.firstIndex)
    else { return [revision] }
    let body: JSONValue = [
      "answerOf": .string(rivals[target].agent), "text": .string(text), "round": .integer(number),
    ]
    return [ModelAgent.Write(list: "critiques", body: body), revision]
  }
}

extension APIClient {
  /// The counted answers among a question's first 1,000.
  func answers(to question: AskedQuestion) throws -> [JSONValue] {
    try list("answers", of: question, cursor: "cursor").filter { $0["counted"]?.bool == true }
  }

  fileprivate func list(_ name: String, of question: AskedQuestion, cursor: String) throws
    -> [JSONValue]
  {
    var pages: [[JSONValue]] = []
    try forEachPage(of: name, at: "/v1/questions/\(question.id)/\(name)", cursor: cursor) {
      pages.append($0)
      return pages.count < 10
    }
    return pages.flatMap(\.self)
  }
}
