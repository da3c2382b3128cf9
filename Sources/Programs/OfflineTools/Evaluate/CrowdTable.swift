internal import Configuration

/// A table of answers or truths whose columns are known.
struct CrowdTable {
  /// What is looked for in a table.
  enum Content {
    /// One answer a row, or one agent a column.
    case answers
    /// One question a row, with several answers of one program.
    case samples
    /// One question a row, with its truth.
    case truths
  }

  /// Bytes of the largest table that is read.
  private static let bytesMax = 256 << 20

  private var table: TableReader
  private var places: [CrowdColumns.Role: Int] = [:]
  /// The places and names of the columns with samples.
  let samples: [(index: Int, name: String)]
  /// Which columns are taken for agents, where only their lack of a known name says so.
  let notice: String?

  /// Opens a file and finds its columns.
  init(_ path: String, _ content: Content) throws {
    table = try TableReader(path, limit: CrowdTable.bytesMax)
    var closest: (line: Int, known: Int, missing: String)?
    let found = table.header { row in
      let columns = CrowdColumns(row)
      guard let missing = CrowdTable.missing(content, in: columns) else { return true }
      if columns.count > closest?.known ?? 0 { closest = (row.line, columns.count, missing) }
      return false
    }
    guard let header = found else {
      if let closest { throw table.refusal(line: closest.line, closest.missing) }
      throw ConfigurationError(
        source: path,
        reason: "no header row; expected one such as \(CrowdTable.example(content))")
    }
    let columns = CrowdColumns(header)
    let isNumbered = content == .samples && !columns.numbered.isEmpty
    samples = (isNumbered ? columns.numbered : columns.others).map { ($0, header.fields[$0]) }
    let agents = samples.map(\.name).joined(separator: ", ")
    notice = isNumbered ? nil : "\(path): treating each of these columns as an agent: \(agents)"
    for role in CrowdColumns.Role.allCases {
      let candidates = columns[role]
      guard candidates.count < 2 else {
        let names = candidates.map { "'\(header.fields[$0])'" }.joined(separator: " and ")
        throw table.refusal(
          line: header.line,
          "\(names) could both be the \(role.rawValue) column: rename one of them")
      }
      places[role] = candidates.first
    }
    // A table of truths alone may well call them labels.
    if case .truths = content { places[.truth] = places[.truth] ?? places[.answer] }
  }

  private static func example(_ content: Content) -> String {
    switch content {
    case .answers: "question,agent,answer"
    case .samples: "question,truth,answer1,answer2"
    case .truths: "question,truth"
    }
  }

  /// Says which column is missing; `nil` when none is.
  private static func missing(_ content: Content, in columns: CrowdColumns) -> String? {
    let isWide = columns[.agent].isEmpty && columns[.answer].isEmpty && columns.others.count > 1
    let roles: [CrowdColumns.Role] =
      switch content {
      case .answers: isWide ? [.question] : [.question, .agent, .answer]
      case .samples: [.question]
      case .truths: columns[.answer].isEmpty ? [.question, .truth] : [.question]
      }
    if let role = roles.first(where: { columns[$0].isEmpty }) {
      return "no column is named \(role.names.prefix(4).joined(separator: ", ")) or similar"
    }
    if case .samples = content, columns.numbered.isEmpty, !isWide {
      return "no numbered columns found, such as answer1 and answer2"
    }
    return nil
  }

  /// The next row.
  mutating func next() throws -> TableReader.Row? { try table.next() }

  /// Whether there is a column for this.
  func has(_ role: CrowdColumns.Role) -> Bool { places[role] != nil }

  /// What the row has in a column, which may be empty but must be there.
  func text(_ role: CrowdColumns.Role, in row: TableReader.Row) throws -> String {
    guard let place = places[role], place < row.fields.count else {
      throw refusal(row, "the row ends before the \(role.rawValue) column")
    }
    return row.fields[place]
  }

  /// What the row has in a column that must name something.
  func name(_ role: CrowdColumns.Role, in row: TableReader.Row) throws -> String {
    let name = try text(role, in: row)
    guard !name.isEmpty else { throw refusal(row, "the \(role.rawValue) is missing") }
    return name
  }

  /// The name of the row's question; where several data sets are in one table, that of its own
  /// belongs to it.
  func question(in row: TableReader.Row) throws -> String {
    let name = try name(.question, in: row)
    return has(.dataset) ? "\(try text(.dataset, in: row)) \(name)" : name
  }

  /// The refusal of a row.
  func refusal(_ row: TableReader.Row, _ reason: String) -> ConfigurationError {
    table.refusal(line: row.line, reason)
  }
}
