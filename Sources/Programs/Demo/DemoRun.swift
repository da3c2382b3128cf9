internal import Configuration
internal import Platform
internal import ProgramKit

/// The work between a cluster that is made and a report: runs on a thread of its own, while the
/// main thread waits for its end or for Ctrl-C.
struct DemoRun: Sendable {
  let settings: DemoSettings
  let panel: DemoPanel
  let questions: [DemoQuestion]
  let nodes: DemoNodes
  let board: Monitor<DemoBoard>
  let progress: DemoProgress

  /// Does everything; throws when something fails that the report could not show.
  func run() throws -> DemoReport {
    progress.tell("starting \(DemoSettings.nodeCount) nodes …")
    try nodes.start(0..<DemoSettings.nodeCount)
    nodes.waitForRules()
    for node in nodes.nodes { progress.tell("  \(node.name)  \(node.api)  pid \(node.pid)") }
    let cast = try DemoCast(
      panel: panel, endpoints: nodes.endpoints, operatorToken: try nodes.operatorToken(),
      isCancelled: isCancelled)
    if settings.keepsCluster {
      try nodes.save(token: cast.askerToken, as: DemoNextSteps.askerFile)
      try nodes.save(token: cast.resolverToken, as: DemoNextSteps.resolverFile)
    }
    progress.tell(
      "asking \(cast.agents.count) \(panel.kind) \(questions.count) questions; answers and ground "
        + "truth are written at consistency level final …")
    let start = SystemClock.milliseconds
    let operationsBefore = try operations()
    let names = try ask(cast)
    let (verdicts, outage) = try settle(names, cast, start)
    let milliseconds = SystemClock.milliseconds - start
    return try inspect(
      names, cast, verdicts: verdicts, outage: outage, milliseconds: milliseconds,
      operationsBefore: operationsBefore)
  }

  private var isCancelled: @Sendable () -> Bool {
    let board = board
    return { board.value.isOver }
  }

  /// Posts the questions through one node after the other; returns their names.
  private func ask(_ cast: DemoCast) throws -> [String] {
    let client = APIClient(
      endpoints: nodes.endpoints, token: cast.askerToken, retryPolicy: .faultTolerant,
      isCancelled: isCancelled)
    return try questions.enumerated().map { place, question in
      client.preferred = place % nodes.endpoints.count
      return try client.post("/v1/questions?consistency=quorum", question.body)
        .id(of: "a question")
    }
  }

  /// Lets the agents answer and settles question by question while a node dies and returns.
  private func settle(
    _ names: [String], _ cast: DemoCast, _ start: Int
  ) throws -> ([DemoVerdict], DemoOutage) {
    let board = board
    let answering = cast.agents.map { agent in
      let work = DemoAnswering(
        agent: agent, questions: names, endpoints: nodes.endpoints, board: board)
      return WorkerThread { work.run() }
    }
    let drill = DemoOutageDrill(
      settings: settings, nodes: nodes, board: board, startMilliseconds: start,
      report: { [progress] in progress.tell($0) })
    let outage = Monitor<DemoOutage?>(nil)
    let drilling = WorkerThread {
      do {
        let result = try drill.run()
        outage.update { $0 = result }
      } catch {
        board.update { $0.fail("\(error)") }
      }
    }
    defer { for thread in answering + [drilling] { thread.join() } }
    var verdicts: [DemoVerdict] = []
    do {
      let judge = DemoJudge(
        questions: questions, names: names, endpoints: nodes.endpoints,
        resolverToken: cast.resolverToken, board: board)
      verdicts = try judge.run { progress.settled($0, of: questions.count) }
    } catch {
      board.update { $0.fail("\(error)") }
    }
    drilling.join()
    if let failure = board.value.failure { throw WorkFailure(failure) }
    guard let outage = outage.value, verdicts.count == questions.count else {
      throw WorkFailure("interrupted")
    }
    return (verdicts, outage)
  }

  private func inspect(
    _ names: [String], _ cast: DemoCast, verdicts: [DemoVerdict], outage: DemoOutage,
    milliseconds: Int, operationsBefore: Int64
  ) throws -> DemoReport {
    progress.tell("reading everything back from every node …")
    let inspection = NodeInspection(nodes.endpoints, isCancelled: isCancelled)
    let audit = DemoAudit(inspection: inspection, nodeCount: nodes.endpoints.count)
    let board = board.value
    let states = try inspection.states()
    let settlement = FinalitySettlement.wait(
      nodes.endpoints, timeoutMilliseconds: DemoSettings.patienceMilliseconds)
    let tallies = cast.agents.map {
      DemoTally($0, verdicts: verdicts, replies: board.replies)
    }
    let lost = try audit.lostAnswers(
      questions: names, agents: cast.agents, replies: board.replies)
    let differing = states.indices.filter { !states[$0].agrees(with: states[0]) }
    let checks = [
      DemoCheck(
        claim:
          "final answers lost: \(lost.count); all \(board.acknowledged) were checked "
          + "on each of \(states.count) nodes", faults: lost),
      DemoCheck(
        claim: "every node has the same bundles, lanes root and rows",
        faults: differing.map { "node-\($0 + 1) differs from node-1" }),
      DemoCheck(
        claim:
          "every node has finalized all bundles and reached the same state root",
        faults: settlement == nil ? ["heights or roots differ, or bundles are not final"] : []),
      DemoCheck(
        claim: "every node's track records match an independent count",
        faults: try audit.wrongScores(tallies)),
    ]
    return DemoReport(
      settings: settings, panel: panel, tallies: tallies, verdicts: verdicts, states: states,
      views: settlement?.views ?? [], outage: outage,
      acknowledged: board.acknowledged, failovers: board.failovers, milliseconds: milliseconds,
      operations: states[0].operations - operationsBefore, checks: checks)
  }

  /// The operations of the node that has most of them.
  private func operations() throws -> Int64 {
    try NodeInspection(nodes.endpoints, isCancelled: isCancelled).states().map(\.operations).max()
      ?? 0
  }
}
