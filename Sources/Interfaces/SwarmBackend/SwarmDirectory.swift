package import Wire
package import Records
package import ServiceKit
package import ControlCore
internal import Primitives

/// One node's access to the swarms of its cluster. The threading rules of `ClockBackend` apply.
package protocol SwarmDirectory: AnyObject {
  /// The control state of the whole cluster. Retaining a copy slows down updates (copy-on-write).
  var controlState: ControlState { get }
  /// The operator key and what depends on it.
  var membership: (any MembershipBackend)? { get }
  /// The RAM of this node.
  var hostMemoryBytes: UInt64 { get }
  /// The protection of every swarm, `main` first. Other hosts' parts are a few seconds old.
  var protection: [SwarmProtection] { get }
  /// Returns the JSON document against which a swarm's proofs and backups are verified.
  func genesis(of swarm: SwarmRecord) -> [UInt8]
  /// Requests reports on a swarm from nodes; 0 means no swarm. A node that takes over a second is
  /// omitted.
  func reports(
    on swarm: SwarmNumber, from nodes: [NodeID], withHistory: Bool,
    completion: @escaping ([NodeID: HostReport]) -> Void)
  /// Fetches a message's content from a host of its source swarm; `nil` if no host can provide it.
  func content(
    of message: QueuedMessage, after key: String, completion: @escaping ([UInt8]?) -> Void)
}

extension SwarmDirectory {
  /// Asks a swarm's hosts for their reports.
  package func reports(
    on swarm: SwarmRecord, withHistory: Bool, completion: @escaping ([NodeID: HostReport]) -> Void
  ) {
    reports(
      on: swarm.number, from: swarm.hosts.map(\.node), withHistory: withHistory,
      completion: completion)
  }
}

/// The resources that a swarm uses at one host.
package struct SwarmUsage: Hashable, Sendable {
  /// The time of the measurement.
  package var milliseconds: UInt64 = 0
  /// Agents that are registered and not suspended.
  package var agents: UInt64 = 0
  /// The estimated memory.
  package var memoryBytes: UInt64 = 0
  /// The size of the swarm's directory.
  package var diskBytes: UInt64 = 0
  /// Questions that accept answers.
  package var openQuestions: UInt64 = 0
  /// Open questions below `minimumAnswers`, and open messages.
  package var backlog: UInt64 = 0
  /// The workers of pools that report to this host.
  package var workers: UInt64 = 0
  package var busyWorkers: UInt64 = 0

  package init() {}

  fileprivate static var fields: [WritableKeyPath<SwarmUsage, UInt64>] {
    [
      \.milliseconds, \.agents, \.memoryBytes, \.diskBytes, \.openQuestions, \.backlog, \.workers,
      \.busyWorkers,
    ]
  }
}

extension SwarmUsage: DescribedObject {
  package static var title: String? { "SwarmUsage" }
  package static let properties: [Property<SwarmUsage>] = [
    Property("at") { Timestamp($0.milliseconds) },
    Property("agents", note: "Registered agents that are not suspended.") { $0.agents },
    Property("memoryBytes", note: "An estimate from the swarm's contents.") { $0.memoryBytes },
    Property("diskBytes") { $0.diskBytes }, Property("openQuestions") { $0.openQuestions },
    Property("backlog", note: "Open questions below minimumAnswers, plus open messages.") {
      $0.backlog
    },
    Property("workers") { $0.workers }, Property("busyWorkers") { $0.busyWorkers },
  ]
}

/// One host's report on a swarm.
package struct HostReport: Hashable, Sendable {
  /// The samples of one day, at intervals of 30 s.
  package static let historyMax = 2_880
  private static let reasonsMax = 32

  /// Whether the host serves the swarm.
  package var isReady = false
  /// Whether the host validates its blocks.
  package var isValidator = false
  /// The number of validators that finality needs.
  package var validatorQuorum: UInt64 = 0
  /// The finality lag.
  package var finalAgeSeconds: UInt64 = 0
  /// The backup lag; `nil` without scheduled backups.
  package var backupAgeSeconds: UInt64?
  /// Whether backups are copied off the host.
  package var copiesBackups = false
  /// Whether the node encrypts what it stores.
  package var hasMasterKey = false
  /// Whether the node rejects writes. It is a trailing byte, sent only if set.
  package var isReadOnly = false
  /// The host's free memory.
  package var freeBytes: UInt64 = 0
  /// The host's health conditions for the swarm.
  package var reasons: [String] = []
  /// The current usage.
  package var usage = SwarmUsage()
  /// Earlier usage, oldest first.
  package var history: [SwarmUsage] = []

  package init() {}
}

extension HostReport: WireCodable {
  package func encode(into writer: inout WireWriter) {
    for flag in [isReady, isValidator, copiesBackups, hasMasterKey] {
      writer.write(UInt8(flag ? 1 : 0))
    }
    for number in [
      validatorQuorum, finalAgeSeconds, backupAgeSeconds.map { $0 + 1 } ?? 0, freeBytes,
    ] { writer.writeVariable(number) }
    writer.writeVariable(UInt64(min(reasons.count, HostReport.reasonsMax)))
    for reason in reasons.prefix(HostReport.reasonsMax) {
      writer.writeText(String(reason.unicodeScalars.prefix(512)))
    }
    writer.writeVariable(UInt64(history.count))
    for sample in history + [usage] {
      for field in SwarmUsage.fields { writer.writeVariable(sample[keyPath: field]) }
    }
    if isReadOnly { writer.write(UInt8(1)) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    // Bounded, so that sums, percentages and dates cannot overflow.
    let limit: UInt64 = 1 << 47
    isReady = try cursor.readUInt8(span) == 1
    isValidator = try cursor.readUInt8(span) == 1
    copiesBackups = try cursor.readUInt8(span) == 1
    hasMasterKey = try cursor.readUInt8(span) == 1
    validatorQuorum = try cursor.readVariable(span, limit: limit)
    finalAgeSeconds = try cursor.readVariable(span, limit: limit)
    let age = try cursor.readVariable(span, limit: limit)
    backupAgeSeconds = age == 0 ? nil : age - 1
    freeBytes = try cursor.readVariable(span)
    for _ in 0..<(try cursor.readCount(span, limit: HostReport.reasonsMax)) {
      reasons.append(try cursor.readText(span, limit: 2_048))
    }
    for _ in 0...(try cursor.readCount(span, limit: HostReport.historyMax)) {
      for field in SwarmUsage.fields {
        usage[keyPath: field] = try cursor.readVariable(span, limit: limit)
      }
      history.append(usage)
    }
    history.removeLast()
    if cursor.offset < span.byteCount { isReadOnly = try cursor.readUInt8(span) == 1 }
  }
}
