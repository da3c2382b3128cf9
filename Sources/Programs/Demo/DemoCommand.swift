internal import Configuration
internal import Platform
internal import ProgramKit

/// One call of `demo`.
struct DemoCommand {
  /// The exit status when programs are missing that can be installed.
  private static let missingStatus: Int32 = 2

  /// The binary as the user called it, which need not be in `PATH`.
  private static let program = ShellText.quoted(CommandLine.arguments.first ?? ThisProgram.name)

  let settings: DemoSettings
  let launcher: NodeLauncher
  let console: Console

  func run() throws -> Int32 {
    let found =
      settings.asksSpelling
      ? try SpellingPanel.find(settings, executable: launcher.program, console)
      : LanguagePanel.find(console)
    guard let panel = found else { return DemoCommand.missingStatus }
    if let count = settings.replayCount {
      let replay = try DemoReplay(panel, settings, runs: count)
      console.write(replay.text(console))
      try save(replay.json)
      return ExitStatus.success
    }
    return try run(panel, panel.questions(settings.questionCount, seed: settings.seed))
  }

  private func run(_ panel: DemoPanel, _ questions: [DemoQuestion]) throws -> Int32 {
    var signals = SignalWait()
    signals.begin()
    let directory = try TemporaryDirectory.make("swarmoracle-demo")
    var leavesDirectory = true
    defer { if !leavesDirectory { TemporaryDirectory.remove(directory, console) } }
    let nodes = try DemoNodes(directory: directory, launcher: launcher)
    let work = DemoRun(
      settings: settings, panel: panel, questions: questions, nodes: nodes,
      board: Monitor(DemoBoard(questions: questions.count, agents: panel.programs.count)),
      progress: DemoProgress(console))
    let (result, signal) = signals.during({ try work.run() }) {
      console.error("\nstopping all nodes …")
      work.board.update { $0.isCancelled = true }
      _ = nodes.stop()
    }
    if settings.keepsCluster, signal == nil, case .success = result {
      // Nodes must not keep running unless the user has been told how to stop them.
      var isTold = false
      defer { if !isTold { _ = nodes.stop() } }
      let status = try conclude(result, signal: nil, survivors: [])
      console.write(
        DemoNextSteps.keeping(directory, at: nodes.endpoints, program: DemoCommand.program))
      try console.checkWritten()
      isTold = true
      return status
    }
    let status = try conclude(result, signal: signal, survivors: nodes.stop())
    leavesDirectory = settings.keepsCluster || status == ExitStatus.failure
    if leavesDirectory { console.line("the nodes' data and logs are in \(directory)") }
    if status == ExitStatus.success { console.write(DemoNextSteps.text(DemoCommand.program)) }
    return status
  }

  private func conclude(
    _ result: Result<DemoReport, any Error>, signal: Int32?, survivors: [Int]
  ) throws -> Int32 {
    for node in survivors { console.error("node-\(node) could not be stopped") }
    if let signal {
      console.error("interrupted; all nodes are stopped")
      return 128 + signal
    }
    switch result {
    case .failure(let error):
      console.error("the demo failed: \(error)")
      return ExitStatus.failure
    case .success(let report):
      console.write(report.text(console))
      try save(report.json)
      return report.succeeded && survivors.isEmpty ? ExitStatus.success : ExitStatus.failure
    }
  }

  private func save(_ json: [UInt8]) throws {
    guard let path = settings.jsonPath else { return }
    try Files.save(path, json + [UInt8(ascii: "\n")])
    console.line("results written to \(path)")
  }
}
