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

  /// The time between two checks of whether a node has recovered its data.
  private static let recoveryPollMilliseconds = 250

  let target: DrillTarget
  /// The processes, unless the cluster is deployed.
  private var processes: LocalCluster?
  /// The fault leases of a deployed cluster.
  private(set) var remote: RemoteFaults?
  private var network: NetworkFaults
  private(set) var events: [Event] = []
  private(set) var faultIntervals: [FaultInterval] = []
  /// The nodes that were killed or stopped deliberately, or have never been started.
  private(set) var down: Set<Int>
  /// The nodes of `down` whose process has not exited yet, with the time of their SIGTERM.
  private(set) var stopping: [Int: Int] = [:]
  private(set) var paused: Set<Int> = []
  private(set) var removed: Set<Int> = []
  /// The removals that failed without a definite refusal, and so may have taken effect.
  private var uncertainRemovals: [Int: Fault] = [:]
  /// The joiners that have not been admitted yet.
  private(set) var unadmitted: Set<Int>
  /// The nodes that have lost data or joined, and have not caught up since.
  private(set) var recovering: Set<Int> = []
  private var liars: Set<Int> = []
  /// The last time at which each node lost data, and with it perhaps its `local` writes.
  private(set) var dataLosses: [Int: UInt64] = [:]
  /// Whether cluster time has followed clock jumps. It returns only slowly once they are undone.
  var hasClusterTimeMoved = false
  /// Runs before a node is started.
  var onStart: (_ node: Int) throws -> Void = { _ in }
  var onDataLoss: (_ node: Int) -> Void = { _ in }
  /// Runs right after each fault or recovery has taken effect, between `begin` and `endPhases`.
  var onChange: () -> Void = {}
  /// Returns the nodes whose host has a fault of its disk, data or clock.
  var impairedHosts: () -> Set<Int> = { [] }
  /// The time of the last recovery or operator request, from which agreement is timed.
  private(set) var healedAt: UInt64?
  /// The number of faults and recoveries so far.
  private(set) var changeCount = 0
  private var phaseLog: PhaseLog?
  private var arePhasesOver = false
  private var recoveryPolledAt = 0
  /// The nodes that have not received their current link faults yet.
  private var pendingNodes: Set<Int> = []
  private let probes: [APIClient]
  private let seed: UInt64

  init(_ target: DrillTarget, remote: RemoteFaults?, network: Scenario.Network?, seed: UInt64) {
    self.target = target
    self.remote = remote
    self.seed = seed
    probes = target.ids.indices.map { target.operatorClient($0, target.polling) }
    self.network = NetworkFaults(nodeCount: target.ids.count, network: network)
    pendingNodes = Set(target.ids.indices)
    down = target.joiners
    unadmitted = target.joiners
  }

  convenience init(
    _ cluster: LocalCluster, joiners: [Int] = [], isSimulated: Bool = false,
    network: Scenario.Network?, seed: UInt64
  ) throws {
    var target = try DrillTarget(cluster, allowsPlainConnections: !isSimulated)
    target.joiners = Set(joiners)
    self.init(target, remote: nil, network: network, seed: seed)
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

  var links: LinkFaults { network.links }
  var partitions: [PartitionInterval] { network.partitions }
  /// The phases since `begin`.
  var phases: [FaultPhase] { phaseLog?.phases ?? [] }
  /// The nodes that have been removed, or have not joined yet.
  var nonMembers: Set<Int> { removed.union(unadmitted) }

  /// The nodes whose process is expected to run.
  var running: [Int] {
    ids.indices.filter { !down.contains($0) && !paused.contains($0) && !removed.contains($0) }
  }

  /// The nodes that are expected to respond.
  var serving: [Int] { running.filter { !unadmitted.contains($0) } }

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

  /// Whether a node has a process, which may be paused or shutting down.
  func hasProcess(_ node: Int) -> Bool { !down.contains(node) || stopping[node] != nil }

  /// Kills a node, as the effect of `fault`, after `prepare` has run.
  func kill(_ node: Int, _ fault: Fault, after prepare: () -> Void = {}) throws {
    try inject(fault, at: node) {
      prepare()
      try terminate(node)
    }
  }

  /// Kills a node, unless it has no process, or records that its process has exited.
  func kill(_ node: Int) throws {
    if hasProcess(node) { try kill(node, Fault(.crash, node: node)) }
  }

  /// Sends SIGTERM to a node. `poll` notices its exit.
  func stop(_ node: Int, _ fault: Fault) throws {
    try inject(fault, at: node) {
      try cluster.process(node + 1).send(SIGTERM)
      begin(.down, node)
      down.insert(node)
      stopping[node] = SystemClock.milliseconds
    }
  }

  /// Kills a node and deletes its data.
  func wipe(_ node: Int, _ fault: Fault) throws {
    try inject(fault, at: node) {
      try terminate(node)
      try Files.removeTree(Files.resolve("data", in: try cluster.node(node + 1).dir))
      recordDataLoss(node)
    }
  }

  func recordDataLoss(_ node: Int) {
    dataLosses[node] = SystemClock.nanoseconds
    recovering.insert(node)
    onDataLoss(node)
  }

  /// Records that a node has lost its Raft log, which holds no `local` write.
  func recordLogLoss(_ node: Int) { recovering.insert(node) }

  /// Starts a node, unless it has a process.
  func start(_ node: Int) throws {
    guard !hasProcess(node) else { return }
    try recover("start \(node + 1)") {
      try onStart(node)
      try cluster.start([node + 1])
      down.remove(node)
      pendingNodes.insert(node)
      end(.down, node)
    }
  }

  func pause(_ node: Int, _ fault: Fault) throws {
    try inject(fault, at: node) {
      begin(.paused, node)
      try cluster.process(node + 1).send(SIGSTOP)
      paused.insert(node)
    }
  }

  func resume(_ node: Int) throws {
    guard paused.contains(node) else { return }
    try recover("resume \(node + 1)") {
      try cluster.process(node + 1).send(SIGCONT)
      paused.remove(node)
      end(.paused, node)
    }
  }

  /// Records that a node lies from now on.
  func recordLie(of node: Int, _ fault: Fault) { inject(fault, at: node) { liars.insert(node) } }

  func recordAdmission(of node: Int) {
    recover("admission of \(node + 1)") {
      unadmitted.remove(node)
      recovering.insert(node)
    }
  }

  /// Notices the nodes that have finished stopping or recovering. Like a service manager, it kills
  /// one that takes too long to stop.
  func poll() throws {
    let now = SystemClock.milliseconds
    for (node, signalledAt) in stopping.sorted(by: { $0.key < $1.key }) {
      if try cluster.process(node + 1).waitForExit(milliseconds: 0) {
        changePhase("exit of \(node + 1)", isDisruptive: false) { stopping[node] = nil }
      } else if now - signalledAt > LocalCluster.shutdownMilliseconds {
        try kill(node)
      }
    }
    guard now - recoveryPolledAt >= Self.recoveryPollMilliseconds else { return }
    recoveryPolledAt = now
    for node in serving where recovering.contains(node) && hasRecovered(node) {
      changePhase("recovery of \(node + 1)", isDisruptive: false) { recovering.remove(node) }
    }
  }

  private func hasRecovered(_ node: Int) -> Bool {
    // A node that does not respond has not recovered.
    guard let health = try? probes[node].get("/ready") else { return false }
    return (health["troubles"]?.array ?? []).allSatisfy { $0["name"] == "network-disturbed" }
  }

  private func terminate(_ node: Int) throws {
    guard hasProcess(node) else { return }
    if paused.remove(node) != nil { end(.paused, node) }
    if down.insert(node).inserted { begin(.down, node) }
    try cluster.kill(node + 1)
    stopping[node] = nil
  }

  // MARK: Links

  /// Injects a resolved fault of links, and returns its ID.
  @discardableResult func disruptLinks(_ fault: Fault) -> Int {
    let isolated = fault.separatesNodes && fault.kind != .partition ? fault.targets[0] : nil
    let node = ids.indices.first { isolated == .nodes([$0]) }
    var id = 0
    inject(fault, at: node) { changeNetwork { id = $0.begin(fault, at: SystemClock.nanoseconds) } }
    return id
  }

  /// Ends a fault of links, unless it has been healed.
  func restoreLinks(_ id: Int, of fault: Fault) {
    guard network.isActive(id) else { return }
    let label = ScenarioPlan.endLabel(of: fault.action)
    events.append(Event(at: SystemClock.nanoseconds, label: label, node: nil, isDisruptive: false))
    recover(label) { changeNetwork { $0.end(id, at: SystemClock.nanoseconds) } }
  }

  func heal() { inject(.heal, at: nil) { changeNetwork { $0.heal(at: SystemClock.nanoseconds) } } }

  private func changeNetwork(_ body: (inout NetworkFaults) -> Void) {
    let oldLinks = network.links
    body(&network)
    for node in ids.indices where oldLinks.links(of: node) != network.links.links(of: node) {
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
      let links = network.links.links(of: node)
      if let remote {
        if remote.set(links, at: node) { pendingNodes.remove(node) }
        continue
      }
      let line = AdminRequests.faults(links, ids: ids, seed: seed + UInt64(node))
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
  func transfer(from leader: Int) throws {
    try inject(.transfer, at: leader) {
      try AdminRequests.send(AdminRequests.transfer(to: nil), to: cluster.file.nodes[leader])
    }
  }

  func setRole(_ node: Int, _ role: String, _ fault: Fault) throws {
    try inject(fault, at: node) {
      try sendAsOperator("PUT", "/v1/members/\(ids[node])/role", ["role": .string(role)])
    }
  }

  /// Requests consent from every serving node; non-validators reject the request.
  func changeValidators(_ added: [Int], _ removed: [Int], _ fault: Fault) throws {
    let request = AdminRequests.consent(add: added.map { ids[$0] }, remove: removed.map { ids[$0] })
    try inject(fault, at: nil) {
      var refusal: any Error = WorkFailure("no node is serving")
      var count = 0
      for node in serving {
        do {
          try AdminRequests.send(request, to: cluster.file.nodes[node])
          count += 1
        } catch {
          refusal = error
        }
      }
      if count == 0 { throw refusal }
    }
  }

  func remove(_ node: Int, _ fault: Fault) throws {
    let start = SystemClock.nanoseconds
    do {
      try inject(fault, at: node) {
        try sendAsOperator("DELETE", "/v1/members/\(ids[node])")
        removed.insert(node)
      }
    } catch {
      guard !Self.isDefiniteRefusal(error) else { throw error }
      // The node may have refused writes since the request, as one that is leaving.
      uncertainRemovals[node] = fault
      beginPhase(ScenarioPlan.label(of: fault, at: node), from: start, isDisruptive: true)
      throw error
    }
  }

  /// Repeats the removals whose outcome is unknown, so that the checks know who is a member.
  func finishRemovals() throws {
    for (node, fault) in uncertainRemovals.sorted(by: { $0.key < $1.key })
    where !removed.contains(node) {
      do {
        try remove(node, fault)
      } catch let error where Self.isDefiniteRefusal(error) {
        continue
      }
    }
  }

  private static func isDefiniteRefusal(_ error: any Error) -> Bool {
    (error as? APIRefusal).map { $0.status < 500 } ?? false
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

  /// Begins the first phase, at the start of the load.
  func begin(at start: UInt64) {
    phaseLog = PhaseLog(first: currentPhase("no fault", from: start))
    for node in target.joiners.sorted() { begin(.down, node) }
  }

  /// Ends the last phase, at the end of the load.
  func endPhases() { arePhasesOver = true }

  /// Performs and records a fault or an operator's request. Records nothing if `effect` throws.
  func inject(_ fault: Fault, at node: Int?, _ effect: () throws -> Void) rethrows {
    let label = ScenarioPlan.label(of: fault, at: node)
    let start = try changePhase(label, isDisruptive: fault.isDisruptive, effect)
    events.append(Event(at: start, label: label, node: node, isDisruptive: fault.isDisruptive))
    changeCount += 1
    if !fault.isDisruptive { healedAt = SystemClock.nanoseconds }
  }

  /// Performs and records the end of a fault.
  func recover(_ label: String, _ effect: () throws -> Void) rethrows {
    try changePhase(label, isDisruptive: false, effect)
    changeCount += 1
    healedAt = SystemClock.nanoseconds
  }

  /// Makes a change, and returns the time at which it began.
  @discardableResult
  private func changePhase(_ label: String, isDisruptive: Bool, _ effect: () throws -> Void)
    rethrows -> UInt64
  {
    // A request that the change fails must fall into the new phase.
    let start = SystemClock.nanoseconds
    try effect()
    beginPhase(label, from: start, isDisruptive: isDisruptive)
    return start
  }

  private func beginPhase(_ label: String, from start: UInt64, isDisruptive: Bool) {
    guard phaseLog != nil, !arePhasesOver else { return }
    var phase = currentPhase(label, from: start)
    phase.isDisruptive = isDisruptive
    phaseLog?.add(phase)
    onChange()
  }

  private func currentPhase(_ label: String, from start: UInt64) -> FaultPhase {
    var phase = FaultPhase(label, from: start)
    phase.stopped = nonMembers.union(ids.indices.filter { !hasProcess($0) })
    phase.impaired = impairedHosts().union(paused).union(stopping.keys).union(recovering)
      .union(liars).union(uncertainRemovals.keys).subtracting(phase.stopped)
    phase.blocked = network.blocked
    phase.delayMax = network.delayMax
    return phase
  }

  private func begin(_ kind: FaultInterval.Kind, _ node: Int) {
    faultIntervals.append(
      FaultInterval(kind: kind, node: node, start: SystemClock.nanoseconds, end: nil))
  }

  private func end(_ kind: FaultInterval.Kind, _ node: Int) {
    let index = faultIntervals.lastIndex { $0.kind == kind && $0.node == node && $0.end == nil }
    if let index { faultIntervals[index].end = SystemClock.nanoseconds }
  }
}
