internal import Wire
internal import ExecutionCore
internal import NodeCore
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records

/// Learning, hedging, the grace period and cancellation, while nodes crash.
extension SimulatedOperator {
  func checkAdaptivePanel() throws(Stopped) {
    let members = Self.panelMembers
    var panel = PanelDefinition()
    (panel.name, panel.owner, panel.members, panel.policy) = (
      "adaptive", WriteKind.writer, members, PanelPolicy()
    )
    try write([.panel(.define(panel))], .final, "an adaptive panel")
    // Only the last two are right, so they are asked first from now on.
    let sample = try consult(panel, .rank, answers: [nil, nil, 1, 1], passing: members.prefix(2))
    var truth = ConsultationResolution()
    (truth.resolver, truth.value, truth.witness) = (
      panel.owner, KeyedHash(high: 0, low: 1), sample.encoded
    )
    try write([.panel(.resolve(truth))], .final, "a panel's ground truth")
    let hedged = try consult(panel, .adaptive, answers: [5, nil, nil, 5])
    let graced = try consult(panel, .vote, answers: [5, 5, nil, 5])
    let cancelled = try consult(panel, .vote, answers: [5, nil, nil, nil], cancels: true)
    let expectations = [
      (
        hedged,
        hedged.step.members.starts(with: [2, 3, 0].map { members[$0] })
          && hedged.winner?.member == members[3]
      ),
      (graced, graced.step.isClosing && graced.agreeingCount == 3),
      (cancelled, cancelled.winner == nil),
    ]
    try waitForConvergence()
    for node in roster.members {
      for (outcome, holds) in expectations
      where !holds || world.nodes[node].outcome(of: outcome.request.id) != outcome {
        world.report(
          .panelsDecideOnce, node, "consultation \(outcome.request.id) has a wrong result")
      }
    }
    try advance(.zero)
  }

  /// Runs a consultation in which members without an answer stay silent or pass. Its step outlasts
  /// the simulation, so it must end for another reason.
  private func consult(
    _ panel: PanelDefinition, _ rule: PanelRule, answers: [UInt64?],
    passing: ArraySlice<AgentID> = [], cancels: Bool = false
  ) throws(Stopped) -> Consultation {
    var (request, cancellation) = (ConsultationRequest(), ConsultationCancellation())
    let id = ConsultationID(high: 0x9a4f, low: random.next())
    (request.id, request.asker, request.panel, request.options) = (
      id, panel.owner, panel.name, .init()
    )
    (request.procedure.rule, request.procedure.seconds) = (rule, 3_600)
    request.options?.graceSeconds = 1
    (cancellation.consultation, cancellation.agent) = (id, panel.owner)
    try write([.panel(.consult(request))], .final, "a question to a panel")
    world.injectFault(
      .crashFor(
        roster.members[random.next(below: roster.members.count)],
        .milliseconds(random.next(in: 100...1_500))))
    for (member, answer) in zip(panel.members, answers).reversed()
    where answer != nil || passing.contains(member) {
      try wait(.panelsDecideOnce, for: "a member's turn") {
        roster.members.contains {
          world.nodes[$0].chain?.ledger.summary.panels.open[id]?.awaits(member) == true
        } ? nil : (nil, "it is not asked")
      }
      var draft = Contribution(draftOf: member, in: id)
      (draft.kind, draft.value, draft.keys) = (
        answer == nil ? .failed : .answer, KeyedHash(high: 0, low: answer ?? 0), .init()
      )
      try write([.panel(.contribute(draft))], .final, "a contribution")
    }
    if cancels { try write([.panel(.cancel(cancellation))], .final, "a cancellation") }
    let outcomes = { [self] in
      roster.members.filter { world.nodes[$0].isAlive }.compactMap {
        world.nodes[$0].outcome(of: id)
      }
    }
    try wait(.panelsDecideOnce, for: "a consultation") {
      outcomes().count == roster.members.count ? nil : (nil, "it does not end")
    }
    return outcomes()[0]
  }
}
