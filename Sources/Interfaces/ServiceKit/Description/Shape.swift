/// The schema of a response value, which drives both the API description and validation in tests.
package indirect enum Shape: Sendable {
  /// Any string.
  case text
  /// Base64-encoded bytes.
  case base64
  /// One of the given strings.
  case choice([String])
  /// A UUID.
  case identifier
  /// Lowercase hexadecimal digits: the given count, or any even count if `nil`.
  case hexadecimal(Int?)
  /// An operation ID: lane, number and index.
  case operation
  /// An RFC 3339 date-time in UTC with milliseconds.
  case timestamp
  /// A non-negative integer.
  case count
  /// A signed integer.
  case integer
  /// Any JSON value.
  case json
  /// A number with six decimals.
  case decimal
  /// A number of either sign and any magnitude.
  case number
  /// `true` or `false`.
  case flag
  /// A list.
  case list(Shape)
  /// A value or `null`.
  case optional(Shape)
  /// An object with exactly these fields, some of which may be optional.
  case object([ObjectField])
  /// An object whose keys are data and whose values have one shape.
  case map(Shape)
  /// One of two shapes.
  case either(Shape, Shape)
  /// A named schema in the API description.
  case named(String, Shape)

  /// A field of an object.
  package struct ObjectField: Sendable {
    package let name: String
    package let shape: Shape
    /// Whether the field may be omitted.
    package let isOptional: Bool
    /// A one-sentence description, if the name is not enough.
    package let note: String?

    package init(_ name: String, _ shape: Shape, isOptional: Bool = false, note: String? = nil) {
      self.name = name
      self.shape = shape
      self.isOptional = isOptional
      self.note = note
    }
  }
}
