/// An error in decoding the wire format.
package enum WireError: Error, Hashable, Sendable {
  /// The bytes end before the value does.
  case truncated
  /// A length, count or number exceeds its stated limit.
  case overLimit
  /// The encoding is not the value's canonical one.
  case notCanonical
  /// A tag matches no known case.
  case unknownTag(UInt8)
  /// Bytes are left after the value.
  case trailingBytes
  /// Text is not UTF-8.
  case notUTF8
  /// A field violates a constraint of its type.
  case invalid(StaticReason)

  /// A short description of a violation, fixed at compile time.
  package struct StaticReason: Hashable, Sendable, ExpressibleByStringLiteral {
    package let text: String

    package init(stringLiteral value: String) {
      text = value
    }
  }
}
