internal import OfflineTools
internal import Export
internal import Benchmarks
internal import Demo
internal import Drills
internal import ProgramKit

extension Tool {
  /// The program as shipped: every command, in the order of the help within each group. The API is
  /// passed in, so that a new endpoint does not rebuild this module.
  package static func standard(
    openAPI: @escaping @Sendable () -> [UInt8], runNode: @escaping NodeProgram
  ) -> Tool {
    let faults = ["kill", "partition", "slow", "heal", "pause", "resume"].map { "cluster \($0)" }
    let cluster = ClusterCommands.all(.thisProgram()).map {
      faults.contains($0.name) ? $0.listed(under: .fault) : $0
    }
    let simulations = [
      SimulateCommand.command {
        standard(openAPI: openAPI, runNode: runNode).run($0, console: $1)
      }, SimulateFailuresCommand.command { try ReportSource.layout($0) },
    ]
    let benchmarks = BenchCommands.all(.thisProgram(), bootstrap: BootstrapBench.command)
    let development = [
      EvaluateCommand.command, SimulateFinalityCommand.command, SpellingCommand.spell,
    ]
    let commands: [[Subcommand]] = [
      [DemoCommand.command(.thisProgram())], PanelCommands.all(.thisProgram()), cluster,
      SwarmCommands.all, SigningKeyCommands.all,
      AgentCommands.all,
      [DecideCommand.command, LabelCommand.command, ExplainCommand.command, MCPCommand.command],
      MemoryCommands.all, KeyValueCommands.all, [LockCommand.command],
      [PlanCommand.command.listed(under: .node)], MemberCommands.all, ContextCommands.all,
      NodeCommands.all(runNode), OperatorCommands.all,
      [CredentialsCommand.command.listed(under: .node)],
      [BackupCreateCommand.command], BackupCommands.all, [ExportCommand.command], EraseCommands.all,
      EncryptionCommands.all,
      [
        DoctorCommand.command, VerifyCommand.command, VerifyProofCommand.command,
        RecoverCommand.command,
      ],
      [SizeCommand.command, CheckPerfCommand.command], LedgerCommands.all,
      [DescribeCommand.command(openAPI), versionCommand],
      (simulations + DrillCommands.all(.thisProgram())).map { $0.listed(under: .simulation) },
      benchmarks.map { $0.listed(under: .benchmark) },
      development.map { $0.listed(under: .development) },
    ]
    return Tool(
      commands: commands.joined().map(\.withTargetOptions)
        .map { usesSwarmData($0) ? $0.withConsistencyOption : $0 }
        .map { addressesSwarm($0) ? $0.withSwarmOption : $0 })
  }

  private static func usesSwarmData(_ command: Subcommand) -> Bool {
    // Serving a panel needs the ledger, whatever the level.
    guard command.name != "panel up" else { return false }
    return [.panel, .agent, .memory].contains(command.group) || command.name.hasPrefix("erase")
  }

  private static func addressesSwarm(_ command: Subcommand) -> Bool {
    [.panel, .agent, .memory, .keys].contains(command.group)
      || ["ledger", "validators", "settings", "backup create", "export", "erase"]
        .contains { command.name.hasPrefix($0) }
  }

  private static let versionCommand = Subcommand(
    "version", group: .program, summary: "Print the version",
    examples: [Subcommand.Example("version", "one line")]
  ) { _, console in
    console.line("\(ThisProgram.name) \(ThisProgram.version)")
    if let warning = ThisProgram.quickBuildWarning { console.line(warning) }
    return ExitStatus.success
  }
}
