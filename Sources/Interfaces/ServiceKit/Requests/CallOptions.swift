package import Records

/// How sure and how patient a client is, as far as its request says.
package struct CallOptions: Request {
  /// Characters of an idempotency key.
  package static let keyLength = 1...200
  /// The milliseconds that a client may wait.
  package static let timeouts: ClosedRange<Int64> = 1...30_000

  /// The word for how sure an answer must be; what it means depends on the endpoint's use.
  package var consistency: String?
  /// How long to wait for it.
  package var timeoutMilliseconds = 5_000
  /// The client's name for this request, the same in every retry of it.
  package var idempotencyKey: String?

  package init() {}

  /// Takes what a request chooses among its parameters.
  package init(of values: FieldValues) { self.init(values) }

  /// Those of writes: the others have the same members with words of their own.
  package static var fields: [Field<CallOptions>] { lane }

  private static let lane: [Field<CallOptions>] = [
    Field(
      "consistency", .word(WriteLevel.allCases.map(\.rawValue)), \.consistency, fallback: "local",
      "The consistency level to reach before responding. Equivalent to X-Consistency. Closing a"
        + " question defaults to final."),
    Field(
      "timeout", .integer(timeouts), \.timeoutMilliseconds, fallback: "5000",
      "The time to wait for the consistency level, in milliseconds, before returning 504."),
  ]
  private static let ledger: [Field<CallOptions>] = [
    Field(
      "consistency", .word(["local", "final"]), \.consistency, fallback: "local",
      "local reads this node's tentative state; final reads finalized state, with its height.")
  ]
  private static let command: [Field<CallOptions>] = [
    Field(
      "timeout", .integer(timeouts), \.timeoutMilliseconds, fallback: "5000",
      "The request timeout in milliseconds.")
  ]
  private static let control: [Field<CallOptions>] =
    [
      Field(
        "consistency", .word(["linearizable", "local"]), \.consistency, fallback: "linearizable",
        "linearizable reflects all acknowledged writes; local reads this node and may be stale."
      )
    ] + command

  /// The parameters that every request of a use has.
  package static func rules(for use: EndpointKind) -> [FieldRule] {
    let fields =
      switch use {
      case .node, .ledger: [] as [Field<CallOptions>]
      case .nodeOrLedger: ledger
      case .lane: lane
      case .control: control
      case .command: command
      }
    return fields.map(\.rule)
  }

  /// The level that a write must reach.
  package var level: WriteLevel { consistency.flatMap(WriteLevel.init) ?? .local }

  /// Reads the name of a level; one that has a name but is not offered is told apart.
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
