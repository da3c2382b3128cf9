internal import Configuration
internal import Platform
internal import ProgramKit

/// One run of the demo, from a created cluster to the report. It has its own thread, while the main
/// thread waits for completion or Ctrl-C.
struct DemoRun: Sendable {
  let settings: DemoSettings
  let panel: DemoPanel
  let questions: [DemoQuestion]
  let nodes: DemoNodes
  let state: Monitor<DemoState>
  let progress: DemoProgress

  /// Runs the demo. Throws on failures that the report cannot represent.
  func run() throws -> DemoReport {
    progress.report("starting \(DemoSettings.nodeCount) nodes …")
    try nodes.start(0..<DemoSettings.nodeCount)
    for node in nodes.nodes { progress.report("  \(node.name)  \(node.api)  pid \(node.pid)") }
    let participants = try DemoParticipants(
      panel: panel, endpoints: nodes.endpoints, operatorToken: try nodes.operatorToken(),
      isCancelled: isCancelled)
    if settings.keepsCluster {
      try nodes.save(token: participants.askerToken, as: DemoNextSteps.askerFile)
      try nodes.save(token: participants.resolverToken, as: DemoNextSteps.resolverFile)
    }
    progress.report(
      "asking \(participants.agents.count) \(panel.kind) \(questions.count) questions; "
        + "answers and ground "
        + "truth are written at consistency level final …")
    let start = SystemClock.milliseconds
    let operationsBefore = try operations()
    let questionIDs = try ask(participants)
    let (verdicts, outage) = try settle(questionIDs, participants, start)
    let milliseconds = SystemClock.milliseconds - start
    let operationCount = try operations() - operationsBefore
    let partition = DemoPartition(
      nodes: nodes, token: participants.askerToken, progress: progress, isCancelled: isCancelled)
    return try inspect(
      questionIDs, participants, verdicts: verdicts, outage: outage, milliseconds: milliseconds,
      operations: operationCount, partitionChecks: try partition.run())
  }

  private var isCancelled: @Sendable () -> Bool {
    let state = state
    return { state.value.shouldStop }
  }

  /// Posts the questions to the nodes round-robin, and returns their ids.
  private func ask(_ participants: DemoParticipants) throws -> [String] {
    let client = APIClient(
      endpoints: nodes.endpoints, token: participants.askerToken, retryPolicy: .faultTolerant,
      isCancelled: isCancelled)
    return try questions.enumerated().map { index, question in
      client.preferredIndex = index % nodes.endpoints.count
      return try client.post("/v1/questions", question.body).id(of: "a question")
    }
  }

  /// Runs the agents and settles each question in order, while a node is killed and restarted.
  private func settle(
    _ questionIDs: [String], _ participants: DemoParticipants, _ start: Int
  ) throws -> ([DemoVerdict], DemoOutage) {
    let state = state
    let agentThreads = participants.agents.map { agent in
      let worker = DemoWorker(
        agent: agent, questions: questionIDs, endpoints: nodes.endpoints, shared: state)
      return WorkerThread { worker.run() }
    }
    let drill = DemoOutageDrill(
      settings: settings, nodes: nodes, sharedState: state, startMilliseconds: start,
      report: { [progress] in progress.report($0) })
    let outage = Monitor<DemoOutage?>(nil)
    let drillThread = WorkerThread {
      do {
        let result = try drill.run()
        outage.update { $0 = result }
      } catch {
        state.update { $0.fail("\(error)") }
      }
    }
    defer { for thread in agentThreads + [drillThread] { thread.join() } }
    var verdicts: [DemoVerdict] = []
    do {
      let judge = DemoJudge(
        questions: questions, questionIDs: questionIDs, endpoints: nodes.endpoints,
        resolverToken: participants.resolverToken, sharedState: state)
      verdicts = try judge.run { progress.settled($0, of: questions.count) }
    } catch {
      state.update { $0.fail("\(error)") }
    }
    drillThread.join()
    if let failure = state.value.failure { throw WorkFailure(failure) }
    guard let outage = outage.value, verdicts.count == questions.count else {
      throw WorkFailure("interrupted")
    }
    return (verdicts, outage)
  }

  private func inspect(
    _ questionIDs: [String], _ participants: DemoParticipants, verdicts: [DemoVerdict],
    outage: DemoOutage,
    milliseconds: Int, operations: Int64, partitionChecks: [DemoCheck]
  ) throws -> DemoReport {
    progress.report("reading everything back from every node …")
    let inspection = NodeInspection(nodes.endpoints, isCancelled: isCancelled)
    let audit = DemoAudit(inspection: inspection, nodeCount: nodes.endpoints.count)
    let state = state.value
    let states = try inspection.states()
    let settlement = FinalitySettlement.wait(
      nodes.endpoints, timeoutMilliseconds: DemoSettings.timeoutMilliseconds)
    let tallies = participants.agents.map {
      DemoTally($0, verdicts: verdicts, replies: state.replies)
    }
    let lostAnswers = try audit.lostAnswers(
      questions: questionIDs, agents: participants.agents, replies: state.replies)
    let divergentNodes = states.indices.filter { !states[$0].agrees(with: states[0]) }
    let checks = [
      DemoCheck(
        claim:
          "final answers lost: \(lostAnswers.count); all \(state.acknowledged) were checked "
          + "on each of \(states.count) nodes", violations: lostAnswers),
      DemoCheck(
        claim: "every node has the same bundles, lanes root and rows",
        violations: divergentNodes.map { "node-\($0 + 1) differs from node-1" }),
      DemoCheck(
        claim:
          "every node has finalized all bundles and reached the same state root",
        violations: settlement == nil ? ["heights or roots differ, or bundles are not final"] : []),
      DemoCheck(
        claim: "every node's track records match an independent count",
        violations: try audit.wrongScores(tallies)),
    ]
    return DemoReport(
      settings: settings, panel: panel, tallies: tallies, verdicts: verdicts, states: states,
      views: settlement?.views ?? [], outage: outage,
      acknowledged: state.acknowledged, failovers: state.failovers, milliseconds: milliseconds,
      operations: operations, checks: checks + partitionChecks)
  }

  /// Returns the highest operation count of any node.
  private func operations() throws -> Int64 {
    try NodeInspection(nodes.endpoints, isCancelled: isCancelled).states().map(\.operations).max()
      ?? 0
  }
}
