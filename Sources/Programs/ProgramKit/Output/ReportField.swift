package import JSONText

/// One field of a report, declared once with a key for JSON and a label for text.
///
/// A list of fields renders as a JSON object, a table with one row per subject, a table with one
/// row per field, or a sentence.
package struct ReportField<Subject>: Sendable {
  /// The JSON key.
  package let key: String
  /// The column title, the row label, or a sentence fragment with `#` for the value; `nil` for a
  /// JSON-only field.
  package let label: String?
  let alignment: Table.Alignment
  /// Extracts the value from a subject.
  package let read: @Sendable (Subject) -> ReportValue

  package init(
    _ key: String, _ label: String? = nil, _ alignment: Table.Alignment = .right,
    _ read: @escaping @Sendable (Subject) -> ReportValue
  ) {
    self.key = key
    self.label = label
    self.alignment = alignment
    self.read = read
  }

  /// Adapts the field to a subject that contains this field's subject.
  package func of<Whole>(
    _ part: @escaping @Sendable (Whole) -> Subject
  ) -> ReportField<Whole> {
    ReportField<Whole>(key, label, alignment) { [read] in read(part($0)) }
  }
}

/// A report value in both JSON and text form.
package struct ReportValue: Sendable {
  package let json: JSONValue
  /// The text form.
  package let cell: Table.Cell

  package init(_ json: JSONValue, _ text: String = "", _ color: Console.Color? = nil) {
    self.json = json
    cell = Table.Cell(text, color)
  }

  /// The text form, without color.
  package var text: String { cell.text }

  /// An integer; `none` is the text for `nil`.
  package static func number(
    _ number: (some BinaryInteger)?, none: String = "-", _ color: Console.Color? = nil
  ) -> ReportValue {
    ReportValue(.number(number), number.map { "\($0)" } ?? none, color)
  }

  /// A count that should be 0.
  package static func faults(_ count: Int) -> ReportValue {
    .number(count, count == 0 ? .green : .red)
  }

  /// A number rounded to `decimals` decimal places.
  package static func decimal(_ number: Double?, _ decimals: Int) -> ReportValue {
    let scale = (0..<decimals).reduce(1.0) { scale, _ in scale * 10 }
    // The input may be infinite or NaN.
    guard let number, let scaled = Int64(exactly: (number * scale).rounded()) else {
      return ReportValue(.null, "-")
    }
    return .fixedPoint(scaled, decimals)
  }

  /// A fixed-point number with `decimals` decimal places.
  package static func fixedPoint(_ number: Int64, _ decimals: Int) -> ReportValue {
    let json = JSONValue.fixedPoint(number, scale: decimals)
    return ReportValue(json, String(decoding: json.compact, as: UTF8.self))
  }

  /// A string; `none` is the text for `nil`.
  package static func text(
    _ text: String?, none: String = "-", _ color: Console.Color? = nil
  ) -> ReportValue {
    ReportValue(.text(text), text ?? none, color)
  }

  /// A JSON-only Boolean.
  package static func bool(_ value: Bool) -> ReportValue { ReportValue(.bool(value)) }

  /// A JSON array with one object per row. Text output needs a separate table.
  package static func rows<Row>(_ fields: [ReportField<Row>], _ rows: [Row]) -> ReportValue {
    ReportValue(.array(rows.map { fields.json(of: $0) }))
  }
}

extension Array {
  /// Returns the subject's JSON fields.
  package func members<Subject>(of subject: Subject) -> [JSONMember]
  where Element == ReportField<Subject> {
    map { JSONMember(key: $0.key, value: $0.read(subject).json) }
  }

  /// Returns the subject as a JSON object.
  package func json<Subject>(of subject: Subject) -> JSONValue
  where Element == ReportField<Subject> {
    .object(members(of: subject))
  }

  /// Returns a table with one row per subject.
  package func table<Subject>(of subjects: [Subject]) -> Table
  where Element == ReportField<Subject> {
    let textFields = filter { $0.label != nil }
    var table = Table(textFields.map { ($0.label ?? "", $0.alignment) })
    for subject in subjects { table.append(textFields.map { $0.read(subject).cell }) }
    return table
  }

  /// Returns a table with one row per field and one column per subject.
  package func columns<Subject>(
    _ title: String, _ subjects: [(title: String, subject: Subject)]
  ) -> Table where Element == ReportField<Subject> {
    var table = Table([(title, .left)] + subjects.map { ($0.title, .right) })
    for field in self {
      guard let label = field.label else { continue }
      table.append([Table.Cell(label)] + subjects.map { field.read($0.subject).cell })
    }
    return table
  }

  /// Returns a two-column table of labels and values.
  package func facts<Subject>(of subject: Subject) -> Table where Element == ReportField<Subject> {
    columns("", [("", subject)])
  }

  /// Returns the concatenated labels, with each `#` replaced by its value.
  package func prose<Subject>(of subject: Subject) -> String where Element == ReportField<Subject> {
    map { field in
      field.label?.replacing("#", with: field.read(subject).cell.text) ?? ""
    }.joined()
  }
}
