package import JSONText

/// The `access` object of `node.json`: restrictions that this node enforces regardless of the
/// cluster's settings, so that they hold from the first boot and after a lost disk.
package struct NodeAccess: Hashable, Sendable {
  /// Whether registering an agent requires the operator's token.
  package var closesRegistration: Bool
  /// Whether reading requires an agent's or the operator's token.
  package var closesReads: Bool

  /// No restriction beyond the cluster's settings.
  package static let open = NodeAccess(closesRegistration: false, closesReads: false)
  /// Both restrictions.
  package static let closed = NodeAccess(closesRegistration: true, closesReads: true)

  package init(closesRegistration: Bool, closesReads: Bool) {
    self.closesRegistration = closesRegistration
    self.closesReads = closesReads
  }

  /// Reads the JSON form.
  package init(_ object: JSONFields) throws {
    var fields = object
    func closes(_ key: String, with keyword: String) throws -> Bool {
      guard let text = try fields.optionalKeyword(key), text != "open" else { return false }
      guard text == keyword else { throw fields.refusal(key, text, "expected open or \(keyword)") }
      return true
    }
    closesRegistration = try closes("registration", with: "operator")
    closesReads = try closes("reads", with: "token")
    try fields.expectNoMore()
  }

  package var json: JSONValue {
    [
      "registration": .string(closesRegistration ? "operator" : "open"),
      "reads": .string(closesReads ? "token" : "open"),
    ]
  }
}
