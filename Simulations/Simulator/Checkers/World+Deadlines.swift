internal import AnswerCore
internal import BFTCore
internal import ExecutionCore
internal import Histories
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// `deadlines-hold`: timely answers count, and questions settle.
extension World {
  /// The time after a fault in which connections and timeouts recover.
  private static let recovery = TimeSpan.seconds(3)

  /// The questions that the ledger has and whose deadline has passed.
  var questionRecords: [QuestionRecord] {
    questions.courses.entries.filter { $0.value.record.settlement != nil || isOverdue($0.key) }.map(
      \.value.record)
  }

  /// The time after its deadline by which a question settles unless finality stalls. Clocks shed a
  /// lead at a tenth of the speed of time, and a settlement takes a few blocks.
  func lateness(of planned: PlannedQuestion) -> TimeSpan {
    let delay =
      (scenario.network.distances.map(\.delay) + [scenario.network.delay.longest]).max() ?? .zero
    let step = delay.nanoseconds + scenario.diskLatency.longest.nanoseconds
    return TimeSpan(
      nanoseconds: planned.window.nanoseconds / 9 + max(1_500_000_000, 500_000_000 + 40 * step))
  }

  /// Records that an answer was acknowledged at `quorum`, and whether the guarantees cover it.
  func recordQuorum(of operation: OperationID, answer: Int, to number: Int, at index: Int) {
    guard let deadline = questions.courses[number]?.deadlineMilliseconds,
      time(at: index) ?? .max <= deadline,
      nodes[index].disk.held(operation.bundle)?.header.lastTime.milliseconds ?? 0 <= deadline,
      let validators = nodes[index].withSwarm({ $0.finality?.engine.validators }) ?? nil
    else { return }
    questions.courses[number]?.record.answers[answer].isTimely = true
    let witnesses = nodes.count {
      validators.index(of: $0.id) != nil && $0.disk.held(operation.bundle) != nil
        && time(at: $0.index) ?? 0 <= deadline + 250
    }
    let hasWatermark = nodes[index].chain?.ledger.activeVersions.current ?? 0 >= Tick.protocolVersion
    guard witnesses > validators.faultsTolerated, hasWatermark || options.mutant == .ignoreWatermark
    else { return }
    questions.courses[number]?.promises.append((answer, index, nodes[index].life))
  }

  /// Records and checks the questions that a node is the first to have settled.
  func recordSettlements(at index: Int) {
    guard !questions.unsettled.isEmpty, let chain = nodes[index].chain else { return }
    for number in questions.unsettled {
      let question = QuestionBook.id(number)
      guard let life = chain.ledger.question(question), life.isOver,
        var course = questions.courses[number]
      else { continue }
      questions.unsettled.removeAll { $0 == number }
      course.record.settlement = (life.outcomeText, now.nanoseconds)
      let accepted = course.record.answers.indices.filter {
        chain.row(
          of: LiveTables.answerSchema,
          key: [.bytes(question.bytes), .bytes(QuestionBook.agent($0).bytes)]) != nil
      }
      if liars.isEmpty, let lost = course.promises.first(where: { !accepted.contains($0.answer) }) {
        report(
          .deadlinesHold, index,
          "answer \(lost.answer + 1) to question \(number + 1) was acknowledged "
            + "at quorum before the deadline, but the question settled without it")
      }
      let owed = course.promises.filter { !hidesAnswers || canReveal(at: $0.node, life: $0.life) }
        .map(\.answer)
      let counted = Int(chain.ledger.tables.question(question)?.answersCounted ?? 0)
      if liars.isEmpty, counted < owed.count {
        report(
          hidesAnswers ? .answersStayHidden : .deadlinesHold, index,
          "\(counted) answers to question \(number + 1) count, but \(owed.count) were timely")
      }
      for answer in (accepted.filter(owed.contains) + accepted.filter { !owed.contains($0) })
        .prefix(counted)
      {
        course.record.answers[answer].isCounted = true
      }
      questions.courses[number] = course
    }
  }

  /// Checks that a question has settled as its answers demand, unless finality had a reason to be
  /// slow. A hidden answer of a dead node may take the whole reveal window.
  func checkPunctuality(_ number: Int, _ planned: PlannedQuestion) {
    guard let record = questions.courses[number]?.record, !hidesAnswers,
      questions.lastStall.map({ $0 + Self.recovery < .origin + planned.at }) ?? true
    else { return }
    guard let outcome = record.settlement?.outcome else {
      guard isOverdue(number), latestLedger?.question(QuestionBook.id(number))?.phase == .open
      else { return }
      return report(.deadlinesHold, nil, "question \(number + 1) is open after its deadline")
    }
    let agree = planned.answers.allSatisfy { $0.value == planned.answers[0].value }
    if record.answers.allSatisfy(\.isTimely), agree == (outcome == QuestionRecord.noWinner) {
      report(
        .deadlinesHold, nil, "question \(number + 1) ended with \(outcome) despite its answers")
    }
  }

  /// Samples whether finality has a reason to be slow. Tolerated crashes and wrong clocks are none.
  func lookForStall() {
    queue.add(.stallCheck, at: now + .milliseconds(20))
    let validators = nodes.lazy.compactMap {
      $0.withSwarm { $0.finality?.engine.validators } ?? nil
    }.first
    let voting = nodes.count { node in
      validators?.index(of: node.id) != nil && !removed.contains(node.index)
        && node.withSwarm { $0.finality?.engine.isRecovering } == false
    }
    if voting < validators?.quorum ?? 1 || network.isDisturbed(at: now) || !liars.isEmpty
      || scenario.network.lossMillionths > 20_000
      || nodes.contains(where: { max($0.pausedUntil, $0.slowUntil) > now })
    {
      questions.lastStall = now
    }
  }

  func findUnsettledQuestion() -> (node: Int?, text: String)? {
    questions.unsettled.first(where: isOverdue).map { (nil, "question \($0 + 1) has not settled") }
  }

  private var latestLedger: Ledger? {
    nodes.max { $0.chain?.ledger.height ?? 0 < $1.chain?.ledger.height ?? 0 }?.chain?.ledger
  }

  /// A crash can lose a question before it is acknowledged, and a wrong clock can date it far
  /// ahead.
  private func isOverdue(_ number: Int) -> Bool {
    let deadline = questions.courses[number]?.deadlineMilliseconds ?? .max
    return latestLedger?.question(QuestionBook.id(number)) != nil
      && nodes.indices.allSatisfy { time(at: $0) ?? .max > deadline }
  }

  /// Whether a hidden answer has an escrow, or its node has stayed up and connected.
  private func canReveal(at index: Int, life: UInt64) -> Bool {
    scenario.rules >= QuestionPolicy.protocolVersion
      || nodes[index].isAlive && nodes[index].life == life && questions.lastStall == nil
  }
}
