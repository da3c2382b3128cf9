internal import JSONText

/// The canonical form of structured answers: compact JSON with sorted keys, and `2.0` as `2`.
/// The order of an array counts, because only a schema can tell that it is a set.
enum StructuredText {
  /// The parser's limits, which are part of the protocol. Operations bound the size.
  private static let limits = {
    var limits = JSONLimits()
    limits.depth = 32
    limits.numberBytesMax = 128
    return limits
  }()

  /// Parses an answer into its canonical value.
  static func value(of text: String) throws(AnswerFault) -> JSONValue {
    // The node that accepts an answer reports the position of a syntax error.
    guard let value = try? JSONValue.parse(Array(text.utf8), limits: limits) else { throw .notJSON }
    return value.normalized
  }
}
