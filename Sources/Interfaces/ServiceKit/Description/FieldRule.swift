internal import JSONText

/// What one member of a request body or one query parameter must be.
///
/// The same rules read requests and describe them in the OpenAPI document, so the two cannot
/// disagree.
package struct FieldRule: Sendable {
  /// The kinds of values. Lengths count Unicode scalars, as JSON Schema does; only the least length
  /// of a text counts bytes of UTF-8, since few letters of Japanese say as much as many of English.
  package enum Kind: Sendable {
    /// What somebody says in one line, without control characters and without the white space
    /// around it; blank only when it may be empty.
    case line(ClosedRange<Int>)
    /// What somebody is called: the same with the blanks around it, which are part of the name.
    case name(ClosedRange<Int>)
    /// What somebody says with line feeds and tabs; other line ends become line feeds.
    case text(ClosedRange<Int>)
    /// The same as programs print it: escape sequences and control characters are dropped.
    case output(ClosedRange<Int>)
    /// One line without control characters that is taken to the letter: a key or an element.
    case exact(ClosedRange<Int>)
    /// Any text of so many bytes in UTF-8.
    case bytes(ClosedRange<Int>)
    /// Base 64 of so many bytes (RFC 4648 section 4).
    case base64(ClosedRange<Int>)
    /// A secret of visible ASCII characters.
    case token(ClosedRange<Int>)
    /// One of some words.
    case word([String])
    /// One of some words, or any other name of up to 32 ASCII letters, digits, `.`, `-` and `_`.
    case openWord([String])
    /// A `line` or a `text`, or a number or a boolean, which stands for its spelling.
    case scalar(ClosedRange<Int>, allowsLines: Bool = false)
    /// Some words, each at most once.
    case words([String])
    /// A list of one-line texts.
    case lines(each: ClosedRange<Int>, count: ClosedRange<Int>)
    /// A whole number.
    case integer(ClosedRange<Int64>)
    /// A number in millionths; more decimals are dropped.
    case decimal(ClosedRange<UInt64>)
    /// A number in millionths that may be below zero.
    case signed(ClosedRange<Int64>)
    /// Any JSON value, of so many bytes when written without spaces.
    case json(ClosedRange<Int>, depth: Int = JSONLimits.valueDepth)
    /// `true` or `false`; in a query also `1` or `0`.
    case flag
    /// A UUID.
    case identifier
    /// A date-time of RFC 3339.
    case timestamp
    /// A date or time in any common spelling, from the year 1 on; see `DateText`.
    case date(DateText.Rounding)
    /// A list of objects that are checked one by one later.
    case objects(ObjectRule, count: ClosedRange<Int>)
  }

  /// The member's or parameter's name.
  package let name: String
  /// What its value must be.
  package let kind: Kind
  /// Whether it may not be left out.
  package let isRequired: Bool
  /// What it means, one sentence.
  package let note: String
  /// The value that stands in when it is left out, as shown in the description.
  package let fallback: String?

  package init(
    _ name: String, _ kind: Kind, isRequired: Bool = false, fallback: String? = nil, _ note: String
  ) {
    self.name = name
    self.kind = kind
    self.isRequired = isRequired
    self.note = note
    self.fallback = fallback
  }
}

/// What a JSON object of a request must be: known members only.
package struct ObjectRule: Sendable {
  /// The name under which the description lists it.
  package let name: String
  /// Whether `null` leaves an optional member out, and an empty list one of texts: that is how
  /// programs write what they do not have. Where members are conditions, such as a version to
  /// compare with, `null` is rather a value that was lost, and refused.
  package let takesNull: Bool
  /// The members.
  package let fields: [FieldRule]

  package init(_ name: String, takesNull: Bool = false, _ fields: [FieldRule]) {
    self.name = name
    self.takesNull = takesNull
    self.fields = fields
  }
}
