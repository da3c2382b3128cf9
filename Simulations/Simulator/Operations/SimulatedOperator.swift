internal import NodeCore
internal import Operations
internal import Primitives
internal import Records

/// The operator who carries out an `OperationsPlan` on a simulated cluster.
///
/// It is straight-line code that lets the world run while it waits. A broken rule ends every wait
/// by throwing, and with it the run.
final class SimulatedOperator {
  /// The end of a run because a rule is broken; the world has the violation.
  struct Stopped: Error {}

  /// How long anything may take that an operator waits for.
  static let patience = TimeSpan.seconds(60)
  /// How often an operator looks.
  private static let pollPeriod = TimeSpan.milliseconds(50)

  let plan: OperationsPlan
  /// The cluster; a restore replaces it.
  var world: World
  var roster: OperationsPlan.Roster
  /// Members whose host is lost and that are not removed yet.
  var lost: [NodeID] = []
  var random: Xoshiro256
  /// How many episodes have begun.
  private(set) var episodeCount = 0
  /// The fault that overlaps the present episode, and its end.
  private var disturbance: (kind: OperationsPlan.Disturbance.Kind, until: Instant)?

  init(_ plan: OperationsPlan, options: Simulation.Options) {
    self.plan = plan
    roster = OperationsPlan.Roster(founders: plan.founderCount)
    random = Xoshiro256(seed: plan.seed, purpose: "operator")
    world = World(
      Scenario(plan, after: 0, founders: plan.founderCount), seed: plan.seed, options: options)
  }

  /// Runs all episodes, or until a rule is broken.
  func run() -> Verdict {
    do throws(Stopped) {
      try found()
      for episode in plan.episodes {
        episodeCount += 1
        world.note { "episode \(episodeCount): \(episode)" }
        try perform(episode)
        try checkWrites()
        try checkReads()
      }
      try checkPanels()
    } catch {
      world.note { "the run ends in episode \(episodeCount)" }
    }
    world.finish()
    var verdict = world.verdict
    verdict.seed = plan.seed
    verdict.episodeCount = episodeCount
    return verdict
  }

  /// Starts the cluster as `cluster up` does: it waits until the protocol version has risen.
  private func found() throws(Stopped) {
    world.begin()
    try settle()
    try write(WriteKind.prerequisites, .final, "the first write")
    try settle()
  }

  private func perform(_ episode: OperationsPlan.Episode) throws(Stopped) {
    world.isIdle = !episode.isLoaded
    try pass(.milliseconds(300))
    for (index, step) in episode.steps.enumerated() {
      if let fault = episode.disturbance, fault.step == index { try begin(fault) }
      if let node = step.node, [.crash(node), .pause(node)].contains(disturbance?.kind) {
        try endDisturbance()
      }
      world.note { "operator: \(step)" }
      try perform(step)
      roster.apply(step)
      // A script goes on at once, a person does not.
      if random.chance(Ratio(1, in: 2)) { try pass(.milliseconds(random.next(in: 0...1_000))) }
    }
    try endDisturbance()
    world.isIdle = true
  }

  // MARK: Faults

  private func begin(_ fault: OperationsPlan.Disturbance) throws(Stopped) {
    let span = TimeSpan.milliseconds(fault.milliseconds)
    switch fault.kind {
    case .crash(let node): world.inflict(.crashFor(node, span))
    case .pause(let node): world.inflict(.pause(node, span))
    case .partition(let side):
      world.inflict(.partition([side, world.nodes.indices.filter { !side.contains($0) }]))
      world.queue.add(.fault(.heal), at: world.now + span)
    }
    disturbance = (fault.kind, world.now + span)
    try pass(.milliseconds(fault.leadMilliseconds))
  }

  private func endDisturbance() throws(Stopped) {
    guard let end = disturbance.take()?.until, end > world.now else { return }
    try pass(end.since(world.now))
  }

  // MARK: Waiting

  /// Lets the world run for a time.
  func pass(_ span: TimeSpan) throws(Stopped) {
    world.run(until: world.now + span)
    if world.violation != nil { throw Stopped() }
  }

  /// Lets the world run until `obstacle` finds none; one that outlasts the operator's patience
  /// breaks the checker's rule.
  func wait(
    _ checker: @autoclosure () -> Checker = .proceduresComplete,
    for goal: @autoclosure () -> String,
    _ obstacle: () -> (node: Int?, text: String)?
  ) throws(Stopped) {
    let limit = world.now + SimulatedOperator.patience
    while let found = obstacle() {
      if world.now >= limit {
        world.report(checker(), found.node, "waiting for \(goal()): \(found.text)")
      }
      try pass(SimulatedOperator.pollPeriod)
    }
  }

  /// Repeats a request through members in turn until one succeeds, as a client does. `send` is
  /// given a node, and what to call with the reason of a failure or with `nil`.
  func insist(
    on goal: String, avoiding avoided: Int? = nil,
    _ send: (_ node: Int, _ done: @escaping (String?) -> Void) -> Void
  ) throws(Stopped) {
    var failure: String? = "no response"
    var open: (node: SimulatedNode, life: UInt64)?
    try wait(for: goal) {
      guard let text = failure else { return nil }
      if let open, open.node.isAlive, open.node.life == open.life { return (open.node.index, text) }
      let running = roster.members.filter { $0 != avoided && world.nodes[$0].isAlive }
      guard !running.isEmpty else { return (nil, "no member is running") }
      let node = world.nodes[running[random.next(below: running.count)]]
      open = (node, node.life)
      send(node.index) { (failure, open) = ($0, nil) }
      return (node.index, text)
    }
  }

  /// Writes operations through any member until they have reached a level.
  func write(
    _ operations: [SwarmOperation], _ level: WriteLevel, _ goal: String
  ) throws(Stopped) {
    try insist(on: goal) { node, done in
      world.submit(operations, level, within: .seconds(5), to: node) { outcome in
        if case .reached = outcome { done(nil) } else { done(outcome.traceText) }
      }
    }
  }
}

extension Scenario {
  /// The surroundings of the cluster that runs a plan's episodes behind the first `count`, up to
  /// the next restore.
  init(_ plan: OperationsPlan, after count: Int, founders: Int) {
    self.init(name: OperationsPlan.name)
    let episodes = plan.episodes.dropFirst(count).prefix { $0.procedure != .restore }
    founderCount = founders
    nodeCount = episodes.last?.roster.nodeCount ?? founders
    isOperated = true
    // A young cluster has no snapshot, and an empty node replays all; a restored one must have one.
    makesSnapshots = count > 0 || plan.seed.isMultiple(of: 2)
    // Procedures must also work in a cluster that has not finished its upgrade.
    if plan.seed.isMultiple(of: 7) {
      (rules, outdated) = (MemoryOperation.protocolVersion, Array(0..<nodeCount))
    }
    epochLength = 10_000
    clients.writesPerSecond = 5
    clients.finalMillionths = 300_000
    memoriesPerSecond = 5
    commands.count = 2
    commands.perSecond = 5
  }
}

extension Simulation {
  /// Carries out a plan of operations.
  package static func run(_ plan: OperationsPlan, options: Options = Options()) -> Verdict {
    SimulatedOperator(plan, options: options).run()
  }
}
