internal import Platform
internal import Records

/// An invalid command line; the exit status is 64.
package struct UsageError: Error, Hashable, Sendable, CustomStringConvertible {
  /// A message that states the mistake and how to fix it.
  package let description: String

  package init(_ description: String) {
    self.description = description
  }
}

/// The arguments of one command, validated against its declared options.
package struct ArgumentList: Sendable {
  /// The options that name what a command acts on. An unset shell variable is no such name.
  private static let targetOptions: Set = ["api", "context", "dir", "remove", "swarm"]

  /// The positional arguments, in order.
  package private(set) var positional: [String] = []
  /// The arguments after the remainder option, or after a `--` used instead of it.
  package private(set) var rest: [String] = []
  /// Whether `--` ended the options.
  package private(set) var hasSeparator = false
  /// The context that applies, once `loadContext` has run.
  package private(set) var context: SavedContext?
  private let acceptsSwarm: Bool
  private let acceptsClusterDirectory: Bool
  private var values: [(name: String, value: String)] = []

  /// Parses `arguments`.
  ///
  /// `--name value` and `--name=value` are equivalent, and `--` ends the options. The option named
  /// `remainder` also ends them: its value and all later arguments become `rest`. If `remainder` is
  /// set, the arguments after `--` also become `rest`.
  package init(
    _ arguments: [String], options: [Option], positionalMax: Int, remainder: String? = nil
  ) throws {
    acceptsSwarm = options.contains { $0.name == "swarm" }
    acceptsClusterDirectory = options.contains(ClusterTarget.directoryOption)
    var index = 0
    while index < arguments.count {
      let argument = arguments[index]
      index += 1
      if argument == "--" {
        hasSeparator = true
        if remainder == nil {
          for text in arguments[index...] { try appendPositional(text, positionalMax) }
        } else {
          rest = Array(arguments[index...])
        }
        return
      }
      // A dash followed by a space starts a list item; followed by a digit, a negative number.
      guard argument.hasPrefix("-"), let second = argument.dropFirst().first, second != " ",
        !second.isNumber
      else {
        try appendPositional(argument, positionalMax)
        continue
      }
      let (name, attached) = ArgumentList.split(argument, options)
      let option = try ArgumentList.find(name, in: options)
      guard option.placeholder != nil else {
        guard attached == nil else { throw UsageError("--\(option.name) does not accept a value") }
        values.append((option.name, ""))
        continue
      }
      var value = attached
      if value == nil && index < arguments.count {
        value = arguments[index]
        index += 1
      }
      guard let value else { throw UsageError("\(name) requires a value: \(option.label)") }
      if option.name == remainder {
        rest = [value] + arguments[index...]
        return
      }
      try append(value, for: option)
    }
  }

  private mutating func appendPositional(_ text: String, _ positionalMax: Int) throws {
    positional.append(text)
    guard positional.count <= positionalMax else {
      throw UsageError("unexpected argument '\(text)'")
    }
  }

  /// Whether a flag was given.
  package func has(_ name: String) -> Bool { values.contains { $0.name == name } }

  /// The value given last for an option.
  package func value(_ name: String) -> String? { values.last { $0.name == name }?.value }

  /// Every value given for an option, in order.
  package func values(_ name: String) -> [String] {
    values.filter { $0.name == name }.map(\.value)
  }

  /// Returns the value of a required option.
  package func required(_ name: String) throws -> String {
    guard let value = value(name) else { throw UsageError("--\(name) is missing") }
    return value
  }

  /// Returns an option's value as an integer in `range`, or `fallback` if it is absent.
  package func integer(
    _ name: String, in range: ClosedRange<Int>, default fallback: Int
  ) throws -> Int {
    guard let text = value(name) else { return fallback }
    return try ArgumentList.integer(text, "--\(name)", in: range)
  }

  /// Returns the positional argument at `index`. `name` labels it in the error if it is missing.
  package func argument(_ index: Int, _ name: String) throws -> String {
    guard index < positional.count else { throw UsageError("\(name) is missing") }
    return positional[index]
  }

  /// The swarm that a command with `--swarm` addresses; `nil` for `main`.
  package var swarm: String? {
    let name = acceptsSwarm ? value("swarm") ?? ClientEnvironment().swarm ?? context?.swarm : nil
    return name == "main" ? nil : name
  }

  /// The value of `--dir`, where it names a cluster.
  var clusterDirectory: String? { acceptsClusterDirectory ? value("dir") : nil }

  /// Makes a key file the token file, and its swarm the default.
  package mutating func loadSigningKey() throws {
    guard !has("token-file") || !has("signing-key") else {
      throw UsageError("use either --signing-key or --token-file")
    }
    // The members of a panel have their own keys.
    let fallback = has("tokens") ? nil : ClientEnvironment().signingKeyPath
    guard !has("token-file"), let path = value("signing-key") ?? fallback
    else { return }
    // The value may be the key itself, so the error does not quote it.
    guard Files.exists(path) else {
      throw UsageError("--signing-key or SWARMORACLE_SIGNING_KEY does not name a file")
    }
    values.removeAll { $0.name == "signing-key" }
    values += [("signing-key", path), ("token-file", path)]
    let name = try AgentKey(text: APIOptions.token(self) ?? "").genesis.name
    if let given = value("swarm"), given != name {
      throw UsageError("\(path) is for the swarm \(name)")
    }
    if !has("swarm") { values.append(("swarm", name)) }
  }

  /// Loads the context, unless the cluster is named in another way: its token is for its own nodes.
  package mutating func loadContext() throws {
    let isNamed = has("api") || has("dir")
    guard !isNamed || !has("context") else {
      throw UsageError("use either --context, --api or --dir")
    }
    if let name = value("context") {
      context = name == SavedContext.noneName ? nil : try SavedContext(loading: name)
    } else if !isNamed, Environment.value("SWARMORACLE_API") == nil {
      context = try SavedContext.implied()
    }
  }

  /// Whether JSON output was requested.
  package var wantsJSON: Bool { value("output") == "json" }

  /// Parses an integer in `range`. `name` labels it in the error message.
  package static func integer(
    _ text: String, _ name: String, in range: ClosedRange<Int>
  ) throws -> Int {
    guard let number = Int(text), range.contains(number) else {
      throw UsageError(
        "\(name) is '\(text)': expected a whole number from \(range.lowerBound) to "
          + "\(range.upperBound)")
    }
    return number
  }

  /// Parses comma-separated integers in `range`.
  package static func integers(
    _ text: String, _ name: String, in range: ClosedRange<Int>
  ) throws -> [Int] {
    try text.split(separator: ",", omittingEmptySubsequences: false).map {
      try integer(String($0), name, in: range)
    }
  }

  /// Adds a value, as if it had been given last.
  package mutating func append(_ value: String, for option: Option) throws {
    guard !value.isEmpty || !ArgumentList.targetOptions.contains(option.name) else {
      throw UsageError("--\(option.name) is empty: give it a value, or omit it")
    }
    guard option.choices.isEmpty || option.choices.contains(value) else {
      throw UsageError(
        "--\(option.name) is '\(value)': expected \(option.choices.joined(separator: " or "))")
    }
    values.append((option.name, value))
  }

  private static func split(
    _ argument: String, _ options: [Option]
  ) -> (name: String, attached: String?) {
    if argument.count > 2,
      let option = options.first(where: { $0.letter == argument.dropFirst().first })
    {
      let value = String(argument.dropFirst(2).trimmingPrefix("="))
      // `-ojson` and `-n20`, but `-detach` must not name the directory `etach`.
      if !option.choices.isEmpty || Int(value) != nil { return (String(argument.prefix(2)), value) }
    }
    guard argument.hasPrefix("--"), let equals = argument.firstIndex(of: "=") else {
      return (argument, nil)
    }
    return (String(argument[..<equals]), String(argument[argument.index(after: equals)...]))
  }

  private static func find(_ argument: String, in options: [Option]) throws -> Option {
    for option in options {
      if argument == "--\(option.name)" { return option }
      if let letter = option.letter, argument == "-\(letter)" { return option }
    }
    let names = options.map { "--\($0.name)" }
    throw UsageError("unknown option \(argument)" + Suggestion.text(for: argument, among: names))
  }
}
