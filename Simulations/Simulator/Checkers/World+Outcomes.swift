internal import AnswerCore
internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// Checks that the live tables and the final state agree on each question's outcome.
extension World {
  /// Finds a settled question whose default read differs from the final state, or a ledger that
  /// does not conserve units.
  func findOutcomeMismatch() -> (node: Int?, text: String)? {
    for node in nodes {
      guard let chain = node.chain, node.isAlive else { continue }
      if let violation = chain.ledger.brokenInvariant { return (node.index, violation) }
      for row in chain.rows(of: Ledger.questionStateSchema) {
        guard case .bytes(let name) = row.values[0], let question = QuestionID(name),
          let finalState = try? Ledger.lifecycle(row), finalState.isOver
        else { continue }
        let read = readByDefault(
          question, at: node, chain, isResolved: finalState.phase == .verified)
        let hasOtherWinner = finalState.phase == .consensus && read?.winner != finalState.winner
        guard read?.phase != finalState.phase || hasOtherWinner else { continue }
        return (
          node.index,
          "question \(question) is \(read.map { "\($0.phase)" } ?? "unknown") on a default read and"
            + " \(finalState.phase) on a final one, or has two winners"
        )
      }
    }
    return nil
  }

  /// Reads a settled question as the HTTP API does without `consistency=final`.
  private func readByDefault(
    _ question: QuestionID, at node: SimulatedNode, _ chain: SimulatedChain, isResolved: Bool
  ) -> (phase: QuestionPhase, winner: AnswerKey?)? {
    let summary = chain.ledger.summary
    guard let live = node.withSwarm({ $0.tables.question(question) }) ?? nil else { return nil }
    var corrected = summary.questions.corrected(live)
    if let stamp = corrected.resolution?.stamp {
      let key: [ColumnValue] = [
        .bytes(stamp.lane.digest.bytes), .integer(Int64(bitPattern: stamp.number)),
        .integer(Int64(stamp.index)),
      ]
      // The branch of a forked lane that is not final is never executed.
      let isForked = ledger.authors[stamp.lane].map { byzantine[$0] != nil } ?? false
      let isRefused = chain.row(of: Ledger.refusedSchema, key: key) != nil
      if isRefused || (isForked && !isResolved) {
        corrected.resolution = nil
      }
    }
    let lifecycle = summary.questions.lifecycle(of: corrected, at: node.wallMilliseconds(at: now))
    guard summary.questions.hasDecision(on: question) else {
      return (lifecycle.phase, summary.leader(of: corrected, computed: nil))
    }
    let part = chain.row(of: Ledger.decisionPartSchema, key: [.bytes(question.bytes), .integer(0)])
    // A decision that cannot be read has no winner, which is reported.
    let decision = part.flatMap { try? StoredDecision(Ledger.decisionPart($0)) }
    return (lifecycle.phase, decision?.summary.winner)
  }

  /// Finds a question on which a node's live tables and final state differ despite equal answers.
  func findLifecycleMismatch() -> (node: Int?, text: String)? {
    for node in nodes {
      guard let ledger = node.chain?.ledger, let time = time(at: node.index) else { continue }
      for (number, _) in questions.entries.entries {
        let question = QuestionTracker.id(number)
        var read: [CountedAnswers] = []
        // Unreadable answers are reported separately, when an operation needs them.
        guard let finalState = ledger.question(question),
          let executed = ledger.tables.question(question),
          let (live, reading) = node.withSwarm({
            ($0.tables.question(question), $0.tables.outcomeInput(of: question))
          }), let live, let outcome = try? reading?.decide(reading: node.disk, into: &read).outcome,
          live.answersCounted == executed.answersCounted
        else { continue }
        let lifecycle = live.lifecycle(at: time, outcome: outcome)
        if lifecycle.phase != finalState.phase || lifecycle.winner != finalState.winner {
          return (
            node.index,
            "question \(question.low) is \(lifecycle.phase) in the live tables, and "
              + "\(finalState.phase) in"
              + " the final state"
          )
        }
      }
    }
    return nil
  }
}

extension QuestionSummary {
  /// Returns the lifecycle that the ledger would have at a time, in Unix milliseconds, if it held
  /// exactly the answers that gave `outcome`.
  func lifecycle(at milliseconds: UInt64, outcome: TentativeOutcome) -> QuestionLifecycle {
    var lifecycle = QuestionLifecycle(
      askedAt: stamp.time.milliseconds, deadline: deadlineMilliseconds)
    if let resolution {
      lifecycle.verify(resolution.key)
    } else if milliseconds > lifecycle.ends {
      lifecycle.end(
        at: milliseconds, with: hasEnoughAnswers ? outcome : nil, under: ProtocolVersion.latest)
    }
    return lifecycle
  }
}
