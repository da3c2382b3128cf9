internal import Configuration
internal import Glibc
internal import Histories
internal import JSONText

internal import Platform
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage

/// The fault injector for a drill's nodes, which also records each fault.
final class FaultInjector {
  /// An event, for timelines and verdicts.
  struct Event: Sendable {
    let at: UInt64
    let label: String
    let node: Int?
    /// Whether the event injects a fault, as opposed to a recovery or an operator request.
    let isDisruptive: Bool
  }

  /// An interval during which a node was not running.
  struct FaultInterval: Sendable {
    enum Kind: Equatable, Sendable {
      case down
      case paused

    }
    let kind: Kind
    let node: Int
    let start: UInt64
    var end: UInt64?
  }

  let target: DrillTarget
  /// The processes, unless the cluster is deployed.
  private var processes: LocalCluster?
  /// The fault leases of a deployed cluster.
  private(set) var remote: RemoteFaults?
  private(set) var partitions: [PartitionInterval] = []
  private(set) var links: LinkFaults
  private(set) var events: [Event] = []
  private(set) var faultIntervals: [FaultInterval] = []
  /// The nodes that were killed deliberately.
  private(set) var down: Set<Int> = []
  private(set) var paused: Set<Int> = []
  private(set) var removed: Set<Int> = []
  /// The last time at which each node lost data, and with it perhaps its `local` writes.
  private(set) var dataLosses: [Int: UInt64] = [:]
  /// Runs before a node is started.
  var onStart: (_ node: Int) throws -> Void = { _ in }
  var onDataLoss: (_ node: Int) -> Void = { _ in }
  /// The time of the last recovery or operator request, from which agreement is timed.
  private(set) var healedAt: UInt64?
  /// The nodes that have not received their current link faults yet.
  private var pendingNodes: Set<Int> = []
  private let probes: [APIClient]
  private let seed: UInt64

  init(_ target: DrillTarget, remote: RemoteFaults?, network: Scenario.Network?, seed: UInt64) {
    self.target = target
    self.remote = remote
    self.seed = seed
    probes = target.ids.indices.map { target.operatorClient($0, target.polling) }
    links = LinkFaults(nodeCount: target.ids.count, network: network)
    pendingNodes = Set(target.ids.indices)
  }

  convenience init(
    _ cluster: LocalCluster, isSimulated: Bool = false, network: Scenario.Network?, seed: UInt64
  ) throws {
    self.init(
      try DrillTarget(cluster, allowsPlainConnections: !isSimulated), remote: nil, network: network,
      seed: seed)
    processes = cluster
  }

  private(set) var cluster: LocalCluster {
    get {
      guard let processes else { preconditionFailure("a process fault was not refused") }
      return processes
    }
    set { processes = newValue }
  }

  var ids: [String] { target.ids }

  /// The nodes that are expected to respond.
  var serving: [Int] {
    ids.indices.filter {
      !down.contains($0) && !paused.contains($0) && !removed.contains($0)
    }
  }

  // MARK: Faults

  /// Queries the nodes for the current leader; `nil` during an election.
  func leader() -> Int? {
    var leader: (node: Int, term: Int64)?
    for index in serving {
      guard let view = ControlView(querying: probes[index]), view.role == "leader" else { continue }
      if let leader, leader.term >= view.term { continue }
      leader = (index, view.term)
    }
    return leader?.node
  }

  func kill(_ node: Int, _ fault: Fault) throws {
    guard !down.contains(node) else { return }
    record(fault, node)
    begin(.down, node)
    try cluster.kill(node + 1)
    down.insert(node)
    paused.remove(node)
  }

  /// Kills a node and deletes its data.
  func wipe(_ node: Int, _ fault: Fault) throws {
    try kill(node, fault)
    try Files.removeTree(Files.resolve("data", in: try cluster.node(node + 1).dir))
    recordDataLoss(node)
  }

  func recordDataLoss(_ node: Int) {
    dataLosses[node] = SystemClock.nanoseconds
    onDataLoss(node)
  }

  func start(_ node: Int) throws {
    guard down.contains(node) else { return }
    try onStart(node)
    try cluster.start([node + 1])
    down.remove(node)
    pendingNodes.insert(node)
    end(.down, node)
    recordRecovery()
  }

  func pause(_ node: Int, _ fault: Fault) throws {
    guard !down.contains(node), !paused.contains(node) else { return }
    record(fault, node)
    begin(.paused, node)
    try cluster.process(node + 1).send(SIGSTOP)
    paused.insert(node)
  }

  func resume(_ node: Int) throws {
    guard paused.remove(node) != nil else { return }
    try cluster.process(node + 1).send(SIGCONT)
    end(.paused, node)
    recordRecovery()
  }

  /// Records a fault and updates the link faults.
  func change(_ fault: Fault, node: Int? = nil, _ body: (inout LinkFaults) -> Void) {
    record(fault, node)
    change(body)
  }

  func release(from: Int, to: Int) {
    change { $0.clearDelay(from: from, to: to) }
    recordRecovery()
  }

  func heal() {
    record(.heal, nil)
    change { $0.heal() }
    recordRecovery()
  }

  private func change(_ body: (inout LinkFaults) -> Void) {
    let oldLinks = links
    body(&links)
    if links.groups.isEmpty {
      partitions.heal(at: SystemClock.nanoseconds)
    } else if oldLinks.groups != links.groups {
      partitions.append(PartitionInterval(links.groups, from: SystemClock.nanoseconds))
    }
    for node in ids.indices where oldLinks.links(of: node) != links.links(of: node) {
      pendingNodes.insert(node)
    }
    applyLinkFaults()
  }

  /// Sends pending link faults to the nodes that can receive them.
  ///
  /// A starting node has no admin socket yet and receives them later. Until then, its peers enforce
  /// the faults on their side.
  func applyLinkFaults() {
    for node in pendingNodes.sorted() where !down.contains(node) && !paused.contains(node) {
      if let remote {
        if remote.set(links.links(of: node), at: node) { pendingNodes.remove(node) }
        continue
      }
      let line = AdminRequests.faults(links.links(of: node), ids: ids, seed: seed + UInt64(node))
      do {
        try AdminRequests.send(line, to: cluster.file.nodes[node])
        pendingNodes.remove(node)
      } catch {
        continue
      }
    }
  }

  /// Whether every running node has applied its link faults.
  var areLinksApplied: Bool { pendingNodes.allSatisfy { down.contains($0) || paused.contains($0) } }

  // MARK: Operator requests

  /// Makes the leader transfer leadership.
  func transfer(_ fault: Fault) throws {
    guard let leader = leader() else { throw WorkFailure("there is no leader to transfer from") }
    record(fault, leader)
    try AdminRequests.send(AdminRequests.transfer(to: nil), to: cluster.file.nodes[leader])
  }

  func setRole(_ node: Int, _ role: String, _ fault: Fault) throws {
    record(fault, node)
    try sendAsOperator("PUT", "/v1/members/\(ids[node])/role", ["role": .string(role)])
  }

  /// Requests consent from every serving node; non-validators reject the request.
  func changeValidators(_ added: [Int], _ removed: [Int], _ fault: Fault) throws {
    record(fault, nil)
    let request = AdminRequests.consent(add: added.map { ids[$0] }, remove: removed.map { ids[$0] })
    var refusal: (any Error)?
    var count = 0
    for node in serving {
      do {
        try AdminRequests.send(request, to: cluster.file.nodes[node])
        count += 1
      } catch {
        refusal = error
      }
    }
    if let refusal, count == 0 { throw refusal }
  }

  func remove(_ node: Int, _ fault: Fault) throws {
    record(fault, node)
    try sendAsOperator("DELETE", "/v1/members/\(ids[node])")
    removed.insert(node)
  }

  /// Sends an operator request to any serving node.
  private func sendAsOperator(_ method: String, _ path: String, _ body: JSONValue? = nil) throws {
    let endpoints = serving.map { cluster.file.nodes[$0].api }
    guard !endpoints.isEmpty else { throw WorkFailure("no node is serving") }
    let client = APIClient(
      endpoints: endpoints, token: target.operatorToken, retryPolicy: .faultTolerant)
    _ = try client.send(method, path, body, key: APIClient.freshKey())
  }

  // MARK: Recording

  func record(_ fault: Fault, _ node: Int?) {
    let isDisruptive: Bool
    switch fault {
    case .heal, .start, .setRole, .remove, .transfer, .changeValidators: isDisruptive = false
    case .partition, .isolate, .isolateLeader, .isolateFollower, .crashLeader, .pauseLeader,
      .wipeLeader, .cutLeader, .clogLeader, .wipe, .corrupt, .failSync, .cut, .clog, .crash,
      .crashFor, .pause, .slowDisk, .clockJump, .equivocate, .forge, .rejoin, .upgrade,
      .slowNetwork, .hardware, .lie:
      isDisruptive = true
    }
    if !isDisruptive { recordRecovery() }
    events.append(
      Event(
        at: SystemClock.nanoseconds, label: ScenarioPlan.label(of: fault, at: node), node: node,
        isDisruptive: isDisruptive))
  }

  func recordRecovery() { healedAt = SystemClock.nanoseconds }

  private func begin(_ kind: FaultInterval.Kind, _ node: Int) {
    faultIntervals.append(
      FaultInterval(kind: kind, node: node, start: SystemClock.nanoseconds, end: nil))
  }

  private func end(_ kind: FaultInterval.Kind, _ node: Int) {
    let index = faultIntervals.lastIndex { $0.kind == kind && $0.node == node && $0.end == nil }
    if let index { faultIntervals[index].end = SystemClock.nanoseconds }
  }

}
