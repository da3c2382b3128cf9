internal import AnswerCore
package import JSONText
internal import Records
internal import SwarmState

/// One broken rule of one field.
package struct FieldError: Hashable, DescribedObject {
  /// The field as a path, such as `answers[3].confidence` or `query.limit`.
  package var field: String
  /// The rule's short name, such as `required` or `length`.
  package var rule: String
  /// What was wrong and what would be right.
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

/// A refusal, with the members of RFC 9457. Each API gives it the form of its own.
@usableFromInline
package struct APIProblem: Error {
  /// The kind, which fixes type, title and status.
  package let kind: ProblemKind
  /// What was wrong this time, and what to do about it.
  package var detail: String
  /// The broken rules when the request is invalid.
  package var errors: [FieldError] = []
  /// What an API that has header fields says there beside the problem.
  package let headers: [(name: String, value: String)]
  /// After how many seconds it is worth to come back; `nil` when time alone changes nothing.
  package private(set) var pauseSeconds: Int?
  /// Troubles that a node may have which hold such requests up: then it takes as long as they do.
  private let causes: [Trouble]
  /// Further members, each a key and a finished JSON value.
  private var members: [(key: String, json: [UInt8])] = []

  package init(
    _ kind: ProblemKind, _ detail: String, headers: [(name: String, value: String)] = [],
    pauseSeconds: Int? = nil, causes: [Trouble] = []
  ) {
    self.kind = kind
    self.detail = detail
    self.headers = headers
    self.pauseSeconds = pauseSeconds
    self.causes = causes
  }

  /// A refusal for broken rules; the detail names the first one.
  package init(errors: [FieldError]) {
    guard let first = errors.first else { preconditionFailure("a refusal without a broken rule") }
    let others = errors.count - 1
    let more = others == 0 ? "" : " (and \(others) more, see errors)"
    self.init(.invalid, "\(first.field): \(first.detail)\(more)")
    self.errors = errors
  }

  /// A refusal for one broken rule.
  package init(field: String, rule: String, _ detail: String) {
    self.init(errors: [FieldError(field: field, rule: rule, detail: detail)])
  }

  /// Says why a node does not serve.
  package init(notReady troubles: [TroubleReport], atMilliseconds now: UInt64) {
    self.init(
      .notReady, troubles.map(\.text).joined(separator: "; "),
      pauseSeconds: troubles.map { $0.pauseSeconds(atMilliseconds: now) }.max())
    add("reasons", troubles.map(\.reason))
    add("troubles", troubles)
  }

  /// Adds a member.
  package mutating func add(_ key: String, _ value: some Described) {
    var writer = JSONWriter(capacity: 80)
    value.write(to: &writer)
    members.append((key, writer.bytes))
  }

  /// The same with a further member.
  package func with(_ key: String, _ value: some Described) -> APIProblem {
    var problem = self
    problem.add(key, value)
    return problem
  }

  /// The same, to come back later if one of its causes is a trouble that the node has.
  package func prolonged(by troubles: [TroubleReport], atMilliseconds now: UInt64) -> APIProblem {
    guard let pauseSeconds else { return self }
    var problem = self
    for report in troubles where causes.contains(report.trouble) {
      problem.pauseSeconds = max(
        problem.pauseSeconds ?? pauseSeconds, report.pauseSeconds(atMilliseconds: now))
    }
    return problem
  }
}

extension APIProblem: Described {
  /// What it looks like, with every member that some problems have.
  package static let shape = Shape.named(
    "Problem",
    .object(
      ProblemHead.members + [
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
        .init("troubles", [TroubleReport].shape, isOptional: true),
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
          "consistency", .word(["ordered", "linearizable", "local", "unknown", "none"]),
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
    for member in members {
      writer.key(member.key)
      writer.raw(member.json)
    }
    writer.endObject()
  }
}

/// The members that every problem has.
private struct ProblemHead: DescribedObject {
  let problem: APIProblem

  static let properties: [Property<ProblemHead>] = [
    Property("type") { $0.problem.kind.type }, Property("title") { $0.problem.kind.title },
    Property("status") { $0.problem.kind.status }, Property("detail") { $0.problem.detail },
  ]
}

extension APIProblem {
  /// Says why nothing was read.
  package init(_ fault: ReadFault) {
    switch fault {
    case .busy(let seconds): self = .overloaded(seconds, "too many reads are pending")
    case .moved: self = .overloaded(1, "the data kept changing during the read")
    case .failed(let reason):
      self.init(.storageFailed, "the read failed: \(reason); try another node")
    case .notHeld(let reason): self.init(.notFound, reason)
    }
  }

  /// Tells a client to come back.
  package static func overloaded(_ seconds: Int, _ reason: String) -> APIProblem {
    let seconds = max(1, seconds)
    return APIProblem(
      .overloaded, "\(reason); retry after \(seconds) s, or try another node",
      pauseSeconds: seconds)
  }
}
