internal import HandlerKit
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// The messages of one debate round, or the part of them that fits a page.
struct RoundView: DescribedObject, Listed {
  let round: UInt8
  var critiques: [CritiqueView] = []
  var revisions: [RevisionView] = []
  var votes: [VoteView] = []

  static var title: String? { "DebateRound" }
  static var listTitle: String? { "DebateRoundList" }
  static var plural: String { "rounds" }
  static let properties: [Property<RoundView>] = [
    Property("round") { UInt32($0.round) }, Property("critiques") { $0.critiques },
    Property("revisions") { $0.revisions }, Property("votes") { $0.votes },
  ]

  mutating func add(_ row: DebateRow) {
    switch row.kind {
    case .critique: critiques.append(CritiqueView(row: row))
    case .revision: revisions.append(RevisionView(row: row))
    case .vote: votes.append(VoteView(row: row))
    }
  }
}

/// An agent's critique of an answer.
struct CritiqueView: DescribedObject {
  let row: DebateRow

  static var title: String? { "Critique" }
  static let properties: [Property<CritiqueView>] = [
    Property("agent") { $0.row.agent },
    Property("answerOf", note: "The agent whose answer is criticized.") { $0.row.answerOf },
    Property("text") { $0.row.posting.reasoning.trimmed },
    Property(all: messageProperties) { $0.row },
  ]
}

/// An agent's revised answer.
struct RevisionView: DescribedObject {
  let row: DebateRow

  static var title: String? { "Revision" }
  static let properties: [Property<RevisionView>] = [
    Property("agent") { $0.row.agent },
    Property(all: AnswerText.unstakedFields.compactMap(\.echoed)) {
      AnswerText(stored: $0.row.posting)
    },
    Property(all: messageProperties) { $0.row },
  ]
}

/// An agent's vote for an answer.
struct VoteView: DescribedObject {
  let row: DebateRow

  static var title: String? { "Vote" }
  static let properties: [Property<VoteView>] = [
    Property("agent") { $0.row.agent },
    Property("answerOf", note: "The agent whose answer gets the vote.") { $0.row.answerOf },
    Property("reasoning") { $0.row.posting.reasoning.trimmed },
    Property(all: messageProperties) { $0.row },
  ]
}

private let messageProperties: [Property<DebateRow>] = [
  Property("createdAt") { Timestamp($0.stamp.time.milliseconds) },
  Property("operation") { $0.stamp },
]

extension QuestionHandler {
  /// Lists debate messages, grouped by round.
  func listRounds(
    _ request: NamedPageRequest
  ) throws(APIProblem) -> Deferred<NamedPage<RoundView>> {
    let summary = try backend.question(of: context)
    let cursor = request.after.flatMap(debateKey)
    guard request.after == nil || cursor != nil else {
      throw APIProblem(
        field: "query.after", rule: "format",
        "is not a valid debate cursor; use next from the previous page, or omit it to start over")
    }
    let query = Query.messages(on: summary.question, after: cursor, limit: request.limit + 1)
    return try read(query).map { rows in
      var rounds: [RoundView] = []
      for row in rows.prefix(request.limit) {
        if rounds.last?.round != row.round { rounds.append(RoundView(round: row.round)) }
        rounds[rounds.count - 1].add(row)
      }
      let last = rows.count > request.limit ? rows[request.limit - 1] : nil
      let next = last.map { "\($0.round).\($0.kind.rawValue).\($0.agent).\($0.target)" }
      return NamedPage(Page(rounds, next: next))
    }
  }
}

/// Parses the cursor of a list of rounds.
private func debateKey(_ text: String) -> DebateKey? {
  let parts = text.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
  guard parts.count == 4, let round = UInt8(parts[0]), let kind = UInt8(parts[1]),
    let agent = AgentID(text: parts[2]), let target = AgentID(text: parts[3])
  else { return nil }
  return (round, kind, agent, target)
}
