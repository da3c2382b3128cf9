package import ProgramKit

/// The verbs that measure.
package enum BenchVerbs {
  /// All of them. `bootstrap` runs parts of a node in this process, so the caller brings it: this
  /// module then builds without waiting for the runtime.
  package static func all(_ launcher: NodeLauncher, bootstrap: Subcommand) -> [Subcommand] {
    [BenchVerb.ingest(launcher), FinalityBenchVerb.verb(launcher), bootstrap]
      + ControlBenchVerbs.all(launcher)
      + [
        SocketBenchVerb.verb(launcher), GossipBenchVerb.verb(launcher),
        AgentsBenchVerb.verb(launcher), SpreadBench.verb, ScaleBenchVerb.verb(launcher),
      ]
  }
}
