internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// What the asker of a question has put up for right answers.
struct Reward: Hashable, Sendable {
  let asker: AgentID
  let amount: Int64
  /// Until when a true answer may be declared for it, in milliseconds since 1970.
  let ends: UInt64
}

/// The part of a stake that an answer forfeits if it turns out wrong.
struct HeldStake: Hashable, Sendable {
  let agent: AgentID
  let amount: Int64
}

/// Rewards: locked from the asker when a question is posted, shared by right answers when its true
/// answer is declared, and given back when nobody declares it. What wrong answers would forfeit is
/// held for as long.
extension Ledger {
  /// Rewards that are not paid yet.
  package static let rewardSchema = TableSchema(
    number: 47, name: "question_reward",
    columns: [
      .init("question", .bytes), .init("asker", .bytes), .init("amount", .integer),
      .init("ends", .integer),
    ], keyColumnCount: 1)

  /// The units that answers to ended questions may still forfeit.
  package static let heldStakeSchema = TableSchema(
    number: 59, name: "held_stake",
    columns: [.init("question", .bytes), .init("agent", .bytes), .init("amount", .integer)],
    keyColumnCount: 2)

  /// The base weight of a right answer beside its stake, so that one without a stake is paid too.
  private static let baseStake: Int64 = 1_000_000
  /// How long after the deadline a true answer may be declared for a reward: 30 days.
  private static let rewardTime: UInt64 = 30 * 86_400_000

  mutating func lockReward(of posting: QuestionPosting) {
    // A reward of nothing says until when stakes are held.
    guard let terms = posting.terms,
      terms.rewardMillionths > 0 || terms.policy?.forfeitMillionths ?? 0 > 0,
      let account = accountIndexes[posting.asker]
    else { return }
    let reward = Reward(
      asker: posting.asker, amount: Int64(terms.rewardMillionths),
      ends: max(posting.deadlineMilliseconds, timestamp) + Ledger.rewardTime)
    accounts[account].available -= reward.amount
    accounts[account].locked += reward.amount
    touch(account)
    rewards[posting.question] = reward
    rewardsDue[Due(time: reward.ends, question: posting.question)] = ()
    put(
      Row(
        Ledger.rewardSchema,
        [
          .bytes(posting.question.bytes), .bytes(reward.asker.bytes), .integer(reward.amount),
          .integer(Int64(reward.ends)),
        ]))
  }

  /// Keeps a part of an answer's stake locked, given in millionths; gives how much that is.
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

  /// Settles a question whose true answer was declared. The judge neither gains nor loses, since it
  /// could declare its own answer to be right.
  ///
  /// With a policy, right answers share the whole reward by their stakes plus one unit. Without
  /// one, each gets the part that its stake has in the stakes of all answers that count.
  mutating func payReward(for state: QuestionState, judge: AgentID) {
    guard let reward = release(state.question, forfeitsWrong: true) else { return }
    let hasPolicy = tables.policy(of: state.question) != nil
    let answers = state.answers.filter { $0.agent != judge }.compactMap { answer in
      tables.answer(state.question, answer.agent).flatMap { known in
        let isRight = known.isCorrect == true
        let stake = !hasPolicy ? answer.stake : isRight ? answer.stake + Ledger.baseStake : 0
        return known.isCounted ? (agent: answer.agent, stake: stake, isRight: isRight) : nil
      }
    }
    let staked = answers.reduce(Int64(0)) { $0 + $1.stake }
    guard staked > 0 else { return }
    for answer in answers where answer.isRight && answer.stake > 0 {
      let product = reward.amount.multipliedFullWidth(by: answer.stake)
      pay(staked.dividingFullWidth(product).quotient, from: reward.asker, to: answer.agent)
    }
  }

  /// Gives back rewards of questions whose true answer nobody has declared in time, as many as a
  /// block has room for.
  mutating func returnRewards() {
    var load = 0
    while load < ExecutionLimits.closingMax, let due = rewardsDue.first?.key, due.time < horizon {
      load += 1 + (heldStakes[due.question]?.count ?? 0)
      _ = release(due.question, forfeitsWrong: false)
    }
  }

  /// Makes what was locked for a reward its asker's again, and ends the hold on stakes.
  private mutating func release(_ question: QuestionID, forfeitsWrong: Bool) -> Reward? {
    guard let reward = rewards[question], let account = accountIndexes[reward.asker] else {
      return nil
    }
    accounts[account].locked -= reward.amount
    accounts[account].available += reward.amount
    touch(account)
    rewards[question] = nil
    rewardsDue[Due(time: reward.ends, question: question)] = nil
    put(Row(removing: [.bytes(question.bytes)], from: Ledger.rewardSchema))
    for stake in heldStakes.removeValue(forKey: question) ?? [] {
      guard let holder = accountIndexes[stake.agent] else { continue }
      accounts[holder].locked -= stake.amount
      if forfeitsWrong, tables.answer(question, stake.agent)?.isCorrect == false {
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
    guard !rewards.contains(question) else { throw columns.repeated }
    let reward = Reward(
      asker: try columns.identifier(1), amount: try columns.count(2),
      ends: UInt64(try columns.count(3)))
    rewards[question] = reward
    rewardsDue[Due(time: reward.ends, question: question)] = ()
  }
}
