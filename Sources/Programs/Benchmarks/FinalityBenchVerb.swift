internal import ProgramKit

/// The verb that measures how soon and how many answers become final.
enum FinalityBenchVerb {
  /// Seeds of the simulated regions.
  private static let seeds: ClosedRange<UInt64> = 1...5

  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench finality", group: .check,
      summary: "Measure the latency and throughput of final writes",
      details: """
        Starts one cluster per size in a temporary directory. Clients submit answers at
        consistency level final: first one per request at a fixed moderate rate, with
        latency measured from the scheduled send time, then in batches from many clients at
        full speed. For comparison, the same load also runs at level quorum. After each
        measurement, every node must have executed everything and reached the same height
        and root. A last run simulates seven nodes in seven regions in virtual time. Clients
        and nodes share this host's CPUs. Use a release build.
        """,
      options: [
        .value("nodes", "N,N", "cluster sizes to measure (default: 4,7,10)"),
        .value("clients", "N", "number of connections for batches (default: 64)"),
        .value("seconds", "S", "seconds per measurement (default: 10)"),
        .value("batch", "N", "answers per batch (default: 100)"),
        .value("bytes", "N", "bytes of text per answer (default: 256)"),
        .value("rate", "N", "answers per second at the fixed rate (default: 50)"),
        .value("repeats", "N", "repetitions of each load; reports medians (default: 3)"),
        .output,
      ],
      examples: [
        Subcommand.Example("bench finality", "about ten minutes"),
        Subcommand.Example("bench finality --nodes 4 --seconds 3 --repeats 1", "a quick run"),
      ]
    ) { arguments, console in
      let settings = try FinalitySettings(arguments)
      let sync = try DiskSync.measure(console)
      var clusters: [FinalityReport.Cluster] = []
      for count in settings.nodeCounts {
        let bench = ClusterBench(nodeCount: count, launcher: launcher, console: console)
        let outcome = try bench.outcome { cluster in
          try FinalityBench(settings: settings, cluster: cluster, console: console).run()
        }
        switch outcome {
        case .interrupted(let status): return status
        case .finished(let cluster): clusters.append(cluster)
        }
      }
      console.error("seven simulated regions …")
      let report = FinalityReport(
        settings: settings, sync: sync, clusters: clusters,
        regions: try RegionBench.run(seeds: seeds))
      console.write(arguments, report.json, report.text(console))
      return report.regions.violation == nil ? ExitStatus.success : ExitStatus.failure
    }
  }
}
