package import SwarmBackend
internal import QuestionService
internal import Merkle
internal import ControlService
package import JSONText
internal import Primitives
internal import Records
package import ServiceKit

extension NodeHealth: DescribedObject {
  package static var title: String? { "Health" }
  package static let properties: [Property<NodeHealth>] = [
    Property("status", as: .choice(["alive"])) { _ in "alive" }, Property("version") { $0.version },
    Property("pendingWrites", note: "Operations waiting to become durable.") { $0.pendingWrites },
    Property("pendingReads") { $0.pendingReads },
    Property("pendingBundles", note: "Received bundles waiting for their dependencies.") {
      $0.pendingBundles
    },
    Property("behindBundles", note: "The largest replication lag of a connected peer, in bundles.")
    {
      $0.lagBundles
    },
  ]
}

extension [ConditionReport] {
  /// The conditions that prevent a node from serving agents.
  package var blockers: [ConditionReport] { filter { $0.condition.readiness == .notReady } }
  /// The conditions that need attention but do not affect readiness, with their remedies.
  var warnings: [String] { filter { $0.condition.readiness != .notReady }.map(\.text) }

  /// The health fields shared by the readiness and status responses.
  static let properties: [Property<[ConditionReport]>] = [
    Property("warnings", note: "Problems that need attention but do not stop the node serving.") {
      $0.warnings
    },
    Property("troubles", note: "The active health conditions.") { $0 },
  ]
}

extension JSONWriter {
  /// Writes a list of health conditions.
  package mutating func write(_ conditions: [ConditionReport]) { conditions.write(to: &self) }
}

/// The readiness response of a ready node.
struct ReadyView: DescribedObject {
  let conditions: [ConditionReport]

  static var title: String? { "Ready" }
  static let properties: [Property<ReadyView>] = [
    Property("status", as: .choice(["ready"])) { _ in "ready" },
    Property(all: [ConditionReport].properties) { $0.conditions },
  ]
}

/// The status of a node, including its control plane.
struct StatusView: DescribedObject {
  let status: NodeStatus
  let decisions: DecisionStatus
  let control: ControlStatus
  let nowMilliseconds: UInt64
  let protection: [SwarmProtection]

  static var title: String? { "NodeStatus" }
  static let properties: [Property<StatusView>] = [
    Property(all: NodeStatus.identityProperties) { $0.status },
    Property("now", note: "The current cluster time.") { Timestamp($0.nowMilliseconds) },
    Property(all: NodeStatus.stateProperties) { $0.status }, Property("decisions") { $0.decisions },
    Property("control") { ControlSummary(status: $0.control) },
    Property(
      optional: "protection", note: "Intended and actual protection: in main, that of every swarm."
    ) { Optional($0.protection) },
  ]

  private struct ControlSummary: DescribedObject {
    let status: ControlStatus

    static var title: String? { "ControlSummary" }
    static let properties = [
      Property(all: ControlStatus.summary) { (summary: Self) in summary.status }
    ]
  }
}

extension NodeStatus {
  fileprivate static let identityProperties: [Property<NodeStatus>] = [
    Property("node") { $0.node },
    Property("name", note: "The name in node.json.") { $0.name },
    Property("cluster") { $0.cluster.digest },
    Property("swarm") { $0.swarm }, Property("version") { $0.version },
    Property("startedAt") { Timestamp($0.startedMilliseconds) },
  ]

  fileprivate static let stateProperties: [Property<NodeStatus>] = [
    Property("frontier", note: "The number of the last applied bundle of each lane.") {
      $0.frontier
    },
    Property(
      "syncedFrontier", note: "The number of the last bundle of each lane that is synced to disk."
    ) {
      $0.syncedFrontier
    },
    Property(
      "lanesRoot", note: "The Merkle root of all lanes. Equal on nodes with the same frontier."
    ) {
      $0.lanesRoot
    },
    Property(
      "rowsDigest",
      note: "The digest of all rows. Equal on nodes with the same release, frontier and ledger."
    ) {
      $0.rowsDigest
    },
    Property("operations", note: "The number of operations applied.") { $0.operations },
    Property("voters") { $0.voters },
    Property("votersReachable", note: "The number of live, connected voters, including this node.")
    { $0.votersReachable },
    Property("quorum", note: "The number of voters that form a majority.") { $0.quorum },
    Property("ready") { $0.conditions.blockers.isEmpty },
    Property("notReady", note: "The reasons why the node is not ready.") {
      $0.conditions.blockers.map(\.reason)
    },
    Property(all: [ConditionReport].properties) { $0.conditions },
    Property(
      "clockOffsetMilliseconds", as: .integer,
      note: "The offset of the host's clock from cluster time; positive if ahead."
    ) { $0.clockOffsetMilliseconds },
    Property("pendingWrites", note: "Operations waiting to become durable.") { $0.pendingWrites },
    Property("pendingReads") { $0.pendingReads },
    Property("pendingBundles", note: "Received bundles waiting for their dependencies.") {
      $0.pendingBundles
    },
    Property("storageBytes", note: "The size of the database and its write-ahead log.") {
      $0.storageBytes
    },
    Property("peers") { $0.peers },
  ]
}

extension PeerStatus: DescribedObject {
  package static var title: String? { "Peer" }
  package static let properties: [Property<PeerStatus>] = [
    Property("node") { $0.node }, Property("address") { $0.address },
    Property("connected") { $0.isConnected },
    Property("behindBundles", note: "The peer's replication lag behind this node, in bundles.") {
      $0.lagBundles
    },
    Property("roundTripMicroseconds", note: "The latest round-trip time; null until measured.") {
      $0.roundTripMicroseconds
    },
  ]
}

extension LaneStatus: DescribedObject {
  package static var title: String? { "Lane" }
  package static let properties: [Property<LaneStatus>] = [
    Property("lane") { $0.lane },
    Property("node") { $0.node },
    Property("number", note: "The number of the last applied bundle.") { $0.number },
    Property("syncedNumber", note: "The number of the last bundle synced to disk.") {
      $0.syncedNumber
    },
    Property(
      "base", note: "The number of the last pruned bundle. This node stores only later ones."
    ) { $0.base },
    Property("operations") { $0.operations },
    Property("lastAt") { Timestamp($0.lastTime.milliseconds) },
    Property("root", note: "The Merkle root of the lane's bundle headers.") { $0.root },
    Property(
      "forked", note: "Whether the lane's node signed two different bundles with the same number."
    ) { $0.isForked },
  ]
}

/// The lanes and their Merkle root.
struct LaneList: DescribedObject {
  let lanes: [LaneStatus]
  let lanesRoot: Digest

  static var title: String? { "LaneList" }
  static let properties: [Property<LaneList>] = [
    Property("lanes") { $0.lanes }, Property("lanesRoot") { $0.lanesRoot },
  ]
}
