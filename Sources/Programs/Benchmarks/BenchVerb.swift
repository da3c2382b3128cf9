internal import Configuration
internal import LoadKit
internal import ProgramKit

/// The verb that measures how fast answers are taken.
enum BenchVerb {
  static func ingest(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench ingest", group: .check, summary: "Measure answer throughput and latency",
      details: """
        Starts a cluster in a temporary directory, or uses the nodes given by --api. Clients
        submit answers at consistency level quorum: first one per request, then in batches.
        As a baseline, plain SQLite commits rows in groups of the same size as the bundles,
        in the same run and on the disk of $TMPDIR. Clients and nodes share this host's
        CPUs; their CPU time is reported separately. Use a release build.
        """,
      options: [
        .value("nodes", "N", "number of nodes (default: 4)"),
        .value("clients", "N", "number of concurrent connections (default: 64)"),
        .value("seconds", "S", "seconds per measurement (default: 10)"),
        .value("batch", "N", "answers per request in the batch phase (default: 100)"),
        .value("bytes", "N", "bytes of text per answer (default: 256)"),
        .value("repeats", "N", "repetitions of each phase; reports medians (default: 3)"),
        .value("api", "URLS", "measure running nodes instead; comma-separated"),
        .output,
      ],
      examples: [
        Subcommand.Example("bench ingest", "about a minute and a half"),
        Subcommand.Example("bench ingest --seconds 3 --repeats 1 -o json", "a quick run, as JSON"),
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
