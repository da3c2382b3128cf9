internal import Records
internal import JSONText
internal import ProgramKit

/// The options that `swarm create` and `swarm scale` share.
enum SwarmLimits {
  static let options: [Option] = [
    .value("priority", "1-5", "priority on a busy node; 1 is the highest"),
    .value("max-agents", "N", "maximum number of agents; 0 for no limit"),
    .value("memory", "SIZE", "memory budget per host, such as 2G"),
    .value("max-memory", "SIZE", "memory budget up to which the autoscaler may go"),
    .value("disk", "SIZE", "disk budget per host; 0 for no limit"),
    .value("backup-every", "TIME", "interval between incremental backups, such as 5m"),
    .flag("encrypted", "require hosts with a master key, and encrypted backups"),
    .flag("no-encrypted", "do not, even for production or staging"),
    .value("autoscale", "on|off", choices: ["on", "off"], "whether the autoscaler runs"),
    .value("scale-interval", "TIME", "interval between the autoscaler's samples"),
    .value("scale-cooldown", "TIME", "minimum time between the autoscaler's steps"),
  ]

  /// Returns the request fields for the options that were given.
  static func fields(_ arguments: ArgumentList) throws -> [JSONMember] {
    func seconds(_ name: String) throws -> Int? {
      try arguments.milliseconds(name, in: 1_000...604_800_000).map { $0 / 1_000 }
    }
    let numbers: KeyValuePairs<String, Int?> = try [
      "priority": arguments.number("priority", from: 1),
      "maxAgents": arguments.number("max-agents", from: 0),
      "memoryBytes": bytes("memory", arguments), "maxMemoryBytes": bytes("max-memory", arguments),
      "diskBytes": bytes("disk", arguments), "controlBytes": bytes("control-bytes", arguments),
      "backupEverySeconds": seconds("backup-every"),
      "scaleIntervalSeconds": seconds("scale-interval"),
      "scaleCooldownSeconds": seconds("scale-cooldown"),
    ]
    let encryption = ["encrypted", "no-encrypted"].filter(arguments.has)
    guard encryption.count < 2 else {
      throw UsageError("--encrypted and --no-encrypted exclude each other")
    }
    let flags =
      encryption.map { ("encrypted", $0 == "encrypted") }
      + arguments.values("autoscale").suffix(1).map { ("autoscale", $0 == "on") }
    return numbers.compactMap { key, number in
      number.map { JSONMember(key: key, value: .number($0)) }
    } + flags.map { JSONMember(key: $0, value: .bool($1)) }
  }

  /// Reads a size such as `512M`, `1.5GB` or `2Gi`; all units are powers of 1,024.
  private static func bytes(_ name: String, _ arguments: ArgumentList) throws -> Int? {
    guard let text = arguments.value(name) else { return nil }
    let digits = text.prefix { $0.isNumber || $0 == "." }
    let unit = text[digits.endIndex...].drop(while: \.isWhitespace).lowercased()
    guard
      let power = ["", "k", "m", "g", "t"].firstIndex(where: {
        [$0, $0 + "b", $0 + "i", $0 + "ib"].contains(unit)
      }),
      let count = Double(digits),
      let bytes = Int(exactly: (count * Double(1 << (10 * power))).rounded())
    else { throw UsageError("--\(name) is '\(text)': expected a size such as 512M or 2G") }
    return bytes
  }

  static func text(bytes: Int64) -> String {
    let power = min((63 - max(bytes, 1).leadingZeroBitCount) / 10, 4)
    return ReportValue.decimal(Double(bytes) / Double(1 << (10 * power)), min(power, 1)).text
      + [" B", " KiB", " MiB", " GiB", " TiB"][power]
  }
}

extension ArgumentList {
  /// The values of an option that may be repeated or hold a comma-separated list.
  func list(_ name: String) -> [String] {
    values(name).flatMap { $0.split { $0 == "," || $0.isWhitespace } }.map(String.init)
  }

  /// The swarm that a positional argument names.
  func swarmName(_ index: Int = 0) throws -> String {
    let name = try argument(index, index == 0 ? "NAME" : "OTHER")
    guard SwarmGenesis.isValidName(name) else {
      throw UsageError(
        "'\(name)' is not a swarm name: use up to 32 lowercase letters, digits and hyphens, "
          + "beginning with a letter")
    }
    return name
  }
}
