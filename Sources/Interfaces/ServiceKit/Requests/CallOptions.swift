package import Records

/// The consistency level, timeout and idempotency key of a request.
package struct CallOptions: Request {
  /// The allowed length of an idempotency key, in characters.
  package static let keyLength = 1...200
  /// The allowed timeouts, in milliseconds.
  package static let timeouts: ClosedRange<Int64> = 1...30_000

  /// The requested consistency level; the valid values depend on the endpoint's kind.
  package var consistency: String?
  /// The level of a request that names none. `RequestPipeline` sets it.
  package var defaultLevel = WriteLevel.quorum
  package var timeoutMilliseconds = 5_000
  /// A client-chosen key that is the same in every retry of the request.
  package var idempotencyKey: String?

  package init() {}

  /// Reads the options from a request's parameters.
  package init(of values: FieldValues) { self.init(values) }

  /// The fields for lane writes. Other kinds use the same fields with their own allowed values.
  package static var fields: [Field<CallOptions>] { lane }

  private static let lane: [Field<CallOptions>] = [
    Field(
      "consistency", .choice(WriteLevel.allCases.map(\.rawValue)), \.consistency,
      defaultValue: "quorum",
      "The consistency level to reach before responding. Closing a question defaults to final."),
    Field(
      "timeout", .integer(timeouts), \.timeoutMilliseconds, defaultValue: "5000",
      "The time to wait for the consistency level, in milliseconds, before returning 504."),
  ]
  private static let readNote =
    "quorum reflects all acknowledged quorum writes; local reads this node and may be stale"
  private static let read: [Field<CallOptions>] = [
    Field(
      "consistency", .choice(["local", "quorum"]), \.consistency, defaultValue: "quorum",
      readNote + ".")
  ]
  private static let ledger: [Field<CallOptions>] = [
    Field(
      "consistency", .choice(WriteLevel.allCases.map(\.rawValue)), \.consistency,
      defaultValue: "quorum", readNote + "; final reads finalized state, with its height.")
  ]
  private static let command: [Field<CallOptions>] = [
    Field(
      "timeout", .integer(timeouts), \.timeoutMilliseconds, defaultValue: "5000",
      "The request timeout in milliseconds.")
  ]
  private static let control: [Field<CallOptions>] =
    [
      Field(
        "consistency", .choice(["linearizable", "local"]), \.consistency,
        defaultValue: "linearizable",
        "linearizable reflects all acknowledged writes; local reads this node and may be stale."
      )
    ] + command

  /// Returns the parameters common to all endpoints of a kind.
  static func rules(for kind: EndpointKind, needsQuorum: Bool) -> [FieldRule] {
    let fields =
      switch kind {
      case .node, .ledger: needsQuorum ? read : []
      case .nodeOrLedger: ledger
      case .lane: lane
      case .control: control
      case .command: command
      }
    return fields.map(\.rule)
  }

  /// The level that a write must reach, or that a read must reflect.
  package var level: WriteLevel { consistency.flatMap(WriteLevel.init) ?? defaultLevel }

  /// Applies the level that a client has chosen for all its requests, unless this one names its
  /// own. A read at `final` has another result, so only the request itself can ask for it.
  package mutating func adopt(_ level: WriteLevel?, for endpoint: Endpoint<some Any>) {
    guard let level, consistency == nil, endpoint.needsQuorum else { return }
    consistency = (endpoint.kind == .lane ? level : min(level, .quorum)).rawValue
  }

  /// Parses a consistency level, with a distinct error for `ordered`, which lane writes do not
  /// offer.
  @discardableResult
  package static func level(_ name: String, field: String) throws(APIProblem) -> WriteLevel {
    if let level = WriteLevel(rawValue: name) { return level }
    if name == "ordered" {
      throw APIProblem(
        field: field, rule: "not-offered",
        "ordered applies only to the control plane; use local, quorum or final")
    }
    throw APIProblem(field: field, rule: "choice", "must be one of: local, quorum, final")
  }
}
