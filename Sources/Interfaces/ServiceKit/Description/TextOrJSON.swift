package import JSONText

/// The value of a `scalar` field that also takes an object or an array. Responses echo it as text.
package struct TextOrJSON: FieldReadable, Described, Sendable {
  /// The text, or the compact JSON.
  package let text: String
  /// Whether the value is valid only as JSON.
  package let isJSON: Bool

  package init(_ text: String = "") {
    self.text = text
    isJSON = false
  }

  package init(field value: FieldValue) {
    text = String(field: value)
    isJSON = if case .json = value { true } else { false }
  }

  package static var shape: Shape { .text }

  /// Writes the text.
  package func write(to writer: inout JSONWriter) { writer.string(text) }
}
