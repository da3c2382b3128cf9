/// The ways in which a reply speaks against a phrase that it contains.
extension Assertion {
  /// Whether the sentence negates, hedges or relativizes the focus.
  var isDenied: Bool {
    let reason = sentence[clause.upperBound...].first.flatMap {
      words[$0].role == .cause && echo == 0 ? $0 : nil
    }
    let outside = sentence[..<(reason ?? sentence.upperBound)].filter { !focus.contains($0) }
    if isFormer { return true }
    let negations = outside.count { words[$0].isNegation && !negatesAlternative($0) }
    let sequence = reply.question.sequence
    // A sentence that repeats what the question negates must negate it too.
    let asked = sequence.indices.count {
      sequence[$0].isNegation
        && sequence[$0...].firstIndex(where: \.isContent).map { isMissing[$0] } == false
    }
    if negations != asked || reply.isNegated(focus) { return true }
    return outside.contains { index in
      let word = words[index]
      if reply.isKnown[index] { return word.role == .relation && index == previous && echo < 2 }
      // `formerly`, `only` and `or` in an aside are about something else.
      let isAside =
        restatesQuestion && !clause.contains(index) && index != next
        && !word.isOne(of: ReplyWords.denials)
      if isAside, index < focus.lowerBound && index > sentence.lowerBound || !word.isSeparate {
        return false
      }
      if word.isOne(of: ReplyWords.denials) || word.isOne(of: WordRoles.conditions)
        || word.role == .yes && (index > 0 || !words[1].isSeparate || head.role == .no)
      {
        return true
      }
      if word.role == .contrast { return !word.flags.contains(.inParentheses) }
      guard word.role == .relation else { return false }
      if expectation == .alternative, index >= focus.upperBound, word.isOne(of: WordRoles.than) {
        return false
      }
      if restatesQuestion, !clause.contains(index) { return false }
      return index < focus.lowerBound || !(isExpectedEntity || restatesQuestion)
        || clause.contains(index) && !(isNamed && word.isOne(of: WordRoles.circumstances))
    }
  }

  /// `used to be Bonn`, `moved from Bonn to Berlin`
  var isFormer: Bool {
    guard let previous else { return false }
    if words[previous].isOne(of: ReplyWords.from) {
      return !reply.isKnown[previous] && next.map { words[$0].isOne(of: ReplyWords.to) } == true
    }
    return previous > 0 && words[previous].isOne(of: ReplyWords.to)
      && words[previous - 1].isOne(of: ReplyWords.used) && previous + 1 < focus.lowerBound
  }

  /// `Canberra, not Sydney`
  private func negatesAlternative(_ index: Int) -> Bool {
    index == clause.upperBound && words[index].role == .negation
      && words[index + 1..<sentence.upperBound].first { !$0.isFiller }?.isEntity == true
  }

  /// Whether the focus has the role that the question gives to another word, as in `Brazil beat
  /// Germany` for `Who beat Brazil?`.
  var isReversed: Bool {
    let asked = reply.question.sequence
    let said = clause.filter { !words[$0].isFiller }
    let (before, after) = (
      said.filter { $0 < focus.lowerBound }, said.filter { $0 >= focus.upperBound }
    )
    let isNoun = { (index: Int) in index > 0 && words[index - 1].isOne(of: ReplyWords.articles) }
    return asked.indices.contains { verb in
      guard asked[verb].isTopical, !asked[verb].isEntity,
        let at = (before + after).first(where: { words[$0].stem == asked[verb].stem })
      else { return false }
      let links = asked[(verb + 1)...].prefix { $0.role == .preposition }
      let saidLinks = words[at + 1..<clause.upperBound].prefix { $0.role == .preposition }
      let isVoiceChanged =
        links.contains { $0.isOne(of: ReplyWords.by) }
        != saidLinks.contains { $0.isOne(of: ReplyWords.by) }
      let isParallel = links.map(\.stem) == saidLinks.map(\.stem)
      let following = clause[saidLinks.endIndex...].first {
        !words[$0].isOne(of: ReplyWords.articles)
      }
      if let object = asked[links.endIndex...].first, object.isContent {
        if isParallel, following == focus.lowerBound, !(links.isEmpty && isNoun(at)),
          object.isName || echo <= 3
        {
          return (before + after.prefix(1)).contains { words[$0].stem == object.stem }
        }
        if isVoiceChanged, at == after.first {
          return following.map { words[$0].stem } == object.stem
        }
        return false
      }
      guard let subject = asked[..<verb].last, subject.isName else { return false }
      if isVoiceChanged {
        return following == focus.lowerBound && before.contains { words[$0].stem == subject.stem }
      }
      return isParallel && at == after.first && after.contains { words[$0].stem == subject.stem }
    }
  }

  /// Whether a later clause takes the focus back, or another sentence denies it.
  var isRetracted: Bool {
    let isCorrected = words.indices[clause.upperBound...].contains { index in
      let word = words[index]
      guard !reply.isKnown[index] || word.isSeparate else { return false }
      if word.role == .yes || word.role == .no {
        return word.role != head.role && words.dropFirst(index + 1).first?.isSeparate != false
      }
      let opensClause =
        word.isSeparate || words[index - 1].isSeparate && !words[index - 1].isContent
        || words.dropFirst(index + 1).first?.isSeparate != false
      if word.isOne(of: ReplyWords.corrections) { return opensClause }
      return word.flags.contains(.startsSentence)
        && (word.role == .contrast || word.isOne(of: WordRoles.conditions))
        && (index == sentence.upperBound || !restatesQuestion
          || reply.sentence(at: index).range.count <= 12)
    }
    return isCorrected
      || !isYesOrNo
        && otherSentences.contains { other in
          let range = other.range
          let isAdjacent =
            range.lowerBound == sentence.upperBound || range.upperBound == sentence.lowerBound
          let isClose =
            range.count(where: reply.isNew) <= 2
            || !restatesQuestion && (isAdjacent || range.count <= 12)
          return range.contains { index in
            guard !reply.isKnown[index],
              words[index].isNegation || words[index].isOne(of: ReplyWords.denials)
            else { return false }
            let nearby = (index - 3 - focus.count..<index + 3 + focus.count).clamped(to: range)
            return isClose || repeatsFocus(nearby)
              || isAdjacent && words[range.lowerBound..<index].allSatisfy(\.isFiller)
          }
        }
  }

  /// Whether another sentence gives a different answer, or is closer to the question.
  var hasRivalSentence: Bool {
    otherSentences.contains { other in
      let new = other.range.filter(reply.isNew)
      guard let first = new.first, let last = new.last, !repeatsFocus(other.range) else {
        return false
      }
      let isSingle = last - first + 1 == new.count
      if isSingle,
        other.range.allSatisfy({
          reply.isNew($0) || words[$0].isFiller || words[$0].role == .generic
        }),
        !words[other.range].contains(where: { $0.isOne(of: ReplyWords.indefinite) })
      {
        return true
      }
      let isDescription = isNamed && first > 0 && words[first - 1].isOne(of: ReplyWords.indefinite)
      guard !isDescription, new.contains(where: isSameKind) || echo == 0 && !isExpectedEntity else {
        return false
      }
      let isLater = first > focus.lowerBound
      // Before one, it introduces the subject.
      if !isLater, new.count > 4, restatesQuestion, unexplainedWords.isEmpty, isComplement {
        return false
      }
      // After a plain answer, a long sentence is background.
      if isLater, new.count > 4,
        echo >= 2 && unexplainedWords.isEmpty || restatesQuestion && other.echo == echo
          || isComplement && isExpectedEntity
      {
        return false
      }

      return other.echo > echo
        || other.echo == echo
          && (isSingle && echo > 0 || isLater && (echo > 0 || head.role == .number))
    }
  }

  var otherSentences: [Reply.Sentence] { reply.sentences.filter { !$0.range.overlaps(sentence) } }

  private func repeatsFocus(_ range: Range<Int>) -> Bool {
    words[range].contains { $0.hash == head.hash }
      && words[range].contains { $0.hash == words[focus.upperBound - 1].hash }
  }
}
