internal import JSONText

/// The validation rule of one body field or query parameter.
///
/// The same rules parse requests and describe them in the OpenAPI document, so the two cannot
/// disagree.
package struct FieldRule: Sendable {
  /// The kinds of values. Lengths count Unicode scalars, as in JSON Schema, except that a string's
  /// minimum length counts UTF-8 bytes, since Japanese needs far fewer characters than English.
  package enum Kind: Sendable {
    /// A single line of prose, trimmed and without control characters; blank only if it may be
    /// empty.
    case line(ClosedRange<Int>)
    /// A name: like `line`, but leading and trailing spaces are significant.
    case name(ClosedRange<Int>)
    /// Prose that may contain line feeds and tabs; other line endings become line feeds.
    case text(ClosedRange<Int>)
    /// Program output: like `text`, but escape sequences and control characters are dropped.
    case output(ClosedRange<Int>)
    /// A verbatim single line without control characters: a key or an element.
    case exact(ClosedRange<Int>)
    /// Any string whose length in UTF-8 bytes is in the range.
    case bytes(ClosedRange<Int>)
    /// Base64 (RFC 4648 section 4) whose decoded length is in the range.
    case base64(ClosedRange<Int>)
    /// A secret of visible ASCII characters.
    case token(ClosedRange<Int>)
    /// One of the given strings.
    case choice([String])
    /// One of the given strings, or any other name of up to 32 ASCII letters, digits, `.`, `-` and
    /// `_`.
    case openChoice([String])
    /// A `line` or a `text`; a number or a boolean is coerced to a string. With `jsonBytesMax`,
    /// also an object or an array of that size, which may be encoded in a string; see `TextOrJSON`.
    case scalar(ClosedRange<Int>, allowsLines: Bool = false, jsonBytesMax: Int? = nil)
    /// A subset of the given strings, without duplicates.
    case choices([String])
    /// A list of single-line strings.
    case lines(each: ClosedRange<Int>, count: ClosedRange<Int>, allowsScalars: Bool = false)
    /// An integer.
    case integer(ClosedRange<Int64>)
    /// A number in millionths; more decimals are dropped.
    case decimal(ClosedRange<UInt64>)
    /// A signed number in millionths.
    case signed(ClosedRange<Int64>)
    /// Any JSON value whose compact encoding has a byte length in the range.
    case json(ClosedRange<Int>, depth: Int = JSONLimits.valueDepth)
    /// `true` or `false`; in a query also `1` or `0`.
    case flag
    /// A UUID.
    case identifier
    /// An RFC 3339 date-time.
    case timestamp
    /// A date or time in any common format, from the year 1 on; see `DateText`.
    case date(DateText.Rounding)
    /// A list of objects that are validated individually later.
    case objects(ObjectRule, count: ClosedRange<Int>)
  }

  package let name: String
  package let kind: Kind
  package let isRequired: Bool
  /// A one-sentence description.
  package private(set) var note: String
  /// The default value as shown in the API description.
  package let defaultValue: String?
  /// The protocol version that must be active for a request to have this field.
  package private(set) var minimumVersion: UInt16 = 0

  package init(
    _ name: String, _ kind: Kind, isRequired: Bool = false, defaultValue: String? = nil,
    _ note: String
  ) {
    self.name = name
    self.kind = kind
    self.isRequired = isRequired
    self.note = note
    self.defaultValue = defaultValue
  }

  /// Rejects a request that has this field until a protocol version is active.
  package func since(_ version: UInt16) -> FieldRule {
    var rule = self
    rule.minimumVersion = version
    rule.note += VersionGate.note(for: version)
    return rule
  }
}

/// The validation rule of a JSON object in a request. Unknown fields are rejected.
package struct ObjectRule: Sendable {
  /// The schema name.
  package let name: String
  /// Whether `null`, or an empty list of strings, counts as omitting an optional field, since many
  /// clients encode missing values that way. Where fields are preconditions, such as an expected
  /// version, `null` more likely means a lost value and is rejected.
  package let acceptsNull: Bool
  package let fields: [FieldRule]
  /// The highest `minimumVersion` of its fields, at any depth.
  let highestVersion: UInt16

  package init(_ name: String, acceptsNull: Bool = false, _ fields: [FieldRule]) {
    self.name = name
    self.acceptsNull = acceptsNull
    self.fields = fields
    highestVersion = fields.reduce(0) { version, field in
      max(version, field.minimumVersion, field.itemRule?.highestVersion ?? 0)
    }
  }
}
