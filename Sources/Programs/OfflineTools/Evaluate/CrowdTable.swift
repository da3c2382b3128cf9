internal import Configuration

/// A table of answers or ground truth, with its columns identified.
struct CrowdTable {
  /// The expected layout of a table.
  enum Content {
    /// One answer per row, or one agent per column.
    case answers
    /// One question per row, with several samples of one model.
    case samples
    /// One question per row, with its ground truth.
    case truths
  }

  /// The maximum file size.
  private static let bytesMax = 256 << 20
  private static let totalLabels: Set = ["total", "totals", "grandtotal"]

  private var table: TableReader
  private var peekedRow: TableReader.Row?
  /// Whether a row like a total is data: in ground truth, or after another such row.
  private var keepsTotals: Bool
  /// A warning that a last row was skipped as a total.
  private(set) var totalNotice: String?
  private var indices: [CrowdColumns.Role: Int] = [:]
  /// The indices and names of the sample columns.
  let samples: [(index: Int, name: String)]
  /// A warning that lists the columns assumed to be agents only because their names are
  /// unrecognized.
  let notice: String?

  /// Opens a file and finds its columns.
  init(_ path: String, _ content: Content) throws {
    table = try TableReader(path, limit: CrowdTable.bytesMax)
    keepsTotals = content == .truths
    var bestMatch: (line: Int, known: Int, missing: String)?
    let headerRow = table.header { row in
      let columns = CrowdColumns(row)
      guard let missing = CrowdTable.missing(content, in: columns) else { return true }
      if columns.count > (bestMatch?.known ?? 0) { bestMatch = (row.line, columns.count, missing) }
      return false
    }
    guard let header = headerRow else {
      if let bestMatch { throw table.refusal(line: bestMatch.line, bestMatch.missing) }
      throw ConfigurationError(
        source: path,
        reason: "no header row; expected one such as \(CrowdTable.example(content))")
    }
    let columns = CrowdColumns(header)
    let isNumbered = content == .samples && !columns.sampleColumns.isEmpty
    samples = (isNumbered ? columns.sampleColumns : columns.otherColumns).map {
      ($0, header.fields[$0])
    }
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
      indices[role] = candidates.first
    }
    // A table with only ground truth may name that column `label`.
    if case .truths = content { indices[.truth] = indices[.truth] ?? indices[.answer] }
  }

  private static func example(_ content: Content) -> String {
    switch content {
    case .answers: "question,agent,answer"
    case .samples: "question,truth,answer1,answer2"
    case .truths: "question,truth"
    }
  }

  /// Returns a message that names the missing column, or `nil` if none is missing.
  private static func missing(_ content: Content, in columns: CrowdColumns) -> String? {
    let isWide =
      columns[.agent].isEmpty && columns[.answer].isEmpty && columns.otherColumns.count > 1
    let roles: [CrowdColumns.Role] =
      switch content {
      case .answers: isWide ? [.question] : [.question, .agent, .answer]
      case .samples: [.question]
      case .truths: columns[.answer].isEmpty ? [.question, .truth] : [.question]
      }
    if let role = roles.first(where: { columns[$0].isEmpty }) {
      return "no column is named \(role.names.prefix(4).joined(separator: ", ")) or similar"
    }
    if case .samples = content, columns.sampleColumns.isEmpty, !isWide {
      return "no numbered columns found, such as answer1 and answer2"
    }
    return nil
  }

  /// Returns the next row, except a spreadsheet's total at the end.
  mutating func next() throws -> TableReader.Row? {
    guard let row = try peekedRow.take() ?? table.next() else { return nil }
    guard !keepsTotals, let label = row.fields.first(where: { !$0.isEmpty }),
      Self.totalLabels.contains(label.lowercased().filter(\.isLetter)),
      !label.contains(where: \.isNumber),
      row.fields.count(where: { $0.contains(where: \.isLetter) }) == 1
    else { return row }
    peekedRow = try table.next()
    keepsTotals = true
    guard peekedRow == nil else { return row }
    totalNotice = "skipped line \(row.line), '\(label)', as a total; rename it if it is a question"
    return nil
  }

  /// Whether a column has this role.
  func has(_ role: CrowdColumns.Role) -> Bool { indices[role] != nil }

  /// Returns a cell, which may be empty but must exist.
  func text(_ role: CrowdColumns.Role, in row: TableReader.Row) throws -> String {
    guard let index = indices[role], index < row.fields.count else {
      throw refusal(row, "the row ends before the \(role.rawValue) column")
    }
    return row.fields[index]
  }

  /// Returns a cell that must not be empty.
  func name(_ role: CrowdColumns.Role, in row: TableReader.Row) throws -> String {
    let name = try text(role, in: row)
    guard !name.isEmpty else { throw refusal(row, "the \(role.rawValue) is missing") }
    return name
  }

  /// Returns the name of the row's question, prefixed with its data set if the table has that
  /// column.
  func question(in row: TableReader.Row) throws -> String {
    let name = try name(.question, in: row)
    return has(.dataset) ? "\(try text(.dataset, in: row)) \(name)" : name
  }

  /// Returns the error for an invalid row.
  func refusal(_ row: TableReader.Row, _ reason: String) -> ConfigurationError {
    table.refusal(line: row.line, reason)
  }
}
