package import ProgramKit

/// The `bench` commands, which measure clusters of real processes or the simulator.
package enum BenchCommands {
  /// Returns all subcommands. `bootstrap` runs parts of a node in this process, so the caller
  /// supplies it: this module then builds without waiting for the runtime.
  package static func all(_ launcher: NodeLauncher, bootstrap: Subcommand) -> [Subcommand] {
    [
      IngestBench.subcommand(launcher, adding: [.output, BenchContext.encrypt] + Delays.options),
      FinalityBench.subcommand(launcher, adding: [.output, BenchContext.encrypt] + Delays.options),
      bootstrap,
      KVBench.subcommand(launcher, adding: [BenchContext.encrypt] + Delays.options),
      LatencyBench.subcommand(launcher, adding: [.output, BenchContext.encrypt] + Delays.options),
      DetectionBench.subcommand(launcher),
      IdleBench.subcommand(launcher), SocketBench.subcommand(launcher),
      GossipBench.subcommand(launcher, adding: Delays.options),
      AgentsBench.subcommand(launcher, adding: Delays.options),
      LoopBench.subcommand(launcher, adding: Delays.options),
      PanelBench.subcommand(launcher, adding: Delays.options),
      SwarmsBench.subcommand(launcher, adding: Delays.options),
      SpreadBench.subcommand(launcher, adding: [.output]),
      ScaleBench.subcommand(launcher, adding: [.output] + Delays.options),
    ]
  }
}
