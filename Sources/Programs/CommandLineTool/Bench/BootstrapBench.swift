internal import Benchmarks
internal import JSONText
internal import Platform
internal import ProgramKit
internal import SwarmRuntime

/// The `bench bootstrap` command, which compares catching up by snapshot and by replay.
enum BootstrapBench {
  static let command = Subcommand(
    "bench bootstrap", group: .check,
    summary: "Measure how fast a new node catches up",
    details: """
      Builds a peer with N operations in a temporary directory: signed lanes, live tables,
      certified blocks and an executed ledger. One new node then joins from the peer's
      snapshot, verifying every part; another replays every bundle and block. Both run the
      real node components and write real databases, with no network in between. The
      command fails unless both reach the peer's root and identical live tables. Use a
      release build.
      """,
    options: [
      .value("operations", "N", "number of operations on the peer (default: 1000000)"),
      .value("rounds", "N", "number of rounds (default: 3)"), .output,
    ],
    examples: [
      Subcommand.Example("bench bootstrap --operations 100000 --rounds 1", "a quick run"),
      Subcommand.Example("bench bootstrap -o json", "a million operations, as JSON"),
    ]
  ) { arguments, console in
    let operations = try arguments.integer(
      "operations", in: 1...100_000_000, default: 1_000_000)
    let rounds = try arguments.integer("rounds", in: 1...100, default: 3)
    let sync = try DiskSync.measure(console)
    let results = try (1...rounds).map { round in
      console.error("round \(round) of \(rounds)")
      return try TemporaryDirectory.with("swarmoracle-bootstrap", console) { directory in
        try BootstrapBenchmark(operations: operations, directory: directory) {
          SystemClock.nanoseconds
        }.run { console.error($0) }
      }
    }
    // Reports the median round as a whole, so that its phase times are consistent.
    let result = results.sorted { $0.snapshotNanoseconds < $1.snapshotNanoseconds }[rounds / 2]
    let fields = (replayFields(operations) + snapshotFields + times + outcome).members(of: result)
    let snapshots = Benchmarks.Spread(results.map { Double($0.snapshotNanoseconds) / 1_000_000 })
    let replays = Benchmarks.Spread(results.map { Double($0.replayNanoseconds) / 1_000_000 })
    let spreads: JSONValue = [
      "rounds": .number(rounds), "snapshotMillisecondsSpread": snapshots.json,
      "replayMillisecondsSpread": replays.json,
    ]
    console.write(
      arguments, .object(fields + (spreads.object ?? []) + DiskSync.fields.members(of: sync)),
      text(result, operations, console)
        + "Median of \(rounds) rounds, ±\(snapshots.percent / 2) % and ±\(replays.percent / 2) %; "
        + DiskSync.fields.prose(of: sync))
    guard results.allSatisfy(\.isEqual) else {
      console.error("the two nodes did not reach the peer's state")
      return ExitStatus.failure
    }
    return ExitStatus.success
  }

  private typealias Fields = [ReportField<BootstrapBenchmark.Result>]

  /// The report fields for the data received by the replaying node.
  private static func replayFields(_ operations: Int) -> Fields {
    [
      ReportField("operations", "# operations, ") { _ in .number(operations) },
      ReportField("bundleBytes", "# MB") { megabytes($0.bundleBytes) },
    ]
  }

  /// The report fields for the data received by the node that joins from a snapshot.
  private static let snapshotFields: Fields = [
    ReportField("parts", "# parts, ") { .number($0.parts) },
    ReportField("rows", "# rows, ") { .number($0.rows) },
    ReportField("snapshotBytes", "# MB") { megabytes($0.partBytes) },
  ]

  private static let times: Fields = [
    ReportField("snapshotMilliseconds", "from snapshot") { seconds($0.snapshotNanoseconds) },
    ReportField("fetchMilliseconds", "  fetch and verify") { seconds($0.fetchNanoseconds) },
    ReportField("installMilliseconds", "  build databases") { seconds($0.installNanoseconds) },
    ReportField("openMilliseconds", "  start") { seconds($0.openNanoseconds) },
    ReportField("replayMilliseconds", "by replay") { seconds($0.replayNanoseconds) },
  ]

  private static let outcome: Fields = [
    ReportField("exportMilliseconds", "The peer wrote its snapshot in # s. ") {
      seconds($0.exportNanoseconds)
    },
    ReportField("equal", "Roots and live tables are #.\n") {
      ReportValue(.bool($0.isEqual), $0.isEqual ? "equal" : "NOT equal")
    },
  ]

  private static func seconds(_ nanoseconds: UInt64) -> ReportValue {
    ReportValue(
      .number(nanoseconds / 1_000_000),
      "\(nanoseconds / 1_000_000_000).\(nanoseconds % 1_000_000_000 / 100_000_000)")
  }

  private static func megabytes(_ bytes: UInt64) -> ReportValue {
    ReportValue(.number(bytes), "\(bytes / 1_000_000)")
  }

  private static func text(
    _ result: BootstrapBenchmark.Result, _ operations: Int, _ console: Console
  ) -> String {
    let sources = [
      snapshotFields.prose(of: result), "", "", "", replayFields(operations).prose(of: result),
    ]
    var table = Table([("NEW NODE", .left), ("SECONDS", .right), ("FROM", .left)])
    for (time, source) in zip(times, sources) {
      table.append([.init(time.label ?? ""), time.read(result).cell, .init(source)])
    }
    return table.text(console) + outcome.prose(of: result)
  }
}
