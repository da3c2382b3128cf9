internal import Configuration
internal import Glibc
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioKit
internal import ScenarioLanguage
internal import VirtualOS

/// The simulated operator of `drill operations`, which manages the node processes and the active
/// fault.
///
/// It runs on one thread. Faults expire without a timer, because every wait checks their deadline.
final class DrillOperator {
  /// The timeout for one wait.
  private static let timeoutMilliseconds = 60_000
  private static let pollMilliseconds = 50

  let context: DrillContext
  let isEncrypted: Bool
  let clients: OperationsClients
  /// The current cluster; a restore replaces it.
  var cluster: LocalCluster
  var roster: OperationsPlan.Roster
  /// Nodes whose host is lost and that are not removed yet.
  var lostNodes: Set<Int> = []
  var restoreCount = 0
  /// Makes the choices that the plan leaves open.
  var random: Xoshiro256
  /// The procedures that this host cannot run, with the reasons.
  var skippedProcedures: [String] = []
  /// A strict and a three-host swarm, which live through all episodes.
  var standingSwarms: [SwarmWrites] = []
  var signedSwarm: SignedSwarm?
  /// The hosts of the signed swarm; empty while it does not run.
  var signedHosts: [Int] = []
  private var fault: (kind: OperationsPlan.Disturbance.Kind, endMilliseconds: Int)?

  init(_ cluster: LocalCluster, _ context: DrillContext, seed: UInt64, isEncrypted: Bool) throws {
    random = Xoshiro256(seed: seed, purpose: "operator")
    self.isEncrypted = isEncrypted
    self.context = context
    self.cluster = cluster
    roster = OperationsPlan.Roster(founders: cluster.file.nodes.count)
    let token = try OperatorToken(contentsOf: cluster.file.operatorTokenFile).text
    clients = OperationsClients(
      fixture: try WriteFixture(cluster.file.nodes.map(\.api), operatorToken: token))
    try publishMembers()
    // The plan decides who votes and validates.
    try asOperator("settings", "failureTolerance", "0")
    try createStandingSwarms()
    try checkSignedSwarm()
  }

  /// Performs the steps of an episode with its fault, and waits until all members are ready.
  func run(_ episode: OperationsPlan.Episode) throws {
    for (index, step) in episode.steps.enumerated() {
      if case .remove(let node) = step {
        try waitForEndOfFault()
        if !lostNodes.contains(node) { try member("drain", self[node].id) }
      }
      if case .join = step, let lost = lostNodes.first { try recoverSwarms(stalledBy: lost) }
      if isEncrypted, fault == nil { try beginRotations() }
      if let disturbance = episode.disturbance, disturbance.step == index { try begin(disturbance) }
      if let node = step.node, fault?.kind == .crash(node) || fault?.kind == .pause(node) {
        try waitForEndOfFault()
      }
      do {
        try perform(step)
      } catch {
        throw WorkFailure("\(step): \(error)")
      }
      roster.apply(step)
      try publishMembers()
    }
    try waitForEndOfFault()
    for node in roster.members { try waitUntilReady(node) }
  }

  // MARK: Nodes

  /// A node by its number, from 0.
  subscript(node: Int) -> ClusterFile.Node { cluster.file.nodes[node] }

  /// Returns a client of one node, with the operator token and no retries.
  func client(of node: Int) throws -> APIClient {
    APIClient(
      endpoints: [self[node].api], token: try operatorToken,
      retryPolicy: .probe(milliseconds: 3_000))
  }

  private var operatorToken: String {
    get throws { try OperatorToken(contentsOf: cluster.file.operatorTokenFile).text }
  }

  func publishMembers() throws {
    let members = try roster.members.map { node in
      OperationsClients.Member(
        node: node, endpoint: self[node].api, operatorToken: try operatorToken)
    }
    clients.members.update { $0 = members }
    for index in standingSwarms.indices {
      standingSwarms[index].swarm.nodes = members.map(\.endpoint)
    }
  }

  /// Kills a node; a simulated one loses its power too.
  func crash(_ node: Int) throws {
    if let kernel = context.kernel { kernel.losePower(kernel.machine(self[node].dir)) }
    try cluster.kill(node + 1)
  }

  /// Stops a node as a service manager does.
  func stop(_ node: Int) throws {
    guard try cluster.process(node + 1).isAlive else {
      throw try cluster.notReady(node + 1, "exited unexpectedly")
    }
    guard try cluster.stop([node + 1]).isEmpty else {
      throw WorkFailure("node \(node + 1) did not exit after SIGTERM")
    }
  }

  // MARK: Waiting

  /// Retries `attempt` until it succeeds. After the timeout, throws with the last error.
  func retry<Value>(_ description: String, _ attempt: () throws -> Value) throws -> Value {
    let deadline = SystemClock.milliseconds + Self.timeoutMilliseconds
    while true {
      do {
        return try attempt()
      } catch let error as NotReadyError {
        throw error
      } catch {
        guard SystemClock.milliseconds < deadline else {
          throw WorkFailure(
            "timed out after \(Self.timeoutMilliseconds / 1_000) s waiting for "
              + "\(description): \(error)"
          )
        }
      }
      try pause()
    }
  }

  /// Sends a request to the members round-robin until it succeeds.
  func callAnyMember<Value>(
    _ description: String, excluding other: Int? = nil, _ request: (APIClient) throws -> Value
  ) throws -> Value {
    let members = roster.members.filter { $0 != other }
    var attempt = 0
    return try retry(description) {
      attempt += 1
      return try request(try client(of: members[attempt % members.count]))
    }
  }

  /// Waits until `node health` prints just `ready`, which the manual documents as sufficient.
  func waitUntilReady(_ node: Int) throws {
    // Some memory content may exist only on a lost host, until that host is removed.
    let readyLines =
      ["ready"] + (lostNodes.isEmpty ? [] : ["ready, with health conditions: memories-unavailable"])
    try retry("node \(node + 1) to be ready") {
      if fault?.kind != .crash(node), try cluster.process(node + 1).isAlive == false {
        throw try cluster.notReady(node + 1, "exited unexpectedly")
      }
      let line = try context.execute(["node", "health", "--dir", self[node].dir]).output
      guard readyLines.contains(line) else { throw WorkFailure(line) }
    }
  }

  private func pause() throws {
    try context.signals.pause(milliseconds: Self.pollMilliseconds)
    try endFaultIfDue()
  }

  func endFaultIfDue() throws {
    guard let fault, SystemClock.milliseconds >= fault.endMilliseconds else { return }
    self.fault = nil
    switch fault.kind {
    case .crash(let node): try cluster.start([node + 1])
    case .pause(let node): try cluster.process(node + 1).send(SIGCONT)
    case .partition: try setLinks(LinkFaults(nodeCount: cluster.file.nodes.count, network: nil))
    }
  }

  // MARK: Faults

  private func begin(_ disturbance: OperationsPlan.Disturbance) throws {
    switch disturbance.kind {
    case .crash(let node): try crash(node)
    case .pause(let node): try cluster.process(node + 1).send(SIGSTOP)
    case .partition(let side): try isolate(side)
    }
    let start = SystemClock.milliseconds
    fault = (disturbance.kind, start + Int(disturbance.milliseconds))
    while SystemClock.milliseconds < start + Int(disturbance.leadMilliseconds) { try pause() }
  }

  /// Cuts members off until a wait finds that the time has passed.
  func isolate(_ side: [Int], milliseconds: Int) throws {
    try isolate(side)
    fault = (.partition(side), SystemClock.milliseconds + milliseconds)
  }

  /// Cuts members off from the others.
  func isolate(_ side: [Int]) throws {
    var links = LinkFaults(nodeCount: cluster.file.nodes.count, network: nil)
    links.partition([side, roster.members.filter { !side.contains($0) }])
    try setLinks(links)
  }

  func waitForEndOfFault() throws {
    while fault != nil { try pause() }
  }

  /// Applies link faults on the running nodes. A node that starts later blocks nothing, but its
  /// peers block both directions.
  private func setLinks(_ links: LinkFaults) throws {
    let ids = cluster.file.nodes.map(\.id)
    for index in cluster.running {
      let request = AdminRequests.faults(links.links(of: index - 1), ids: ids, seed: 0)
      // A node that is starting has no admin socket yet, and no faults to end. One that keeps its
      // faults is never ready, which fails the drill.
      _ = try? AdminRequests.send(request, to: self[index - 1])
    }
  }
}
