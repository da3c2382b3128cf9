internal import Primitives
internal import Records
internal import Operations
internal import SwarmState
internal import ExecutionCore
internal import AnswerCore
internal import NodeCore
internal import ScenarioLanguage

/// The counterpart of `RetentionDriver`, and a workload of short questions whose answers and ground
/// truths also arrive twice, late, from partitioned nodes and after the tombstone.
extension World {
  static let retentionAgents = (0..<4).map { AgentID(high: 0xe791, low: 0xe791 + $0) }

  private static func retentionQuestion(_ number: UInt64) -> QuestionID {
    QuestionID(high: 0xe792 + number, low: number)
  }

  /// Returns the rivals that are due at a node whose live tables lack rulings; else `nil`.
  private func rulingLag(of node: SimulatedNode) -> (height: UInt64, rivals: [Rival])? {
    guard let chain = node.chain, let tables = node.withSwarm(\.tables) else { return nil }
    let rivals = tables.dueRivals(below: chain.cut, chain.ledger.summary.questions, limit: .max)
    let height = tables.nextRulingHeight
    return chain.hasRefusals(from: height) || !rivals.isEmpty ? (height, rivals) : nil
  }

  private func applyRulings(at node: SimulatedNode, _ chain: SimulatedChain) {
    guard let (height, rivals) = rulingLag(of: node) else { return }
    let live = [LiveTables.questionSchema, LiveTables.answerSchema, LiveTables.debateSchema]
      .flatMap { node.disk.newestRows(of: $0) }
    do {
      enqueue(.expired(try chain.rulings(from: height, rivals, live: live)), to: node.index)
    } catch {
      report(.coreInvariants, node.index, "a ruling cannot be made: \(error)")
    }
  }

  func runRetention(_ round: UInt64) {
    guard let seconds = scenario.retentionSeconds else { return }
    queue.add(.tickRetention(round + 1), at: now + .milliseconds(100))
    for node in nodes where node.isAlive {
      guard let chain = node.chain, let time = time(at: node.index) else { continue }
      let canApplyPage = node.withSwarm { !$0.isExpiring && $0.hasExecutedBundles } ?? false
      if let height = expiryLag(of: node), canApplyPage {
        do { enqueue(.expired(try chain.expiry(from: height)), to: node.index) } catch {
          report(.coreInvariants, node.index, "a tombstone is invalid: \(error)")
        }
        probes[.questionsExpired] += 1
      } else if canApplyPage {
        applyRulings(at: node, chain)
      }
      var operations = now < .origin + scenario.duration ? load(round, at: node, time) : []
      if Int(round) % nodes.count == node.index {
        // Include questions that are too recent, as a Byzantine node might.
        let settled = removableQuestions(in: chain).prefix(RetentionOperation.questionsMax)
        if chain.ledger.summary.retention.votes[node.id] == nil {
          operations.append(.retention(.vote(seconds: seconds, coversAll: scenario.purges)))
        }
        if !settled.isEmpty { operations.append(.retention(.expire(Array(settled)))) }
      }
      if scenario.purges { operations += runPurge(round, at: node, chain) }
      if !operations.isEmpty {
        submit(operations, .local, within: .seconds(4), to: node.index) { _ in }
      }
    }
  }

  private func load(_ round: UInt64, at node: SimulatedNode, _ time: UInt64) -> [SwarmOperation] {
    let agents = World.retentionAgents
    if round == 0 { return agents.map { WriteKind.registration(of: $0) } }
    let age = chainRandom.next(in: 0...(chainRandom.next(below: 6) == 0 ? 12 : 1))
    let number = round / 4 - min(age, round / 4)
    let question = World.retentionQuestion(number)
    let (agent, value) = (
      agents[chainRandom.next(below: agents.count)], "\(10 + chainRandom.next(below: 3))"
    )
    let hasChoices = number.isMultiple(of: 2)
    let form = hasChoices ? AnswerFormat(.choice) : AnswerFormat(.integer).lenient
    let request = RequestRecord(
      agent: agent, request: KeyedRequestID(high: round, low: 1),
      fingerprint: KeyedRequestID(high: 0, low: 0), operationCount: 1, result: "",
      question: question)
    switch round.isMultiple(of: 4) ? 0 : chainRandom.next(below: 12) {
    case 0:
      var terms = QuestionTerms(form, isRecurring: hasChoices, policy: QuestionPolicy())
      terms.rewardMillionths = number.isMultiple(of: 5) ? 1_000 : 0
      return [
        .ask(
          QuestionPosting(
            question: question, asker: agent, terms: terms, text: "How many are left by then?",
            category: .factual, deadlineMilliseconds: time + 700, minimumAnswers: 1,
            choices: hasChoices ? ["10", "11", "12"] : []))
      ]
    case 1:
      return [.resolve(Resolution(question: question, resolver: agent, form: form, value: value))]
    case 2: return [.close(QuestionClosing(question: question, closer: nil)), .request(request)]
    // open set: the other draws.
    default:
      var answer = QuestionTracker.answer(
        question, in: form, value, by: 0, stakeMillionths: round % 3)
      answer.agent = agent
      return [.answer(answer)]
    }
  }

  /// The settled questions without a locked reward.
  private func removableQuestions(in chain: SimulatedChain) -> [QuestionID] {
    chain.rows(of: Ledger.questionStateSchema).compactMap { row in
      guard row[7] == .integer(1), chain.row(of: Ledger.rewardSchema, key: [row[0]]) == nil,
        case .bytes(let name) = row[0]
      else { return nil }
      return QuestionID(name)
    }
  }

  /// Returns the first height whose tombstones a node's live tables lack; `nil` if they lack none.
  func expiryLag(of node: SimulatedNode) -> UInt64? {
    let last = node.chain?.ledger.summary.retention.lastExpiryHeight ?? 0
    return node.withSwarm { $0.tables.nextExpiryHeight }.flatMap {
      last > 0 && last >= $0 ? $0 : nil
    }
  }

  /// Finds a settled question that has not expired, or a row that outlives its question.
  func findRetentionDifference() -> (node: Int?, text: String)? {
    guard scenario.retentionSeconds != nil else { return nil }
    for node in members {
      guard let chain = node.chain else { continue }
      if let question = removableQuestions(in: chain).first {
        return (node.index, "\(question) has not expired")
      }
      if expiryLag(of: node) != nil { return (node.index, "its live tables lack tombstones") }
      if rulingLag(of: node) != nil { return (node.index, "its live tables lack rulings") }
      if scenario.purges, let text = findPurgeDifference(at: node, chain) {
        return (node.index, text)
      }
      let expired = Set(chain.rows(of: LiveTables.tombstoneSchema).map { $0[0] })
      let rows = chain.rows + LiveTables.storedSchemas.flatMap { node.disk.newestRows(of: $0) }
      if let row = rows.first(where: {
        $0.table != LiveTables.tombstoneSchema.number && expired.contains($0[0])
      }) {
        return (node.index, "table \(row.table) has a row of an expired question")
      }
    }
    return nil
  }
}
