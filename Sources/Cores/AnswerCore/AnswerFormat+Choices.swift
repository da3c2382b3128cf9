/// Choices: which type they suggest, and which of them an answer names.
///
/// No operation holds what is found here, so it may get better without new rules: the answer that
/// is written down is the choice as it was asked.
extension AnswerFormat {
  /// The type of a question that names none, by its choices: numbers, days, yes and no, or else
  /// just these choices; without any a short text.
  ///
  /// Numbers with zeros that a calculator would not write, such as `3.10` and `02134`, are names.
  package static func guessed(from choices: [String]) -> AnswerFormat {
    if choices.isEmpty { return AnswerFormat(.short) }
    for kind in [Kind.integer, .decimal, .date, .boolean] {
      let form = AnswerFormat(kind)
      // What is none of its kind decides it, whatever the reason.
      let known = choices.compactMap { try? form.canonical($0) }
      guard known.count == choices.count, Set(known).count == known.count else { continue }
      let isPlain = zip(choices, known).allSatisfy { choice, canonical in
        PlainText.bytes(of: choice).filter { !" ,'_".utf8.contains($0) } == canonical
      }
      if isPlain || !kind.isNumber { return form }
    }
    return AnswerFormat(.choice)
  }

  /// The place of the choice that an answer names; `nil` when it names none, or several as well.
  ///
  /// `canberra.`, `**Canberra**`, `The answer is Canberra` and `B) Canberra` all name `Canberra`,
  /// the last one if that is the second choice. What tells choices apart is never overlooked: of
  /// `Co` and `CO`, `co` names neither.
  package func choice(named answer: String, among choices: [String]) -> Int? {
    if let place = choices.firstIndex(where: { $0.utf8.elementsEqual(answer.utf8) }) {
      return place
    }
    let answer = AnswerTags.content(of: answer)
    // Of yes and no `1` may be the first one as well as the true one.
    let bare = BareText.bytes(of: PlainText.bytes(of: answer))
    if kind == .boolean && bare.allSatisfy(ASCII.isDigit) { return nil }
    if kind != .choice, let wanted = try? canonical(answer),
      let place = choices.firstIndex(where: { (try? canonical($0)) == wanted })
    {
      // An answer that cannot be read may still name a choice by its letter.
      return place
    }
    let ways = [
      AnswerFormat.find(strictly:among:), AnswerFormat.find(labelled:among:),
      AnswerFormat.find(loosely:among:),
    ]
    for find in ways {
      switch find(answer, choices) {
      case .one(let place): return place
      case .several: return nil
      case .none: continue
      }
    }
    return AnswerFormat.find(released: answer, among: choices)
  }

  private enum Found {
    case none
    case one(Int)
    /// It fits several, or its label is another one's.
    case several
  }

  // MARK: Ways to find one

  /// Looks for the choice that an answer is but for marks around it, and else but for its case.
  private static func find(strictly answer: String, among choices: [String]) -> Found {
    let bare = { BareText.bytes(of: PlainText.bytes(of: $0)) }
    return find(answer, among: choices, [{ Array(bare($0)) }, { PlainText.folded(bare($0)) }])
  }

  /// Looks for the choice that an answer is as a short text, and else for one with the same words.
  private static func find(loosely answer: String, among choices: [String]) -> Found {
    find(
      answer, among: choices,
      [
        ShortText.bytes,
        { ShortText.words(of: String(decoding: ShortText.bytes(of: $0), as: UTF8.self)) },
      ])
  }

  /// Looks in ever looser ways, and stops at the first in which any choice is the answer.
  private static func find(
    _ answer: String, among choices: [String], _ ways: [(String) -> [UInt8]]
  ) -> Found {
    for way in ways {
      let wanted = way(answer)
      let places = choices.indices.filter { way(choices[$0]) == wanted }
      if let place = places.first { return places.count == 1 ? .one(place) : .several }
    }
    return .none
  }

  /// Finds the only choice that an answer is by `CanonicalAnswer`, as agents have always been told:
  /// programs write `2.000` for `2`. Where 2000 is a choice, too, it is neither.
  private static func find(released answer: String, among choices: [String]) -> Int? {
    let forms = choices.map { CanonicalAnswer.bytes(of: $0) }
    let wanted = CanonicalAnswer.bytes(of: answer)
    let places = forms.indices.filter { forms[$0] == wanted }
    let joined = CanonicalAnswer.bytes(of: answer.filter { $0 != "." })
    guard places.count == 1, joined == wanted || !forms.contains(joined) else { return nil }
    return places[0]
  }

  // MARK: Labels

  /// Finds a choice by its label, as in `B)`, where the choices have labels; or by the rest beside
  /// the right label.
  private static func find(labelled answer: String, among choices: [String]) -> Found {
    let labels = choices.enumerated().map { place, choice in
      Label(choice).flatMap { $0.place == place && !$0.rest.isEmpty ? $0.rest : nil }
    }
    let texts = labels.compactMap { $0 }
    let haveLabels = texts.count == choices.count
    guard let label = Label(answer) else {
      return haveLabels ? find(unlabelled: answer, among: texts) : .none
    }
    let choices = haveLabels ? texts : choices
    let found = find(
      unlabelled: label.rest.isEmpty ? label.sign : label.rest, among: choices)
    switch found {
    // What is labelled must have the right label: of `A) 2` and `B) 1` a text may be another one's.
    case .one(let place):
      return label.place == place || (!haveLabels && !label.isMarked) ? found : .several
    case .several: return .several
    case .none:
      let isPlace = haveLabels && label.rest.isEmpty && choices.indices.contains(label.place)
      return isPlace ? .one(label.place) : .none
    }
  }

  private static func find(unlabelled answer: String, among choices: [String]) -> Found {
    switch find(strictly: answer, among: choices) {
    case .none: find(loosely: answer, among: choices)
    case .one(let place): .one(place)
    case .several: .several
    }
  }
}

/// The label before a choice, or alone: `b`, `(b)`, `B) Sydney`, `b. Sydney`, `2: Sydney` and
/// `Option B: Sydney`.
private struct Label {
  /// Which choice has it.
  let place: Int
  /// The letter or digit.
  let sign: String
  /// Whether a mark behind it says that it is a label.
  let isMarked: Bool
  /// What follows.
  let rest: String

  init?(_ text: String) {
    var rest = BareText.bytes(of: PlainText.bytes(of: text))
    rest = BareText.rest(of: rest, after: "option ") ?? rest
    if rest.first == 0x28 { rest.removeFirst() }
    guard let sign = rest.popFirst(), sign < 0x80 else { return nil }
    let isNumber = ASCII.isDigit(sign)
    let mark = rest.first ?? 0x29
    guard isNumber || ASCII.isLetter(sign), ").:".utf8.contains(mark) else { return nil }
    // `1.5` and `1:30` have no label.
    if isNumber, mark != 0x29, rest.dropFirst().first.map(ASCII.isDigit) == true { return nil }
    place = isNumber ? Int(sign) - 0x31 : Int(sign | 0x20) - 0x61
    isMarked = !rest.isEmpty
    self.sign = String(decoding: [sign], as: UTF8.self)
    self.rest = String(decoding: BareText.trimmed(rest.dropFirst()), as: UTF8.self)
  }
}
