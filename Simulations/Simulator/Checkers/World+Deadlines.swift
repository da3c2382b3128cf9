internal import AnswerCore
internal import BFTCore
internal import ExecutionCore
internal import Histories
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ScenarioLanguage
internal import SwarmState

/// `deadlines-hold`: timely answers count, and questions settle.
extension World {
  /// The time after a fault in which connections and timeouts recover.
  private static let recoveryTime = TimeSpan.seconds(3)

  /// The questions that the ledger has and whose deadline has passed.
  var questionRecords: [QuestionRecord] {
    questions.entries.entries.filter { $0.value.record.settlement != nil || isOverdue($0.key) }.map(
      \.value.record)
  }

  /// The time after its deadline by which a question settles unless finality stalls. A clock that
  /// is ahead slews back at 10%, and a settlement takes a few blocks.
  func settlementBound(of plan: PlannedQuestion) -> TimeSpan {
    let delay =
      (scenario.network.distances.map(\.delay) + [scenario.network.delay.longest]).max() ?? .zero
    let step = delay.nanoseconds + scenario.diskLatency.longest.nanoseconds
    return TimeSpan(
      nanoseconds: plan.window.nanoseconds / 9 + max(1_500_000_000, 500_000_000 + 40 * step))
  }

  /// Records that an answer was acknowledged at `quorum`, and whether the guarantees cover it.
  func recordQuorum(of operation: OperationID, answer: Int, to number: Int, at index: Int) {
    guard let deadline = questions.entries[number]?.deadlineMilliseconds,
      let acknowledgedAt = time(at: index), acknowledgedAt <= deadline
    else { return }
    let stampedAt = nodes[index].disk.retained(operation.bundle)?.header.lastTime.milliseconds ?? 0
    guard stampedAt <= deadline,
      let validators = nodes[index].withSwarm({ $0.finality?.engine.validators }) ?? nil
    else { return }
    questions.entries[number]?.record.answers[answer].isTimely = true
    let witnesses = nodes.count { node in
      guard validators.index(of: node.id) != nil, node.disk.retained(operation.bundle) != nil else {
        return false
      }
      // A validator that is down has no clock, but still has the bundle.
      guard let clock = time(at: node.index) else { return true }
      return clock <= deadline + 250
    }
    guard witnesses > validators.faultsTolerated else { return }
    questions.entries[number]?.guaranteed.append(answer)
  }

  /// Records and checks the questions that this node settled before any other node.
  func recordSettlements(at index: Int) {
    guard !questions.unsettled.isEmpty, let chain = nodes[index].chain else { return }
    for number in questions.unsettled {
      let question = QuestionTracker.id(number)
      guard let lifecycle = chain.ledger.question(question), lifecycle.isOver,
        var tracked = questions.entries[number]
      else { continue }
      questions.unsettled.removeAll { $0 == number }
      tracked.record.settlement = (lifecycle.outcomeText, now.nanoseconds)
      let acceptedAnswers = tracked.record.answers.indices.filter {
        chain.row(
          of: LiveTables.answerSchema,
          key: [.bytes(question.bytes), .bytes(QuestionTracker.agent($0).bytes)]) != nil
      }
      if byzantine.isEmpty,
        let lost = tracked.guaranteed.first(where: { !acceptedAnswers.contains($0) })
      {
        report(
          .deadlinesHold, index,
          "answer \(lost + 1) to question \(number + 1) was acknowledged "
            + "at quorum before the deadline, but the question settled without it")
      }
      let required = tracked.guaranteed
      let counted = Int(chain.ledger.tables.question(question)?.answersCounted ?? 0)
      if byzantine.isEmpty, counted < required.count {
        report(
          hidesAnswers ? .answersStayHidden : .deadlinesHold, index,
          "\(counted) answers to question \(number + 1) count, but \(required.count) were timely")
      }
      for answer
        in (acceptedAnswers.filter(required.contains)
        + acceptedAnswers.filter { !required.contains($0) })
        .prefix(counted)
      {
        tracked.record.answers[answer].isCounted = true
      }
      questions.entries[number] = tracked
    }
  }

  /// Checks that a question has settled consistently with its answers, unless finality had a reason
  /// to be slow. A hidden answer of a dead node may take the whole reveal window.
  func checkSettledOnTime(_ number: Int, _ plan: PlannedQuestion) {
    guard let record = questions.entries[number]?.record, !hidesAnswers else { return }
    if let stall = questions.lastStall, stall + Self.recoveryTime >= .origin + plan.at { return }
    guard let outcome = record.settlement?.outcome else {
      guard isOverdue(number), latestLedger?.question(QuestionTracker.id(number))?.phase == .open
      else { return }
      return report(.deadlinesHold, nil, "question \(number + 1) is open after its deadline")
    }
    let isUnanimous = plan.answers.allSatisfy { $0.value == plan.answers[0].value }
    let hasWinner = outcome != QuestionRecord.noWinner
    if record.answers.allSatisfy(\.isTimely), hasWinner != isUnanimous {
      report(
        .deadlinesHold, nil, "question \(number + 1) ended with \(outcome) despite its answers")
    }
  }

  /// Samples whether finality has a reason to be slow. Tolerated crashes and clock skew do not
  /// count.
  func checkForStall() {
    queue.add(.stallCheck, at: now + .milliseconds(20))
    let validators = nodes.lazy.compactMap {
      $0.withSwarm { $0.finality?.engine.validators } ?? nil
    }.first
    let voterCount = nodes.count { node in
      guard validators?.index(of: node.id) != nil, !removedNodes.contains(node.index),
        let isRecovering = node.withSwarm({ $0.finality?.engine.isRecovering }) ?? nil
      else { return false }
      return !isRecovering
    }
    let quorum = validators?.quorum ?? 1
    if voterCount < quorum || network.isDisturbed(at: now) || !byzantine.isEmpty
      || scenario.network.lossMillionths > 20_000
      || nodes.contains(where: { max($0.pausedUntil, $0.diskSlowdowns.end) > now })
    {
      questions.lastStall = now
    }
  }

  func findUnsettledQuestion() -> (node: Int?, text: String)? {
    questions.unsettled.first(where: isOverdue).map { (nil, "question \($0 + 1) has not settled") }
  }

  private var latestLedger: Ledger? {
    func height(_ node: SimulatedNode) -> UInt64 { node.chain?.ledger.height ?? 0 }
    return nodes.max { height($0) < height($1) }?.chain?.ledger
  }

  /// A crash can lose a question before it is acknowledged, and clock skew can put its deadline far
  /// in the future.
  private func isOverdue(_ number: Int) -> Bool {
    let deadline = questions.entries[number]?.deadlineMilliseconds ?? .max
    return latestLedger?.question(QuestionTracker.id(number)) != nil
      && nodes.indices.allSatisfy { (time(at: $0) ?? .max) > deadline }
  }
}
