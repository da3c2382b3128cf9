/// Resource limits for parsing. Input that exceeds one is rejected with `JSONError`.
package struct JSONLimits: Equatable, Sendable {
  /// The maximum nesting depth of a value that a client stores.
  package static let valueDepth = 32
  /// The maximum depth of a JSON Schema, in which each level nests `properties` and a name.
  package static let schemaDepth = 2 * valueDepth + 8

  /// The maximum nesting depth; 0 allows only scalars. The default allows for the deepest message
  /// that wraps a stored value.
  package var depth = schemaDepth + 8
  /// The maximum input size.
  package var bytesMax = 1 << 20
  /// The maximum total number of array elements and object fields.
  package var membersMax = 65_536
  /// The maximum UTF-8 length of a string or key after unescaping.
  package var stringBytesMax = 1 << 18
  /// The maximum length of a number literal.
  package var numberBytesMax = 128

  /// Whether a lone surrogate is replaced with U+FFFD instead of being rejected.
  package var replacesLoneSurrogates = false

  package init() {}

  /// The limits for a client's request. JavaScript and Java truncate strings in UTF-16, and so
  /// leave half of an emoji.
  package static var request: JSONLimits {
    var limits = JSONLimits()
    limits.replacesLoneSurrogates = true
    return limits
  }

  /// The limits for input whose size its reader has already bounded, such as a prompt.
  package static var document: JSONLimits {
    var limits = request
    limits.bytesMax = 256 << 20
    limits.stringBytesMax = 64 << 20
    limits.membersMax = 1 << 19
    return limits
  }
}
