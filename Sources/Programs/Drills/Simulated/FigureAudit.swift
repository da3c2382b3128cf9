internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit
internal import Records

/// The check that the figures of settled questions agree with their lists of answers on every node,
/// so that none counts an answer that the ledger refused.
///
/// A scenario's questions get no passes or abstentions, and have too few answers for a second page.
struct FigureAudit {
  /// The maximum number of questions to check.
  static let sampleMax = 8
  private static let retryMilliseconds = 1_000

  private struct Answer: Equatable, ResponseDecodable {
    enum Standing: CaseIterable, ResponseDecodable { case pending, accepted, refused }

    let agent: String
    let standing: Standing
    let isCounted: Bool
    let isHidden: Bool

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      agent = try decoder.field("agent")
      standing = try decoder.field("standing")
      isCounted = try decoder.field("counted")
      isHidden = try decoder.field(ifPresent: "hidden") ?? false
    }
  }

  /// The ids of the questions.
  let questions: [String]
  let nodes: [Int]
  let target: DrillTarget

  /// Checks until no discrepancy remains, or the timeout passes: a late answer is in the figures
  /// until the ledger has executed it, which may follow convergence.
  func run(_ signals: SignalWaiter) throws -> ControlVerdict.Expectation {
    let deadline = SystemClock.milliseconds + DrillCheck.timeoutMilliseconds
    var discrepancy = try firstDiscrepancy()
    while discrepancy != nil, SystemClock.milliseconds < deadline {
      try signals.pause(milliseconds: Self.retryMilliseconds)
      discrepancy = try firstDiscrepancy()
    }
    return .init(
      "the figures of settled questions agree with their answers",
      actual: discrepancy ?? "\(questions.count) checked on every node", isMet: discrepancy == nil)
  }

  private func firstDiscrepancy() throws -> String? {
    for question in questions {
      let path = "/v1/questions/\(question)"
      var firstList: [Answer]?
      for node in nodes {
        let client = target.client(node, .untilConfirmed(attemptTimeoutMilliseconds: 5_000))
        let answers: [Answer] = try client.read("\(path)/answers").field("answers")
        if let firstList, answers != firstList {
          return "nodes \(nodes[0] + 1) and \(node + 1) list different answers to \(question)"
        }
        firstList = answers
        if let discrepancy = try discrepancy(at: path, from: answers, client) {
          return "question \(question) on node \(node + 1): \(discrepancy)"
        }
      }
    }
    return nil
  }

  private func discrepancy(at path: String, from answers: [Answer], _ client: APIClient) throws
    -> String?
  {
    if answers.contains(where: { $0.standing == .pending }) { return "an answer is pending" }
    let deadline = try client.get(path)["deadline"]
    let finalDeadline = try client.get("\(path)?consistency=final")["deadline"]
    guard deadline == finalDeadline else { return "the deadline is not the ledger's" }
    let accepted = answers.filter { $0.standing == .accepted }
    let countedTotal = accepted.count(where: \.isCounted)
    let revealedTotal = accepted.count { !$0.isHidden }

    func sum(_ field: String, of list: String, in resource: String) throws -> Int64 {
      let entries: [ResponseDecoder] = try client.read("\(path)/\(resource)").field(list)
      return try entries.reduce(0) { try $0 + $1.field(field, as: Int64.self) }
    }
    let consensus = try client.read("\(path)/consensus")
    let metrics = try client.read("\(path)/metrics")
    let figures: [(name: String, actual: Int64, expected: Int)] = [
      ("the list", Int64(answers.count(where: \.isCounted)), countedTotal),
      ("the consensus", try consensus.field("answersCounted"), countedTotal),
      ("answersCounted of the metrics", try metrics.field("answersCounted"), countedTotal),
      ("answers of the metrics", try metrics.field("answers"), accepted.count),
      ("the estimate", try sum("answers", of: "groups", in: "estimate"), countedTotal),
      ("the pattern", try sum("count", of: "points", in: "pattern"), revealedTotal),
    ]
    return figures.first { $0.actual != Int64($0.expected) }.map {
      "\($0.name) counts \($0.actual) answers instead of \($0.expected)"
    }
  }
}
