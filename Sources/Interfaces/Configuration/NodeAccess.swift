internal import JSONText

/// The `access` object of `node.json`: restrictions that this node enforces whatever the cluster's
/// settings say, so that they hold from the first boot and after a lost disk.
package struct NodeAccess: Hashable, Sendable {
  /// Whether registering an agent takes the operator's token.
  package var closesRegistration: Bool
  /// Whether reading takes an agent's or the operator's token.
  package var closesReads: Bool

  /// No restriction beyond the cluster's settings.
  package static let open = NodeAccess(closesRegistration: false, closesReads: false)
  /// Both restrictions.
  package static let closed = NodeAccess(closesRegistration: true, closesReads: true)

  package init(closesRegistration: Bool, closesReads: Bool) {
    self.closesRegistration = closesRegistration
    self.closesReads = closesReads
  }

  init(_ given: JSONFields) throws {
    var fields = given
    func closes(_ key: String, with word: String) throws -> Bool {
      guard let text = try fields.optionalText(key), text != "open" else { return false }
      guard text == word else { throw fields.refusal(key, text, "expected open or \(word)") }
      return true
    }
    closesRegistration = try closes("registration", with: "operator")
    closesReads = try closes("reads", with: "token")
    try fields.expectNoMore()
  }

  var json: JSONValue {
    [
      "registration": .string(closesRegistration ? "operator" : "open"),
      "reads": .string(closesReads ? "token" : "open"),
    ]
  }
}
