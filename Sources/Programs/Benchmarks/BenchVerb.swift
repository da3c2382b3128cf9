internal import Configuration
internal import LoadKit
internal import ProgramKit

/// The verb that measures how fast answers are taken.
enum BenchVerb {
  static func ingest(_ launcher: NodeLauncher) -> Verb {
    Verb(
      "bench ingest", group: .check, summary: "Measure how fast a cluster takes answers",
      details: """
        Starts a cluster in a temporary directory, or uses the nodes of --api. Clients
        send answers and wait until a quorum has each: first one answer per request,
        then batches. Beside it SQLite alone commits rows in groups as large as the
        bundles were, in the same run and on the same disk: that of $TMPDIR.
        Clients and nodes share this host's processors; the processor time of both is
        shown apart. Use a release build.
        """,
      options: [
        .value("nodes", "N", "start N nodes (default: 4)"),
        .value("clients", "N", "use N connections at the same time (default: 64)"),
        .value("seconds", "S", "measure S seconds each time (default: 10)"),
        .value("batch", "N", "send N answers per request in the second phase (default: 100)"),
        .value("bytes", "N", "write N bytes of text per answer (default: 256)"),
        .value("repeats", "N", "measure each phase N times and show medians (default: 3)"),
        .value("api", "URLS", "measure nodes that run already, with commas between them"),
        .output,
      ],
      examples: [
        Verb.Example("bench ingest", "about a minute and a half"),
        Verb.Example("bench ingest --seconds 3 --repeats 1 -o json", "a quick look, for programs"),
      ]
    ) { arguments, console in
      let settings = try LoadSettings(arguments)
      let nodeCount = try arguments.integer("nodes", in: 1...ClusterFile.nodesMax, default: 4)
      let report: IngestReport
      if arguments.value("api") != nil {
        report = try IngestBench(
          settings: settings, endpoints: try APIOptions.endpoints(arguments), processes: [],
          console: console
        ).run()
      } else {
        let bench = ClusterBench(nodeCount: nodeCount, launcher: launcher, console: console)
        let outcome = try bench.outcome { cluster in
          let nodes = cluster.file.nodes
          return try IngestBench(
            settings: settings, endpoints: nodes.map(\.api), processes: nodes.map(\.pid),
            console: console
          ).run()
        }
        switch outcome {
        case .interrupted(let status): return status
        case .finished(let finished): report = finished
        }
      }
      console.write(arguments, report.json, report.text(console))
      return ExitStatus.success
    }
  }
}
