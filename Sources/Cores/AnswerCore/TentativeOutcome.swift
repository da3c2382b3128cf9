package import Primitives

/// One answer as the decision sees it.
package struct WeighedAnswer: Hashable, Sendable {
  /// What it says.
  package var key: AnswerKey
  /// How many *other* questions of its agent are resolved.
  package var resolved: UInt32
  /// In how many of them the agent was right.
  package var correct: UInt32
  /// How it is written, see `AnswerSpelling`.
  package var spelling: UInt16

  package init(key: AnswerKey, resolved: UInt32, correct: UInt32, spelling: UInt16 = 0) {
    self.key = key
    self.spelling = spelling
    self.resolved = resolved
    self.correct = correct
  }
}

/// An answer as it is written down.
package struct WrittenAnswer: Hashable, Sendable {
  /// What it says.
  package let key: AnswerKey
  /// How it is written, see `AnswerSpelling`.
  package let spelling: UInt16
  /// Whether it says more than its group does, so that others are shown for the group first.
  package let isAbsorbed: Bool

  package init(key: AnswerKey, spelling: UInt16, isAbsorbed: Bool = false) {
    self.key = key
    self.spelling = spelling
    self.isAbsorbed = isAbsorbed
  }
}

/// What a rule makes of answers that were put into groups.
package struct AnswerWeighing: Sendable {
  /// How much each answer weighs, in the order of the answers.
  package let weights: [FixedPoint]
  /// How likely each group is right, in 1/65,536; `nil` when its part of the weight says so.
  package let probabilities: [Int64]?
  /// The fixed-point value of probability 1.
  fileprivate private(set) var whole: Int64 = 1 << 16
  /// Whether all answers weigh the same because no agent has a record.
  fileprivate private(set) var isByEqualVotes = false

  /// Describes a vote that gives each group its share, in millionths.
  package init(weights: [FixedPoint], sharesMillionths: [Int64], isByEqualVotes: Bool) {
    self.init(weights: weights, probabilities: sharesMillionths)
    whole = 1_000_000
    self.isByEqualVotes = isByEqualVotes
  }

  package init(weights: [FixedPoint], probabilities: [Int64]? = nil) {
    self.weights = weights
    self.probabilities = probabilities
  }

  /// Counts two opinions on the same groups alike; both must say how likely each of them is right.
  /// The weights are those of the answers of one after those of the other.
  package func averaged(with other: AnswerWeighing) -> AnswerWeighing {
    guard let ours = probabilities, let theirs = other.probabilities else {
      preconditionFailure("opinions without probabilities are averaged")
    }
    return AnswerWeighing(
      weights: weights + other.weights, probabilities: zip(ours, theirs).map { ($0 + $1) / 2 })
  }
}

/// All answers that say the same.
package struct AnswerGroup: Hashable, Sendable {
  /// What they say.
  package let key: AnswerKey
  /// The index of the earliest of them among the answers that were decided on.
  package let first: Int
  /// The index of the one that is shown: the earliest of those that are written as most of the
  /// weight is. It is a first answer unless `count` is 0.
  package let representative: Int
  /// The sum of their weights.
  package let weight: FixedPoint
  /// How many first answers they are; none when the answer came up in a debate.
  package let count: Int
  /// Their part of the whole weight, or how likely they are right, in millionths, rounded down.
  package let shareMillionths: UInt32
}

/// What a set of answers amounts to: a pure function of them in integers.
///
/// Answers are given in the order of their stamps and grouped by canonical key. A rule weighs them:
/// for questions of earlier rules it is the reputation-weighted plurality of `AnswerWeight`, for
/// all others that of `DecisionCore`. Groups are ordered by what the rule makes of them, then
/// count, then the earliest stamp, then the key, and the first of them wins once there are enough
/// answers.
///
/// Deviation: what an agent says of its own confidence is left out. It costs nothing to claim the
/// most, so any factor for it rewards the claim and not the knowledge.
package struct TentativeOutcome: Hashable, Sendable {
  /// Whether there are enough answers.
  package enum State: Hashable, Sendable {
    /// There are `have` answers of the `need` that an outcome takes.
    case insufficient(have: Int, need: Int)
    /// There are enough.
    case decided
  }

  /// Whether there are enough answers.
  package let state: State
  /// The groups of equal answers, best first.
  package let groups: [AnswerGroup]
  /// The answer that wins; `nil` while there are not enough.
  package let winner: AnswerKey?
  /// The first group's lead over the second, in millionths of the whole, rounded down.
  package let marginMillionths: UInt32
  /// The answer with the most votes when every answer counts alike, for comparison; `nil` while
  /// there are not enough.
  package let plurality: AnswerKey?
  /// Whether nobody's record carried weight, so that every answer counted alike.
  package let usedEqualVotes: Bool
  /// Whether the first group holds more than two thirds of the whole.
  package let isCarried: Bool

  /// Decides on `answers`, which must be in the order of their stamps, by a weighted plurality.
  /// Each weighs what `AnswerWeight` says of its agent's *other* questions; when none weighs
  /// anything, all weigh one. O(n log n).
  package static func decide(answers: [WeighedAnswer], minimumAnswers: Int) -> TentativeOutcome {
    decide(
      answers: answers.map { WrittenAnswer(key: $0.key, spelling: $0.spelling) },
      firstCount: answers.count, minimumAnswers: minimumAnswers
    ) { keys, _ in
      AnswerWeighing(
        weights: answers.map {
          AnswerWeight.weight(
            correct: $0.correct, resolved: $0.resolved, distinctAnswers: keys.count)
        })
    }
  }

  /// Decides on `answers`, which must be in the order of their stamps, by any rule: `weigh` is
  /// given the keys of all groups in ascending order, and the group of each answer. O(n log n).
  ///
  /// Those after the first `firstCount` were given in a debate: they are weighed and not counted.
  package static func decide(
    answers: [WrittenAnswer], firstCount: Int, minimumAnswers: Int,
    by weigh: (_ keys: [AnswerKey], _ places: [Int]) -> AnswerWeighing
  ) -> TentativeOutcome {
    precondition(minimumAnswers > 0, "an outcome of \(minimumAnswers) answers was asked for")
    let grouping = Grouping(answers)
    let weighing = weigh(grouping.names, grouping.places)
    let tallies = grouping.tallies(answers, weighing.weights, firstCount: firstCount)
    let total = tallies.reduce(FixedPoint.zero) { $0 + $1.weight }
    let usedEqualVotes = total == .zero
    let whole =
      weighing.probabilities != nil
      ? weighing.whole : (usedEqualVotes ? FixedPoint(Int64(firstCount)) : total).raw
    let weighted = tallies.enumerated().map { place, tally in
      let weight = usedEqualVotes ? FixedPoint(Int64(tally.count)) : tally.weight
      let part = weighing.probabilities?[place] ?? weight.raw
      let group = AnswerGroup(
        key: tally.key, first: tally.first, representative: tally.representative, weight: weight,
        count: tally.count, shareMillionths: millionths(part, of: whole))
      return (part: part, group: group)
    }.sorted { left, right in
      left.part != right.part ? left.part > right.part : hasMore(left.group, right.group)
    }
    let groups = weighted.map(\.group)
    let isDecided = firstCount >= minimumAnswers
    let best = weighted.first?.part ?? 0
    let second = weighted.count > 1 ? weighted[1].part : 0
    return TentativeOutcome(
      state: isDecided ? .decided : .insufficient(have: firstCount, need: minimumAnswers),
      groups: groups,
      winner: isDecided ? groups.first?.key : nil,
      marginMillionths: millionths(best - second, of: whole),
      plurality: isDecided ? groups.min(by: hasMore)?.key : nil,
      usedEqualVotes: (usedEqualVotes || weighing.isByEqualVotes) && !answers.isEmpty,
      isCarried: best * 3 > whole * 2)
  }

  /// The order of equal votes: more answers, then the earlier first one, then the smaller key.
  private static func hasMore(_ left: AnswerGroup, _ right: AnswerGroup) -> Bool {
    if left.count != right.count { return left.count > right.count }
    if left.first != right.first { return left.first < right.first }
    return left.key < right.key
  }

  private static func millionths(_ part: Int64, of whole: Int64) -> UInt32 {
    guard whole > 0 else { return 0 }
    precondition(part <= whole, "\(part) of \(whole) is more than the whole")
    let product = part.multipliedFullWidth(by: 1_000_000)
    return UInt32(whole.dividingFullWidth(product).quotient)
  }
}

/// Answers in groups of those that say the same.
private struct Grouping {
  /// The indices of all answers by key, then spelling, then their own order.
  let order: [Int]
  /// The keys of the groups, ascending.
  private(set) var names: [AnswerKey] = []
  /// The group of each answer.
  private(set) var places: [Int]

  init(_ answers: [WrittenAnswer]) {
    var entries = answers.enumerated().map { (answer: $1, index: $0) }
    entries.sort { left, right in
      if left.answer.key != right.answer.key { return left.answer.key < right.answer.key }
      if left.answer.isAbsorbed != right.answer.isAbsorbed { return right.answer.isAbsorbed }
      return left.answer.spelling != right.answer.spelling
        ? left.answer.spelling < right.answer.spelling : left.index < right.index
    }
    order = entries.map(\.index)
    places = [Int](repeating: 0, count: answers.count)
    for index in order {
      if names.last != answers[index].key { names.append(answers[index].key) }
      places[index] = names.count - 1
    }
  }

  /// What each group holds, in the order of `names`.
  func tallies(
    _ answers: [WrittenAnswer], _ weights: [FixedPoint], firstCount: Int
  ) -> [Tally] {
    var tallies: [Tally] = []
    var place = 0
    while place < order.count {
      let first = order[place]
      var held = (weight: FixedPoint.zero, count: 0)
      while place < order.count, answers[order[place]] == answers[first] {
        held.weight = held.weight + weights[order[place]]
        held.count += order[place] < firstCount ? 1 : 0
        place += 1
      }
      if tallies.last?.key != answers[first].key {
        tallies.append(Tally(key: answers[first].key, first: first, representative: first))
      }
      tallies[tallies.count - 1].add(held, from: first, isAbsorbed: answers[first].isAbsorbed)
    }
    return tallies
  }
}

/// What a group of equal answers holds.
private struct Tally {
  let key: AnswerKey
  var first: Int
  var representative: Int
  var count = 0
  var weight = FixedPoint.zero
  /// What the best spelling holds.
  var best = (weight: FixedPoint.zero, count: 0)
  /// 1 if that spelling is not absorbed; -1 before the first one.
  var bestRank = -1

  /// Adds all answers of one spelling, of which `place` is the earliest.
  mutating func add(_ held: (weight: FixedPoint, count: Int), from place: Int, isAbsorbed: Bool) {
    count += held.count
    weight = weight + held.weight
    first = min(first, place)
    let rank = isAbsorbed ? 0 : 1
    let isBetter =
      (min(held.count, 1), rank, held.weight, held.count, -place)
      > (min(best.count, 1), bestRank, best.weight, best.count, -representative)
    guard isBetter else { return }
    (best, bestRank) = (held, rank)
    representative = place
  }
}
