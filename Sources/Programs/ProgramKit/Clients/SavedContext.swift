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

  /// The name that `context use` has selected, followed by those that were added since.
  package static var candidateNames: [String] {
    let text = String(decoding: Files.contents(of: candidatesFile) ?? [], as: UTF8.self)
    return text.split(whereSeparator: \.isWhitespace).map(String.init)
  }

  /// The name of the current context; `nil` if there is none, or the user has yet to choose.
  package static var currentName: String? {
    let names = candidateNames
    return names.count == 1 ? names[0] : nil
  }

  private static var candidatesFile: String { "\(home)/current" }

  /// Returns the context of a command whose options name no cluster, if any.
  ///
  /// - Throws: ``UsageError`` if the user could mean several clusters.
  static func implied() throws -> SavedContext? {
    let variable = Environment.value("SWARMORACLE_CONTEXT")
    let names = variable.map { [$0] } ?? candidateNames
    guard let name = names.first, name != noneName else { return nil }
    if variable == nil { try refuseEmptyVariables(besideContext: name) }
    let local = try DefaultCluster()
    let prefersLocal = variable == nil && (local?.isRunning ?? false)
    guard names.count == 1 else {
      if prefersLocal { return nil }
      throw UsageError(
        "the context could be \(names.joined(separator: " or ")): pass --context NAME, or "
          + "choose one with \(ThisProgram.name) context use NAME")
    }
    let context = try SavedContext(loading: name)
    guard let local, !local.isNamed(by: context) else { return context }
    if prefersLocal { return nil }
    let source = variable == nil ? "the current context" : "SWARMORACLE_CONTEXT"
    throw local.conflict(with: "\(source) is \(name)", option: "--context \(name)")
  }

  /// An empty variable is what a script passes when its own variable is unset.
  private static func refuseEmptyVariables(besideContext name: String) throws {
    for variable in ["SWARMORACLE_API", "SWARMORACLE_CONTEXT"] {
      guard System.processes.variable(variable) == "" else { continue }
      throw UsageError("\(variable) is empty: set it, or unset it to use the context \(name)")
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

  /// Sets the candidates for the context of later commands: one selects it.
  package static func setCandidates(_ names: [String]) throws {
    guard !names.isEmpty else { return try Files.removeIfPresent(candidatesFile) }
    try Files.replace(candidatesFile, with: names.flatMap { "\($0)\n".utf8 })
  }

  /// Saves the context, replacing one of the same name.
  package func save() throws {
    try Files.makeDirectory(Self.home, mode: 0o700)
    try Files.removeIfPresent(endpointsFile)
    try Files.replace(path, with: JSONLayout.bytes(json), mode: 0o600)
  }

  /// Deletes the context, and none of the files that it names.
  package func remove() throws {
    try Self.setCandidates(Self.candidateNames.filter { $0 != name })
    try Files.removeIfPresent(endpointsFile)
    try Files.remove(path)
  }
}
