internal import OfflineTools
internal import Export
internal import Benchmarks
internal import Demo
internal import Drills
internal import ProgramKit

extension Tool {
  /// The program as shipped: every verb, in the order of the help within each group.
  /// The API is passed in, so that a new endpoint does not rebuild this module.
  package static func standard(
    openAPI: @escaping @Sendable () -> [UInt8], runNode: @escaping NodeProgram
  ) -> Tool {
    let faults = ["kill", "partition", "slow", "heal", "pause", "resume"].map { "cluster \($0)" }
    let cluster = ClusterVerbs.all(.thisProgram()).map {
      faults.contains($0.name) ? $0.listed(under: .fault) : $0
    }
    let development: [[Subcommand]] = [
      DrillCommands.all(.thisProgram()),
      [SimulateVerb.verb, SimulateFinalityVerb.verb, EvaluateVerb.verb],
      BenchCommands.all(.thisProgram(), bootstrap: BootstrapBench.verb), [SpellingVerb.spell],
    ]
    let verbs: [[Subcommand]] = [
      [DemoVerb.verb(.thisProgram())], PanelVerbs.all(.thisProgram()), cluster, SwarmVerbs.all,
      AgentVerbs.all,
      [ExplainVerb.verb, MCPVerb.verb],
      MemoryVerbs.all, KeyVerbs.all, [LockVerb.verb], MemberVerbs.all, NodeVerbs.all(runNode),
      [PlanVerb.verb, CredentialsVerb.verb].map { $0.listed(under: .node) },
      [BackupCreateVerb.verb], BackupVerbs.all, [ExportCommand.verb], EncryptionVerbs.all,
      [DoctorVerb.verb, VerifyVerb.verb, VerifyProofVerb.verb, RecoverVerb.verb],
      [SizeVerb.verb, CheckPerfVerb.verb], LedgerVerbs.all,
      [DescribeVerb.verb(openAPI), versionVerb],
      development.joined().map { $0.listed(under: .development) },
    ]
    return Tool(verbs: verbs.joined().map { addressesSwarm($0) ? $0.withSwarmOption : $0 })
  }

  private static func addressesSwarm(_ verb: Subcommand) -> Bool {
    [.panel, .agent, .memory, .keys].contains(verb.group)
      || ["ledger", "validators", "cluster validators", "settings", "backup create", "export"]
        .contains {
          verb.name.hasPrefix($0)
        }
  }

  private static let versionVerb = Subcommand(
    "version", group: .program, summary: "Print the version",
    examples: [Subcommand.Example("version", "one line")]
  ) { _, console in
    console.line("\(ThisProgram.name) \(ThisProgram.version)")
    return ExitStatus.success
  }
}
