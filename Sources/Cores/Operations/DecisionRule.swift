/// The condition under which a question's answers make a decision.
///
/// Every rule but `weighted` counts heads, of all respondents that the asker has named.
package enum DecisionRule: Hashable, Sendable {
  /// Answers are weighted by their agents' track records.
  case weighted
  /// More than half of the respondents agree.
  case majority
  /// All respondents agree.
  case all
  /// At least this many respondents agree, who must be more than half.
  case atLeast(UInt16)

  /// The names of all rules, indexed by `code`.
  package static let names = ["weighted", "majority", "all", "atLeast"]

  /// The texts that `init(requested:)` accepts, for an error message.
  package static let requestedForms =
    "weighted, majority, all, or the number of respondents who must agree"

  /// Reads the rule of a request: its name, or the number of votes.
  package init?(requested text: String) {
    if let votes = UInt16(text), OperationLimits.respondents.contains(Int(votes)) {
      self = .atLeast(votes)
    } else if let rule = [Self.weighted, .majority, .all].first(where: { $0.name == text }) {
      self = rule
    } else {
      return nil
    }
  }

  /// Reads a stored rule; `nil` for an unknown code. Only `atLeast` uses `votes`.
  package init?(code: UInt8, votes: UInt16) {
    let rules: [DecisionRule] = [.weighted, .majority, .all, .atLeast(votes)]
    guard let rule = rules.first(where: { $0.code == code }) else { return nil }
    self = rule
  }

  /// The number that stands for the rule in operations and rows. It is never reused.
  package var code: UInt8 {
    switch self {
    case .weighted: 0
    case .majority: 1
    case .all: 2
    case .atLeast: 3
    }
  }

  /// The rule's name in the API.
  package var name: String { Self.names[Int(code)] }

  /// Returns the number of respondents who must agree; `nil` for `weighted`.
  package func votesRequired(of respondentCount: Int) -> Int? {
    switch self {
    case .weighted: nil
    case .majority: respondentCount / 2 + 1
    case .all: respondentCount
    case .atLeast(let votes): Int(votes)
    }
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    var code = code
    var votes = UInt32(votesRequired(of: 0) ?? 0)
    try visitor.visit(&code, "rule", 1...UInt64(Self.names.count - 1))
    if code == DecisionRule.atLeast(0).code {
      try visitor.visit(&votes, "rule", 1...UInt64(OperationLimits.respondents.upperBound))
    }
    let rule = DecisionRule(code: code, votes: UInt16(votes))
    try visitor.expectCanonical(rule != nil)
    self = rule ?? self
  }
}
