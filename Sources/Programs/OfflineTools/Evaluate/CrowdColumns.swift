internal import Configuration

/// The roles of an answer table's columns, inferred from their header names.
struct CrowdColumns {
  /// The meaning of a column.
  enum Role: String, CaseIterable {
    case dataset
    case question
    case agent
    case answer
    case truth

    /// The accepted header names, most common first because error messages list those.
    var names: [String] {
      switch self {
      case .dataset: ["dataset"]
      case .question:
        [
          "question", "item", "task", "unit", "example", "object", "instance", "document",
          "sentence", "image", "problem", "query", "hit", "orig",
        ]
      case .agent:
        [
          "agent", "worker", "annotator", "user", "rater", "labeler", "labeller", "coder", "judge",
          "participant", "respondent", "performer", "person", "model",
        ]
      case .answer:
        [
          "answer", "label", "response", "rating", "judgment", "judgement", "annotation", "vote",
          "class", "category", "choice", "value", "prediction",
        ]
      case .truth:
        [
          "truth", "gold", "groundtruth", "goldlabel", "goldanswer", "truelabel", "trueanswer",
          "trueclass", "correctanswer", "correctlabel", "solution", "target", "gt",
        ]
      }
    }

    /// The name suffixes that mark an identifier column.
    fileprivate var suffixes: [String] {
      switch self {
      case .question, .agent: ["id", "ids", "", "number", "no", "nr", "name", "key"]
      // An `answer_id` identifies an answer in some list; it is not the answer's content.
      case .dataset, .answer, .truth: [""]
      }
    }
  }

  /// Columns that describe a question.
  private static let descriptions: Set<String> = [
    "id", "index", "unnamed0", "text", "prompt", "context", "topic", "subject", "source", "split",
    "choices", "options", "comment", "notes", "questiontext",
  ]

  private let indices: [Role: [Int]]
  /// The columns with multiple answers to one question, which share a name with a numeric suffix.
  let sampleColumns: [Int]
  /// The named columns without a role. In a wide table (one agent per column), these are the
  /// agents.
  let otherColumns: [Int]

  /// Matches a header row against the known names.
  init(_ row: TableReader.Row) {
    let names = row.fields.map(CrowdColumns.normalized)
    var indices: [Role: [Int]] = [:]
    for role in Role.allCases {
      // The first suffix that matches any column wins; two matches are ambiguous.
      indices[role] = role.suffixes.lazy.map { suffix in
        names.indices.filter { index in role.names.contains { $0 + suffix == names[index] } }
      }.first { !$0.isEmpty }
    }
    // Without an agent column, `category` describes the question and is not an answer.
    if indices[.agent] == nil, indices[.answer]?.map({ names[$0] }) == ["category"] {
      let isWide = names.count > indices.values.joined().count + 1
      if isWide { indices[.answer] = nil }
    }
    self.indices = indices
    otherColumns = names.indices.filter { index in
      !names[index].isEmpty && !CrowdColumns.descriptions.contains(names[index])
        && !Role.allCases.contains { role in
          role.suffixes.contains { suffix in role.names.contains { $0 + suffix == names[index] } }
        }
    }
    let stems = names.map { name in
      name.last?.isNumber == true ? String(name.reversed().drop(while: \.isNumber).reversed()) : nil
    }
    let groups = stems.indices.map { index in
      stems[index] == nil ? [] : stems.indices.filter { stems[$0] == stems[index] }
    }
    sampleColumns = groups.first { $0.count > 1 && $0.count == groups.map(\.count).max() } ?? []
  }

  /// Reduces a name to lowercase letters and digits, so that `Worker-ID`, `worker_id` and
  /// `workerId` are equal.
  private static func normalized(_ name: String) -> String {
    let normalized = name.lowercased().filter { $0.isLetter || $0.isNumber }
    // Older Amazon Mechanical Turk exports prefix column names with `amt`.
    return normalized.hasPrefix("amt") ? String(normalized.dropFirst(3)) : normalized
  }

  /// The indices of the candidate columns for a role; more than one means it is ambiguous.
  subscript(_ role: Role) -> [Int] { indices[role] ?? [] }

  /// The number of roles that have a column.
  var count: Int { indices.count }
}
