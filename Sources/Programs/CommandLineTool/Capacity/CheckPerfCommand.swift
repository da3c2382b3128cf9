internal import Platform
internal import Configuration
internal import JSONText
internal import ProgramKit

/// The `check perf` command, which assesses a host before a node runs on it.
enum CheckPerfCommand {
  static let command = Subcommand(
    "check perf", group: .check,
    summary: "Measure a host's disk, network and CPU, and estimate performance",
    details: """
      Runs for a few seconds and changes nothing: the test data that it writes to DIR is
      removed even if the command is killed. Round-trip time to another node is measured
      by opening TCP connections to its API. From these results it estimates write latency
      and throughput for a cluster of similar hosts. Exits 1 if it finds a problem, else
      0.
      """,
    options: [
      .value("dir", "DIR", "a directory on the disk to test, or a node directory (default: .)"),
      .value(
        "peer", "HOST:PORT,…",
        "comma-separated APIs of other nodes (default: the initial members)"),
      .output,
    ],
    examples: [
      Subcommand.Example(
        "check perf --dir /var/lib/swarmoracle", "test a disk before you install a node"),
      Subcommand.Example(
        "check perf --dir n1 --peer node-2.example:8001",
        "test a node's host and the link to one peer"),
    ]
  ) { arguments, console in
    let directory = try Files.absolute(arguments.value("dir") ?? ".")
    let check = try HostCheck(HostTarget(directory, peers: arguments.values("peer")))
    let results = check.results
    let count = results.reduce(0) { $0 + $1.findings.count }
    if arguments.wantsJSON {
      console.write([
        "directory": .string(check.dataDirectory), "findings": .number(count),
        "checks": .array(results.map(\.json)),
        "commit": check.disk.commit.json, "vote": check.disk.vote.json,
        "processor": check.cpu.json, "peers": .array(check.peers.map(\.json)),
        "forecast": .array(check.forecast.map { WriteForecast.fields.json(of: $0) }),
      ])
    } else {
      console.line(console.colored(check.dataDirectory, .bold))
      for result in results { result.show(console, withVerdict: true) }
      console.line("\nestimate for a cluster of such hosts:")
      console.write(WriteForecast.fields.table(of: check.forecast).text(console))
      console.line(CheckResult.summary(of: count, console))
    }
    return count == 0 ? ExitStatus.success : ExitStatus.failure
  }
}
