internal import Primitives

/// Groups the answers to a lenient question that a human reader would consider equivalent.
///
/// Answers with the same focus (the words that answer the question; see `Claim`) form a group if
/// their details agree. If details conflict, as in `18 kg` and `18 lb`, an answer without them
/// joins the larger group, and stays separate in a tie. An answer that also mentions another
/// answer's focus joins no group.
/// `ReplyGroups` groups the texts of a form that reads the whole answer.
///
/// Groups depend only on the set of answers, never on their order. O(n log n) for n answers.
package struct AnswerMatching: Sendable {
  /// The maximum number of groups with the same focus that an answer is compared with.
  private static let groupsMax = 16

  /// All answers with the same key.
  private struct Text {
    let key: AnswerKey
    var votes = 0
    var claim: Claim
  }

  private struct Group {
    var details: Claim.Details
    var texts: [Text]
    var votes: Int
  }

  /// Answers merged into another answer's group. Lookup only.
  private var merges: [AnswerKey: (representative: AnswerKey, similarityMillionths: UInt32)] = [:]

  /// Lookup only.
  private var agreement: [AnswerKey: Int64] = [:]

  /// The guesses by which texts joined their groups. Lookup only.
  private var guesses: [AnswerKey: Guess] = [:]

  /// Groups answers.
  ///
  /// - Parameters:
  ///   - keys: the keys to group, one per submitted answer.
  ///   - variants: the tokenized answers. If a key has several variants, the most frequent is used.
  ///   - form: the question's form, which must be lenient.
  ///   - question: the question's words.
  package init(
    _ keys: [AnswerKey], variants: [(key: AnswerKey, words: AnswerWords)], in form: AnswerFormat,
    to question: QuestionWords
  ) {
    let sorted = keys.sorted()
    guard sorted.first != sorted.last else { return }
    let words = AnswerMatching.mostFrequent(variants)
    if form.readsWholeAnswer, !form.kind.isNumber {
      let groups = ReplyGroups(sorted, words, to: question)
      for group in groups.members where group.count > 1 {
        for member in group {
          guesses[member.key] = member.statement.map { Guess(member.reply, beside: $0.focus) }
        }
        merge(
          group.map {
            Text(key: $0.key, votes: $0.votes, claim: Claim(focus: [], length: $0.reply.length))
          })
      }
      agreement = groups.agreement
      return
    }
    var texts: [Text] = []
    for key in sorted {
      if texts.last?.key != key {
        // An answer without a claim matches no other.
        let claim = Claim(key, words[key], in: form, to: question) ?? Claim(focus: [])
        texts.append(Text(key: key, claim: claim))
      }
      texts[texts.count - 1].votes += 1
    }
    texts.removeAll { $0.claim.focus.isEmpty }
    // Lookup only.
    let focuses = Set(texts.map(\.claim.focus))
    texts.removeAll { text in
      text.claim.mentions.contains { $0 != text.claim.focus && focuses.contains($0) }
    }
    texts.sort { left, right in
      if left.claim.focus != right.claim.focus {
        return left.claim.focus.lexicographicallyPrecedes(right.claim.focus)
      }
      return (right.claim.details.count, right.votes, left.key)
        < (left.claim.details.count, left.votes, right.key)
    }
    for text in texts where !form.kind.isNumber { guesses[text.key] = Guess(unique: text.key) }
    var rest = texts[...]
    while let first = rest.first {
      let sameFocus = rest.prefix { $0.claim.focus == first.claim.focus }
      for group in AnswerMatching.groups(of: sameFocus) { merge(group.texts) }
      rest = rest[sameFocus.endIndex...]
    }
  }

  /// Returns the key of the group's representative, its shortest answer.
  package func representative(of key: AnswerKey) -> AnswerKey { merges[key]?.representative ?? key }

  /// Returns what matching has ignored of a text.
  package func guess(of key: AnswerKey) -> Guess { guesses[key] ?? .none }

  /// Returns the representative's word count as a fraction of the answer's, in millionths.
  package func similarityMillionths(of key: AnswerKey) -> UInt32 {
    merges[key]?.similarityMillionths ?? 1_000_000
  }

  /// Returns how much an answer's words agree with those of all others, to break ties.
  package func agreement(of key: AnswerKey) -> Int64 { agreement[key] ?? 0 }

  private static func mostFrequent(
    _ variants: [(key: AnswerKey, words: AnswerWords)]
  ) -> [AnswerKey: AnswerWords] {
    let sorted = variants.sorted {
      $0.key != $1.key ? $0.key < $1.key : $0.words.precedes($1.words)
    }
    var best: [AnswerKey: AnswerWords] = [:]
    var (rest, maxCount) = (sorted[...], 0)
    while let first = rest.first {
      let count = rest.prefix { $0 == first }.count
      if best[first.key] == nil || count > maxCount {
        (best[first.key], maxCount) = (first.words, count)
      }
      rest.removeFirst(count)
    }
    return best
  }

  /// Partitions answers with the same focus, sorted most detailed first, by their details.
  private static func groups(of texts: ArraySlice<Text>) -> [Group] {
    // Answers with equal details always stay together. Lookup only.
    var indexes: [Claim.Details: Int] = [:]
    var parts: [Group] = []
    for text in texts {
      let index = indexes[text.claim.details] ?? parts.count
      if index == parts.count {
        parts.append(Group(details: text.claim.details, texts: [], votes: 0))
      }
      indexes[text.claim.details] = index
      parts[index].texts.append(text)
      parts[index].votes += text.votes
    }
    var groups: [Group] = []
    for part in parts {
      let compatible = groups.indices.prefix(groupsMax).filter {
        groups[$0].details.agree(with: part.details)
      }
      let maxCount = compatible.map { groups[$0].votes }.max()
      let best = compatible.filter { groups[$0].votes == maxCount }
      guard best.count == 1 else {
        groups.append(part)
        continue
      }
      groups[best[0]].details.merge(part.details)
      groups[best[0]].texts += part.texts
      groups[best[0]].votes += part.votes
    }
    return groups
  }

  private mutating func merge(_ texts: [Text]) {
    let representative = texts.min {
      ($0.claim.length, $1.votes, $0.key) < ($1.claim.length, $0.votes, $1.key)
    }
    guard let representative else { return }
    for text in texts where text.key != representative.key {
      merges[text.key] = (
        representative.key, UInt32(representative.claim.length * 1_000_000 / text.claim.length)
      )
    }
  }
}

extension Claim {
  /// The claim of an answer to a lenient question; `nil` if none can be extracted.
  init?(_ key: AnswerKey, _ words: AnswerWords?, in form: AnswerFormat, to question: QuestionWords)
  {
    if form.number(of: key) != nil {
      let (bare, unit) = NumberKey.parts(of: key)
      let halves = [bare.high >> 32, bare.high, bare.low >> 32, bare.low]
      self.init(
        focus: halves.map { UInt32(truncatingIfNeeded: $0) }, details: Details(unit: unit),
        length: unit == nil ? 1 : 2)
    } else if !form.kind.isNumber, let words, let claim = ClaimReader.claim(of: words, to: question)
    {
      self = claim
    } else {
      return nil
    }
  }
}
