internal import AnswerCore
internal import Crypto
internal import Merkle
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Operations: each is accepted, or changes nothing and gets a code.
extension Ledger {
  mutating func execute(
    _ prepared: PreparedOperation, leaf: Digest, of node: NodeID, under rules: RulesInForce
  )
    -> ResultCode
  {
    let stamp = prepared.stamp
    // What came with later rules was no operation to those who made this block. Live tables know
    // no blocks, and judge by the stamp.
    guard let operation = prepared.operation, let header = prepared.header,
      rules.counts(header.rules, at: stamp.time) == true
    else { return .invalid }
    // The live tables keep nothing of these, so their refusals need no row.
    if case .retention(let body) = operation { return execute(body, of: node) }
    if !expiry.expired.isEmpty, let question = operation.question, expiry.expired.contains(question)
    {
      return .expired
    }
    let code =
      if case .panel(let body) = operation { execute(body) } else {
        admit(operation, prepared.answerKey, at: stamp)
      }
    guard code == .accepted else {
      refuse(prepared.bytes, at: stamp, code)
      noteRefusal(of: operation, at: stamp, code)
      return code
    }
    tables.settle(prepared, into: &written)
    switch operation {
    case .register(let registration): open(registration.agent)
    case .ask(let posting): open(posting, at: stamp)
    case .answer(let posting): accept(posting)
    case .seal(let answer):
      accept(answer.question, answer.agent, stakeMillionths: answer.stakeMillionths)
    case .open(let answer): open(answer)
    case .resolve(let resolution): verify(resolution)
    case .close(let closing): close(closing, at: stamp)
    case .speak: openWordCount += 1
    // open set: any other operation changes the tables alone.
    default: break
    }
    if let author = header.author, let index = accountIndexes[author] {
      accounts[index].stream.append(Blake2b.hash(digest: leaf, .streamLeaf))
      touch(index)
    }
    return .accepted
  }

  private func admit(_ operation: SwarmOperation, _ key: AnswerKey?, at stamp: OperationStamp)
    -> ResultCode
  {
    switch operation {
    case .register(let registration):
      return tables.agent(registration.agent) == nil ? .accepted : .exists
    case .ask(let posting):
      if tables.question(posting.question) != nil { return .exists }
      return admit(posting)
    case .answer(let posting): return admit(posting, key, at: stamp)
    case .seal(let answer): return admit(answer, at: stamp)
    case .open(let answer): return admit(answer, at: stamp)
    case .speak(let word): return admit(word, at: stamp)
    case .close(let closing): return admit(closing)
    case .resolve(let resolution):
      guard let index = questionIndexes[resolution.question] else { return .unknownQuestion }
      if questions[index].life.phase == .verified { return .closed }
      let allowed = may(resolution.resolver, .resolve)
      guard allowed == .accepted else { return allowed }
      return tables.offers(resolution.question, resolution.key)
        ? .accepted : .notAChoice
    case .define(let definition):
      if tables.collection(definition.name) != nil { return .exists }
      return may(definition.agent, [])
    // open set: any other operation needs only a registered author, if it has one.
    default: return operation.author.map { may($0, []) } ?? .accepted
    }
  }

  private func admit(_ posting: QuestionPosting) -> ResultCode {
    let allowed = may(posting.asker, .ask)
    guard allowed == .accepted, let terms = posting.terms else { return allowed }
    guard namesDelegates(terms, in: posting.category) else { return .wrongDelegates }
    return has(posting.asker, terms.rewardMillionths) ? .accepted : .insufficientStake
  }

  /// Whether an agent has so much to put at stake.
  private func has(_ agent: AgentID, _ millionths: UInt64) -> Bool {
    accountIndexes[agent].map { millionths <= UInt64(accounts[$0].available) } ?? false
  }

  private func admit(_ posting: AnswerPosting, _ key: AnswerKey?, at stamp: OperationStamp)
    -> ResultCode
  {
    let code = admit(
      posting.question, posting.agent, stakeMillionths: posting.stakeMillionths, at: stamp)
    guard code == .accepted || code == .insufficientStake else { return code }
    return tables.offers(posting.question, key ?? posting.key) ? code : .notAChoice
  }

  /// Decides whether an agent may answer a question now, whatever it says.
  func admit(
    _ question: QuestionID, _ agent: AgentID, stakeMillionths: UInt64, at stamp: OperationStamp
  ) -> ResultCode {
    guard let index = questionIndexes[question] else { return .unknownQuestion }
    guard questions[index].life.accepts(answerAt: stamp.time.milliseconds, under: ruleNumber) else {
      return .closed
    }
    if questions[index].endsByAnswers, tables.question(question)?.isFull() == true {
      return .closed
    }
    let allowed = may(agent, .answer)
    guard allowed == .accepted else { return allowed }
    guard tables.asks(agent, question) else { return .notAllowed }
    if tables.answerKey(question, agent) != nil { return .exists }
    return has(agent, stakeMillionths) ? .accepted : .insufficientStake
  }

  func may(_ agent: AgentID, _ capability: Capabilities) -> ResultCode {
    guard let capabilities = tables.capabilities(of: agent) else { return .unknownAgent }
    return capabilities.isSuperset(of: capability) ? .accepted : .notAllowed
  }

  /// An agent's account.
  package func account(_ agent: AgentID) -> Account? {
    accountIndexes[agent].map { accounts[$0] }
  }

  /// The account's row is written when the block ends, once.
  mutating func touch(_ index: Int) {
    if accounts[index].isTouched { return }
    accounts[index].isTouched = true
    touchedAccounts.append(index)
  }

  private mutating func open(_ agent: AgentID) {
    accountIndexes[agent] = accounts.count
    var account = Account(agent: agent)
    account.available = ExecutionLimits.grantMillionths
    minted += ExecutionLimits.grantMillionths
    accounts.append(account)
  }
}
