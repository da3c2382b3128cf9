extension Reply {
  /// Grades the reply against a ground truth and its aliases; `nil` if it is neither clearly right
  /// nor plainly different.
  func grade(against truths: [Reply]) -> Bool? {
    var grade: Bool? = truths.contains(where: isIncomparable) ? nil : false
    // Lookup only.
    let stems = Set(words.map(\.stem))
    for truth in truths
    where truth.words.contains(where: { stems.contains($0.stem) || $0.role != .plain }) {
      if truth.proposals.contains(where: { gives($0, of: truth) }) { return true }
      if grade != nil, mayMean(truth, stems) { grade = nil }
    }
    return grade
  }

  /// A sentence for a truth of yes or no, or a label that may be the truth.
  private func isIncomparable(with truth: Reply) -> Bool {
    // `Python is slower` may choose Rust.
    if question.expectation == .alternative, words.count > 2,
      proposals.first?.candidate.count ?? 0 > truth.tokens.count,
      words.contains(where: { $0.isOne(of: WordRoles.copulas) }),
      proposals.first?.focus == words.indices
    {
      return true
    }

    guard truth.words.count == 1 else { return false }
    let isPolar = { (word: AnswerWord) in word.role == .yes || word.role == .no }
    return isPolar(truth.words[0])
      ? words.first.map(isPolar) != true : isLabelled && truth.words[0].isOne(of: ReplyWords.labels)
  }

  /// Whether the reply states the truth, or has it in the sentence that restates the question.
  /// That is too weak for grouping, but few wrong replies contain the truth at all.
  private func gives(_ truth: StatedAnswer, of text: Reply) -> Bool {
    var ranges = occurrences(of: truth.candidate)
    // `wrens` for `Wren`
    if case let last = text.words[truth.focus.upperBound - 1], last.role == .plain,
      let inflected = words.first(where: {
        $0.stem == last.stem && $0.hash != last.hash && !$0.isName
      }), sentences.contains(where: { $0.echo >= 2 })
    {
      ranges += occurrences(of: truth.candidate.dropLast() + [inflected.hash])
    }
    // `William Henry Talbot` for `William Talbot`
    if truth.candidate.count == 2, question.expectation == .person {
      ranges += occurrences(of: [truth.candidate[0]]).map { $0.lowerBound..<$0.upperBound + 2 }
        .filter {
          $0.upperBound <= words.count && words[$0].last?.hash == truth.candidate[1]
            && words[$0].dropFirst().allSatisfy { $0.isName && !$0.isSeparate }
        }
    }
    return ranges.contains { range in
      let assertion = Assertion(of: range, in: self)
      guard assertion.holds || assertion.isLikely && !statesOther(than: range) else { return false }
      return StatedAnswer(truth.candidate, assertion).agrees(
        with: truth, ignoringWording: assertion.isExpectedEntity)
    }
  }

  /// Whether the reply states, in the question's words alone, a phrase outside a range.
  private func statesOther(than range: Range<Int>) -> Bool {
    let echo = sentence(at: range.lowerBound).echo
    return proposals.contains { other in
      let assertion = Assertion(of: other.focus, in: self)
      return !occurrences(of: other.candidate).contains(where: range.overlaps)
        && assertion.echo >= echo
        && assertion.isSameKind(range.lowerBound) && assertion.unexplainedWords.isEmpty
        && other.focus.upperBound != range.lowerBound && assertion.isExpectedEntity
        && !(assertion.sentence.overlaps(range) && isApposition(range))
        && (assertion.isComplement || !assertion.isLong)

    }
  }

  /// `Selby, Yorkshire`, or `Eswatini, also known as Swaziland`.
  private func isApposition(_ range: Range<Int>) -> Bool {
    words[range.lowerBound].isSeparate
      || words[..<range.lowerBound].suffix(3).contains { $0.role == .generic }
  }

  /// `negative 11`
  private func isSigned(_ range: Range<Int>) -> Bool {
    words[range.lowerBound].role == .number
      && words[..<range.lowerBound].last?.isOne(of: ReplyWords.signs) == true
  }

  private func mayMean(_ truth: Reply, _ stems: Set<UInt32>) -> Bool {
    guard let answer = truth.proposals.first else { return false }
    // It states the truth with a conflicting detail, such as another unit.
    if statement(of: answer.candidate) != nil { return words.count > 3 }
    let ranges = occurrences(of: answer.candidate)
    if !ranges.isEmpty { return !ranges.allSatisfy { isNegated($0) || isSigned($0) } }
    let new = answer.focus.filter(truth.isNew).map { truth.words[$0] }
    // `4000 mg` may be `4 g`.
    if let ours = words.first(where: { $0.role == .unit }),
      let theirs = truth.words.first(where: { $0.role == .unit }), ours.hash != theirs.hash
    {
      return true
    }
    if new.contains(where: { $0.role == .number && !stems.contains($0.stem) }) { return false }
    if new.contains(where: { $0.role == .number }), words.count != truth.words.count { return true }
    // A long truth has many paraphrases.
    let shared = new.count { stems.contains($0.stem) }
    if shared > 0, shared == new.count || new.count > 3 && 2 * shared >= new.count { return true }
    // `W. Shakespeare`
    if let last = words.last, last.stem == new.last?.stem,
      words.dropLast().last?.isOne(of: ReplyWords.letters) == true
    {
      return true
    }
    // `Tolstoy` for `Leo Tolstoy`, but not `York` for `New York`.
    if let first = new.first, first.isOne(of: ReplyWords.namePrefixes), !stems.contains(first.stem)
    {
      return false
    }
    // `one of Shakespeare's tragedies`, but not `John Shakespeare`.
    if question.expectation == .person,
      let index = words.firstIndex(where: { $0.isName && $0.stem == new.last?.stem }),
      words[..<index].last?.isName != true, !isNegated(index..<index + 1)
    {
      return true
    }
    let own = proposals.first?.focus.filter(isNew) ?? []
    return !own.isEmpty && own.allSatisfy { index in new.contains { $0.stem == words[index].stem } }
  }
}

extension Assertion {
  fileprivate var isLong: Bool { words.count > 24 }

  fileprivate var isLikely: Bool {
    let isExplanation =
      (reply.sentences.count > 1 || isLong) && reply.sentences.contains { $0.echo >= 2 }
    guard !isYesOrNo, isBrief, !isEcho, !isFormer, !countsOtherNoun || isLong,
      echo >= 2 || isExplanation || echo == 1 && isExpectedEntity && next == nil,
      words[sentence].contains(where: { $0.role == .filler || $0.role == .preposition }),
      !isListItem, !isReversed, !isRetracted, isExplanation ? !isDeniedInClause : !isDenied
    else { return false }
    if head.role == .number,
      hasRivalInSentence || unexplainedWords.contains(where: { words[$0].qualifiesNumber })
    {
      return false
    }
    // A short sentence has no room for paraphrase: `France lost the World Cup`.
    if sentence.count - focus.count <= 10, !isLong, echo >= 2 || reply.sentences.count > 1,
      hasRivalInSentence && beginsPhrase
        || unexplainedWords.contains(where: {
          !words[$0].isEntity && $0 < clause.upperBound && replacesQuestionWord($0)
        })
    {
      return false
    }
    if !isLong && (hasRivalSentence || isSidePhrase) { return false }
    return (beginsPhrase || isMoreSpecific) && (endsPhrase || isLong && isNamed && focus.count > 1)
  }

  /// `Leo Tolstoy` for `Tolstoy`, and `a draft horse` for `horse`, but not `New York` for `York`.
  private var isMoreSpecific: Bool {
    head.role == .plain
      && !words[..<focus.lowerBound].suffix(2).contains {
        $0.isOne(of: ReplyWords.namePrefixes) || $0.flags.contains(.possessive)
          || $0.isOne(of: WordRoles.of) && expectation == .person
      }
  }

  private var isDeniedInClause: Bool {
    isDenied
      && sentence.contains { index in
        let word = words[index]
        guard !focus.contains(index), !reply.isKnown[index] || word.isNegation else { return false }
        return word.isNegation || word.isOne(of: ReplyWords.denials)
          || word.role == .contrast && word.isSeparate
          || word.role == .relation && (index == previous || head.role == .number)
      }
  }
}
