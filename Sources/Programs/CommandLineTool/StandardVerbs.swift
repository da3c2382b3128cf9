internal import Benchmarks
internal import Demo
internal import Drills
internal import ProgramKit

extension Tool {
  /// The program as shipped: every verb, in the order of the help within each group.
  package static func standard(runNode: @escaping NodeProgram) -> Tool {
    Tool(
      verbs: [DemoVerb.verb(.thisProgram())] + ClusterVerbs.all(.thisProgram())
        + [PlanVerb.verb, CredentialsVerb.verb]
        + NodeVerbs.all(runNode) + AgentVerbs.all + MemoryVerbs.all
        + [ExplainVerb.verb, MCPVerb.verb, SpellingVerb.spell]
        + [BackupCreateVerb.verb] + BackupVerbs.all
        + [SimulateVerb.verb, SimulateFinalityVerb.verb, EvaluateVerb.verb]
        + DrillVerbs.all(.thisProgram())
        + [DoctorVerb.verb, VerifyVerb.verb, VerifyProofVerb.verb, RecoverVerb.verb]
        + [SizeVerb.verb, CheckPerfVerb.verb]
        + LedgerVerbs.all
        + BenchVerbs.all(.thisProgram(), bootstrap: BootstrapBench.verb)
        + [DescribeVerb.verb, versionVerb])
  }

  private static let versionVerb = Verb(
    "version", group: .program, summary: "Print the version",
    examples: [Verb.Example("version", "one line")]
  ) { _, console in
    console.line("\(ThisProgram.name) \(ThisProgram.version)")
    return ExitStatus.success
  }
}
