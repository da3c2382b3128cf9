internal import AnswerCore
internal import DecisionCore
internal import Primitives

/// Votes whose keys are those of their groups. All lists are in the order of the votes.
struct GroupedVotes {
  var votes: [CastVote]
  /// Whether each vote is in its group only by a guess.
  var isGuessed: [Bool]
  /// Each vote's similarity to its group's representative, in millionths; empty when only equal
  /// keys match.
  var similarity: [UInt32]
  /// The keys before grouping, with numbers on a common scale.
  let scaledKeys: [AnswerKey]
  let matching: AnswerMatching?
}

/// The grouping of equivalent answers.
extension OutcomeInput {
  /// Groups the first answers, and the final votes that follow them after a debate.
  ///
  /// Matching counts heads. Many newcomers that say `Milk, Peanuts` would thus name the group of
  /// the established agents that say `Milk`, or split it. So those are grouped among themselves.
  func grouped(_ votes: [CastVote], in counted: CountedAnswers, _ form: AnswerFormat)
    -> GroupedVotes
  {
    let firstCount = counted.list.count
    let joint = matched(votes, firstCount: firstCount, in: counted, form)
    guard protectsEstablished, form.isLenient else { return joint }
    let established = votes.indices.filter { voter(votes[$0], in: counted).isEstablished }
    guard !established.isEmpty, established.count < votes.count else { return joint }
    let separate = matched(
      established.map { votes[$0] }, firstCount: established.count { $0 < firstCount }, in: counted,
      form)
    return joint.adopting(separate, of: established, originalKeys: votes.map(\.key), isStrict)
  }

  private func matched(
    _ originals: [CastVote], firstCount: Int, in counted: CountedAnswers, _ form: AnswerFormat
  ) -> GroupedVotes {
    var votes = originals
    let originalKeys = originals.map(\.key)
    let scaledKeys = Self.onCommonScale(originalKeys, in: form)
    let (similarity, matching) = match(&votes, as: scaledKeys, in: counted, form)
    groupByVotedFields(&votes, in: counted)
    let finalStart = votes.count > firstCount ? firstCount : 0
    let isGuessed =
      isStrict
      ? Self.leaveOutGuesses(&votes, originalKeys, finalFrom: finalStart)
      : votes.map { _ in false }
    return GroupedVotes(
      votes: votes, isGuessed: isGuessed, similarity: similarity, scaledKeys: scaledKeys,
      matching: matching)
  }
}

extension GroupedVotes {
  /// Gives the votes at the indices `members` the groups that they form by themselves. Any other
  /// vote follows a member that has its answer, or else one that shares its group.
  fileprivate func adopting(
    _ separate: GroupedVotes, of members: [Int], originalKeys: [AnswerKey], _ isStrict: Bool
  ) -> GroupedVotes {
    // Both hold positions in `members`, and are used only for lookup.
    var byAnswer: [AnswerKey: Int] = [:]
    var byGroup: [AnswerKey: Int] = [:]
    // The last entry wins, so a member that is in its group by a guess is followed only if need be.
    let guessedFirst =
      members.indices.filter { separate.isGuessed[$0] }
      + members.indices.filter { !separate.isGuessed[$0] }
    for position in guessedFirst {
      byAnswer[originalKeys[members[position]]] = position
      byGroup[votes[members[position]].key] = position
    }
    var result = self
    for (index, vote) in votes.enumerated() {
      guard let position = byAnswer[originalKeys[index]] ?? byGroup[vote.key] else { continue }
      let differsByGuess = isStrict && vote.guess != votes[members[position]].guess
      result.votes[index].key = separate.votes[position].key
      result.isGuessed[index] = separate.isGuessed[position] || differsByGuess
    }
    for (position, index) in members.enumerated() {
      result.votes[index].key = separate.votes[position].key
      result.isGuessed[index] = separate.isGuessed[position]
      if !similarity.isEmpty { result.similarity[index] = separate.similarity[position] }
    }
    return result
  }
}
