internal import Crypto
internal import Primitives

/// What a question asks for, and so which answers to it are the same.
///
/// Two answers say the same if their canonical forms have the same bytes, so sameness is
/// transitive; the canonical form of a canonical form is itself. Everything is done by fixed tables
/// and in integers, so that every node agrees; tables and steps belong to the rules, see
/// `ProtocolVersion`. Questions of earlier rules have no form: their answers are compared by
/// `CanonicalAnswer`.
package struct AnswerFormat: Hashable, Sendable {
  /// The first rules under which questions have a form.
  package static let rules: UInt16 = 4
  /// The first rules with lenient forms and the type `exact`.
  package static let lenientRules: UInt16 = 7
  /// The largest tolerance: a billion.
  package static let toleranceMax: UInt64 = 1_000_000_000_000_000

  /// The types of questions. The numbers stand in operations: none is given to another meaning.
  package enum Kind: UInt8, CaseIterable, Sendable {
    /// One of some choices. Whoever takes an answer finds the choice that it names, see
    /// `choice(named:among:)`, so that answers are the choices to the letter.
    case choice = 1
    /// Yes or no.
    case boolean = 2
    /// A whole number.
    case integer = 3
    /// A number.
    case decimal = 4
    /// A day of the calendar.
    case date = 5
    /// A name or some words.
    case short = 6
    /// Any text.
    case free = 7
    /// A text in which case and punctuation count, such as the output of a program.
    case exact = 8

    /// The type as clients read it.
    package var name: String {
      switch self {
      case .choice: "choice"
      case .boolean: "boolean"
      case .integer: "integer"
      case .decimal: "decimal"
      case .date: "date"
      case .short: "short"
      case .free: "free"
      case .exact: "exact"
      }
    }

    /// Whether a question of this type may have choices, or have none.
    package func takes(choices areGiven: Bool) -> Bool {
      switch self {
      case .choice: areGiven
      case .boolean, .integer, .decimal, .date: true
      case .short, .free, .exact: !areGiven
      }
    }

    /// Whether it asks for an amount, which can have a unit and a tolerance.
    package var isNumber: Bool {
      switch self {
      case .integer, .decimal: true
      case .choice, .boolean, .date, .short, .free, .exact: false
      }
    }
  }

  /// A type as operations, rows and keys name it: the number of its kind, or from 9 on that of a
  /// lenient one.
  package struct TypeCode: RawRepresentable, Hashable, Sendable {
    private static let lenientKinds: [Kind] = [.integer, .decimal, .short, .free]
    private static let firstLenient = 9

    fileprivate let kind: Kind
    fileprivate let isLenient: Bool

    /// The code of a kind; of its lenient variant if it has one and that is asked for.
    init(_ kind: Kind, isLenient: Bool) {
      self.kind = kind
      self.isLenient = isLenient && TypeCode.lenientKinds.contains(kind)
    }

    /// Reads a code; `nil` for an unknown one.
    package init?(rawValue: UInt8) {
      let index = Int(rawValue) - TypeCode.firstLenient
      if TypeCode.lenientKinds.indices.contains(index) {
        self.init(TypeCode.lenientKinds[index], isLenient: true)
      } else if let kind = Kind(rawValue: rawValue) {
        self.init(kind, isLenient: false)
      } else {
        return nil
      }
    }

    /// The number.
    package var rawValue: UInt8 {
      guard isLenient, let index = TypeCode.lenientKinds.firstIndex(of: kind) else {
        return kind.rawValue
      }
      return UInt8(TypeCode.firstLenient + index)
    }
  }

  /// The question's type.
  package var type: TypeCode
  /// The unit of numbers; empty when they have none.
  package var unit: String
  /// Numbers are the same that have the same nearest multiple of this, in millionths; 0 takes them
  /// as they are.
  package var toleranceMillionths: UInt64

  package init(_ kind: Kind, unit: String = "", toleranceMillionths: UInt64 = 0) {
    type = TypeCode(kind, isLenient: false)
    self.unit = unit
    self.toleranceMillionths = toleranceMillionths
  }

  /// Describes a form without unit and tolerance.
  init(_ type: TypeCode) {
    self.init(type.kind)
    self.type = type
  }

  /// The expected kind of answer.
  package var kind: Kind { type.kind }

  /// Whether answers are read as a person would read them: with abstentions, numbers with whatever
  /// is said around them, and sentences by what they claim, see `AnswerMatching`.
  package var isLenient: Bool { type.isLenient }

  /// The lenient variant of this form; the form itself if its kind has none.
  package var lenient: AnswerFormat {
    var form = self
    form.type = TypeCode(kind, isLenient: true)
    return form
  }

  /// The rules that brought this form.
  package var rules: UInt16 {
    isLenient || kind == .exact ? AnswerFormat.lenientRules : AnswerFormat.rules
  }

  /// The canonical form of an answer in UTF-8, or why it is none. O(n log n) in its length.
  package func canonical(_ text: String) throws(AnswerFault) -> [UInt8] {
    try read(text).canonical
  }

  /// The canonical form of an answer, and the number in it if the form is a lenient one.
  private func read(
    _ answer: String
  ) throws(AnswerFault) -> (canonical: [UInt8], number: LenientNumber?) {
    let text = isLenient ? AnswerTags.content(of: answer) : answer
    if isLenient, Abstention.isSaid(by: text) { return (Abstention.canonical, nil) }
    switch kind {
    case .choice: return (exact(text), nil)
    case .exact: return (AnswerFormat.withoutTrailingSpace(exact(text)), nil)
    case .boolean: return (try Truth.bytes(of: text), nil)
    case .integer, .decimal:
      guard isLenient else { return (try MeasuredNumber.bytes(of: text, in: self), nil) }
      let number = try LenientNumber(text, in: self)
      return (number.canonical, number)
    case .date: return (try CalendarDay.bytes(of: text), nil)
    case .short: return (isLenient ? ShortText.lenient(text) : ShortText.bytes(of: text), nil)
    case .free: return (ShortText.words(of: text), nil)
    }
  }

  /// Programs end their output with a line feed or without one, and short contents are padded.
  private static func withoutTrailingSpace(_ text: [UInt8]) -> [UInt8] {
    Array(text[..<(text.lastIndex { $0 > 0x20 }.map { $0 + 1 } ?? 0)])
  }

  /// The canonical form as text, to be shown; of what is no answer the thing itself.
  package func text(of answer: String) -> String {
    (try? canonical(answer)).map { String(decoding: $0, as: UTF8.self) } ?? answer
  }

  /// Whether an answer in words is a number that can be read in several ways, as `1.000` can: it is
  /// the same as no other way to write either of them.
  package func isDoubtful(_ answer: String) -> Bool {
    switch kind {
    case .short, .free: ShortText.isDoubtful(answer)
    case .choice, .boolean, .integer, .decimal, .date, .exact: false
    }
  }

  /// What is wrong with an answer; `nil` when it is one.
  package func fault(in text: String) -> AnswerFault? {
    switch kind {
    // Any text is one.
    case .choice, .short, .free, .exact: return nil
    case .boolean, .integer, .decimal, .date: break
    }
    do throws(AnswerFault) {
      _ = try canonical(text)
      return nil
    } catch {
      return error
    }
  }

  /// The key of an answer: answers with equal keys say the same.
  ///
  /// An answer of another form never has the key of one of this form, whatever it says.
  package func key(of text: String) -> AnswerKey {
    // What is no answer stands for itself; operations with such a thing are refused.
    let (canonical, number) = (try? read(text)) ?? (exact(text), nil)
    if isLenient, canonical == Abstention.canonical { return .abstention }
    var bytes = [type.rawValue]
    if kind.isNumber { bytes += Array("\(toleranceMillionths) \(unit)\n".utf8) }
    let key = AnswerKey(truncating: Blake2b.hash(bytes + canonical, .answerKey))
    if let number { return NumberKey.key(of: number, hash: key.low, type: type) }
    return kind == .free || isLenient && kind == .short ? key.tagged(type) : key
  }

  private func exact(_ text: String) -> [UInt8] {
    if text.utf8.allSatisfy({ $0 < 0x80 }) { return Array(text.utf8) }
    var result: [UInt8] = []
    for scalar in Normalization.normalized(text.unicodeScalars.map(\.value), .composed) {
      PlainText.append(scalar, to: &result)
    }
    return result
  }
}

extension AnswerKey {
  /// The key of an answer that declines to answer. It counts nowhere.
  package static let abstention = AnswerKey(high: 0, low: 1 << 8)

  /// The same key with a type in its last byte, so that whoever reads an answer without its
  /// question sees whether its text or number is needed.
  func tagged(_ type: AnswerFormat.TypeCode) -> AnswerKey {
    AnswerKey(high: high, low: low & ~0xff | UInt64(type.rawValue))
  }

  /// The type that the last byte names. Keys without a tag can name any by chance.
  var tag: AnswerFormat.TypeCode? {
    AnswerFormat.TypeCode(rawValue: UInt8(truncatingIfNeeded: low))
  }
}
