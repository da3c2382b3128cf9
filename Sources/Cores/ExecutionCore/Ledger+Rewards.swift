internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// The amount that a question's asker offers for correct answers.
struct Reward: Hashable, Sendable {
  let asker: AgentID
  let amount: Int64
  /// The deadline for declaring ground truth, in milliseconds since 1970.
  let deadline: UInt64
}

/// The part of a stake that an answer forfeits if it turns out wrong.
struct HeldStake: Hashable, Sendable {
  let agent: AgentID
  let amount: Int64
}

/// Rewards: locked in the asker's account when a question is posted, shared among correct answers
/// when ground truth is declared, and refunded if it never is. Forfeitable stakes are held for the
/// same time.
extension Ledger {
  /// Rewards that are not paid yet.
  package static let rewardSchema = TableSchema(
    number: 47, name: "question_reward",
    columns: [
      .init("question", .bytes), .init("asker", .bytes), .init("amount", .integer),
      .init("ends", .integer),
    ], keyColumnCount: 1, residency: .resident, lifetime: .question)

  /// The units that answers to ended questions may still forfeit. They are released with the
  /// question's reward, so retention never finds one.
  package static let heldStakeSchema = TableSchema(
    number: 59, name: "held_stake",
    columns: [.init("question", .bytes), .init("agent", .bytes), .init("amount", .integer)],
    keyColumnCount: 2, residency: .resident, lifetime: .question, removal: [])

  /// The base weight added to a correct answer's stake, so that unstaked answers are paid too.
  private static let baseStake: Int64 = 1_000_000
  /// The time after a question's deadline in which ground truth still pays the reward: 30 days.
  private static let rewardWindow: UInt64 = 30 * 86_400_000

  mutating func lockReward(of posting: QuestionPosting) {
    // A zero reward still records how long stakes are held.
    guard let terms = posting.terms,
      terms.rewardMillionths > 0 || terms.policy?.forfeitMillionths ?? 0 > 0,
      let account = accountIndexes[posting.asker]
    else { return }
    let reward = Reward(
      asker: posting.asker, amount: Int64(terms.rewardMillionths),
      deadline: max(posting.deadlineMilliseconds, timestamp) + Ledger.rewardWindow)
    accounts[account].available -= reward.amount
    accounts[account].locked += reward.amount
    touch(account)
    rewards[posting.question] = reward
    rewardsDue[QuestionDeadline(time: reward.deadline, question: posting.question)] = ()
    put(
      Row(
        Ledger.rewardSchema,
        [
          .bytes(posting.question.bytes), .bytes(reward.asker.bytes), .integer(reward.amount),
          .integer(Int64(reward.deadline)),
        ]))
  }

  /// Keeps a fraction of an answer's stake locked, in millionths, and returns the amount held.
  mutating func hold(
    _ millionths: UInt32, of answer: AcceptedAnswer, to question: QuestionID
  ) -> Int64 {
    // A stake is at most 10^12.
    let amount = answer.stake * Int64(millionths) / 1_000_000
    guard amount > 0, rewards.contains(question) else { return 0 }
    add(HeldStake(agent: answer.agent, amount: amount), to: question)
    let key: [ColumnValue] = [.bytes(question.bytes), .bytes(answer.agent.bytes)]
    put(Row(Ledger.heldStakeSchema, key + [.integer(amount)]))
    return amount
  }

  private mutating func add(_ stake: HeldStake, to question: QuestionID) {
    var stakes = heldStakes.removeValue(forKey: question) ?? []
    stakes.append(stake)
    heldStakes[question] = stakes
  }

  /// Pays the reward of a resolved question. The resolver neither gains nor loses, since it could
  /// declare its own answer correct.
  ///
  /// With a policy, correct answers share the whole reward in proportion to their stakes plus one
  /// unit. Without one, each gets its stake's fraction of the stakes of all counted answers.
  mutating func payReward(for state: QuestionState, resolver: AgentID) {
    guard let reward = release(state.question, forfeitsWrong: true) else { return }
    let hasPolicy = tables.policy(of: state.question) != nil
    let answers = state.answers.filter { $0.agent != resolver }.compactMap { answer in
      tables.answer(state.question, answer.agent).flatMap { stored in
        let isCorrect = stored.isCorrect ?? false
        var stake = answer.stake
        if hasPolicy { stake = isCorrect ? stake + Ledger.baseStake : 0 }
        return stored.isCounted ? (agent: answer.agent, stake: stake, isCorrect: isCorrect) : nil
      }
    }
    let totalStake = answers.reduce(Int64(0)) { $0 + $1.stake }
    guard totalStake > 0 else { return }
    for answer in answers where answer.isCorrect && answer.stake > 0 {
      let product = reward.amount.multipliedFullWidth(by: answer.stake)
      pay(totalStake.dividingFullWidth(product).quotient, from: reward.asker, to: answer.agent)
    }
  }

  /// Refunds the rewards of questions that were not resolved in time, up to the per-block limit.
  mutating func refundRewards() {
    var load = 0
    while load < ExecutionLimits.closingMax, let due = rewardsDue.first?.key,
      due.time < deadlineCutoff
    {
      load += 1 + (heldStakes[due.question]?.count ?? 0)
      _ = release(due.question, forfeitsWrong: false)
    }
  }

  /// Unlocks a reward in its asker's account, and ends the hold on stakes.
  mutating func release(_ question: QuestionID, forfeitsWrong: Bool) -> Reward? {
    guard let reward = rewards[question], let account = accountIndexes[reward.asker] else {
      return nil
    }
    accounts[account].locked -= reward.amount
    accounts[account].available += reward.amount
    touch(account)
    rewards[question] = nil
    rewardsDue[QuestionDeadline(time: reward.deadline, question: question)] = nil
    put(Row(removing: [.bytes(question.bytes)], from: Ledger.rewardSchema))
    let stakes = heldStakes.removeValue(forKey: question) ?? []
    let spared = forfeitsWrong && !stakes.isEmpty ? tables.agentsRejectedByGuess(on: question) : []
    for stake in stakes {
      guard let holder = accountIndexes[stake.agent] else { continue }
      accounts[holder].locked -= stake.amount
      if forfeitsWrong, tables.answer(question, stake.agent)?.isCorrect == false,
        !spared.contains(stake.agent)
      {
        treasury += stake.amount
      } else {
        accounts[holder].available += stake.amount
      }
      touch(holder)
      let key: [ColumnValue] = [.bytes(question.bytes), .bytes(stake.agent.bytes)]
      put(Row(removing: key, from: Ledger.heldStakeSchema))
    }
    return reward
  }

  private mutating func pay(_ amount: Int64, from payer: AgentID, to agent: AgentID) {
    guard let from = accountIndexes[payer], let to = accountIndexes[agent] else { return }
    accounts[from].available -= amount
    accounts[to].available += amount
    touch(from)
    touch(to)
  }

  mutating func restoreHeldStake(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.heldStakeSchema)
    add(
      HeldStake(agent: try columns.identifier(1), amount: try columns.count(2)),
      to: try columns.identifier(0))
  }

  mutating func restoreReward(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.rewardSchema)
    let question: QuestionID = try columns.identifier(0)
    guard !rewards.contains(question) else { throw columns.duplicateKey }
    let reward = Reward(
      asker: try columns.identifier(1), amount: try columns.count(2),
      deadline: UInt64(try columns.count(3)))
    rewards[question] = reward
    rewardsDue[QuestionDeadline(time: reward.deadline, question: question)] = ()
  }
}
