/// The claim of an answer: its focus, and details on which two answers with the same focus can
/// disagree.
///
/// In `The capital is Paris, France.` the focus is `Paris`, and `France` is a detail. `ClaimReader`
/// finds them.
struct Claim: Sendable {
  /// The details other than the focus. A missing detail agrees with everything.
  struct Details: Hashable {
    var unit: UInt32?
    /// The noun that a number counts.
    var noun: UInt32?
    /// The preposition before the focus.
    var direction: UInt32?
    /// The other names and numbers of the main clause; one list must be a subset of the other.
    var names: [UInt32] = []
    var numbers: [UInt32] = []
    /// The other words; one list must be a prefix of the other.
    var tail: [UInt32] = []
    /// The words of the question adjacent to the focus. They distinguish `Germany scored 7` from
    /// `Brazil scored 7`.
    var wordBefore: UInt32?
    var wordAfter: UInt32?
    /// All words of the question that the answer repeats.
    var questionWords: [UInt32] = []

    /// The amount of detail.
    var count: Int {
      [unit, noun, direction, wordBefore, wordAfter].count { $0 != nil } + names.count
        + numbers.count
        + tail.count
    }

    /// Whether answers with these details can both be true.
    func agree(with other: Details) -> Bool {
      let equal = [(unit, other.unit), (noun, other.noun), (direction, other.direction)]
      let nested = [(names, other.names), (numbers, other.numbers)]
      let isSwapped =
        wordBefore != nil && wordAfter != nil && wordBefore != wordAfter
        && wordBefore == other.wordAfter
        && wordAfter == other.wordBefore
      return equal.allSatisfy { $0 == nil || $1 == nil || $0 == $1 }
        && nested.allSatisfy { $0.allSatisfy($1.contains) || $1.allSatisfy($0.contains) }
        && (tail.starts(with: other.tail) || other.tail.starts(with: tail)) && !isSwapped
        && [(wordBefore, other.wordBefore), (wordAfter, other.wordAfter)].allSatisfy {
          ours, theirs in
          guard let ours, let theirs else { return true }
          return other.questionWords.contains(ours) || questionWords.contains(theirs)
        }
    }

    /// Merges in details that agree with these.
    mutating func merge(_ other: Details) {
      unit = unit ?? other.unit
      noun = noun ?? other.noun
      direction = direction ?? other.direction
      if other.names.count > names.count { names = other.names }
      if other.numbers.count > numbers.count { numbers = other.numbers }
      if other.tail.count > tail.count { tail = other.tail }
      wordBefore = wordBefore ?? other.wordBefore
      wordAfter = wordAfter ?? other.wordAfter
      questionWords += other.questionWords.filter { !questionWords.contains($0) }
    }
  }

  /// The words that answer the question.
  var focus: [UInt32]
  var details = Details()
  /// Other phrases of the main clause that could be answers, too.
  var mentions: [[UInt32]] = []
  /// The answer's word count.
  var length = 1

  /// Whether two answers are equivalent in the absence of other answers.
  func matches(_ other: Claim) -> Bool {
    focus == other.focus && details.agree(with: other.details)
  }
}
