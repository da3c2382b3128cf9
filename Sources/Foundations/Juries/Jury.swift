package import JSONText

/// The rules of `decide` that the command line and MCP share: what it asks of its respondents, and
/// which outcomes are decisions.
package struct Jury: Sendable {
  /// The progress of a question.
  package enum Status: String, Sendable {
    /// The respondents may still decide it.
    case pending
    /// The respondents have not decided it, and it waits for a person.
    case inReview
    case decided
    /// It has ended without a decision.
    case undecided
  }

  /// The tag of the questions that the review queue shows if they are undecided.
  package static let reviewTag = "review"
  /// The default time that the respondents have.
  package static let timeoutSeconds = 300

  /// Whether a person decides if the respondents do not.
  package let allowsReview: Bool

  package init(allowsReview: Bool) { self.allowsReview = allowsReview }

  /// Converts a rule as a user types it to the field `rule`, in which a count is a number.
  package static func rule(_ text: String) -> JSONValue {
    Int64(text).map { .integer($0) } ?? .string(text)
  }

  /// Completes the body of `POST /v1/questions`. `respondents` are IDs.
  package func posting(_ fields: JSONValue, respondents: [String]) -> JSONValue {
    let tags = (fields["tags"]?.array ?? []) + (allowsReview ? [.string(Self.reviewTag)] : [])
    return fields.merging([
      "respondents": .strings(respondents), "rule": fields.nonNull("rule") ?? "majority",
      "deadlineSeconds": fields.nonNull("deadlineSeconds") ?? .number(Self.timeoutSeconds),
      "tags": tags.isEmpty ? nil : .array(tags),
    ])
  }

  /// Classifies a response of `GET …/consensus`. A missing field never makes a decision.
  package func status(of outcome: JSONValue) -> Status {
    guard outcome["settled"] == .bool(true) else { return .pending }
    let decider = outcome.nonNull("value") == nil ? nil : outcome["decidedBy"]?.string
    if decider == "agents" { return .decided }
    guard allowsReview else { return .undecided }
    return decider == "resolver" ? .decided : .inReview
  }

  /// Returns the result of `decide`, which has a `value` only if there is a decision.
  package func report(on question: String, _ outcome: JSONValue, responses: [JSONValue])
    -> JSONValue
  {
    let status = status(of: outcome)
    let decision = status == .decided ? outcome : [:]
    let review = decision["decidedBy"] == "resolver" ? outcome["resolution"] : nil
    return .present([
      "status": .string(status.rawValue), "value": decision["value"],
      "estimate": decision["numeric"]?["estimate"], "decidedBy": decision["decidedBy"],
      "reviewer": review?["resolver"], "reason": review?["reason"],
      "cause": status == .undecided ? .string(Self.cause(outcome)) : nil,
      "question": .string(question), "rule": outcome["rule"],
      "votesRequired": outcome["votesRequired"],
      "fields": status == .pending ? nil : outcome["fields"],
      "responses": status == .pending ? nil : .array(responses),
    ])
  }

  /// Says why a settled question has no decision.
  private static func cause(_ outcome: JSONValue) -> String {
    if outcome["decidedBy"] == "resolver" {
      return "a resolver gave the value, but no review was requested"
    }
    guard let votes = outcome["votesRequired"]?.integer else {
      return "the respondents reached no consensus"
    }
    return votes == 1 ? "no value has a vote" : "no value has the \(votes) votes that are required"
  }
}
