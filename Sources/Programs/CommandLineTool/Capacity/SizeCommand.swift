internal import JSONText
internal import ProgramKit

/// The `size` command, which estimates a cluster's hardware requirements.
enum SizeCommand {
  static let command = Subcommand(
    "size", group: .check, summary: "Estimate a cluster's memory, disk and network usage",
    details: """
      Computes the estimate offline. It assumes that each question has 100 characters and
      is resolved with its ground truth; non-ASCII characters count two to four times. Set
      --memory and --disk to a node's capacity to see when it runs out. The output also
      shows when the workload reaches a built-in limit.
      """,
    options: Workload.options + [
      .value("years", "N", "project N years ahead (default: 1)"),
      .value("days", "N", "project N days ahead, added to --years if given"),
      .value("memory", "GB", "RAM per node (default: 8)"),
      .value("disk", "GB", "disk space per node (default: 100)"),
      .output,
    ],
    examples: [
      Subcommand.Example("size --agents 1000", "1000 agents on three nodes for one year"),
      Subcommand.Example(
        "size --agents 50 --answers-per-day 200 --characters 1500 --nodes 4 --days 90 -o json",
        "as JSON"),
    ]
  ) { arguments, console in
    let load = try Workload(arguments)
    let hasDays = arguments.value("days") != nil
    let years = try arguments.integer("years", in: 0...100, default: hasDays ? 0 : 1)
    let days =
      years * Workload.daysPerYear
      + (try arguments.integer("days", in: 0...SizeLimit.daysMax, default: 0))
    let memory = try arguments.integer("memory", in: 1...100_000, default: 8)
    let disk = try arguments.integer("disk", in: 1...1_000_000, default: 100)
    let limits = SizeLimit.all(load, memoryGB: memory, diskGB: disk)
      .sorted { $0.days ?? .max < $1.days ?? .max }

    let estimate = SizeEstimate(load, days: Double(days))
    let growth = SizeEstimate(load, days: Double(days + 1)).permanentBytes - estimate.permanentBytes
    let node = SizeColumn(estimate: estimate, growth: growth, count: load.replicas.perNode)
    let cluster = SizeColumn(estimate: estimate, growth: growth, count: load.replicas.all)
    let fields = SizeColumn.fields(historyDays: load.historyDays)
    if arguments.wantsJSON {
      console.write(
        .object(
          Workload.fields.members(of: load) + [
            JSONMember(key: "days", value: .number(days)),
            JSONMember(key: "node", value: fields.json(of: node)),
            JSONMember(key: "cluster", value: fields.json(of: cluster)),
            JSONMember(
              key: "startSeconds", value: ReportValue.decimal(estimate.startSeconds, 1).json),
            JSONMember(key: "limits", value: .array(limits.map(\.json))),
          ]))
      return ExitStatus.success
    }
    console.write(Workload.fields.prose(of: load) + "\n")
    let columns =
      [("PER NODE", node)] + (load.nodes > 1 ? [("ALL \(load.nodes) NODES", cluster)] : [])
    let title = days == 0 ? "INITIALLY" : "AFTER \(SizeText.duration(days: days).uppercased())"
    console.write(fields.columns(title, columns).text(console))
    console.line("startup takes up to \(SizeText.time(seconds: estimate.startSeconds))\n")
    let limitLines = limits.compactMap(\.text)
    for line in limitLines { console.line(line) }
    if limitLines.isEmpty { console.line("no limit is reached within 100 years") }
    return ExitStatus.success
  }
}
