internal import Platform
internal import Configuration
internal import JSONText
internal import ProgramKit

/// The `doctor` command, which diagnoses a node and suggests remedies.
enum DoctorCommand {
  static let command = Subcommand(
    "doctor", group: .check, summary: "Diagnose a node and suggest remedies",
    usage: "[DIR]",
    details: """
      DIR is a node's directory, or a cluster's to check all its nodes (default: ./swarm).
      Checks configuration, keys, permissions, disk, clock, limits, ports, certificate,
      versions and stored data, and queries the node if it is running. Changes nothing.
      Exits with 1 if there are findings; a stopped node with valid files is not one.

      --bundle writes a support bundle: configuration, the end of the log, metrics and
      status. It contains no keys, tokens or questions.
      """,
    options: [
      .output, .flag("quick", "skip the data check, which reads all stored data"),
      .value("bundle", "FILE", "write a support bundle to FILE, as a tar archive"),
      APIOptions.tokenFile, APIOptions.caFile,
    ], positionalMax: 1,
    examples: [
      Subcommand.Example("doctor", "every node in ./swarm"),
      Subcommand.Example("doctor n1 --bundle n1.tar", "one node, with a support bundle"),
    ],
    run: run)

  private static func run(_ arguments: ArgumentList, _ console: Console) throws -> Int32 {
    let directory = try Files.absolute(
      arguments.positional.first ?? LocalCluster.defaultDirectory)
    let localNodes = LocalCluster.exists(in: directory) ? try ClusterFile(in: directory).nodes : []
    let paths = localNodes.isEmpty ? [directory] : localNodes.map(\.dir)
    let credentials = try APIOptions.explicitCredentials(arguments).completed(from: directory)
    var bundle = DiagnosticBundle()
    var reports: [JSONValue] = []
    var count = 0
    var downNodes: [String] = []
    for (index, path) in paths.enumerated() {
      guard Files.exists(Files.resolve(NodeSettings.fileName, in: path)) else {
        throw ConfigurationError(
          source: path,
          reason: "not a node directory; run doctor on a node's host, or cluster status anywhere")
      }
      let doctor = Result {
        try NodeDoctor(path, credentials.completed(from: path), local: localNodes)
      }
      let (results, node) = examine(doctor, arguments, &bundle, number: index + 1)
      if let node, node.process == nil { downNodes.append(node.settings.name) }
      count += results.reduce(0) { $0 + $1.findings.count }
      if arguments.wantsJSON {
        reports.append([
          "directory": .string(path), "name": .text(node?.settings.name),
          "running": node.map { .bool($0.process != nil) } ?? .null,
          "checks": .array(results.map(\.json)),
        ])
      } else {
        console.line(console.colored(node.map { "\($0.settings.name) (\(path))" } ?? path, .bold))
        for result in results { result.show(console) }
      }
    }
    if let file = arguments.value("bundle") {
      try bundle.write(to: file)
      console.error("\(file) contains \(bundle.names.joined(separator: ", "))")
    }
    if arguments.wantsJSON {
      console.write(["findings": .number(count), "nodes": .array(reports)])
    } else {
      console.line(summary(findings: count, downNodes: downNodes, console))
    }
    return count == 0 ? ExitStatus.success : ExitStatus.failure
  }

  private static func summary(findings: Int, downNodes: [String], _ console: Console) -> String {
    let summary = CheckResult.summary(of: findings, console)
    guard !downNodes.isEmpty else { return summary }
    let state = "\(downNodes.joined(separator: ", ")) \(downNodes.count == 1 ? "is" : "are") down"
    return findings == 0
      ? console.colored("the files are valid, but \(state)", .yellow) : "\(summary); \(state)"
  }

  private static func examine(
    _ doctor: Result<NodeDoctor, any Error>, _ arguments: ArgumentList,
    _ bundle: inout DiagnosticBundle, number: Int
  ) -> ([CheckResult], NodeDoctor?) {
    do {
      let doctor = try doctor.get()
      let results = doctor.examine(storedData: !arguments.has("quick"))
      if arguments.value("bundle") != nil { bundle.add(doctor, results, number: number) }
      return (results, doctor)
    } catch let error as MalformedResponse {
      return ([CheckResult("process", "a response is malformed", ["\(error)"])], nil)
    } catch {
      // All other checks need the settings.
      return ([CheckResult("configuration", NodeSettings.fileName, ["\(error)"])], nil)
    }
  }
}
