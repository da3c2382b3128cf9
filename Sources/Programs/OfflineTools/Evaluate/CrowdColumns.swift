internal import Configuration

/// What the columns of a table of answers are, by the names that people give them.
struct CrowdColumns {
  /// What a column can hold.
  enum Role: String, CaseIterable {
    case dataset
    case question
    case agent
    case answer
    case truth

    /// Names of the column: the usual ones first, since refusals show them.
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

    /// Endings of a name that say that the column identifies what it names.
    fileprivate var endings: [String] {
      switch self {
      case .question, .agent: ["id", "ids", "", "number", "no", "nr", "name", "key"]
      // An `answer_id` names the answer's place in some list, not what it says.
      case .dataset, .answer, .truth: [""]
      }
    }
  }

  /// Columns that describe a question.
  private static let descriptions: Set<String> = [
    "id", "index", "unnamed0", "text", "prompt", "context", "topic", "subject", "source", "split",
    "choices", "options", "comment", "notes", "questiontext",
  ]

  private let places: [Role: [Int]]
  /// The columns of several answers to a question: those of one name with numbers behind it.
  let numbered: [Int]
  /// The columns that have a name and no role: in a table with one agent a column, the agents.
  let others: [Int]

  /// Looks for known names.
  init(_ row: TableReader.Row) {
    let names = row.fields.map(CrowdColumns.plain)
    var places: [Role: [Int]] = [:]
    for role in Role.allCases {
      // The first ending that any column has decides; two columns with it are ambiguous.
      places[role] = role.endings.lazy.map { ending in
        names.indices.filter { place in role.names.contains { $0 + ending == names[place] } }
      }.first { !$0.isEmpty }
    }
    // Without a column for agents, a category is the question's and not an answer.
    if places[.agent] == nil, places[.answer]?.map({ names[$0] }) == ["category"] {
      let isWide = names.count > places.values.joined().count + 1
      if isWide { places[.answer] = nil }
    }
    self.places = places
    others = names.indices.filter { place in
      !names[place].isEmpty && !CrowdColumns.descriptions.contains(names[place])
        && !Role.allCases.contains { role in
          role.endings.contains { ending in role.names.contains { $0 + ending == names[place] } }
        }
    }
    let stems = names.map { name in
      name.last?.isNumber == true ? String(name.reversed().drop(while: \.isNumber).reversed()) : nil
    }
    let groups = stems.indices.map { place in
      stems[place] == nil ? [] : stems.indices.filter { stems[$0] == stems[place] }
    }
    numbered = groups.first { $0.count > 1 && $0.count == groups.map(\.count).max() } ?? []
  }

  /// The name in small letters and digits alone: `Worker-ID`, `worker_id` and `workerId` are one.
  private static func plain(_ name: String) -> String {
    let plain = name.lowercased().filter { $0.isLetter || $0.isNumber }
    // Amazon's Mechanical Turk is named in columns of its older tables.
    return plain.hasPrefix("amt") ? String(plain.dropFirst(3)) : plain
  }

  /// The places of the columns that may have this role; one, unless it is ambiguous.
  subscript(_ role: Role) -> [Int] { places[role] ?? [] }

  /// How many roles have a column.
  var count: Int { places.count }
}
