internal import JSONText
package import ProgramKit

/// A node's response to `GET /v1/ledger/validators`.
package struct ValidatorsView: ResponseDecodable, Sendable {
  /// A current or joining validator.
  struct Validator: ResponseDecodable, Sendable {
    enum Status: CaseIterable, ResponseDecodable, Sendable {
      case active, jailed, joining, leaving
    }

    let node: String
    let status: Status
    /// The integer part of its bond.
    let bond: Int64

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      node = try decoder.field("node")
      status = try decoder.field("status")
      let field: ResponseDecoder = try decoder.field("bond")
      let whole = field.json.integer ?? field.json.fixedPoint(scale: 6).map { $0 / 1_000_000 }
      bond = try field.require(whole, "a number")
    }
  }

  /// A proposed change with its approvals.
  struct Change: ResponseDecodable, Sendable {
    let added: [String]
    let removed: [String]
    let approvers: [String]

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      added = try decoder.field("added")
      removed = try decoder.field("removed")
      approvers = try decoder.field("consenting")
    }
  }

  let epoch: Int64
  let lastHeight: Int64
  let isEnding: Bool
  let quorum: Int64
  let height: Int64
  let validators: [Validator]
  let changes: [Change]

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    epoch = try decoder.field("epoch")
    lastHeight = try decoder.field("lastHeight")
    isEnding = try decoder.field("ending")
    quorum = try decoder.field("quorum")
    height = try decoder.field("asOf", as: ResponseDecoder.self).field("height")
    validators = try decoder.field("validators")
    changes = try decoder.field("changes")
  }

  /// The ids of the validators that vote in this epoch.
  var voterIDs: [String] { validators.filter { $0.status != .joining }.map(\.node) }

  /// Formats a table of the validators, followed by pending changes.
  package func text(_ console: Console, names: NodeNames = NodeNames()) -> String {
    func name(_ node: String) -> String { ScreenText.sanitized(names[node]) }
    var table = Table([("NODE", .left), ("STATUS", .left), ("BOND", .right), ("KEY", .left)])
    for validator in validators.sorted(by: { NodeNames.precedes(name($0.node), name($1.node)) }) {
      let color: Console.Color = validator.status == .active ? .green : .yellow
      table.append([
        .init(name(validator.node)), .init("\(validator.status)", color),
        .init("\(validator.bond)"),
        .init(validator.node),
      ])
    }
    var lines = ["epoch \(epoch), block \(height); quorum is \(quorum) of \(voterIDs.count)"]
    if isEnding { lines.append("the validator set changes after block \(lastHeight)") }
    for change in changes {
      lines.append(
        "proposed change, with \(change.approvers.count) of the \(quorum) approvals required "
          + "before block \(lastHeight):")
      lines += change.added.map { "  add       \(name($0))" }
      lines += change.removed.map { "  remove    \(name($0))" }
      lines += change.approvers.map { "  approved  \(name($0))" }
    }
    return table.text(console) + lines.map { "\($0)\n" }.joined()
  }
}
