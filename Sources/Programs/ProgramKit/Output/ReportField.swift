package import JSONText

/// One thing that a report tells, said once: programs find it under its key, people at its label.
///
/// A list of figures makes an object for programs, and for people a table with a row for each
/// subject, a table with a row for each figure, or a sentence.
package struct ReportField<Subject>: Sendable {
  /// The member of the JSON object.
  package let key: String
  /// The title of the column, the words before the value, or a part of a sentence with `#` for it;
  /// `nil` when only programs are told.
  package let label: String?
  let alignment: Table.Alignment
  /// Reads it from a subject.
  package let read: @Sendable (Subject) -> FigureValue

  package init(
    _ key: String, _ label: String? = nil, _ alignment: Table.Alignment = .right,
    _ read: @escaping @Sendable (Subject) -> FigureValue
  ) {
    self.key = key
    self.label = label
    self.alignment = alignment
    self.read = read
  }

  /// The same figure of a subject that this one is a part of.
  package func of<Whole>(
    _ part: @escaping @Sendable (Whole) -> Subject
  ) -> ReportField<Whole> {
    ReportField<Whole>(key, label, alignment) { [read] in read(part($0)) }
  }
}

/// A value as programs read it and as people do.
package struct FigureValue: Sendable {
  /// What programs read.
  package let json: JSONValue
  /// What people read.
  package let cell: Table.Cell

  /// Says the same to both.
  package init(_ json: JSONValue, _ text: String = "", _ color: Console.Color? = nil) {
    self.json = json
    cell = Table.Cell(text, color)
  }

  /// What people read, without its colour.
  package var text: String { cell.text }

  /// A whole number; `none` is what people read where there is none.
  package static func number(
    _ number: (some BinaryInteger)?, none: String = "-", _ color: Console.Color? = nil
  ) -> FigureValue {
    FigureValue(.number(number), number.map { "\($0)" } ?? none, color)
  }

  /// A count that should be 0.
  package static func faults(_ count: Int) -> FigureValue {
    .number(count, count == 0 ? .green : .red)
  }

  /// A number that is rounded to so many decimals.
  package static func decimal(_ number: Double?, _ decimals: Int) -> FigureValue {
    let scale = (0..<decimals).reduce(1.0) { scale, _ in scale * 10 }
    // What others have counted may be infinite, or no number at all.
    guard let number, let scaled = Int64(exactly: (number * scale).rounded()) else {
      return FigureValue(.null, "-")
    }
    return .fixedPoint(scaled, decimals)
  }

  /// A scaled number with so many decimals.
  package static func fixedPoint(_ number: Int64, _ decimals: Int) -> FigureValue {
    let json = JSONValue.fixedPoint(number, scale: decimals)
    return FigureValue(json, String(decoding: json.compact, as: UTF8.self))
  }

  /// Words; `none` is what people read where there are none.
  package static func text(
    _ text: String?, none: String = "-", _ color: Console.Color? = nil
  ) -> FigureValue {
    FigureValue(.text(text), text ?? none, color)
  }

  /// A truth for programs.
  package static func bool(_ truth: Bool) -> FigureValue { FigureValue(.bool(truth)) }

  /// An object for each subject; people read them in a table of their own.
  package static func rows<Row>(_ figures: [ReportField<Row>], _ rows: [Row]) -> FigureValue {
    FigureValue(.array(rows.map { figures.json(of: $0) }))
  }
}

extension Array {
  /// The members of an object for programs.
  package func members<Subject>(of subject: Subject) -> [JSONMember]
  where Element == ReportField<Subject> {
    map { JSONMember(key: $0.key, value: $0.read(subject).json) }
  }

  /// An object for programs.
  package func json<Subject>(of subject: Subject) -> JSONValue
  where Element == ReportField<Subject> {
    .object(members(of: subject))
  }

  /// A table for people with a row for each subject.
  package func table<Subject>(of subjects: [Subject]) -> Table
  where Element == ReportField<Subject> {
    let shown = filter { $0.label != nil }
    var table = Table(shown.map { ($0.label ?? "", $0.alignment) })
    for subject in subjects { table.append(shown.map { $0.read(subject).cell }) }
    return table
  }

  /// A table for people with a row for each figure and a column for each subject.
  package func columns<Subject>(
    _ title: String, _ subjects: [(title: String, subject: Subject)]
  ) -> Table where Element == ReportField<Subject> {
    var table = Table([(title, .left)] + subjects.map { ($0.title, .right) })
    for figure in self {
      guard let label = figure.label else { continue }
      table.append([Table.Cell(label)] + subjects.map { figure.read($0.subject).cell })
    }
    return table
  }

  /// A table for people with each figure beside its label.
  package func facts<Subject>(of subject: Subject) -> Table where Element == ReportField<Subject> {
    columns("", [("", subject)])
  }

  /// Sentences for people: the labels one after the other, with the values in them.
  package func prose<Subject>(of subject: Subject) -> String where Element == ReportField<Subject> {
    map { figure in
      figure.label?.replacing("#", with: figure.read(subject).cell.text) ?? ""
    }.joined()
  }
}
