internal import Primitives
package import ControlCore
package import Records
package import ServiceKit

/// The comparison of a swarm's intended protection with its actual one.
package struct SwarmProtection: Sendable {
  /// The cluster as the assessing node sees it.
  package struct Cluster {
    package var members: [NodeID] = []
    /// The Raft voters.
    package var voters: [NodeID] = []
    package var names: [NodeID: String] = [:]
    package var reachable: Set<NodeID> = []
    /// The latest reports. A reachable node that has sent none yet counts as well.
    package var reports: [NodeID: ProtectionReport] = [:]
    package var nowMilliseconds: UInt64 = 0
    /// False once Raft has had no leader for longer than an election takes.
    package var hasLeader = true

    package init() {}
  }

  /// The number of nodes that may fail before a consistency level is unavailable.
  package struct Tolerance: Hashable, Sendable {
    package let level: String
    /// -1 if the level is unavailable now.
    package let actual: Int
    package let intended: Int

    fileprivate init(_ level: String, spare: Int, intended: Int) {
      self.level = level
      actual = max(spare, -1)
      self.intended = max(intended, 0)
    }
  }

  package let name: String
  package let hostCount: Int
  package let intendedHosts: Int
  package let validatorCount: Int
  package private(set) var tolerances: [Tolerance] = []
  package private(set) var backupAgeSeconds: UInt64?
  /// The faults that need an operator.
  package private(set) var problems: [ProtectionReport.Problem] = []
  /// The reasons why fewer nodes may fail than intended.
  package private(set) var warnings: [String] = []

  /// Assesses a swarm, or `main` for `nil`.
  package init(_ swarm: SwarmRecord?, in cluster: Cluster) {
    let number = swarm?.number ?? 0
    let hosts = swarm?.hosts.map(\.node) ?? cluster.members
    func working(_ nodes: [NodeID], _ test: KeyPath<ProtectionReport.Replica, Bool>) -> [NodeID] {
      nodes.filter { node in
        guard cluster.reachable.contains(node), hosts.contains(node) else { return false }
        guard let replica = cluster.reports[node]?.replicas[number] else { return true }
        return replica[keyPath: test]
      }
    }
    let replicas = hosts.compactMap { cluster.reports[$0]?.replicas[number] }
    let validators =
      replicas.filter { !$0.validators.isEmpty }.max { $0.epoch < $1.epoch }?.validators ?? hosts
    name = swarm?.name ?? "main"
    validatorCount = validators.count
    hostCount = swarm?.activeHosts.count ?? hosts.count
    intendedHosts = swarm?.intendedHosts ?? hosts.count
    let voters = cluster.voters
    let size = swarm?.intendedHosts ?? cluster.voters.count
    let links = DirectLinks(cluster)
    let majorities = (swarm?.voterSets ?? [voters]).map {
      links.spare(of: working($0, \.isServing), quorum: $0.count / 2 + 1)
    }
    let quorum = validators.count - (validators.count - 1) / 3
    let votingValidators = working(validators, \.canVote)
    let ready = votingValidators.count
    let raftVoters = voters.filter {
      cluster.reachable.contains($0) && !(cluster.reports[$0]?.lacksRaftVote ?? false)
    }
    let raftSpare = links.spare(of: raftVoters, quorum: voters.count / 2 + 1)
    tolerances = [
      Tolerance("local", spare: working(hosts, \.isServing).count - 1, intended: intendedHosts - 1),
      Tolerance("quorum", spare: majorities.min() ?? -1, intended: (size - 1) / 2),
      Tolerance(
        "final", spare: links.spare(of: votingValidators, quorum: quorum),
        intended: (max(size, validators.count) - 1) / 3),
      Tolerance(
        "ordered", spare: cluster.hasLeader ? raftSpare : -1, intended: (voters.count - 1) / 2),
    ]
    let relayLimitsTolerance =
      links.spare(of: votingValidators, quorum: quorum) < ready - quorum
      || raftSpare < raftVoters.count - voters.count / 2 - 1
    if relayLimitsTolerance {
      let names = links.relays.map { cluster.names[$0] ?? $0.key.short }.sorted()
      warnings.append(
        "too many members reach each other only through \(names.joined(separator: ", ")); add "
          + "a node that all can dial")
    }
    if let time = replicas.map(\.backedUpMilliseconds).max(), time > 0 {
      backupAgeSeconds = (cluster.nowMilliseconds - min(time, cluster.nowMilliseconds)) / 1_000
    }
    if !hosts.contains(where: cluster.reachable.contains) {
      problems.append(
        .init(
          "no-finality",
          "no host is reachable; start one, or if all disks are lost, terminate the swarm with "
            + "--force and see 'swarmoracle swarm restore --help'"))
    } else if ready < quorum {
      problems.append(
        .init(
          "no-finality",
          "finality needs \(quorum) validators, and \(ready) can vote; start the others, or if "
            + "they are lost for good, see 'swarmoracle swarm recover --help'"))
    }
    addProblems(of: hosts, number, cluster)
    // `main` should have four validators even with fewer Raft voters.
    let intendedValidators = min(swarm == nil ? max(size, 4) : size, hostCount)
    let toleratesFewerFaults = (validators.count - 1) / 3 < (intendedValidators - 1) / 3
    addWarnings(hasValidatorGap: swarm?.changingHost == nil && toleratesFewerFaults)
  }

  private mutating func addProblems(of hosts: [NodeID], _ number: SwarmNumber, _ cluster: Cluster) {
    for host in hosts where cluster.reachable.contains(host) {
      for problem in cluster.reports[host]?.replicas[number]?.problems ?? [] {
        problems.append(
          .init(problem.name, "\(cluster.names[host] ?? host.key.short): \(problem.text)"))
      }
    }
    let intendsBackups = cluster.reports.values.contains(where: \.makesBackups)
    let reachableHosts = hosts.filter(cluster.reachable.contains)
    let mayBeBackedUp = reachableHosts.contains { cluster.reports[$0]?.makesBackups ?? true }
    guard intendsBackups, !reachableHosts.isEmpty, !mayBeBackedUp else { return }
    problems.append(
      .init(
        Self.noBackups,
        "no reachable host makes backups; set backup.directory in the node.json of one"))
  }

  private mutating func addWarnings(hasValidatorGap: Bool) {
    if let hostShortage { warnings.append(hostShortage) }
    if hasValidatorGap {
      warnings.append(Self.describeGap(validators: validatorCount, hosts: hostCount, of: name))
    }
    let levels = tolerances.filter { $0.actual < $0.intended }.map {
      $0.actual < 0
        ? "\($0.level) is unavailable"
        : "\($0.level) tolerates \($0.actual) instead of \($0.intended)"
    }
    if !levels.isEmpty { warnings.append("node failures: " + levels.joined(separator: ", ")) }
  }

  /// The name of the problem that no host makes backups.
  package static let noBackups = "no-backups"

  /// The warning that the swarm has fewer hosts than intended, if so.
  package var hostShortage: String? {
    guard hostCount < intendedHosts else { return nil }
    return
      "it has \(hostCount) of its \(intendedHosts) hosts; add the others with 'swarmoracle swarm "
      + "hosts', or accept that with 'swarmoracle swarm scale \(name) --replicas \(hostCount)'"
  }

  /// Returns the warning that too few hosts validate.
  package static func describeGap(validators: Int, hosts: Int, of name: String) -> String {
    "the validators are only \(validators) of its \(hosts) hosts; add the others with "
      + "'swarmoracle member role NODE validator --swarm \(name)', or on each host with "
      + "'swarmoracle validators change --swarm \(name)'"
  }
}

extension SwarmProtection.Tolerance: DescribedObject {
  package static var title: String? { "FailureTolerance" }
  package static let properties: [Property<Self>] = [
    Property("level", as: .choice(["local", "quorum", "final", "ordered"])) { $0.level },
    Property("actual", note: "How many more nodes may fail; -1 if the level is unavailable.") {
      Int64($0.actual)
    },
    Property("intended", note: "How many may fail when the swarm has all its nodes.") {
      $0.intended
    },
  ]
}

extension SwarmProtection: DescribedObject {
  package static var title: String? { "SwarmProtection" }
  package static let properties: [Property<Self>] = [
    Property("swarm") { $0.name }, Property("hosts") { $0.hostCount },
    Property("intendedHosts") { $0.intendedHosts },
    Property("validators") { $0.validatorCount }, Property("tolerance") { $0.tolerances },
    Property("backupAgeSeconds", note: "The age of the last good scheduled backup; null if none.") {
      $0.backupAgeSeconds
    },
    Property("problems", note: "Faults that need an operator.") {
      $0.problems.map { "\($0.name): \($0.text)" }
    },
    Property("warnings", note: "Why fewer nodes may fail than intended.") { $0.warnings },
  ]
}

extension MetricsText {
  /// Adds the protection of all swarms.
  package mutating func write(_ swarms: [SwarmProtection]) {
    func levels(_ value: (SwarmProtection.Tolerance) -> Int) {
      for swarm in swarms {
        for tolerance in swarm.tolerances {
          sample(
            thousandths: Int64(value(tolerance)) * 1_000,
            [("swarm", swarm.name), ("level", tolerance.level)])
        }
      }
    }
    family(
      "swarmoracle_protection_failures_tolerated", .gauge,
      "Nodes that may fail before a consistency level is unavailable; -1 if it is.")
    levels(\.actual)
    family(
      "swarmoracle_protection_failures_intended", .gauge,
      "Nodes that may fail when the swarm has all its hosts and validators.")
    levels(\.intended)
    family(
      "swarmoracle_protection_backup_age_seconds", .gauge,
      "Age of the last good scheduled backup at any host; absent without one.")
    for swarm in swarms { swarm.backupAgeSeconds.map { sample($0, [("swarm", swarm.name)]) } }
    family(
      "swarmoracle_protection_problem", .gauge, "1 for each fault that endangers a swarm's data.")
    for swarm in swarms {
      for name in Set(swarm.problems.map(\.name)).sorted() {
        sample(1, [("swarm", swarm.name), ("problem", name)])
      }
    }
  }
}
