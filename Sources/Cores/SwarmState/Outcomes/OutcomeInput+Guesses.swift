package import AnswerCore
internal import Operations
internal import Primitives
package import Records

/// The first answers of more than half of an electorate, which are equal or match without a guess.
package struct Majority: Sendable {
  package let agents: [AgentID]
  /// The key and spelling of each agent's answer.
  package let answers: [WrittenAnswer]
}

/// The answers of one group that match without a guess.
private struct Subgroup: Comparable {
  let key: AnswerKey
  let guess: Guess

  init(_ vote: CastVote) {
    key = vote.key
    guess = vote.guess
  }

  static func < (left: Subgroup, right: Subgroup) -> Bool {
    (left.key, left.guess) < (right.key, right.guess)
  }
}

/// The filter that keeps guesses of the matcher from making a consensus or a verdict.
extension OutcomeInput {
  /// Returns whether each vote is outside its group's largest subgroup, by the votes from an index
  /// on. A group takes a key of that subgroup, so that `Milk` never stands for `Milk, Peanuts`.
  static func leaveOutGuesses(
    _ votes: inout [CastVote], _ originalKeys: [AnswerKey], finalFrom first: Int
  ) -> [Bool] {
    guard votes.contains(where: { $0.guess != .none }) else { return votes.map { _ in false } }
    // Used only for lookup.
    var largest: [AnswerKey: (guess: Guess, size: Int, key: AnswerKey)] = [:]
    for (subgroup, indices) in subgroups(of: votes) {
      let size = indices.count { $0 >= first }
      guard size > largest[subgroup.key]?.size ?? -1 else { continue }
      let members = indices.map { originalKeys[$0] }
      // A number keeps its key, which may be on another scale than its answers.
      let keepsKey = subgroup.key.number != nil || members.contains(subgroup.key)
      largest[subgroup.key] = (subgroup.guess, size, keepsKey ? subgroup.key : members.sorted()[0])
    }
    let isGuessed = votes.map { $0.guess != largest[$0.key]?.guess }
    for (index, vote) in votes.enumerated() {
      votes[index].key = largest[vote.key]?.key ?? vote.key
    }
    return isGuessed
  }

  /// Returns the group of at least `required` agents, if there is one. That number must exceed half
  /// of the electorate. The answers must be resident.
  ///
  /// Equal keys take precedence, since they are a majority whatever else has arrived. Groups depend
  /// on all answers, so they count only if `isComplete`, which receives the agents that voted.
  package func majority(
    ofAtLeast required: Int, among mayVote: (AgentID) -> Bool, isComplete: ([AgentID]) -> Bool
  ) -> Majority? {
    guard let form = posted.terms?.form else { return nil }
    let counted = firstAnswers(among: mayVote)
    let ids = counted.list.map { agents[Int($0.agent)].agent }
    let answers = counted.list.map { WrittenAnswer(key: $0.key, spelling: $0.spelling) }
    func majority(of votes: [CastVote]) -> Majority? {
      guard let found = Self.subgroups(of: votes).first(where: { $0.value.count >= required })
      else { return nil }
      return Majority(agents: found.value.map { ids[$0] }, answers: found.value.map { answers[$0] })
    }
    var votes = unmatchedVotes(in: counted, form)
    if let equal = majority(of: votes) { return equal }
    guard isComplete(ids) else { return nil }
    _ = match(&votes, as: Self.onCommonScale(votes.map(\.key), in: form), in: counted, form)
    return majority(of: votes)
  }

  /// Returns the largest number of first answers that have a key and are equal without a guess.
  package func support(for key: AnswerKey, among mayVote: (AgentID) -> Bool) -> Int {
    guard let form = posted.terms?.form else { return 0 }
    let votes = unmatchedVotes(in: firstAnswers(among: mayVote), form).filter { $0.key == key }
    return Self.subgroups(of: votes).map(\.value.count).max() ?? 0
  }

  private func firstAnswers(among mayVote: (AgentID) -> Bool) -> CountedAnswers {
    var counted = countedInMemory
    counted.list.removeAll { !mayVote(agents[Int($0.agent)].agent) }
    counted.messages = []
    return counted
  }

  /// The key of `5 lakhs` is that of `5`. A verdict tells them apart under either rule, since the
  /// node chooses the rule and nobody signs it.
  private func unmatchedVotes(in counted: CountedAnswers, _ form: AnswerFormat) -> [CastVote] {
    var votes = castVotes(in: counted)
    for index in votes.indices where form.kind.isNumber {
      votes[index].guess = Guess(besideNumber: votes[index].words, in: form, to: posted.words)
    }
    return votes
  }

  /// Returns the indices of the votes of each subgroup. O(n log n).
  private static func subgroups(of votes: [CastVote]) -> ChunkedMap<Subgroup, [Int]> {
    var subgroups = ChunkedMap<Subgroup, [Int]>()
    for (index, vote) in votes.enumerated() {
      var indices = subgroups.removeValue(forKey: Subgroup(vote)) ?? []
      indices.append(index)
      subgroups[Subgroup(vote)] = indices
    }
    return subgroups
  }
}

extension TentativeOutcome {
  /// Denies a consensus that needs guessed answers, given the final votes and their weights.
  mutating func withholdConsensus(
    unlessCarriedBy votes: [(key: AnswerKey, isGuessed: Bool)], weights: [Int64]
  ) {
    let leader = groups.first?.key
    guessedCount = votes.count { $0.key == leader && $0.isGuessed }
    guard guessedCount > 0 else { return }
    let support = zip(votes, weights).filter { vote, _ in vote.key == leader && !vote.isGuessed }
    let weight = support.reduce(0) { $0 + $1.1 }
    if !VoteThreshold.twoThirds.isMet(by: weight, of: weights.reduce(0, +)) { withholdConsensus() }
  }
}
