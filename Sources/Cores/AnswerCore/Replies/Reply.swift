/// An answer in prose, read as a whole against its question.
///
/// Every reply proposes *candidates*, the phrases that may be its answer. A proposal is only a
/// guess: a reply counts for a candidate, its own or another's, only if it *states* it, which takes
/// every other word into account. See `Assertion`.
struct Reply: Sendable {
  /// The hashes of a phrase's significant words.
  typealias Candidate = [UInt32]

  /// A sentence and the number of the question's words that it repeats.
  struct Sentence {
    let range: Range<Int>
    let echo: Int
  }

  /// The occurrences of one candidate that are examined.
  private static let occurrencesMax = 4

  let question: QuestionWords
  private(set) var words: [AnswerWord] = []
  /// Whether the question has each word.
  private(set) var isKnown: [Bool] = []
  private(set) var sentences: [Sentence] = []
  /// The significant words, and their indices in `words`.
  private(set) var tokens: [(hash: UInt32, index: Int)] = []
  /// The proposed candidates that the reply states, best first.
  private(set) var proposals: [StatedAnswer] = []
  /// The word count; a label counts too, so that a group is shown as `Paris`, not `B) Paris`.
  let length: Int
  /// Whether it began with a label such as `B)`.
  let isLabelled: Bool

  init(_ answer: AnswerWords, to question: QuestionWords) {
    self.question = question
    isLabelled = answer.words.first?.flags.contains(.afterColon) == true
    length = max(answer.words.count + (isLabelled ? 1 : 0), 1)
    var rest = answer.isTruncated ? [] : answer.words[...]
    while !rest.isEmpty {
      let end = rest.dropFirst().firstIndex { $0.flags.contains(.startsSentence) } ?? rest.endIndex
      if !Reply.isCourtesy(rest[..<end]) || rest[..<end].count == answer.words.count {
        append(rest[..<end])
      }
      rest = rest[end...]
    }
    tokens = words.indices.filter(isSignificant).map { (hash($0), $0) }
    for range in proposedRanges where !range.isEmpty {
      let candidate = tokens.filter { range.contains($0.index) }.map(\.hash)
      guard !proposals.contains(where: { $0.candidate == candidate }),
        let statement = statement(of: candidate)
      else { continue }
      proposals.append(statement)
    }
  }

  /// Whether a word is content that the question lacks.
  func isNew(_ index: Int) -> Bool { words[index].isContent && !isKnown[index] }

  func sentence(at index: Int) -> Sentence {
    sentences.first { $0.range.contains(index) } ?? sentences[0]
  }

  /// Returns the word ranges of a candidate's first occurrences.
  func occurrences(of candidate: Candidate) -> [Range<Int>] {
    var ranges: [Range<Int>] = []
    for start in tokens.indices
    where tokens[start].hash == candidate.first && ranges.count < Reply.occurrencesMax {
      guard tokens[start...].starts(with: candidate, by: { $0.hash == $1 }) else { continue }
      ranges.append(tokens[start].index..<tokens[start + candidate.count - 1].index + 1)
    }
    return ranges
  }

  /// Returns how the reply states a candidate; `nil` if it does not, or if that is in doubt.
  func statement(of candidate: Candidate) -> StatedAnswer? {
    if let own = proposals.first(where: { $0.candidate == candidate }) { return own }
    for range in occurrences(of: candidate) {
      let assertion = Assertion(of: range, in: self)
      if assertion.holds { return StatedAnswer(candidate, assertion) }
    }
    return nil
  }

  /// Whether a phrase directly follows a negation or `than`.
  func isNegated(_ range: Range<Int>) -> Bool {
    (0..<range.lowerBound).last { !words[$0].isFiller && words[$0].role != .preposition }
      .map {
        (words[$0].role == .negation || words[$0].isOne(of: WordRoles.than) && !isKnown[$0])
          && !words[$0 + 1].isSeparate
      } ?? false
  }

  /// Whether a word begins a clause.
  func beginsClause(_ index: Int) -> Bool {
    words[index].isSeparate || [.aside, .cause].contains(words[index].role) && !isKnown[index]
  }

  private mutating func append(_ sentence: ArraySlice<AnswerWord>) {
    let start = words.count
    words += sentence
    for index in words.indices.dropFirst(start + 1)
    where words[index].role == .month && !words[index].isSeparate {
      // `8 May` is `May 8`.
      guard words[index - 1].role == .number, !words[index - 1].isDatePart else { continue }
      words.swapAt(index - 1, index)
      (words[index - 1].flags, words[index].flags) = (words[index].flags, [])
    }
    isKnown += words[start...].map(question.has)
    let range = start..<words.count
    sentences.append(
      Sentence(
        range: range,
        echo: Set(range.filter { isKnown[$0] && words[$0].isTopical }.map { words[$0].stem }).count)
    )
  }

  private static func isCourtesy(_ sentence: ArraySlice<AnswerWord>) -> Bool {
    sentence.contains { $0.isOne(of: ReplyWords.courtesyHeads) }
      && sentence.allSatisfy {
        $0.isFiller || $0.isOne(of: ReplyWords.courtesies) || $0.isOne(of: ReplyWords.courtesyHeads)
      }
  }

  private func hash(_ index: Int) -> UInt32 {
    let word = words[index]
    if [.yes, .no, .conjunction].contains(word.role) { return UInt32(word.role.rawValue) }
    if word.isOne(of: WordRoles.copulas) { return 0 }
    return question.expectation == .version && word.role == .number ? word.stem : word.hash
  }

  private func isSignificant(_ index: Int) -> Bool {
    // `Apple was sued` is not `Apple sued`.
    let isPassive =
      words[index].isOne(of: WordRoles.copulas)
      && words.dropFirst(index + 1).first.map { $0.role == .plain && !$0.isName } == true
    return !words[index].isFiller || isPassive
      || words[index].isOne(of: ReplyWords.significantFillers)
  }

  /// A leading yes or no; the likely entity and the new words of the first sentence, and of the one
  /// that is closest to the question; and the whole reply.
  private var proposedRanges: [Range<Int>] {
    var ranges: [Range<Int>] =
      words.first.map { $0.role == .yes || $0.role == .no } == true ? [0..<1] : []
    let informative = sentences.filter { $0.range.contains(where: isNew) }
    let closest = informative.dropFirst().max { $0.echo < $1.echo }
    for case let range? in [informative.first?.range, closest?.range] {
      if let entity = ClaimReader.entity(in: AnswerWords(words[range]), to: question) {
        ranges.append(range.lowerBound + entity.lowerBound..<range.lowerBound + entity.upperBound)
      }
      guard var first = range.first(where: isNew) else { continue }
      // `Sweet Sensation`, when the question has `sweet`.
      while first > range.lowerBound, words[first].isName, words[first - 1].isName,
        !words[first].isSeparate
      { first -= 1 }

      let clauseEnd = range[(first + 1)...].first(where: beginsClause) ?? range.upperBound
      for end in [clauseEnd, range.upperBound] {
        ranges.append(first..<((first..<end).last(where: isNew) ?? first) + 1)
      }
    }
    return ranges + [(words.firstIndex { !$0.isFiller } ?? words.count)..<words.count]
  }
}
