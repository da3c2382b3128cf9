package import JSONText
package import ProgramKit

/// A node's response to `GET /v1/ledger/validators`.
package struct ValidatorsView: Sendable {
  /// A current or joining validator.
  struct Validator: Sendable {
    let node: String
    let status: String
    let bond: String
  }

  /// A proposed change with its approvals.
  struct Change: Sendable {
    let added: [String]
    let removed: [String]
    let approvers: [String]
  }

  let epoch: Int64
  let lastHeight: Int64
  let isEnding: Bool
  let quorum: Int
  let height: Int64
  let validators: [Validator]
  let changes: [Change]

  /// Parses the response; `nil` if it is malformed.
  package init?(_ value: JSONValue) {
    guard let epoch = value["epoch"]?.integer, let lastHeight = value["lastHeight"]?.integer,
      let isEnding = value["ending"]?.bool, let quorum = value["quorum"]?.integer,
      let height = value["asOf"]?["height"]?.integer, let validators = value["validators"]?.array,
      let changes = value["changes"]?.array
    else { return nil }
    self.epoch = epoch
    self.lastHeight = lastHeight
    self.isEnding = isEnding
    self.quorum = Int(quorum)
    self.height = height
    self.validators = validators.map { entry in
      Validator(
        node: entry["node"]?.string ?? "", status: entry["status"]?.string ?? "",
        bond: entry["bond"]?.text ?? "")
    }
    func nodes(_ value: JSONValue?) -> [String] { value?.array?.compactMap(\.string) ?? [] }
    self.changes = changes.map { entry in
      Change(
        added: nodes(entry["added"]), removed: nodes(entry["removed"]),
        approvers: nodes(entry["consenting"]))
    }
  }

  /// The ids of the validators that vote in this epoch.
  var voterIDs: [String] { validators.filter { $0.status != "joining" }.map(\.node) }

  /// Formats a table of the validators, followed by pending changes.
  package func text(_ console: Console, names: NodeNames = NodeNames()) -> String {
    func name(_ node: String) -> String { ScreenText.sanitized(names[node]) }
    var table = Table([("NODE", .left), ("STATUS", .left), ("BOND", .right), ("KEY", .left)])
    for validator in validators.sorted(by: { NodeNames.precedes(name($0.node), name($1.node)) }) {
      let color: Console.Color = validator.status == "active" ? .green : .yellow
      table.append([
        .init(name(validator.node)), .init(validator.status, color), .init(validator.bond),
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

extension JSONValue {
  /// The integer part of a number as a string; `nil` for other values.
  fileprivate var text: String? {
    if let integer { return "\(integer)" }
    return fixedPoint(scale: 6).map { "\($0 / 1_000_000)" }
  }
}
