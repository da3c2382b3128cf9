internal import Configuration
internal import Platform
package import JSONText

/// A saved name for a cluster. It holds the paths of secrets, and no secret.
package struct SavedContext: Sendable {
  /// The name that selects no context.
  package static let noneName = "none"
  package static let option = Option.value(
    "context", "NAME", "saved cluster (default: $SWARMORACLE_CONTEXT, or see context use)")

  package let name: String
  package var nodes: [String] = []
  /// A plan's or a local cluster's directory, which supplies what the other fields leave out.
  package var directory: String?
  package var authorityFile: String?
  package var tokenFile: String?
  package var keyFile: String?
  package var swarm: String?

  /// The directory of all contexts.
  package static var home: String {
    (Environment.value("XDG_CONFIG_HOME") ?? "\(Environment.value("HOME") ?? "")/.config")
      + "/swarmoracle/contexts"
  }

  package static var names: [String] {
    Files.namesIfReadable(in: home).filter { $0.hasSuffix(".json") }.map { String($0.dropLast(5)) }
      .sorted()
  }

  /// The name that `context use` has selected.
  package static var currentName: String? {
    Files.contents(of: "\(home)/current").map {
      String(String(decoding: $0, as: UTF8.self).trimmed)
    }
  }

  /// Creates an empty context.
  package init(named name: String) throws {
    guard Name.isValid(name), name != Self.noneName else {
      throw UsageError(
        "'\(name)' cannot name a context: use letters, digits, '-', '_' and '.', but not "
          + "\(Self.noneName)"
      )
    }
    self.name = name
  }

  /// Loads a context.
  package init(loading name: String) throws {
    try self.init(named: name)
    guard Files.exists(path) else {
      throw UsageError(
        "there is no context \(name)\(Suggestion.text(for: name, among: Self.names)); see "
          + "\(ThisProgram.name) context list"
      )
    }
    var fields = try JSONFields(parsing: Files.readText(path), source: path)
    nodes = try fields.optionalText("api").map(ClusterTarget.list) ?? []
    directory = try fields.optionalText("dir")
    authorityFile = try fields.optionalText("caFile")
    tokenFile = try fields.optionalText("tokenFile")
    keyFile = try fields.optionalText("keyFile")
    swarm = try fields.optionalText("swarm")
    try fields.expectNoMore()
  }

  package var json: JSONValue {
    .present([
      "api": .text(nodes.isEmpty ? nil : nodes.joined(separator: ",")), "dir": .text(directory),
      "caFile": .text(authorityFile), "tokenFile": .text(tokenFile), "keyFile": .text(keyFile),
      "swarm": .text(swarm),
    ])
  }

  var endpointsFile: String { "\(Self.home)/\(name).endpoints" }
  private var path: String { "\(Self.home)/\(name).json" }

  /// Selects the context of later commands, or none.
  package static func select(_ name: String?) throws {
    guard let name else { return try Files.removeIfPresent("\(home)/current") }
    try Files.replace("\(home)/current", with: Array("\(name)\n".utf8))
  }

  /// Saves the context, replacing one of the same name.
  package func save() throws {
    try Files.makeDirectory(Self.home, mode: 0o700)
    try Files.removeIfPresent(endpointsFile)
    try Files.replace(path, with: JSONLayout.bytes(json), mode: 0o600)
  }

  /// Deletes the context, and none of the files that it names.
  package func remove() throws {
    if Self.currentName == name { try Self.select(nil) }
    try Files.removeIfPresent(endpointsFile)
    try Files.remove(path)
  }
}
