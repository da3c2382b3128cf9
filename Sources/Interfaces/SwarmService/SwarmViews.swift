internal import SwarmBackend
internal import ControlService
internal import ControlCore
internal import Primitives
internal import Records
internal import ServiceKit

extension CaseIterable {
  /// The cases as the API spells them.
  static var caseNames: [String] { allCases.map { "\($0)" } }

  init?(caseName: String) {
    guard let match = Self.allCases.first(where: { "\($0)" == caseName }) else { return nil }
    self = match
  }
}

/// The settings of a swarm that a request changes.
struct SwarmChanges: Request {
  private var values: [SwarmOption: UInt64] = [:]

  var list: [SwarmOptionValue] {
    SwarmOption.allCases.compactMap { option in values[option].map { SwarmOptionValue(option, $0) }
    }
  }

  subscript(flag option: SwarmOption) -> Bool? {
    get { values[option].map { $0 == 1 } }
    set { values[option] = newValue.map { $0 ? 1 : 0 } }
  }

  static var title: String? { "SwarmChanges" }
  static let fields: [Field<SwarmChanges>] = SwarmOption.allCases.map { option in
    option.isFlag
      ? Field("\(option)", .flag, \.[flag: option], option.note)
      : Field("\(option)", .integer(option.range.signed), \.values[option], option.note)
  }
}

extension ClosedRange<UInt64> {
  var signed: ClosedRange<Int64> { Int64(lowerBound)...Int64(upperBound) }
}

extension SwarmOption {
  fileprivate var note: String {
    switch self {
    case .priority: "The priority on a busy node, from 1 (highest) to 5."
    case .maxAgents:
      "The maximum number of agents, without suspended, erased and revoked ones; 0 for no limit."
    case .memoryBytes: "The memory budget per host."
    case .maxMemoryBytes: "The memory budget up to which the autoscaler may go."
    case .diskBytes: "The disk budget per host; 0 for no limit."
    case .backupEverySeconds: "The interval between incremental backups."
    case .autoscale: "Whether the autoscaler adjusts the memory budget and desiredAgents."
    case .encrypted: "Whether hosts need a master key, and backups a recipient."
    case .scaleIntervalSeconds: "The interval between the autoscaler's samples."
    case .scaleCooldownSeconds: "The minimum time between the autoscaler's steps."
    }
  }
}

/// A host of a swarm.
struct HostView: DescribedObject {
  let host: SwarmReplica
  let member: MemberStatus?
  /// Whether the host serves the swarm; `nil` if the hosts were not queried.
  var isReady: Bool?

  init(_ host: SwarmReplica, among members: [MemberStatus], isReady: Bool? = nil) {
    self.host = host
    self.isReady = isReady
    member = members.first { $0.node == host.node }
  }

  var name: String { member?.name ?? host.node.key.short }
  var state: String { host.isLeaving ? "leaving" : host.state == .active ? "active" : "joining" }

  static var title: String? { "SwarmHost" }
  static let properties: [Property<HostView>] = [
    Property("node") { $0.host.node }, Property("name") { $0.name },
    Property("state", as: .choice(["joining", "active", "leaving"])) { $0.state },
    Property("apiAddress") { $0.member?.apiAddress ?? "" },
    Property(optional: "ready", note: "Whether the host serves the swarm. Only in health reports.")
    { $0.isReady },
  ]
}

/// A swarm with its settings.
struct SwarmView: DescribedObject {
  let swarm: SwarmRecord
  let members: [MemberStatus]
  /// A state that the record does not show.
  var state: String?
  var adminToken: String?

  var createdID: String? { swarm.name }

  static var title: String? { "SwarmDetails" }
  static let properties: [Property<SwarmView>] =
    identity
    + SwarmOption.allCases.map { option in
      option.isFlag
        ? Property("\(option)") { $0.swarm.settings[option] == 1 }
        : Property("\(option)") { $0.swarm.settings[option] }
    }

  private static let identity: [Property<SwarmView>] = [
    Property("id") { $0.swarm.genesis.id.identifier }, Property("name") { $0.swarm.name },
    Property(
      "state", as: .choice(["starting", "active", "draining", "terminated"]),
      note: "starting: created, but its hosts were not ready within the request's timeout."
    ) { $0.state ?? ($0.swarm.drainingMilliseconds == nil ? "active" : "draining") },
    Property("environment", as: .choice(SwarmEnvironment.caseNames)) {
      "\($0.swarm.settings.environment)"
    },
    Property("isolation", as: .choice(SwarmIsolation.caseNames)) {
      "\($0.swarm.settings.isolation)"
    },
    Property("validatorChanges", as: .choice(["auto", "manual"])) {
      $0.swarm.genesis.followsHosts ? "auto" : "manual"
    },
    Property(optional: "signed", note: "True if agents sign their statements.") {
      $0.swarm.genesis.isSigned ? true : nil
    },
    Property("hosts") { view in view.swarm.hosts.map { HostView($0, among: view.members) } },
    Property(optional: "adminToken", note: "Shown only once. Absent if the request supplied one.") {
      $0.adminToken
    },
    Property("desiredAgents", note: "The pool size that the autoscaler asks for.") {
      $0.swarm.scale.agents
    },
    Property("scaledAt", note: "The time of the autoscaler's last step; null before the first.") {
      $0.swarm.scaledMilliseconds == 0 ? nil : Timestamp($0.swarm.scaledMilliseconds)
    },
    Property("controlBytes") { $0.swarm.settings.controlBytes },
  ]
}
