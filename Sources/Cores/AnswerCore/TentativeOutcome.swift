package import Primitives

/// An answer's canonical key and spelling.
package struct WrittenAnswer: Hashable, Sendable {
  package let key: AnswerKey
  /// The spelling variant, see `AnswerSpelling`.
  package let spelling: UInt16
  /// Whether the answer is more specific than its group, so that other answers are preferred as the
  /// representative.
  package let isAbsorbed: Bool

  package init(key: AnswerKey, spelling: UInt16, isAbsorbed: Bool = false) {
    self.key = key
    self.spelling = spelling
    self.isAbsorbed = isAbsorbed
  }
}

/// The weights and probabilities that a decision rule assigns to grouped answers.
package struct AnswerWeighing: Sendable {
  /// The weight of each answer, in answer order.
  package let weights: [FixedPoint]
  /// The probability that each group is correct, in units of 1/`scale`; `nil` to use its share of
  /// the weight.
  package let probabilities: [Int64]?
  /// Each group's agreement with the other answers, which breaks ties; empty if unknown.
  package var agreement: [Int64] = []
  /// The fixed-point value of probability 1.
  fileprivate private(set) var scale: Int64 = 1 << 16
  /// Whether all answers weigh the same because no agent has a track record.
  fileprivate private(set) var usesEqualVotes = false

  /// Creates the result of a vote from each group's share, in millionths.
  package init(weights: [FixedPoint], sharesMillionths: [Int64], usesEqualVotes: Bool) {
    self.init(weights: weights, probabilities: sharesMillionths)
    scale = 1_000_000
    self.usesEqualVotes = usesEqualVotes
  }

  package init(weights: [FixedPoint], probabilities: [Int64]? = nil) {
    self.weights = weights
    self.probabilities = probabilities
  }

  /// Averages two results over the same groups; both must have probabilities. The weights are
  /// concatenated.
  package func averaged(with other: AnswerWeighing) -> AnswerWeighing {
    guard let ours = probabilities, let theirs = other.probabilities else {
      preconditionFailure("opinions without probabilities are averaged")
    }
    return AnswerWeighing(
      weights: weights + other.weights, probabilities: zip(ours, theirs).map { ($0 + $1) / 2 })
  }
}

/// A group of equivalent answers.
package struct AnswerGroup: Hashable, Sendable {
  package let key: AnswerKey
  /// The input index of the group's earliest answer.
  package let firstIndex: Int
  /// The index of the answer to display: the earliest with the highest-weighted spelling. It is an
  /// initial answer unless `count` is 0.
  package let representative: Int
  /// The total weight of the group's answers.
  package let weight: FixedPoint
  /// The number of initial answers; 0 if the answer first appeared in a debate.
  package let count: Int
  /// The group's share of the total weight, or its probability of being correct, in millionths,
  /// rounded down.
  package let shareMillionths: UInt32
}

/// The outcome of a set of answers: a pure function of them, in integer arithmetic.
///
/// Answers are passed in stamp order and grouped by canonical key. A decision rule, such as that
/// of `DecisionCore`, weights them. Groups are ordered by the rule's score, then count, then
/// agreement, then earliest stamp, then key, and the first wins once there are enough answers.
///
/// Deviation: an agent's self-reported confidence is ignored. Claiming the maximum costs nothing,
/// so using it would reward the claim rather than knowledge.
package struct TentativeOutcome: Hashable, Sendable {
  /// Whether there are enough answers.
  package enum State: Hashable, Sendable {
    /// Only `have` of the `need` required answers exist.
    case insufficient(have: Int, need: Int)
    case decided
  }

  package let state: State
  /// The groups of equal answers, best first.
  package private(set) var groups: [AnswerGroup]
  /// The winning answer; `nil` while there are too few answers.
  package private(set) var winner: AnswerKey?
  /// The first group's lead over the second, in millionths of the total, rounded down.
  package private(set) var marginMillionths: UInt32
  /// The winner of an unweighted vote, for comparison; `nil` while there are too few answers.
  package let plurality: AnswerKey?
  /// Whether all answers counted equally because no agent's track record carried weight.
  package let usedEqualVotes: Bool
  /// Whether the first group meets the question's `VoteThreshold`, without the answers that are
  /// left out.
  package private(set) var hasSupermajority: Bool
  /// The answers of the first group that joined it by a `Guess`, and are left out.
  package var guessedCount = 0

  /// Keeps the leader, but denies it a consensus.
  package mutating func withholdConsensus() { hasSupermajority = false }

  /// Grants or denies the leader a consensus by a count of heads or of fields.
  package mutating func setConsensus(_ isMet: Bool) {
    hasSupermajority = isMet && state == .decided
  }

  /// Makes a group the leader, whatever its weight.
  package mutating func promote(_ key: AnswerKey) {
    guard let rank = groups.firstIndex(where: { $0.key == key }), rank > 0 else { return }
    groups.insert(groups.remove(at: rank), at: 0)
    marginMillionths = 0
    if state == .decided { winner = key }
  }

  /// Decides by a rule; `answers` must be in stamp order. `weigh` receives the group keys in
  /// ascending order and each answer's group index. O(n log n).
  ///
  /// Answers after the first `initialCount` come from a debate: they add weight but are not
  /// counted.
  package static func decide(
    answers: [WrittenAnswer], initialCount: Int, minimumAnswers: Int,
    by weigh: (_ keys: [AnswerKey], _ groupIndices: [Int]) -> AnswerWeighing
  ) -> TentativeOutcome {
    precondition(minimumAnswers > 0, "an outcome of \(minimumAnswers) answers was asked for")
    let grouping = Grouping(answers)
    // order: `keys` is an array
    let weighing = weigh(grouping.keys, grouping.groupIndices)
    let tallies = grouping.tallies(answers, weighing.weights, initialCount: initialCount)
    let total = tallies.reduce(FixedPoint.zero) { $0 + $1.weight }
    let usedEqualVotes = total == .zero
    let totalVotes = usedEqualVotes ? FixedPoint(Int64(initialCount)) : total
    let whole = weighing.probabilities != nil ? weighing.scale : totalVotes.raw
    let ranking = tallies.enumerated().map { index, tally in
      let weight = usedEqualVotes ? FixedPoint(Int64(tally.count)) : tally.weight
      let part = weighing.probabilities?[index] ?? weight.raw
      let group = AnswerGroup(
        key: tally.key, firstIndex: tally.firstIndex, representative: tally.representative,
        weight: weight,
        count: tally.count, shareMillionths: millionths(part, of: whole))
      return (part: part, agreement: weighing.agreement.dropFirst(index).first ?? 0, group: group)
    }.sorted { left, right in
      let ours = (left.part, left.group.count, left.agreement)
      let theirs = (right.part, right.group.count, right.agreement)
      return ours != theirs ? ours > theirs : hasMoreVotes(left.group, right.group)
    }
    let groups = ranking.map(\.group)
    let isDecided = initialCount >= minimumAnswers
    let best = ranking.first?.part ?? 0
    let second = ranking.count > 1 ? ranking[1].part : 0
    return TentativeOutcome(
      state: isDecided ? .decided : .insufficient(have: initialCount, need: minimumAnswers),
      groups: groups,
      winner: isDecided ? groups.first?.key : nil,
      marginMillionths: millionths(best - second, of: whole),
      plurality: isDecided ? groups.min(by: hasMoreVotes)?.key : nil,
      usedEqualVotes: (usedEqualVotes || weighing.usesEqualVotes) && !answers.isEmpty,
      hasSupermajority: VoteThreshold.twoThirds.isMet(by: best, of: whole))
  }

  /// The unweighted order: more answers, then the earlier first one, then the smaller key.
  private static func hasMoreVotes(_ left: AnswerGroup, _ right: AnswerGroup) -> Bool {
    if left.count != right.count { return left.count > right.count }
    if left.firstIndex != right.firstIndex { return left.firstIndex < right.firstIndex }
    return left.key < right.key
  }

  private static func millionths(_ part: Int64, of whole: Int64) -> UInt32 {
    guard whole > 0 else { return 0 }
    precondition(part <= whole, "\(part) of \(whole) is more than the whole")
    let product = part.multipliedFullWidth(by: 1_000_000)
    return UInt32(whole.dividingFullWidth(product).quotient)
  }
}

/// Answers grouped by canonical key.
private struct Grouping {
  /// The indices of all answers by key, then spelling, then input order.
  let order: [Int]
  /// The keys of the groups, ascending.
  private(set) var keys: [AnswerKey] = []
  /// The group of each answer.
  private(set) var groupIndices: [Int]

  init(_ answers: [WrittenAnswer]) {
    var entries = answers.enumerated().map { (answer: $1, index: $0) }
    entries.sort { left, right in
      if left.answer.key != right.answer.key { return left.answer.key < right.answer.key }
      if left.answer.isAbsorbed != right.answer.isAbsorbed { return right.answer.isAbsorbed }
      return left.answer.spelling != right.answer.spelling
        ? left.answer.spelling < right.answer.spelling : left.index < right.index
    }
    order = entries.map(\.index)
    groupIndices = [Int](repeating: 0, count: answers.count)
    for index in order {
      if keys.last != answers[index].key { keys.append(answers[index].key) }
      groupIndices[index] = keys.count - 1
    }
  }

  /// Returns each group's tally, in the order of `keys`.
  func tallies(
    _ answers: [WrittenAnswer], _ weights: [FixedPoint], initialCount: Int
  ) -> [Tally] {
    var tallies: [Tally] = []
    var cursor = 0
    while cursor < order.count {
      let first = order[cursor]
      var subtotal = (weight: FixedPoint.zero, count: 0)
      while cursor < order.count, answers[order[cursor]] == answers[first] {
        subtotal.weight = subtotal.weight + weights[order[cursor]]
        subtotal.count += order[cursor] < initialCount ? 1 : 0
        cursor += 1
      }
      if tallies.last?.key != answers[first].key {
        tallies.append(Tally(key: answers[first].key, firstIndex: first, representative: first))
      }
      tallies[tallies.count - 1].add(subtotal, from: first, isAbsorbed: answers[first].isAbsorbed)
    }
    return tallies
  }
}

/// The totals of a group of equivalent answers.
private struct Tally {
  let key: AnswerKey
  var firstIndex: Int
  var representative: Int
  var count = 0
  var weight = FixedPoint.zero
  /// The totals of the best spelling.
  var best = (weight: FixedPoint.zero, count: 0)
  /// 1 if the best spelling is not absorbed, 0 if it is, and -1 before any spelling is added.
  var bestRank = -1

  /// Adds all answers with one spelling; `index` is that of the earliest.
  mutating func add(_ subtotal: (weight: FixedPoint, count: Int), from index: Int, isAbsorbed: Bool)
  {
    count += subtotal.count
    weight = weight + subtotal.weight
    firstIndex = min(firstIndex, index)
    let rank = isAbsorbed ? 0 : 1
    let isBetter =
      (min(subtotal.count, 1), rank, subtotal.weight, subtotal.count, -index)
      > (min(best.count, 1), bestRank, best.weight, best.count, -representative)
    guard isBetter else { return }
    best = subtotal
    bestRank = rank
    representative = index
  }
}
