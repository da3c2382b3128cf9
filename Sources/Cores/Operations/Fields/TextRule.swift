internal import AnswerCore
internal import Primitives

/// The validation rule for a string: length, control characters, format, and not blank.
struct TextRule {
  /// The required format of a string.
  enum Form {
    /// One line.
    case line
    /// Any text with line feeds and tabs.
    case multiline
    /// ASCII letters, digits, `.`, `-` and `_`.
    case word
    /// `host:port`.
    case hostAndPort
    /// `http://host:port`.
    case url
  }

  /// The rule for a choice of a question.
  static let choice = TextRule(OperationLimits.choice)
  /// An alias of a ground truth.
  static let alias = TextRule(OperationLimits.resolution)

  /// The length in Unicode scalars.
  private let length: ClosedRange<Int>
  private let form: Form
  /// Whether the length counts bytes instead.
  private let countsBytes: Bool
  /// The decoding limit, in UTF-8 bytes.
  let bytesMax: Int

  init(_ length: ClosedRange<Int>, _ form: Form = .line, bytesMax: ClosedRange<Int>? = nil) {
    self.length = length
    self.form = form
    countsBytes = false
    self.bytesMax = bytesMax?.upperBound ?? length.upperBound * 4
  }

  init(bytes: ClosedRange<Int>, _ form: Form = .line) {
    length = bytes
    self.form = form
    countsBytes = true
    bytesMax = bytes.upperBound
  }

  /// Creates the rule for a text of an answer or a ground truth, which is longer if it is JSON.
  init(_ length: ClosedRange<Int>, _ form: Form = .line, answering format: AnswerFormat?) {
    if format?.kind == .structured {
      self.init(bytes: length.lowerBound...OperationLimits.structuredBytesMax, form)
    } else {
      self.init(length, form)
    }
  }

  /// Returns a short valid string, distinct for each digit from 1.
  func example(_ digit: UInt64) -> String {
    switch form {
    case .line, .multiline, .word: String(repeating: "a", count: length.lowerBound) + "\(digit)"
    case .hostAndPort: "host:\(digit)"
    case .url: "http://host:\(digit)"
    }
  }

  /// Throws if a string violates the rule. O(bytes).
  func check(_ text: String, _ field: OperationFault.Field) throws(OperationFault) {
    if countsBytes, text.utf8.count > bytesMax {
      throw OperationFault(field, .tooManyBytes(maximum: bytesMax, actual: text.utf8.count))
    }
    let bytes = text.utf8Span.span
    let tally =
      text.isPrintableASCII
      ? (scalars: bytes.count, mayHaveControl: false, isBlank: text.utf8.allSatisfy { $0 == 0x20 })
      : bytes.withUnsafeBufferPointer(TextRule.tally)
    if tally.mayHaveControl && hasControl(bytes) { throw OperationFault(field, .controlCharacter) }
    if tally.scalars < length.lowerBound {
      throw OperationFault(field, .tooShort(minimum: length.lowerBound, actual: tally.scalars))
    }
    if tally.scalars > length.upperBound {
      throw OperationFault(field, .tooLong(maximum: length.upperBound, actual: tally.scalars))
    }
    if tally.isBlank && length.lowerBound > 0 { throw OperationFault(field, .blank) }
    switch form {
    case .line, .multiline: break
    case .word:
      guard text.utf8.allSatisfy(\.isPortableNameByte) else {
        throw OperationFault(field, .notAWord)
      }
    case .hostAndPort:
      guard AddressRule.isHostAndPort(text.utf8[...]) else {
        throw OperationFault(field, .notAnAddress)
      }
    case .url:
      guard AddressRule.isURL(text) else { throw OperationFault(field, .notAnAddress) }
    }
  }

  /// Scans the bytes in one branch-free pass; most strings need no second pass.
  private static func tally(
    _ bytes: UnsafeBufferPointer<UInt8>
  ) -> (scalars: Int, mayHaveControl: Bool, isBlank: Bool) {
    var continuations = 0
    var suspects: UInt8 = 0
    var visible: UInt8 = 0
    for byte in bytes {
      // Bytes 10xxxxxx continue a scalar; C2 leads the C1 control characters.
      continuations &+= byte & 0xc0 == 0x80 ? 1 : 0
      suspects |= byte < 0x20 || byte == 0x7f || byte == 0xc2 ? 1 : 0
      visible |= byte > 0x20 ? 1 : 0
    }
    return (bytes.count - continuations, suspects != 0, visible == 0)
  }

  /// Whether there is a control character that the text may not have.
  private func hasControl(_ bytes: Span<UInt8>) -> Bool {
    var previous: UInt8 = 0
    for index in bytes.indices {
      let byte = bytes[index]
      let isBreak = byte == 0x0a || byte == 0x09
      // C1 control characters are C2 80 to C2 9F.
      let isControl = byte < 0x20 || byte == 0x7f || (previous == 0xc2 && byte & 0xe0 == 0x80)
      if isControl && !(isBreak && form == .multiline) { return true }
      previous = byte
    }
    return false
  }
}
