internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records

/// Consultations during which a node crashes or a member dies, in every phase.
extension SimulatedOperator {
  static let panelMembers = (1...4).map { AgentID(high: 0x9a4e, low: $0) }

  func checkPanels() throws(Stopped) {
    let versions = roster.members.map { world.nodes[$0].withSwarm { $0.protocolVersion } ?? 0 }
    guard versions.allSatisfy({ $0 >= PanelOperation.protocolVersion }) else { return }
    var panel = PanelDefinition()
    (panel.name, panel.owner, panel.members, panel.minimumAnswers) = (
      "faults", WriteKind.writer, Self.panelMembers, 3
    )
    try write(
      Self.panelMembers.map { WriteKind.registration(of: $0) } + [.panel(.define(panel))], .final,
      "a panel")
    // Two successive seeds cover both faults in each phase.
    for (index, phase) in Consultation.Phase.allCases.enumerated() {
      try consult(panel, failingIn: phase, killsMember: index % 2 == plan.seed % 2)
    }
    if versions.allSatisfy({ $0 >= PanelPolicy.protocolVersion }) { try checkAdaptivePanel() }
  }

  private func consult(
    _ panel: PanelDefinition, failingIn phase: Consultation.Phase, killsMember: Bool
  ) throws(Stopped) {
    var request = ConsultationRequest()
    (request.id, request.asker, request.panel) = (
      ConsultationID(high: 0x9a4e, low: random.next()), panel.owner, panel.name
    )
    (request.procedure.rule, request.procedure.rounds) = (.synthesize, 1)
    request.procedure.seconds = killsMember ? 3 : 120
    let (ask, name) = ([SwarmOperation.panel(.consult(request))], "a fault while \(phase.rawValue)")
    try write(ask, .final, "a question to a panel")
    var (deadMember, starts) = (AgentID?.none, [UInt64]())
    while let state = try nextStep(of: request.id, after: starts.count) {
      starts.append(state.step.start)
      let isTarget = state.step.phase == phase
      if isTarget, killsMember {
        deadMember = state.step.members[random.next(below: state.step.members.count)]
      }
      let replies = state.step.members.filter { $0 != deadMember }.map {
        Self.reply(of: $0, to: state)
      }
      if isTarget, !killsMember {
        // The replies may or may not survive in the node's lane; all clients retry elsewhere.
        let node = roster.members[random.next(below: roster.members.count)]
        world.submit(replies, .final, within: .seconds(5), to: node) { _ in }
        try advance(.milliseconds(random.next(in: 0...30)))
        world.injectFault(.crashFor(node, .milliseconds(random.next(in: 100...1_500))))
        try write(ask, .final, "a retried question")
      }
      for reply in replies { try write([reply], .quorum, "a contribution") }
    }
    let firstOutcome = roster.members.compactMap { world.nodes[$0].outcome(of: request.id) }.first

    try write(ask, .final, "a late retry")
    try wait(for: "the crashed node") {
      roster.members.first { !world.nodes[$0].isAlive }.map { ($0, "it is down") }
    }
    try waitForConvergence()
    // Equal scores make the first draft the best, and only its author may synthesize.
    let expected: Consultation.Basis =
      deadMember == Self.panelMembers[0] && phase != .drafting ? .order : .synthesis
    for node in roster.members {
      let outcome = world.nodes[node].outcome(of: request.id)
      let isOpen = world.nodes[node].chain?.ledger.summary.panels.open[request.id] != nil
      if isOpen || !Self.ranOnce(firstOutcome, seenAt: starts) || outcome != firstOutcome {
        world.report(.panelsDecideOnce, node, "with \(name), the members were asked again")
      } else if outcome?.basis != expected
        || outcome?.steps.flatMap(\.missing) != (deadMember.map { [$0] } ?? [])
      {
        world.report(.panelsDecideOnce, node, "with \(name), a contribution was lost or miscounted")
      }
    }
    try advance(.zero)
  }

  /// Whether the outcome's steps match the observed start times. A stall may postpone a step, but
  /// not beyond the start of the next.
  private static func ranOnce(_ outcome: Consultation?, seenAt starts: [UInt64]) -> Bool {
    let finalStarts = outcome?.steps.map(\.start) ?? []
    return finalStarts.count == starts.count && zip(starts, finalStarts).allSatisfy(<=)
      && zip(finalStarts, starts.dropFirst()).allSatisfy(<)
  }

  /// Waits until the consultation has more than `count` steps on any node. Returns `nil` once a
  /// node has the outcome.
  private func nextStep(of id: ConsultationID, after count: Int) throws(Stopped) -> Consultation? {
    var next: Consultation?
    try wait(.panelsDecideOnce, for: "a consultation") {
      let nodes = roster.members.map { world.nodes[$0] }
      next = nodes.compactMap { $0.chain?.ledger.summary.panels.open[id] }.first {
        $0.steps.count > count
      }
      return next != nil || nodes.contains { $0.outcome(of: id) != nil }
        ? nil : (nil, "its step does not end")
    }
    return next
  }

  /// Every member insists on its own answer, and scores all others equally.
  private static func reply(of member: AgentID, to state: Consultation) -> SwarmOperation {
    var reply = Contribution(draftOf: member, in: state.request.id)
    reply.step = UInt8(state.steps.count - 1)
    if state.step.phase == .ranking || state.step.phase == .reviewing {
      (reply.kind, reply.scores) = (
        .ballot, state.candidates(for: member, in: Int(reply.step)).map { _ in 5 }
      )
    }
    return .panel(.contribute(reply))
  }
}

extension Contribution {
  /// Creates a first draft that is unique to the member.
  init(draftOf member: AgentID, in id: ConsultationID) {
    self.init()
    (consultation, self.member, kind, text.partCount) = (id, member, .answer, 1)
    value = KeyedHash(high: 0, low: member.low)
  }
}

extension SimulatedNode {
  /// A finished consultation, recounted from the node's ledger.
  func outcome(of id: ConsultationID) -> Consultation? {
    // A row that cannot be replayed is reported as missing.
    chain?.row(of: PanelTables.outcome, key: [.bytes(id.bytes)]).flatMap {
      try? PanelTables.consultation($0)
    }
  }
}
