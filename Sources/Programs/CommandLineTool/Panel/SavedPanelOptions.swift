internal import Configuration
internal import JSONText
internal import ModelAgents
internal import Platform
internal import ProgramKit

/// The command line of a panel's last `panel up`, with absolute paths. It names keys, but has none.
struct SavedPanelOptions {
  /// The options that concern one run, or the cluster, which saves its own.
  private static let unsaved: Set = [
    "nodes", "base-port", "detach", "foreground", "keep", "signed", "dir", "output",
  ]
  private static let paths: Set = ["key-file", "ca-file", "token-file"]
  private static let keySources: Set = ["key-file", "key-variable"]

  let options: [Option]

  /// Completes a command line that names no model with the saved one; `nil` if it names one, or
  /// nothing is saved.
  func restore(_ given: ArgumentList) throws -> ArgumentList? {
    guard given.positional.isEmpty, !given.has("model") else { return nil }
    let home = try PanelHome(given)
    guard let saved = home.state?["arguments"]?.array?.compactMap(\.string) else { return nil }
    let all = options + [.value("swarm", "NAME", ""), SavedContext.option]
    let earlier = try ArgumentList(saved, options: all, positionalMax: 1)
    // A key is never sent to a server that it was not named for.
    let url = given.value("openai-url")
    let changesServer = url != nil && url != earlier.value("openai-url")
    let dropsKey = Self.keySources.contains(where: given.has) || changesServer
    // Nor is a token sent to another cluster.
    let changesCluster = ["api", "context"].contains {
      given.has($0) && given.value($0) != earlier.value($0)
    }
    let dropped = (dropsKey ? Self.keySources : []).union(changesCluster ? ["token-file"] : [])
    let words = all.flatMap { option in
      let isReplaced = given.has(option.name) || dropped.contains(option.name)
      return (isReplaced ? given : earlier).values(option.name).map {
        "--\(option.name)" + (option.placeholder == nil ? "" : "=\($0)")
      }
    }
    var restored = try ArgumentList(
      words + ["--name=\(home.name)"]
        + (given.has("swarm") ? [] : home.swarm.map { ["--swarm=\($0)"] } ?? [])
        + earlier.positional, options: all, positionalMax: 1)
    if restored.has("context") { try restored.loadContext() }
    if changesServer, let path = earlier.positional.first {
      try Self.checkKeys(in: path, before: earlier, after: restored)
    }
    return restored
  }

  /// Rejects a new URL that would take along a key which the saved file names for the old one.
  private static func checkKeys(in path: String, before: ArgumentList, after: ArgumentList) throws {
    let named: ModelKey? =
      after.value("key-variable").map { .variable($0) } ?? after.value("key-file").map { .file($0) }
    let oldEntries = try ModelRun.file(before, at: path).entries
    let movesKey = try zip(oldEntries, ModelRun.file(after, at: path).entries).contains {
      old, new in
      let isKeyOfFile = ![.standard, named].contains(new.key)
      let changesServer = old.address != new.address
      return isKeyOfFile && changesServer && old.key == new.key
    }
    guard movesKey else { return }
    throw UsageError(
      "\(path) names a key for the earlier server; to send it to the new one, repeat the command"
        + " with the file: panel up \(ShellText.quoted(path)) --openai-url URL")
  }

  /// Returns the arguments to save.
  func words(of arguments: ArgumentList) throws -> [String] {
    let api = arguments.has("api") ? nil : Environment.value("SWARMORACLE_API")
    let target =
      arguments.context.map { ["--context=\($0.name)"] } ?? api.map { ["--api=\($0)"] } ?? []
    return try options.map(\.name).filter { !Self.unsaved.contains($0) }.flatMap { name in
      try arguments.values(name).map {
        "--\(name)=\(Self.paths.contains(name) ? try Files.absolute($0) : $0)"
      }
    } + target + arguments.positional.map(Files.absolute)
  }
}
