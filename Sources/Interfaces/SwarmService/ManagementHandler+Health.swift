package import SwarmBackend
internal import ControlService
package import Records
package import ServiceKit
package import ControlCore
internal import Primitives

extension Endpoint<ManagementHandler> {
  static let health: [Endpoint] = [
    Endpoint(
      "getSwarmHealth", .init(.get, "/v1/swarms/{swarm}/health", sdk: "swarms.health"),
      "Returns a swarm's health, usage and limits, as its hosts report them.", .agentOrOperator,
      .node, policy: .read(of: .node, scope: .management), problems: [.unknownSwarm],
      ManagementHandler.health),
    Endpoint(
      "getSwarmHistory", .init(.get, "/v1/swarms/{swarm}/history", sdk: "swarms.history"),
      "Returns a swarm's usage over the last day, at intervals of 30 s.", .agentOrOperator, .node,
      policy: .read(of: .node, scope: .management),
      problems: [.unknownSwarm], ManagementHandler.history),
  ]
}

/// The health of a swarm, judged from the reports of its hosts.
package struct SwarmHealth {
  /// The highest finality lag of a healthy swarm.
  private static let finalSecondsMax: UInt64 = 30

  /// `healthy`, `degraded` or `unhealthy`.
  package let status: String
  /// The highest usage of any host; worker counts are summed over all hosts.
  package private(set) var usage = SwarmUsage()
  /// The current limits.
  package let limits: SwarmCapacity
  private let swarm: SwarmRecord
  private let hosts: [HostView]
  private let reports: [HostReport]
  private let reasons: [String]
  private let inbox: InboxStatus
  private let protection: SwarmProtection?

  package init(
    _ swarm: SwarmRecord, _ byHost: [NodeID: HostReport], in state: ControlState,
    members: [MemberStatus], protection: [SwarmProtection]
  ) {
    self.protection = protection.first { $0.name == swarm.name }
    let reports = swarm.hosts.compactMap { byHost[$0.node] }
    self.swarm = swarm
    self.reports = reports
    limits = state.limits(of: swarm)
    inbox = state.inbox(of: swarm.number, at: reports.map(\.usage.milliseconds).max() ?? 0)
    hosts = swarm.hosts.map {
      HostView($0, among: members, isReady: byHost[$0.node]?.isReady ?? false)
    }
    for field in [
      \SwarmUsage.milliseconds, \.agents, \.memoryBytes, \.diskBytes, \.openQuestions, \.backlog,
    ] { usage[keyPath: field] = reports.map { $0.usage[keyPath: field] }.max() ?? 0 }
    for field in [\SwarmUsage.workers, \.busyWorkers] {
      usage[keyPath: field] = reports.reduce(0) { $0 + $1.usage[keyPath: field] }
    }
    let failures = SwarmHealth.failures(of: swarm, byHost)
    var warnings = hosts.flatMap { host in
      (byHost[host.host.node]?.reasons ?? ["no response"]).map { "\(host.name): \($0)" }
    }
    for (name, used, limit) in [
      ("maxAgents", usage.agents, limits.agents),
      ("memoryBytes", usage.memoryBytes, limits.memoryBytes),
      ("diskBytes", usage.diskBytes, swarm.settings[.diskBytes]),
    ] where limit > 0 && used * 10 > limit * 9 {
      warnings.append("\(used) of \(limit) \(name) are used")
    }
    if swarm.settings.isolation == .strict, !reports.contains(where: \.copiesBackups) {
      warnings.append("the swarm is strict, and no host has backup.command in its node.json")
    }
    for member in members
    where swarm.settings.isEncrypted && byHost[member.node]?.hasMasterKey == false {
      warnings.append(
        "\(member.name) has no master key, and stores the swarm's control records in plaintext")
    }
    warnings +=
      SwarmHealth.gaps(in: self.protection, of: swarm, reports) + SwarmHealth.warnings(inbox)
    reasons = failures + warnings
    status = failures.isEmpty ? (warnings.isEmpty ? "healthy" : "degraded") : "unhealthy"
  }

  private static func warnings(_ inbox: InboxStatus) -> [String] {
    var warnings = inbox.congestedSources.map { "the queue from \($0) is over 90 % full" }
    if inbox.deadCount > 0 {
      warnings.append(
        "the inbox has dead messages (\(inbox.deadCount)); requeue them, or cancel at the source")
    }
    return warnings
  }

  private static func gaps(
    in protection: SwarmProtection?, of swarm: SwarmRecord, _ reports: [HostReport]
  ) -> [String] {
    var gaps = (protection?.problems ?? []).filter {
      [SwarmProtection.noBackups, "backup-failed", HealthCondition.masterKeyMissing.rawValue]
        .contains($0.name)
    }.map(\.text)
    if swarm.settings.isolation == .strict, let shortage = protection?.hostShortage {
      gaps.append(shortage)
    }
    let hosts = swarm.hosts.count
    let validators = reports.count(where: \.isValidator)
    if swarm.changingHost == nil, reports.count(where: \.isReady) == hosts,
      (validators - 1) / 3 < (hosts - 1) / 3
    {
      gaps.append(SwarmProtection.describeGap(validators: validators, hosts: hosts, of: swarm.name))
    }
    return gaps
  }

  private static func failures(of swarm: SwarmRecord, _ reports: [NodeID: HostReport]) -> [String] {
    var failures: [String] = []
    let hasMajorities = swarm.voterSets.allSatisfy { voters in
      let readyCount = voters.count { reports[$0]?.isReady ?? false }
      return 2 * readyCount > voters.count
    }
    if !hasMajorities {
      failures.append("no majority of the hosts is ready, so quorum writes fail")
    }
    let readyHosts = reports.values.filter(\.isReady)
    let present = readyHosts.count(where: \.isValidator)
    let quorum = readyHosts.map(\.validatorQuorum).min() ?? 1
    if present < quorum {
      failures.append(
        "finality needs \(quorum) validators, and \(present) are ready; "
          + "start the others, add them again if they were removed, or restore the swarm "
          + "with 'swarmoracle swarm recover'")
    } else if let age = readyHosts.map(\.finalAgeSeconds).min(), age > finalSecondsMax {
      failures.append("nothing has become final for \(age) s")
    }
    return failures
  }

  /// The load as the autoscaler sees it. A host that did not report has no free memory.
  package var sample: Autoscaler.Sample {
    Autoscaler.Sample(
      memoryPercent: 100 * usage.memoryBytes / limits.memoryBytes, backlog: usage.backlog,
      utilizationPercent: 100 * usage.busyWorkers / max(usage.workers, 1),
      freeBytes: reports.count < hosts.count ? 0 : reports.map(\.freeBytes).min() ?? 0)
  }
}

extension SwarmHealth: DescribedObject {
  package static var title: String? { "SwarmHealth" }
  package static let properties: [Property<SwarmHealth>] = [
    Property("name") { $0.swarm.name },
    Property("status", as: .choice(["healthy", "degraded", "unhealthy"])) { $0.status },
    Property("reasons") { $0.reasons }, Property("hosts") { $0.hosts },
    Property("usage") { $0.usage }, Property(optional: "protection") { $0.protection },
    Property(
      "limits",
      of: [
        Property("maxAgents") { $0.limits.agents },
        Property("memoryBytes") { $0.limits.memoryBytes },
        Property("diskBytes") { $0.swarm.settings[.diskBytes] },
      ]),
    Property("backlog") { $0.usage.backlog },
    Property("queue", note: "The number of open messages to the swarm.") { $0.inbox.openCount },
    Property("queueAgeSeconds", note: "The age of the oldest one, apart from repeating syncs.") {
      $0.inbox.ageSeconds
    },
    Property("deadMessages", note: "The number of dead messages to the swarm.") {
      $0.inbox.deadCount
    },
    Property("desiredAgents") { $0.swarm.scale.agents },
    Property(
      "backupAgeSeconds",
      note: "How long writes have waited for a backup; null if no host makes any."
    ) { $0.reports.compactMap(\.backupAgeSeconds).min() },
    Property("finalAgeSeconds", note: "How long writes have waited for finality.") {
      $0.reports.map(\.finalAgeSeconds).max() ?? 0
    },
  ]
}

private struct UsageHistory: DescribedObject {
  let samples: [SwarmUsage]

  static var title: String? { "SwarmHistory" }
  static let properties: [Property<UsageHistory>] = [Property("samples") { $0.samples }]
}

extension ManagementHandler {
  func reports(on swarm: SwarmNumber = 0, from nodes: [NodeID], withHistory: Bool = false)
    -> Deferred<[NodeID: HostReport]>
  {
    guard let directory, !nodes.isEmpty else { return .now([:]) }
    return .later { done in
      directory.reports(on: swarm, from: nodes, withHistory: withHistory) { done(.success($0)) }
    }
  }

  fileprivate func health() throws(APIProblem) -> Deferred<SwarmHealth> {
    let swarm = try requestedSwarm()
    let others = eligibleHosts.filter {
      swarm.settings.isEncrypted && $0.isReachable && swarm.host($0.node) == nil
    }
    return try reports(on: swarm.number, from: swarm.hosts.map(\.node) + others.map(\.node)).map {
      SwarmHealth(swarm, $0, in: state, members: members, protection: directory?.protection ?? [])
    }
  }

  fileprivate func history() throws(APIProblem) -> Deferred<UsageHistory> {
    let swarm = try requestedSwarm()
    return try reports(on: swarm.number, from: swarm.hosts.map(\.node), withHistory: true).map {
      UsageHistory(samples: $0.values.map(\.history).max { $0.count < $1.count } ?? [])
    }
  }
}
