internal import Primitives

/// Answers to a lenient question in groups of those that a reader would count as one.
///
/// Answers with one focus (see `Claim`) are a group, as far as their details agree. Where details
/// compete, as in `18 kg` and `18 lb`, an answer without them joins the side that more answers
/// take, and stays by itself in a tie. An answer that also names the focus of another one joins
/// nothing.
///
/// Groups follow from the set of answers, never from their order. O(n log n) for n answers.
package struct AnswerMatching: Sendable {
  /// The most groups with one focus that an answer is compared with.
  private static let groupsMax = 16

  /// All answers with one key.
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

  /// Answers that joined another. For lookup alone.
  private var joined: [AnswerKey: (centre: AnswerKey, nearnessMillionths: UInt32)] = [:]

  /// Groups answers, each given as often as it was said.
  ///
  /// - Parameters:
  ///   - said: the keys to be grouped.
  ///   - written: how answers were put into words. Of several ways for one key the most frequent
  ///     one counts.
  ///   - form: the question's; a lenient one.
  ///   - question: the question's words.
  package init(
    _ said: [AnswerKey], written: [(key: AnswerKey, words: AnswerWords)], in form: AnswerFormat,
    to question: QuestionWords
  ) {
    let sorted = said.sorted()
    guard sorted.first != sorted.last else { return }
    let words = AnswerMatching.mostFrequent(written)
    var texts: [Text] = []
    for key in sorted {
      if texts.last?.key != key {
        // Without a claim it is the same as no other.
        let claim = Claim(key, words[key], in: form, to: question) ?? Claim(focus: [])
        texts.append(Text(key: key, claim: claim))
      }
      texts[texts.count - 1].votes += 1
    }
    texts.removeAll { $0.claim.focus.isEmpty }
    // For lookup alone.
    let rivals = Set(texts.map(\.claim.focus))
    texts.removeAll { text in
      text.claim.mentions.contains { $0 != text.claim.focus && rivals.contains($0) }
    }
    texts.sort { left, right in
      if left.claim.focus != right.claim.focus {
        return left.claim.focus.lexicographicallyPrecedes(right.claim.focus)
      }
      return (right.claim.details.count, right.votes, left.key)
        < (left.claim.details.count, left.votes, right.key)
    }
    var rest = texts[...]
    while let first = rest.first {
      let alike = rest.prefix { $0.claim.focus == first.claim.focus }
      for group in AnswerMatching.groups(of: alike) { join(group.texts) }
      rest = rest[alike.endIndex...]
    }
  }

  /// The key of the answer that a group is named by: its shortest.
  package func centre(of key: AnswerKey) -> AnswerKey { joined[key]?.centre ?? key }

  /// The fraction of an answer's words that the centre of its group has, in millionths.
  package func nearnessMillionths(of key: AnswerKey) -> UInt32 {
    joined[key]?.nearnessMillionths ?? 1_000_000
  }

  private static func mostFrequent(
    _ written: [(key: AnswerKey, words: AnswerWords)]
  ) -> [AnswerKey: AnswerWords] {
    let sorted = written.sorted { $0.key != $1.key ? $0.key < $1.key : $0.words.precedes($1.words) }
    var best: [AnswerKey: AnswerWords] = [:]
    var (rest, most) = (sorted[...], 0)
    while let first = rest.first {
      let count = rest.prefix { $0 == first }.count
      if best[first.key] == nil || count > most { (best[first.key], most) = (first.words, count) }
      rest.removeFirst(count)
    }
    return best
  }

  /// Divides answers with one focus, the most detailed first, by their details.
  private static func groups(of texts: ArraySlice<Text>) -> [Group] {
    // Answers with equal details go together wherever they go. For lookup alone.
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
      let open = groups.indices.prefix(groupsMax).filter {
        groups[$0].details.agree(with: part.details)
      }
      let most = open.map { groups[$0].votes }.max()
      let best = open.filter { groups[$0].votes == most }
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

  private mutating func join(_ texts: [Text]) {
    let centre = texts.min {
      ($0.claim.length, $1.votes, $0.key) < ($1.claim.length, $0.votes, $1.key)
    }
    guard let centre else { return }
    for text in texts where text.key != centre.key {
      joined[text.key] = (centre.key, UInt32(centre.claim.length * 1_000_000 / text.claim.length))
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
