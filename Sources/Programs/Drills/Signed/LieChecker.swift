internal import Configuration
internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records
internal import ScenarioLanguage

/// The runner of a scenario's lies, beside honest agents, and the checker of their invariants.
struct LieChecker: Sendable {
  /// The invariant that each lie attacks, and what is counted for it.
  private static let invariants: [(lie: Lie, text: String, unit: String)] = [
    (.forge, "authentic: every statement was signed by its author", "forgeries refused"),
    (.replay, "once: no statement counts twice", "replays refused"),
    (.swap, "bound: a statement counts only for what its author saw", "swaps refused"),
    (.omit, "unique: only the majority's answer is conclusive", "subsets tried"),
    (.control, "kept: honest hosts keep every verdict and block", "hostile commands committed"),
    (.silent, "live: unanimous agents get a conclusive verdict", "verdicts"),
  ]

  private struct State {
    var queue: [(lie: Lie, node: Int)] = []
    var isEnding = false
    var counts: [Lie: Int] = [:]
    var failures: [Lie: String] = [:]
    /// The start and end of each unanimous decision.
    var decisions: [ClosedRange<UInt64>] = []
    var blockHashes: [Int64: JSONValue] = [:]
  }

  private var swarm: SignedSwarm
  private let nodes: [ClusterFile.Node]
  private let honest: [Int]
  private let operatorToken: String
  private let state = Monitor(State())

  /// Creates a signed swarm on the founders and starts its agents; `nil` if the scenario has none.
  init?(_ scenario: Scenario, _ injector: FaultInjector, _ context: DrillContext) throws {
    guard scenario.hasSignedSwarm else { return nil }
    nodes = injector.target.founders.map { injector.cluster.file.nodes[$0] }
    operatorToken = injector.target.operatorToken
    honest = nodes.indices.filter { !scenario.liars.contains($0) }
    swarm = try SignedSwarm(on: nodes, of: injector.cluster, context)
    swarm.nodes = honest.map { injector.target.urls[$0] }
    swarm.timeoutMilliseconds += Int(scenario.duration.nanoseconds / 1_000_000)
    swarm.threads.start { [self] in runQueuedLies() }
    for kind in [FinalVerdict.Kind.question, .consultation] {
      swarm.threads.start { [self] in attempt(.silent) { try keepDeciding(kind) } }
    }
  }

  /// Has a node lie once the earlier lies have ended.
  func enqueue(_ lie: Lie, by node: Int) { state.update { $0.queue.append((lie, node)) } }

  /// Waits for the remaining lies and decisions, or abandons them.
  func stop(abandoning: Bool) {
    if abandoning { swarm.threads.cancel() }
    state.update { $0.isEnding = true }
    swarm.threads.join()
  }

  /// Reads the honest nodes' data, and returns the invariants that were exercised.
  func check(_ events: [FaultInjector.Event]) -> [ControlVerdict.Expectation] {
    attempt(.silent) {
      for silence in events
      where silence.isDisruptive && silence.label.hasSuffix(Lie.silent.rawValue) {
        let endings = [Fault.heal.label, ScenarioPlan.endLabel(of: silence.label)]
        let end = events.first { $0.at >= silence.at && endings.contains($0.label) }?.at ?? .max
        guard
          state.value.decisions.contains(where: {
            $0.lowerBound >= silence.at && $0.upperBound <= end
          })
        else { throw WorkFailure("none during '\(silence.label)'") }
      }
      try swarm.decideUnanimously(.question)
      return 1
    }
    for node in swarm.nodes {
      attempt(.control) {
        try swarm.retry("the verdicts") { _ in try swarm.checkVerdicts(at: node) }
        try compareBlocks(at: node)
        return 0
      }
      attempt(.forge) {
        try swarm.retry("the rows") { _ in try swarm.checkAuthorship(at: node) }
        return 0
      }
    }
    let result = state.value
    return Self.invariants.compactMap { lie, text, unit in
      if let failure = result.failures[lie] { return .init(text, actual: failure, isMet: false) }
      return result.counts[lie].map { .init(text, actual: "\($0) \(unit)", isMet: true) }
    }
  }

  /// Records a count or the failure under a lie's invariant, unless that has already failed.
  private func attempt(_ lie: Lie, _ body: () throws -> Int) {
    guard state.read({ $0.failures[lie] == nil }) else { return }
    do {
      let count = try body()
      state.update { $0.counts[lie, default: 0] += count }
    } catch { state.update { $0.failures[lie] = "\(error)" } }
  }

  /// Waits until a lie is queued; false if the run ends without one.
  private func waitForLie() -> Bool {
    state.wait { state in
      if !state.queue.isEmpty { return true }
      return state.isEnding ? false : nil
    }
  }

  private func runQueuedLies() {
    while waitForLie(), !swarm.threads.isCancelled {
      let (lie, node) = state.update { $0.queue.removeFirst() }
      let liar = Liar(node: nodes[node], swarm: swarm)
      attempt(lie) {
        switch lie {
        case .forge: return try liar.forge()
        case .replay: return try liar.replay()
        case .swap: return try liar.swap()
        case .omit:
          return try liar.omit(from: .question) + liar.omitFromGroup()
            + liar.omit(from: .consultation)
        case .control:
          try swarm.retry("the blocks", compareBlocks)
          return try liar.control(evicting: nodes[honest[0]].id, operatorToken: operatorToken)
        case .silent: preconditionFailure("silence is a network fault")
        }
      }
    }
  }

  private func keepDeciding(_ kind: FinalVerdict.Kind) throws -> Int {
    var count = 0
    while !state.read(\.isEnding) {
      let start = SystemClock.nanoseconds
      try swarm.decideUnanimously(kind)
      state.update { $0.decisions.append(start...SystemClock.nanoseconds) }
      count += 1
      if kind == .consultation { try swarm.decideByFields() }
      SystemClock.pause(milliseconds: 1_000)
    }
    return count
  }

  /// Throws if a node has another block at some height than any node had before.
  private func compareBlocks(at node: String) throws {
    var query: String? = ""
    while let from = query {
      let page = try swarm.client(node).get("/v1/ledger/blocks?limit=64\(from)")
      for block in page["blocks"]?.array ?? [] {
        let height = block["height"]?.integer ?? 0
        let hash = block["hash"] ?? .null
        if let knownHash = state.read({ $0.blockHashes[height] }), knownHash != hash {
          throw WorkFailure("\(node) has a second block at height \(height)")
        }
        state.update { $0.blockHashes[height] = hash }
      }
      query = page["next"]?.integer.map { "&from=\($0)" }
    }
  }
}
