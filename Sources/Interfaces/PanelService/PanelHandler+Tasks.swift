internal import HandlerKit
internal import JSONText
internal import MemoryService
internal import Operations
internal import PanelCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

private struct TasksRequest: Request {
  var after: UInt64 = 0
  var waitMilliseconds: UInt64 = 0
  var load = PanelActivity.Load()

  static let fields: [Field<TasksRequest>] = [
    Field(
      "after", .integer(0...(1 << 53) - 1), \.after, defaultValue: "0",
      "The cursor of an earlier response, from any node. Only newer tasks end the wait."),
    .wait(\.waitMilliseconds, for: "for a task"),
    Field(
      "concurrency", .integer(1...65_536), \.load.concurrency,
      "For admission control, the number of tasks that the member works on at once."),
    Field(
      "latencyMilliseconds", .integer(0...3_600_000), \.load.latencyMilliseconds,
      "The usual duration of one task."),
    Field(
      "pausedMilliseconds", .integer(0...3_600_000), \.load.pausedMilliseconds,
      "The time for which the member's provider has asked it to wait."),
  ]
}

extension Endpoint<PanelHandler> {
  static let tasks: [Endpoint] = [
    Endpoint(
      "listTasks", .init(.get, "/v1/panels/{panel}/tasks", sdk: "panels.tasks"),
      "Lists the steps that wait for the calling member, oldest first.", .agent, .ledger,
      policy: .read(of: .swarm).needing(.membership).polled.ofPanels.withoutRoundIfWaiting,
      problems: [.notFound, .forbidden, .notReady], PanelHandler.listTasks),
    Endpoint(
      "getTask",
      .init(.get, "/v1/consultations/{consultationId}/steps/{step}", sdk: "consultations.task"),
      "Returns a member's task: the prompt, and the other drafts without their authors.", .agent,
      .ledger, policy: .read(of: .swarm).needing(.membership).ofPanels.withoutRound,
      problems: [.notFound, .forbidden, .questionClosed, .alreadySubmitted, .notReady],
      PanelHandler.getTask),
    Endpoint(
      "contribute",
      .init(
        .put, "/v1/consultations/{consultationId}/steps/{step}", sdk: "consultations.contribute",
        status: 200),
      "Submits a member's draft, ballot or pass. Repeating it changes nothing.", .agent, .lane,
      policy: .write(quota: .disk).needing(.membership),
      problems: [.notFound, .forbidden, .questionClosed, .alreadySubmitted, .notReady],
      PanelHandler.contribute),
  ]
}

/// The endpoints for panel members.
extension PanelHandler {
  fileprivate func listTasks(_ request: TasksRequest) throws(APIProblem) -> Deferred<TaskList> {
    try requireFinality()
    let panel = try panel(named: context.pathParameters[0])
    let member = agent.agent
    func tasks(_ directory: PanelDirectory) -> [Consultation] {
      directory.openIDs(of: panel.name).compactMap { directory.open[$0] }.filter {
        // After a stall the next block postpones an overdue step, which is then listed.
        $0.awaits(member) && $0.deadline >= backend.wallMilliseconds
      }
    }
    guard panel.members.contains(member) || !tasks(directory).isEmpty else {
      throw APIProblem(
        .forbidden,
        "agent \(member) is not a member of panel \(panel.name) yet;"
          + " its owner can add it, as with panel up --member \(member)")
    }
    shared.panels.record(request.load, of: member, in: panel.name, at: backend.now)
    return try wait(milliseconds: request.waitMilliseconds, asMember: true) {
      tasks($0).contains { $0.step.changedAt > request.after }
    }.map {
      let openTasks = tasks(directory)
      // Finishing the oldest task first keeps an overloaded panel from timing out on every task.
      let sortedTasks = openTasks.sorted {
        ($0.steps[0].start, $0.request.id) < ($1.steps[0].start, $1.request.id)
      }
      return TaskList(
        tasks: sortedTasks.map { TaskEntry(consultation: $0, now: backend.wallMilliseconds) },
        cursor: openTasks.map(\.step.changedAt).reduce(request.after, max),
        asOf: directory.changedAt)
    }
  }

  fileprivate func getTask() throws(APIProblem) -> Deferred<TaskView> {
    try load().then { consultation throws(APIProblem) in
      let step = try step(of: consultation)
      try requirePending(in: consultation, step)
      var view = TaskView(
        TaskEntry(consultation: consultation, now: backend.wallMilliseconds), for: agent.agent)
      // The draft of an erased member must not stop the others. But a signature says that its
      // author saw every text.
      let isSigned = backend.authority != nil
      return try require(view.content.texts, of: consultation, allowsErased: !isSigned).map {
        texts in
        if isSigned { view.storedTexts = texts }
        for reference in view.content.texts {
          view.texts[reference] = ["content": .string(Redaction.placeholder)]
        }
        for text in texts { view.texts[text.reference] = text.json }
        let prompt = view.texts[consultation.request.prompt] ?? [:]
        view.derivesValue = step == 0 && PanelPrompt(json: prompt).derivesValues
        return view
      }
    }
  }

  fileprivate func contribute(
    _ request: ContributionRequest
  ) throws(APIProblem) -> Deferred<AcceptedContribution> {
    let call = try finalizing()
    return try load().then { consultation throws(APIProblem) in
      try read(request, for: consultation).then { contribution, json throws(APIProblem) in
        if let (signed, text) = try signedContribution(like: contribution) {
          return try call.submit(signed, text).map { AcceptedContribution(contribution: signed) }
        }
        var contribution = contribution
        let salt: KeyedHash = keyedHash(
          "step", contribution.consultation.bytes + [contribution.step])
        let text = json == [:] ? nil : PrivateText(json.compact, salt: salt)
        contribution.text = text?.reference ?? TextReference()
        if contribution.text.isLarge, contribution.keys == nil { contribution.keys = .init() }
        try Self.check(.panel(.contribute(contribution)))
        return try call.submit(contribution, text).map {
          AcceptedContribution(contribution: contribution)
        }
      }
    }
  }

  /// Returns the step in the path, which must include the caller.
  private func step(of consultation: Consultation) throws(APIProblem) -> Int {
    guard let step = UInt8(context.pathParameters[1]).map(Int.init), step < consultation.steps.count
    else {
      throw APIProblem(.notFound, "step \(context.quoted(1)) has not begun on this node")
    }
    guard consultation.steps[step].members.contains(agent.agent) else {
      throw APIProblem(.forbidden, "step \(step) does not ask agent \(agent.agent)")
    }
    return step
  }

  private func requirePending(in consultation: Consultation, _ step: Int) throws(APIProblem) {
    guard consultation.steps[step][agent.agent] == nil else {
      throw APIProblem(.alreadySubmitted, "the agent has already contributed to step \(step)")
    }
    guard consultation.end == nil, step == consultation.steps.count - 1 else {
      throw APIProblem(.questionClosed, "step \(step) ended before the agent contributed")
    }
  }

  /// Returns the public and the private part of a contribution.
  private func read(
    _ request: ContributionRequest, for consultation: Consultation
  ) throws(APIProblem) -> Deferred<(Contribution, JSONValue)> {
    let step = try step(of: consultation)
    var result = Contribution()
    result.consultation = consultation.request.id
    result.member = agent.agent
    result.inputTokens = request.inputTokens
    result.outputTokens = request.outputTokens
    result.step = UInt8(step)
    let reasoning = JSONValue.text(request.reasoning == "" ? nil : request.reasoning)
    let phase = consultation.steps[step].phase
    let candidates = consultation.candidates(for: agent.agent, in: step)
    if let pass = Contribution.Kind.passes.first(where: { $0.name == request.pass }) {
      result.kind = pass
      return .now((result, request.storedPass))
    }
    if phase == .ranking || phase == .reviewing {
      result.kind = .ballot
      result.scores = try request.ballot(candidates: candidates.count)
      return .now((result, .present(["reasoning": reasoning])))
    }
    let target = candidates.indices.first { TaskContent.label($0) == request.against }
    guard request.against == nil || target != nil else {
      throw APIProblem(field: "against", rule: "choice", "must be the label of a candidate")
    }
    return try require([consultation.request.prompt], of: consultation).map {
      texts throws(APIProblem) in
      let prompt = PanelPrompt(json: texts[0].json)
      let (kind, draft) = try request.draft(for: prompt)
      guard kind != .toolCall || phase != .synthesizing else {
        throw APIProblem(field: "toolCalls", rule: "conflict", "a synthesis cannot call tools")
      }
      result.kind = kind
      result.value = texts[0].value(of: (draft["comparedAs"] ?? draft["content"])?.string ?? "")
      if consultation.request.options != nil {
        result.keys = texts[0].keys(of: draft)
        if backend.authority == nil || PrivateText.allowsFieldVote(prompt.json) {
          result.fieldBytes = texts[0].fieldBytes(of: draft)
        }
      }
      let against = JSONValue.text(target.map { candidates[$0].member.description })
      return (
        result,
        draft.merging([
          "reasoning": reasoning, "critique": .text(request.critique), "against": against,
        ])
      )
    }
  }

  private func submit(
    _ contribution: Contribution, _ text: PrivateText?
  ) throws(APIProblem) -> Deferred<Void> {
    let step = Int(contribution.step)
    return try commit(.contribute(contribution), text, in: contribution.consultation) {
      consultation throws(APIProblem) in
      guard step < consultation.steps.count else {
        throw APIProblem(.notReady, "this node is rebuilding its ledger", retryAfterSeconds: 1)
      }
      if consultation.steps[step][contribution.member] == consultation.recorded(contribution) {
        return true
      }
      try requirePending(in: consultation, step)
      return false
    }.map { _ in }
  }
}
