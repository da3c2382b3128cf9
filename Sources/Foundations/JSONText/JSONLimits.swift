/// What a JSON text may cost its reader; a text beyond any limit is refused with `JSONError`.
package struct JSONLimits: Equatable, Sendable {
  /// How deep a JSON value that a client stores may be nested.
  package static let valueDepth = 32
  /// The same where it may be a JSON Schema, each level of which takes `properties` and a name.
  package static let schemaDepth = 2 * valueDepth + 8

  /// Containers that may be open at once; 0 admits scalars only. The default leaves room for the
  /// deepest message around a stored value.
  package var depth = schemaDepth + 8
  /// Bytes of the whole text.
  package var bytesMax = 1 << 20
  /// Array elements and object members, summed over the whole text.
  package var membersMax = 65_536
  /// UTF-8 bytes of one string or key after its escapes are resolved.
  package var stringBytesMax = 1 << 18
  /// Bytes of one number as written.
  package var numberBytesMax = 128

  /// Whether half of a surrogate pair reads as U+FFFD instead of being refused.
  package var replacesLoneSurrogates = false

  package init() {}

  /// The limits for a client's request. JavaScript and Java truncate strings in UTF-16, and so
  /// leave half of an emoji.
  package static var request: JSONLimits {
    var limits = JSONLimits()
    limits.replacesLoneSurrogates = true
    return limits
  }
}
