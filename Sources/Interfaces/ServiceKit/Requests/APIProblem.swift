internal import AnswerCore
package import JSONText
internal import Records
internal import SwarmState

/// A validation error of one field.
package struct FieldError: Hashable, DescribedObject {
  /// The field as a path, such as `answers[3].confidence` or `query.limit`.
  package var field: String
  /// The rule's short name, such as `required` or `length`.
  package var rule: String
  /// An explanation of the error and the expected value.
  package var detail: String

  package static var title: String? { "FieldError" }
  package static let properties: [Property<FieldError>] = [
    Property("field", note: "The field's path, such as answers[3].confidence or query.limit.") {
      $0.field
    },
    Property("rule", note: "The violated rule, such as required or length.") { $0.rule },
    Property("detail") { $0.detail },
  ]
}

/// An error response with the fields of RFC 9457. Each API renders it in its own format.
@usableFromInline
package struct APIProblem: Error {
  /// The kind, which fixes type, title and status.
  package let kind: ProblemKind
  /// An explanation of this occurrence, with the remedy.
  package var detail: String
  /// The validation errors of an invalid request.
  package var errors: [FieldError] = []
  /// Additional response headers, for APIs that have headers.
  package let headers: [(name: String, value: String)]
  /// The suggested retry delay; `nil` if waiting alone does not help.
  package private(set) var retryAfterSeconds: Int?
  /// The health conditions that block such requests. An active one extends the retry delay.
  private let causes: [HealthCondition]
  /// Extension fields, each a key and an encoded JSON value.
  private var extraFields: [(key: String, json: [UInt8])] = []

  package init(
    _ kind: ProblemKind, _ detail: String, headers: [(name: String, value: String)] = [],
    retryAfterSeconds: Int? = nil, causes: [HealthCondition] = []
  ) {
    self.kind = kind
    self.detail = detail
    self.headers = headers
    self.retryAfterSeconds = retryAfterSeconds
    self.causes = causes
  }

  /// Creates a problem from validation errors; the detail names the first one.
  package init(errors: [FieldError]) {
    guard let first = errors.first else { preconditionFailure("a refusal without a broken rule") }
    let others = errors.count - 1
    let more = others == 0 ? "" : " (and \(others) more, see errors)"
    self.init(.invalid, "\(first.field): \(first.detail)\(more)")
    self.errors = errors
  }

  /// Creates a problem from one validation error.
  package init(field: String, rule: String, _ detail: String) {
    self.init(errors: [FieldError(field: field, rule: rule, detail: detail)])
  }

  /// Creates a problem that explains why the node is not ready.
  package init(notReady conditions: [ConditionReport], atMilliseconds now: UInt64) {
    self.init(
      .notReady, conditions.map(\.text).joined(separator: "; "),
      retryAfterSeconds: conditions.map { $0.retryAfterSeconds(atMilliseconds: now) }.max())
    add("reasons", conditions.map(\.reason))
    add("troubles", conditions)
  }

  /// Adds an extension field.
  package mutating func add(_ key: String, _ value: some Described) {
    var writer = JSONWriter(capacity: 80)
    value.write(to: &writer)
    extraFields.append((key, writer.bytes))
  }

  /// Returns a copy with an additional extension field.
  package func with(_ key: String, _ value: some Described) -> APIProblem {
    var problem = self
    problem.add(key, value)
    return problem
  }

  /// Returns a copy with a longer retry delay if one of its causes is an active condition.
  package func delayed(by conditions: [ConditionReport], atMilliseconds now: UInt64) -> APIProblem {
    guard let retryAfterSeconds else { return self }
    var problem = self
    for report in conditions where causes.contains(report.condition) {
      problem.retryAfterSeconds = max(
        problem.retryAfterSeconds ?? retryAfterSeconds,
        report.retryAfterSeconds(atMilliseconds: now))
    }
    return problem
  }
}

extension APIProblem: Described {
  /// The schema, including every extension field that any problem uses.
  package static let shape = Shape.named(
    "Problem",
    .object(
      ProblemHead.fieldShapes + [
        .init("errors", [FieldError].shape, isOptional: true),
        .init(
          "requested", WriteLevel.shape, isOptional: true,
          note: "The consistency level requested."),
        .init(
          "reached", WriteLevel?.shape, isOptional: true,
          note: "The consistency level reached so far; null if none."),
        .init("operations", [OperationID].shape, isOptional: true),
        .init(
          "id", .identifier, isOptional: true, note: "The question or agent that the write creates."
        ),
        .init("receipts", [ReceiptView].shape, isOptional: true),
        .init("reasons", [String].shape, isOptional: true),
        .init("troubles", [ConditionReport].shape, isOptional: true),
        .init(
          "context", .hexadecimal(nil), isOptional: true,
          note: "The causal context for overwriting the deleted record."),
        .init(
          "version", .count, isOptional: true,
          note: "The key's current version; 0 if it does not exist."),
        .init(
          "holder", .optional(.count), isOptional: true,
          note: "The lease that holds the lock; null if none."),
        .init(
          "token", .optional(.count), isOptional: true,
          note: "The holder's fencing token; null if none."),
        .init("revision", .count, isOptional: true),
        .init(
          "consistency", .choice(["ordered", "linearizable", "local", "unknown", "none"]),
          isOptional: true),
        .init("staleMilliseconds", .optional(.count), isOptional: true),
        .init("leader", NodeID?.shape, isOptional: true),
        .init("phase", QuestionLifecycle.phaseShape, isOptional: true),
        .init("round", .count, isOptional: true), .init("endsAt", .timestamp, isOptional: true),
        .init("missing", [NodeID].shape, isOptional: true, note: "The unreachable voters."),
        .init(
          "nodes", [String].shape, isOptional: true,
          note: "The addresses of other nodes to write to."),
        .init("allowance", WriteAllowance.shape, isOptional: true),
        .init(
          "hosts", [String].shape, isOptional: true, note: "The addresses of the swarm's hosts."),
        .init("limit", .text, isOptional: true, note: "The limit of the swarm that is reached."),
        .init(
          "node", NodeID.shape, isOptional: true, note: "In a signed swarm, the responding node."),
        .init(
          "signature", .hexadecimal(nil), isOptional: true,
          note: "Its confirmation that a signed statement is malformed."),
        .init("used", .count, isOptional: true), .init("max", .count, isOptional: true),
      ]))

  /// Writes the problem as one JSON object.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    ProblemHead(problem: self).writeProperties(to: &writer)
    if !errors.isEmpty {
      writer.key("errors")
      errors.write(to: &writer)
    }
    for field in extraFields {
      writer.key(field.key)
      writer.raw(field.json)
    }
    writer.endObject()
  }
}

/// The fields common to all problems.
private struct ProblemHead: DescribedObject {
  let problem: APIProblem

  static let properties: [Property<ProblemHead>] = [
    Property("type") { $0.problem.kind.type }, Property("title") { $0.problem.kind.title },
    Property("status") { $0.problem.kind.status }, Property("detail") { $0.problem.detail },
  ]
}

extension APIProblem {
  /// Creates the problem for a failed read.
  package init(_ fault: ReadFault) {
    switch fault {
    case .busy(let seconds): self = .overloaded(seconds, "too many reads are pending")
    case .moved: self = .overloaded(1, "the data kept changing during the read")
    case .failed(let reason):
      self.init(.storageFailed, "the read failed: \(reason); try another node")
    case .notHeld(let reason): self.init(.notFound, reason)
    }
  }

  /// Returns a problem that asks the client to retry later.
  package static func overloaded(_ seconds: Int, _ reason: String) -> APIProblem {
    let seconds = max(1, seconds)
    return APIProblem(
      .overloaded, "\(reason); retry after \(seconds) s, or try another node",
      retryAfterSeconds: seconds)
  }
}
