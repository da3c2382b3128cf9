/// The features of a question for matching: its words, which carry no information when an answer
/// repeats them, and the expected kind of answer.
///
/// Only the interrogative sentence is parsed, because a passage before it may contain the answer.
package struct QuestionWords: Hashable, Sendable {
  /// The expected kind of answer. Raw values are persisted and never reused.
  enum Expectation: UInt8 {
    case thing = 0
    case person = 1
    case place = 2
    case time = 3
    case year = 4
    case amount = 5
    /// A number in which trailing zeros count: `3.10` is not `3.1`.
    case version = 6
    case reason = 7
    case yesOrNo = 8
    /// One of the options that the question joins with `or`.
    case alternative = 9
  }

  private static let stemsMax = 48
  private static let sequenceFlag: UInt8 = 0x40

  private(set) var expectation = Expectation.thing
  /// The stems of the question's content words, in ascending order.
  private var stems: [UInt32] = []

  /// The words behind `stems` in their order, if matching reads the whole answer.
  private(set) var sequence: [AnswerWord] = []

  package init() {}

  package init(_ question: String, in form: AnswerFormat) {
    let sentence = QuestionWords.questionSentence(of: PlainText.bytes(of: question)[...])
    let words =
      (form.readsWholeAnswer
      ? ProseText.scanner(of: String(decoding: sentence, as: UTF8.self)) : WordScanner(sentence))
      .words
    let options =
      !form.readsWholeAnswer || QuestionWords.offersOptions(words)
      ? QuestionWords.options(in: words) : []
    expectation = options.isEmpty ? QuestionWords.expectation(of: words) : .alternative
    let kept = words.filter { !$0.isFiller && !options.contains($0.stem) }.suffix(
      QuestionWords.stemsMax)
    stems = Set(kept.map(\.stem)).sorted()
    guard form.readsWholeAnswer else { return }
    sequence = kept.map { AnswerWord(hash: $0.stem, stem: $0.stem, role: $0.role, flags: $0.flags) }
  }

  /// Decodes `bytes`; `nil` if they are malformed.
  package init?(bytes: [UInt8]) {
    guard let first = bytes.first,
      let expectation = Expectation(rawValue: first & ~Self.sequenceFlag),
      case let width = first & Self.sequenceFlag == 0 ? 4 : 6, bytes.count % width == 1,
      bytes.count / width <= QuestionWords.stemsMax
    else { return nil }
    self.expectation = expectation
    for start in stride(from: 1, to: bytes.count, by: width) {
      let stem: UInt32 = bytes[start..<start + 4].reduce(0) { $0 << 8 | UInt32($1) }
      stems.append(stem)
      guard width == 6 else { continue }
      guard let role = AnswerWord.Role(rawValue: bytes[start + 4]) else { return nil }
      sequence.append(
        AnswerWord(hash: stem, stem: stem, role: role, flags: .init(rawValue: bytes[start + 5])))
    }
    stems = Set(stems).sorted()
  }

  /// The encoding: the expectation in one byte, then each stem in four, big-endian. With
  /// `sequenceFlag`, they are in the question's order, each followed by its role and flags.
  package var bytes: [UInt8] {
    var bytes: [UInt8] = [expectation.rawValue | (sequence.isEmpty ? 0 : Self.sequenceFlag)]
    // order: a sorted array, not a set.
    for stem in stems where sequence.isEmpty { withUnsafeBytes(of: stem.bigEndian) { bytes += $0 } }
    for word in sequence {
      withUnsafeBytes(of: word.stem.bigEndian) { bytes += $0 }
      bytes += [word.role.rawValue, word.flags.rawValue]
    }
    return bytes
  }

  /// Whether the question contains a word with the same stem.
  func has(_ word: AnswerWord) -> Bool { stems.contains(word.stem) }

  /// The last sentence with a question mark, without it; or else the last sentence.
  private static func questionSentence(of text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let prefix = text[..<(text.lastIndex(of: 0x3f) ?? text.endIndex)]
    let start = prefix.indices.dropFirst(4).dropLast(2).last { index in
      // Abbreviations and initials have a capital shortly before their period.
      ".?!".utf8.contains(prefix[index]) && prefix[index + 1] == 0x20
        && ASCII.isUppercase(prefix[index + 2])
        && !prefix[(index - 3)..<index].contains(where: ASCII.isUppercase)
    }
    return prefix[(start.map { $0 + 2 } ?? prefix.startIndex)...]
  }

  /// Whether an `or` joins options, unlike in `Which town or city …`.
  private static func offersOptions(_ words: [AnswerWord]) -> Bool {
    guard let index = words.lastIndex(where: { $0.isOne(of: or) }) else { return false }
    let isInterrogative = { (word: AnswerWord) in
      interrogatives.contains { word.isOne(of: $0.words) }
    }
    guard let asking = words.lastIndex(where: isInterrogative) else { return true }
    return asking < index
      ? words[index...].count(where: \.isContent) <= 4 : words[asking].isSeparate
  }

  /// The stems around `or`, which distinguish answers even though the question contains them.
  private static func options(in words: [AnswerWord]) -> [UInt32] {
    guard let orIndex = words.lastIndex(where: { $0.isOne(of: or) }) else { return [] }
    let after = words[(orIndex + 1)...].filter(\.isContent)
    var before = words[..<orIndex].filter(\.isContent)[...]
    var options = after + before.suffix(1)
    while let last = before.popLast(), let previous = before.last,
      last.isSeparate && previous.isName == last.isName || last.isName && previous.isName
        || options.count < 2 * after.count
    {
      options.append(previous)
    }
    return options.map(\.stem)
  }

  private static func expectation(of words: [AnswerWord]) -> Expectation {
    if words.contains(where: { $0.isOne(of: versions) }) { return .version }
    if words.first?.isOne(of: auxiliaries) == true,
      !words.contains(where: { $0.isOne(of: you) })
    {
      return .yesOrNo
    }
    for (index, word) in words.enumerated() {
      guard let match = interrogatives.first(where: { word.isOne(of: $0.words) }) else { continue }
      let next = words[(index + 1)...].prefix(word.isOne(of: how) ? 1 : 3)
      guard match.expectation == .thing || word.isOne(of: how) else { return match.expectation }
      return nouns.first { noun in next.contains { $0.isOne(of: noun.words) } }?.expectation
        ?? match.expectation
    }
    return .thing
  }

  private static let or = WordSet("or")
  private static let how = WordSet("how")
  private static let you = WordSet("you")
  private static let versions = WordSet("version versions release section python")
  private static let auxiliaries = WordSet(
    "is are was were do does did can could should would will has have had must")
  private static let interrogatives: [(expectation: Expectation, words: WordSet)] = [
    (.person, WordSet("who whom whose")), (.place, WordSet("where")), (.time, WordSet("when")),
    (.reason, WordSet("why how explain describe")), (.thing, WordSet("what which")),
  ]
  private static let nouns: [(expectation: Expectation, words: WordSet)] = [
    (.year, WordSet("year")), (.time, WordSet("date day")),
    (.amount, WordSet("many much long old far tall high big large fast deep heavy percentage")),
    (.place, WordSet("city country state continent capital town island")),
  ]
}
