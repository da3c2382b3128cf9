/// Type inference from a question's choices, and matching of answers to choices.
///
/// Both can improve without a new protocol version, because they run before an operation is
/// written: the recorded answer is the question's choice verbatim.
extension AnswerFormat {
  /// Infers the type of an untyped question from its choices: number, date, boolean, or else plain
  /// choice; short text if it has none.
  ///
  /// Numbers with non-canonical zeros, such as `3.10` and `02134`, are treated as names.
  package static func inferred(from choices: [String]) -> AnswerFormat {
    if choices.isEmpty { return AnswerFormat(.short) }
    for kind in [Kind.integer, .decimal, .date, .boolean] {
      let form = AnswerFormat(kind)
      // Any parse failure rules out this kind, whatever the error.
      let parsed = choices.compactMap { try? form.canonical($0) }
      guard parsed.count == choices.count, Set(parsed).count == parsed.count else { continue }
      let isPlain = zip(choices, parsed).allSatisfy { choice, canonical in
        PlainText.bytes(of: choice).filter { !" ,'_".utf8.contains($0) } == canonical
      }
      if isPlain || !kind.isNumber { return form }
    }
    return AnswerFormat(.choice)
  }

  /// Returns the index of the choice that an answer names; `nil` if none or several match, or if
  /// the answer has other words, which could qualify the choice.
  ///
  /// `canberra.`, `**Canberra**`, `The answer is Canberra` and `B) Canberra` all match `Canberra`,
  /// the last only if that is the second choice. A difference between choices is never normalized
  /// away: given `Co` and `CO`, `co` matches neither.
  package func choice(named answer: String, among choices: [String]) -> Int? {
    choices.firstIndex { $0.utf8.elementsEqual(answer.utf8) }
      ?? choice(spelled: answer, among: choices, isBare: true)
  }

  /// Returns the index of the choice in a panel's draft, which may also have reasoning around a
  /// marked answer, or a remark after yes or no.
  package func choice(inDraft answer: String, among choices: [String]) -> Int? {
    if let index = choice(named: answer, among: choices) { return index }
    let tagged = AnswerTags.content(of: answer)
    if let index = choice(spelled: tagged, among: choices, isBare: false) { return index }
    let last = ProseText.finalAnswer(in: tagged)
    guard last.utf8.count < tagged.utf8.count else { return nil }
    return choice(spelled: last, among: choices, isBare: false)
  }

  private func choice(spelled answer: String, among choices: [String], isBare: Bool) -> Int? {
    // For a boolean, `1` could mean either the first choice or true.
    let bare = BareText.bytes(of: PlainText.bytes(of: answer))
    if kind == .boolean && bare.allSatisfy(ASCII.isDigit) { return nil }
    let mayBeQualified = isBare && self.bare.fault(in: answer) != nil
    if kind != .choice, !mayBeQualified, let target = try? canonical(answer),
      let index = choices.firstIndex(where: { (try? canonical($0)) == target })
    {
      // An unparsable answer may still name a choice by its letter.
      return index
    }
    let matchers = [
      AnswerFormat.find(strictly:among:), AnswerFormat.find(labelled:among:),
      AnswerFormat.find(loosely:among:),
    ]
    for find in matchers {
      switch find(answer, choices) {
      case .one(let index): return index
      case .ambiguous: return nil
      case .none: continue
      }
    }
    return AnswerFormat.find(canonically: answer, among: choices)
  }

  private enum ChoiceMatch {
    case none
    case one(Int)
    /// The answer matches several choices, or has another choice's label.
    case ambiguous
  }

  // MARK: Matchers

  /// Matches ignoring surrounding punctuation, then also ignoring case.
  private static func find(strictly answer: String, among choices: [String]) -> ChoiceMatch {
    let bare = { BareText.bytes(of: PlainText.bytes(of: $0)) }
    return find(answer, among: choices, [{ Array(bare($0)) }, { PlainText.folded(bare($0)) }])
  }

  /// Matches by the canonical short text, then by words. These ignore a question mark and
  /// `about`, so an answer with either does not match.
  private static func find(loosely answer: String, among choices: [String]) -> ChoiceMatch {
    let bare = BareText.bytes(of: PlainText.bytes(of: answer))
    let isHedged = bare.contains(0x3f) || WrittenAmount.withoutHedge(bare).count < bare.count
    if isHedged { return .none }
    return find(
      answer, among: choices,
      [
        ShortText.bytes,
        { ShortText.words(of: String(decoding: ShortText.bytes(of: $0), as: UTF8.self)) },
      ])
  }

  /// Tries increasingly loose normalizers, and stops at the first that yields a match.
  private static func find(
    _ answer: String, among choices: [String], _ normalizers: [(String) -> [UInt8]]
  ) -> ChoiceMatch {
    for normalize in normalizers {
      let target = normalize(answer)
      let matches = choices.indices.filter { normalize(choices[$0]) == target }
      if let index = matches.first { return matches.count == 1 ? .one(index) : .ambiguous }
    }
    return .none
  }

  /// Finds the unique match under `CanonicalAnswer`, as the API promises: programs
  /// write `2.000` for `2`. If 2000 is also a choice, neither matches.
  private static func find(canonically answer: String, among choices: [String]) -> Int? {
    let forms = choices.map { CanonicalAnswer.bytes(of: $0) }
    let target = CanonicalAnswer.bytes(of: answer)
    let matches = forms.indices.filter { forms[$0] == target }
    let joined = CanonicalAnswer.bytes(of: answer.filter { $0 != "." })
    guard matches.count == 1, joined == target || !forms.contains(joined) else { return nil }
    return matches[0]
  }

  // MARK: Labels

  /// Matches by a label such as `B)` if the choices are labelled, or by the text after the correct
  /// label.
  private static func find(labelled answer: String, among choices: [String]) -> ChoiceMatch {
    let labels = choices.enumerated().map { index, choice in
      Label(choice).flatMap { $0.index == index && !$0.rest.isEmpty ? $0.rest : nil }
    }
    let texts = labels.compactMap { $0 }
    let haveLabels = texts.count == choices.count
    guard let label = Label(answer) else {
      return haveLabels ? find(unlabelled: answer, among: texts) : .none
    }
    let choices = haveLabels ? texts : choices
    let match = find(
      unlabelled: label.rest.isEmpty ? label.symbol : label.rest, among: choices)
    switch match {
    // Label and text must agree: with `A) 2` and `B) 1`, a text can look like another's label.
    case .one(let index):
      return label.index == index || (!haveLabels && !label.hasDelimiter) ? match : .ambiguous
    case .ambiguous: return .ambiguous
    case .none:
      let isValidLabel = haveLabels && label.rest.isEmpty && choices.indices.contains(label.index)
      return isValidLabel ? .one(label.index) : .none
    }
  }

  private static func find(unlabelled answer: String, among choices: [String]) -> ChoiceMatch {
    switch find(strictly: answer, among: choices) {
    case .none: find(loosely: answer, among: choices)
    case .one(let index): .one(index)
    case .ambiguous: .ambiguous
    }
  }
}

/// The label before a choice, or alone: `b`, `(b)`, `B) Sydney`, `b. Sydney`, `2: Sydney` and
/// `Option B: Sydney`.
private struct Label {
  /// The index of the choice that the label denotes.
  let index: Int
  /// The letter or digit.
  let symbol: String
  /// Whether a delimiter follows the symbol, which confirms that it is a label.
  let hasDelimiter: Bool
  /// The text after the label.
  let rest: String

  init?(_ text: String) {
    var rest = BareText.bytes(of: PlainText.bytes(of: text))
    rest = BareText.rest(of: rest, after: "option ") ?? rest
    if rest.first == 0x28 { rest.removeFirst() }
    guard let symbol = rest.popFirst(), symbol < 0x80 else { return nil }
    let isNumber = ASCII.isDigit(symbol)
    let delimiter = rest.first ?? 0x29
    guard isNumber || ASCII.isLetter(symbol), ").:".utf8.contains(delimiter) else { return nil }
    // `1.5` and `1:30` have no label.
    if isNumber, delimiter != 0x29, let next = rest.dropFirst().first, ASCII.isDigit(next) {
      return nil
    }
    index = isNumber ? Int(symbol) - 0x31 : Int(symbol | 0x20) - 0x61
    hasDelimiter = !rest.isEmpty
    self.symbol = String(decoding: [symbol], as: UTF8.self)
    self.rest = String(decoding: BareText.trimmed(rest.dropFirst()), as: UTF8.self)
  }
}
