internal import Configuration
internal import Glibc
internal import JSONText
internal import ProgramKit

/// The verb that draws what things cost while something grows.
enum ScaleBenchVerb {
  /// An option for each axis.
  private static var lists: [Option] {
    ScaleAxis.allCases.map { axis in
      Option.value(
        axis.rawValue, "N,N",
        "\(axis.title) (default: \(axis.counts.map { "\($0)" }.joined(separator: ","))); 0 skips")
    }
  }

  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench scale", group: .check,
      summary: "Measure how write and read costs scale",
      details: """
        Varies four dimensions, one at a time: nodes, agents, answers to one question, and
        prior operations. At each step, one client asks questions and then reads the outcome
        of one. Reports median latency, CPU time of all nodes, and RAM. Writes DIR/scale.csv
        and a chart, DIR/scale.svg. Clients and nodes share this host's CPUs. Use a release
        build.
        """,
      options: [
        .value("out", "DIR", "output directory (default: the current directory)"),
        .value("seconds", "S", "seconds per round (default: 2)"),
        .value("rounds", "N", "number of rounds; reports medians (default: 3)"),
      ] + lists + [.output],
      examples: [
        Subcommand.Example("bench scale", "about ten minutes"),
        Subcommand.Example(
          "bench scale --agents 0 --answers 0 --history 0", "vary only the number of nodes"),
      ]
    ) { arguments, console in
      let seconds = try arguments.integer("seconds", in: 1...3_600, default: 2)
      let rounds = try arguments.integer("rounds", in: 1...100, default: 3)
      let directory = try Files.absolute(arguments.value("out") ?? ".")
      let sync = try DiskSync.measure(console)
      let bench = ScaleBench(
        counts: try counts(arguments), seconds: seconds, rounds: rounds, launcher: launcher,
        console: console)
      try Files.makeDirectory(directory)
      guard access(directory, W_OK) == 0 else {
        throw FileError(operation: "write to", path: directory, code: errno)
      }
      let points: [ScalePoint]
      do {
        points = try bench.run { try save($0, in: directory) }
      } catch let end as ScaleBench.Interrupted {
        return end.status
      }
      let report =
        DiskSync.figures.members(of: sync) + [
          JSONMember(key: "points", value: FigureValue.rows(ScalePoint.figures, points).json)
        ]
      console.write(
        arguments, .object(report),
        ScalePoint.figures.table(of: points).text(console) + DiskSync.figures.prose(of: sync))
      return ExitStatus.success
    }
  }

  /// Writes the table and the picture, so that what was measured stays when a later step fails.
  private static func save(_ points: [ScalePoint], in directory: String) throws {
    let chart = CurveChart(points, keys: ScalePoint.curves.map(\.key))
    for (name, text) in [("scale.csv", ScalePoint.table(points)), ("scale.svg", chart.text)] {
      try Files.replace(Files.resolve(name, in: directory), with: Array(text.utf8))
    }
  }

  /// Where each axis is measured.
  private static func counts(_ arguments: ArgumentList) throws -> [ScaleAxis: [Int]] {
    var counts: [ScaleAxis: [Int]] = [:]
    for axis in ScaleAxis.allCases {
      let most = axis == .nodes ? ClusterFile.nodesMax : 1_000_000
      counts[axis] =
        try arguments.value(axis.rawValue)?
        .split(separator: ",", omittingEmptySubsequences: false).map {
          try ArgumentList.integer(String($0), "--\(axis.rawValue)", in: 0...most)
        }.filter { $0 > 0 }.sorted() ?? axis.counts
    }
    guard counts.values.contains(where: { !$0.isEmpty }) else {
      throw UsageError("nothing to measure: set at least one dimension above 0")
    }
    return counts
  }
}
