package import ProgramKit

/// The `drill` commands, which inject faults into real processes and check the guarantees.
package enum DrillCommands {
  /// Returns all drill subcommands.
  package static func all(_ launcher: NodeLauncher) -> [Subcommand] {
    let drills: [any Drill.Type] = [
      KillDrill.self, FinalityDrill.self, FlipDrill.self, JoinDrill.self, HistoryDrill.self,
      HealDrill.self, RestoreDrill.self, OperationsDrill.self,
    ]
    return [scenario(launcher)] + drills.map { $0.subcommand(launcher) }
  }
}
