internal import Primitives

/// The words of an answer that matching ignores although they could matter: another list item, a
/// detail after yes or no, or an unknown word beside the answer or after a number.
///
/// It filters matches and makes none. Answers of one group match without a guess if their values
/// are equal, so `Paris` matches `It is Paris`, and `Paris, France` matches only its like.
package struct Guess: Hashable, Comparable, Sendable {
  /// The value of an answer that says nothing else.
  package static let none = Guess(hash: 0)
  /// The fillers that can turn a statement into a prediction or a hypothesis.
  private static let modals = WordSet("would will can")

  private let hash: UInt64

  private init(hash: UInt64) { self.hash = hash }

  /// The value of an answer that matches no other without a guess.
  init(unique key: AnswerKey) { hash = key.high | 1 }

  private init(of hashes: [UInt32]) {
    hash = hashes.reduce(0x9e37_79b9_7f4a_7c15) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 } | 1
  }

  /// Reads the words of a reply beside the phrase that it is taken to state.
  init(_ reply: Reply, beside focus: Range<Int>) {
    let words = reply.words
    let ignoresWords = words.indices.contains { index in
      let word = words[index]
      if word.isOne(of: Guess.modals) {
        return !focus.contains(index) || !word.isOne(of: ReplyWords.significantFillers)
      }
      guard !focus.contains(index), !reply.isKnown[index] else { return false }
      let changesMeaning = word.isNegation || word.role == .contrast || word.role == .relation
      return changesMeaning || word.isContent && !word.isOne(of: ReplyWords.neutral)
    }
    let significant = words.filter { !$0.isFiller || $0.isOne(of: Guess.modals) }
    self = ignoresWords ? Guess(of: significant.map(\.hash)) : .none
  }

  /// Reads the words beside a number, other than those of the question and its unit.
  package init(
    besideNumber answer: AnswerWords?, in form: AnswerFormat, to question: QuestionWords
  ) {
    guard let answer else {
      self = .none
      return
    }
    let unitStems = ProseText.scanner(of: form.unit).words.map(\.stem)
    let unknown = answer.words.filter { !question.has($0) && !unitStems.contains($0.stem) }
    self = unknown.isEmpty ? .none : Guess(of: unknown.map(\.stem))
  }

  /// An arbitrary order that is the same on every node, with `none` first.
  package static func < (left: Guess, right: Guess) -> Bool { left.hash < right.hash }
}

extension Reply {
  /// Whether its answer cannot be told without ignoring words that could matter.
  var needsGuess: Bool {
    guard let focus = proposals.first?.focus else { return true }
    return Guess(self, beside: focus) != .none
  }
}

extension Reply {
  /// The stems of its words, without those that follow a negation in their clause.
  var assertedStems: [UInt32] {
    var isNegated = false
    return words.indices.compactMap { index in
      if beginsClause(index) || words[index].role == .contrast { isNegated = false }
      if words[index].role == .negation { isNegated = true }
      return isNegated ? nil : words[index].stem
    }
  }
}
