internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
package import ScenarioLanguage

/// An operator that executes an `OperationsPlan` on a simulated cluster.
///
/// It is straight-line code that advances the world while it waits. A violation makes any wait
/// throw, which ends the run.
final class SimulatedOperator {
  /// The error that ends a run after a violation, which the world records.
  struct Stopped: Error {}

  /// The limit on every wait.
  static let timeout = TimeSpan.seconds(60)
  private static let pollInterval = TimeSpan.milliseconds(50)

  let plan: OperationsPlan
  /// The cluster; a restore replaces it.
  var world: World
  var roster: OperationsPlan.Roster
  /// Members whose host is lost and that are not removed yet.
  var lostMembers: [NodeID] = []
  var random: Xoshiro256
  /// Called whenever time has passed.
  var onAdvance: (() -> Void)?
  /// The number of episodes started.
  private(set) var episodeCount = 0
  /// The fault that overlaps the current episode, and its end.
  private var disturbance: (kind: OperationsPlan.Disturbance.Kind, until: Instant)?

  init(_ plan: OperationsPlan, options: Simulation.Options) {
    self.plan = plan
    roster = OperationsPlan.Roster(founders: plan.founderCount)
    random = Xoshiro256(seed: plan.seed, purpose: "operator")
    world = World(
      Scenario(plan, after: 0, founders: plan.founderCount), seed: plan.seed, options: options)
  }

  /// Runs all episodes, stopping at the first violation.
  func run() -> Verdict {
    do throws(Stopped) {
      try bootstrap()
      for episode in plan.episodes {
        episodeCount += 1
        world.addToTrace { "episode \(episodeCount): \(episode)" }
        try perform(episode)
        try checkWrites()
        try checkReads()
      }
    } catch {
      world.addToTrace { "the run ends in episode \(episodeCount)" }
    }
    world.finish()
    var verdict = world.verdict
    verdict.seed = plan.seed
    verdict.episodeCount = episodeCount
    return verdict
  }

  /// Starts the cluster and waits for it, as `cluster up` does.
  func bootstrap() throws(Stopped) {
    world.begin()
    try waitForConvergence()
    try write(WriteKind.prerequisites, .final, "the first write")
    try waitForConvergence()
  }

  private func perform(_ episode: OperationsPlan.Episode) throws(Stopped) {
    world.isIdle = !episode.isLoaded
    try advance(.milliseconds(300))
    for (index, step) in episode.steps.enumerated() {
      if let fault = episode.disturbance, fault.step == index { try begin(fault) }
      if let node = step.node, [.crash(node), .pause(node)].contains(disturbance?.kind) {
        try endDisturbance()
      }
      world.addToTrace { "operator: \(step)" }
      try perform(step)
      roster.apply(step)
      // A script continues immediately; a person pauses.
      if random.chance(Ratio(1, in: 2)) { try advance(.milliseconds(random.next(in: 0...1_000))) }
    }
    try endDisturbance()
    world.isIdle = true
  }

  // MARK: Faults

  func begin(_ fault: OperationsPlan.Disturbance) throws(Stopped) {
    let duration = TimeSpan.milliseconds(fault.milliseconds)
    switch fault.kind {
    case .crash(let node): world.injectFault(Fault(.crash, node: node, for: duration))
    case .pause(let node): world.injectFault(Fault(.pause, node: node, for: duration))
    case .partition(let side):
      world.injectFault(.partition([side, world.nodes.indices.filter { !side.contains($0) }]))
      world.queue.add(.fault(.heal), at: world.now + duration)
    }
    disturbance = (fault.kind, world.now + duration)
    try advance(.milliseconds(fault.leadMilliseconds))
  }

  func endDisturbance() throws(Stopped) {
    guard let end = disturbance.take()?.until, end > world.now else { return }
    try advance(end.since(world.now))
  }

  // MARK: Waiting

  /// Advances the world by a duration.
  func advance(_ duration: TimeSpan) throws(Stopped) {
    let end = world.now + duration
    while let onAdvance, world.now < end, world.violation == nil {
      world.run(until: min(end, world.now + Self.pollInterval))
      onAdvance()
    }
    if onAdvance == nil { world.run(until: end) }
    if world.violation != nil { throw Stopped() }
  }

  /// Advances the world until `blocker` returns `nil`. A timeout is reported as a violation of
  /// `checker`.
  func wait(
    _ checker: @autoclosure () -> Checker = .proceduresComplete,
    for label: @autoclosure () -> String,
    _ blocker: () -> (node: Int?, text: String)?
  ) throws(Stopped) {
    let limit = world.now + SimulatedOperator.timeout
    while let pending = blocker() {
      if world.now >= limit {
        world.report(checker(), pending.node, "waiting for \(label()): \(pending.text)")
      }
      try advance(SimulatedOperator.pollInterval)
    }
  }

  /// Retries a request on random members until it succeeds, as a client does. `send` receives a
  /// node and a callback for the failure reason, or `nil` on success.
  func retry(
    on label: String, avoiding excludedNode: Int? = nil,
    _ send: (_ node: Int, _ completion: @escaping (String?) -> Void) -> Void
  ) throws(Stopped) {
    var failure: String? = "no response"
    var inFlight: (node: SimulatedNode, incarnation: UInt64)?
    try wait(for: label) {
      guard let text = failure else { return nil }
      if let inFlight, inFlight.node.isAlive, inFlight.node.incarnation == inFlight.incarnation {
        return (inFlight.node.index, text)
      }
      let running = roster.members.filter { $0 != excludedNode && world.nodes[$0].isAlive }
      guard !running.isEmpty else { return (nil, "no member is running") }
      let node = world.nodes[running[random.next(below: running.count)]]
      inFlight = (node, node.incarnation)
      send(node.index) {
        failure = $0
        inFlight = nil
      }
      return (node.index, text)
    }
  }

  /// Writes operations through any member until they have reached a level.
  func write(
    _ operations: [SwarmOperation], _ level: WriteLevel, _ label: String
  ) throws(Stopped) {
    try retry(on: label) { node, completion in
      world.submit(operations, level, within: .seconds(5), to: node) { outcome in
        if case .reached = outcome { completion(nil) } else { completion(outcome.traceText) }
      }
    }
  }
}

extension Scenario {
  /// Creates the scenario for a plan's episodes after the first `count`, up to the next restore.
  init(_ plan: OperationsPlan, after count: Int, founders: Int) {

    let episodes = plan.episodes.dropFirst(count).prefix { $0.procedure != .restore }
    self.init(
      operated: OperationsPlan.name, founders: founders,
      nodes: episodes.last?.roster.nodeCount ?? founders)
    // A new cluster may have no snapshot, so that an empty node replays everything. A restored one
    // needs a snapshot.
    makesSnapshots = count > 0 || plan.seed.isMultiple(of: 2)
    // Procedures must also work in a cluster that has not finished its upgrade.
    if plan.seed.isMultiple(of: 7) {
      protocolVersion = ProtocolVersion.floor
      outdated = Array(0..<nodeCount)
    }
  }

  /// Creates the scenario of a cluster that an operator drives, under a light load.
  init(operated name: String, founders: Int, nodes: Int) {
    self.init(name: name)
    founderCount = founders
    nodeCount = nodes
    isOperated = true
    epochLength = 10_000
    clients.writesPerSecond = 5
    clients.finalMillionths = 300_000
    memoriesPerSecond = 5
    commands.count = 2
    commands.perSecond = 5
  }
}

extension Simulation {
  /// Executes an operations plan.
  package static func run(_ plan: OperationsPlan, options: Options = Options()) -> Verdict {
    SimulatedOperator(plan, options: options).run()
  }
}
