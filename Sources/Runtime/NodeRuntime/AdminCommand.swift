internal import Configuration
internal import JSONText
internal import Primitives
package import QUICTransport
package import Records
package import SwarmRuntime

/// An operator's command on a node's admin socket: one JSON object per line.
package enum AdminCommand: Equatable, Sendable {
  /// Back up a swarm.
  case backup(BackupOptions)
  /// Have a host of a swarm back it up to its own directory.
  case backupElsewhere
  /// Take the next step in giving a restored swarm its hosts and validators.
  case grow(count: Int, preferred: [NodeID])
  /// Consent to a change of validators.
  case consent(add: [NodeID], remove: [NodeID])
  /// Inject faults on the links to these peers, replacing earlier ones unless `isAddition`. The
  /// seed determines the randomness.
  case faults([PeerFault], seed: UInt64, isAddition: Bool)
  /// Append unchecked operations to this node's lane of a signed swarm.
  case inject([[UInt8]])
  /// Nullify the views in which this node may have voted before it lost its vote journal.
  case resumeVoting
  /// Delete a swarm's files from the trash, and optionally its orphaned ones.
  case purge(orphans: Bool = false)
  /// Create the swarm that `SwarmRestore` has prepared in a directory.
  case restore(from: String, allowsCopy: Bool, joins: Bool = false)
  /// Rotate the data keys of one swarm, or all.
  case rotateKeys(swarm: String?, waits: Bool)
  /// Scrub the databases now.
  case scrub
  /// Clear the health condition `data-lost`.
  case acknowledgeLoss
  /// Read the pinned operator key again.
  case trust
  /// Report the node's status.
  case status
  /// Transfer Raft leadership to the given node, or to the best candidate.
  case transfer(NodeID?)

  /// The maximum number of peers with injected faults.
  package static let faultsMax = 256
  /// The longest delay or jitter, in milliseconds.
  package static let delayMillisecondsMax: Int64 = 60_000

  private static func object(in line: String) throws(AdminCommandError) -> AdminObject {
    let value: JSONValue
    do throws(JSONError) {
      value = try JSONValue.parse(Array(line.utf8))
    } catch {
      throw AdminCommandError("the line is not valid JSON: \(error)")
    }
    return try AdminObject(value, "the line")
  }

  /// Returns the swarm that a line is about.
  static func swarm(in line: String) throws(AdminCommandError) -> String {
    let object = try object(in: line)
    return object.has("swarm") ? try object.text("swarm") : Genesis.swarmName
  }

  /// Parses a line, rejecting unknown commands and fields.
  package init(_ line: String) throws(AdminCommandError) {
    let object = try AdminCommand.object(in: line)
    let name = try object.text("command")
    switch name {
    case "backup":
      try object.expect(["command", "to", "full", "allowIncomplete", "recipients", "swarm"])
      self = .backup(try AdminCommand.backup(object))
    case "consent":
      try object.expect(["command", "add", "remove", "swarm"])
      self = .consent(
        add: try AdminCommand.nodes(object, "add"), remove: try AdminCommand.nodes(object, "remove")
      )
    case "faults":
      try object.expect(["command", "faults", "seed", "add"])
      let faults = try AdminCommand.faults(object.array("faults"))
      let seed = try object.integer("seed", in: 0...Int64.max) ?? 0
      self = .faults(faults, seed: UInt64(seed), isAddition: try object.flag("add"))
    case "heal":
      try object.expect(["command"])
      self = .faults([], seed: 0, isAddition: false)
    case "backup-elsewhere", "grow", "inject", "purge", "restore":
      self = try Self.swarmCommand(name, object)
    case "resume-voting":
      try object.expect(["command", "swarm"])
      self = .resumeVoting
    case "rotate-keys":
      try object.expect(["command", "swarm", "wait"])
      self = try .rotateKeys(
        swarm: object.has("swarm") ? object.text("swarm") : nil, waits: object.flag("wait"))
    case "scrub", "trust":
      try object.expect(["command"])
      self = name == "scrub" ? .scrub : .trust
    case "acknowledge-loss":
      try object.expect(["command"])
      self = .acknowledgeLoss
    case "status":
      try object.expect(["command"])
      self = .status
    case "transfer":
      try object.expect(["command", "node"])
      self = .transfer(
        object.has("node") ? NodeID(key: try AdminCommand.digest(object, "node")) : nil)
    default:
      throw AdminCommandError(
        "unknown command '\(name)'; expected acknowledge-loss, backup, backup-elsewhere, "
          + "consent, faults, grow, heal, inject, purge, restore, resume-voting, rotate-keys, "
          + "scrub, status, transfer or trust")
    }
  }

  private static func swarmCommand(_ name: String, _ object: AdminObject) throws(AdminCommandError)
    -> Self
  {
    switch name {
    case "backup-elsewhere":
      try object.expect(["command", "swarm"])
      return .backupElsewhere
    case "grow":
      try object.expect(["command", "swarm", "hosts", "prefer"])
      return try .grow(
        count: Int(object.integer("hosts", in: 1...Int64(SwarmGenesis.hostsMax)) ?? 1),
        preferred: nodes(object, "prefer"))
    case "inject":
      try object.expect(["command", "swarm", "operations"])
      // The socket's limit on a line keeps their bytes within the limits of a bundle.
      let operations = try object.array("operations").map { $0.string.flatMap(Base64.bytes) ?? [] }
      guard (1...BundleLimits.operationsMax).contains(operations.count), !operations.contains([])
      else {
        throw AdminCommandError(
          "operations must be 1 to \(BundleLimits.operationsMax) non-empty Base64 strings")
      }
      return .inject(operations)
    case "purge":
      try object.expect(["command", "swarm", "orphaned"])
      return .purge(orphans: try object.flag("orphaned"))
    default:
      // The command line sends `protect`, which nodes of the previous release need.
      try object.expect(["command", "from", "allowCopy", "protect", "join"])
      return try .restore(
        from: object.text("from"), allowsCopy: object.flag("allowCopy"),
        joins: object.flag("join"))
    }
  }

  private static func backup(_ object: AdminObject) throws(AdminCommandError) -> BackupOptions {
    var options = BackupOptions()
    if object.has("to") {
      let directory = try object.text("to")
      guard directory.hasPrefix("/") else {
        throw AdminCommandError("to is '\(directory)': expected an absolute directory path")
      }
      options.directory = directory
    }
    options.isFull = try object.flag("full")
    options.allowsIncomplete = try object.flag("allowIncomplete")
    guard object.has("recipients") else { return options }
    for (index, entry) in try object.array("recipients").enumerated() {
      do {
        options.recipients.append(
          try ArchiveRecipient(text: entry.string ?? "", source: "recipients[\(index)]"))
      } catch {
        throw AdminCommandError("\(error)")
      }
    }
    return options
  }

  private static func faults(_ list: [JSONValue]) throws(AdminCommandError) -> [PeerFault] {
    guard list.count <= AdminCommand.faultsMax else {
      throw AdminCommandError(
        "faults has \(list.count) entries; the maximum is \(AdminCommand.faultsMax)")
    }
    var faults: [PeerFault] = []
    for (index, entry) in list.enumerated() {
      let fault = try AdminCommand.fault(AdminObject(entry, "faults[\(index)]"))
      guard !faults.contains(where: { $0.key == fault.key }) else {
        throw AdminCommandError("faults[\(index)].peer is listed twice")
      }
      faults.append(fault)
    }
    return faults
  }

  private static func fault(_ object: AdminObject) throws(AdminCommandError) -> PeerFault {
    try object.expect(["peer", "block", "delayMilliseconds", "jitterMilliseconds", "lossPercent"])
    var fault = PeerFault(key: try digest(object, "peer"))
    let (blocksIn, blocksOut) = try object.block()
    fault.blocksIn = blocksIn
    fault.blocksOut = blocksOut
    fault.delayNanoseconds = try object.nanoseconds("delayMilliseconds")
    fault.jitterNanoseconds = try object.nanoseconds("jitterMilliseconds")
    fault.lossMillionths = try object.percentage("lossPercent")
    return fault
  }

  private static func nodes(
    _ object: AdminObject, _ key: String
  ) throws(AdminCommandError) -> [NodeID] {
    guard object.has(key) else { return [] }
    let list = try object.array(key)
    guard list.count <= Reconfiguration.nodesMax else {
      throw AdminCommandError(
        "\(key) lists \(list.count) nodes; the maximum is \(Reconfiguration.nodesMax)")
    }
    var nodes: [NodeID] = []
    for (index, entry) in list.enumerated() {
      guard let digest = entry.string.flatMap({ Digest(hexadecimal: $0) }) else {
        throw AdminCommandError("\(key)[\(index)] must be a node id of 64 hexadecimal digits")
      }
      nodes.append(NodeID(key: digest))
    }
    return nodes
  }

  private static func digest(
    _ object: AdminObject, _ key: String
  ) throws(AdminCommandError) -> Digest {
    guard let digest = Digest(hexadecimal: try object.text(key)) else {
      throw AdminCommandError("\(object.path(key)) must be a node id of 64 hexadecimal digits")
    }
    return digest
  }
}

/// The reason why an admin command was rejected.
package struct AdminCommandError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The problem and the expected input.
  package let description: String

  init(_ description: String) {
    self.description = description
  }
}

/// A JSON object in a command, with its path for error messages.
private struct AdminObject {
  let name: String
  private let fields: [JSONMember]

  init(_ value: JSONValue, _ name: String) throws(AdminCommandError) {
    guard let fields = value.object else {
      throw AdminCommandError("\(name) is not a JSON object")
    }
    self.name = name
    self.fields = fields
  }

  func path(_ key: String) -> String { name == "the line" ? key : "\(name).\(key)" }

  func has(_ key: String) -> Bool { value(key) != nil }

  func expect(_ keys: [String]) throws(AdminCommandError) {
    for field in fields where !keys.contains(field.key) {
      throw AdminCommandError(
        "\(path(field.key)) is unknown; valid fields are \(keys.joined(separator: ", "))")
    }
  }

  func text(_ key: String) throws(AdminCommandError) -> String {
    guard let text = value(key)?.string else {
      throw AdminCommandError("\(path(key)) must be a string")
    }
    return text
  }

  func array(_ key: String) throws(AdminCommandError) -> [JSONValue] {
    guard let array = value(key)?.array else {
      throw AdminCommandError("\(path(key)) must be an array")
    }
    return array
  }

  func integer(
    _ key: String, in range: ClosedRange<Int64>
  ) throws(AdminCommandError) -> Int64? {
    guard let value = value(key) else { return nil }
    guard let number = value.integer, range.contains(number) else {
      throw AdminCommandError(
        "\(path(key)) must be an integer from \(range.lowerBound) to \(range.upperBound)")
    }
    return number
  }

  /// Reads a duration in milliseconds and returns it in nanoseconds.
  func nanoseconds(_ key: String) throws(AdminCommandError) -> UInt64 {
    guard let value = value(key) else { return 0 }
    let longest = AdminCommand.delayMillisecondsMax
    guard let nanoseconds = value.fixedPoint(scale: 6),
      (0...longest * 1_000_000).contains(nanoseconds)
    else {
      throw AdminCommandError("\(path(key)) must be from 0 to \(longest), with up to six decimals")
    }
    return UInt64(nanoseconds)
  }

  /// Reads a percentage and returns it in millionths.
  func percentage(_ key: String) throws(AdminCommandError) -> UInt32 {
    guard let value = value(key) else { return 0 }
    guard let millionths = value.fixedPoint(scale: 4), (0...1_000_000).contains(millionths) else {
      throw AdminCommandError("\(path(key)) must be from 0 to 100, with up to four decimals")
    }
    return UInt32(millionths)
  }

  func flag(_ key: String) throws(AdminCommandError) -> Bool {
    guard let value = value(key) else { return false }
    guard let flag = value.bool else {
      throw AdminCommandError("\(path(key)) must be true or false")
    }
    return flag
  }

  func block() throws(AdminCommandError) -> (isIn: Bool, isOut: Bool) {
    guard let value = value("block") else { return (false, false) }
    if let isBlocked = value.bool { return (isBlocked, isBlocked) }
    switch value.string {
    case "blockIn": return (true, false)
    case "blockOut": return (false, true)
    default: throw AdminCommandError("\(path("block")) must be true, false, blockIn or blockOut")
    }
  }

  private func value(_ key: String) -> JSONValue? { fields.first { $0.key == key }?.value }
}
