/// An HTTP header field.
package struct HTTPField: Equatable, Sendable {
  /// The field name, a token.
  package let name: String
  /// The value, without line breaks.
  package let value: String

  package init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }
}
