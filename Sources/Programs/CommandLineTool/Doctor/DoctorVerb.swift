internal import Configuration
internal import JSONText
internal import ProgramKit

/// `doctor`: what is wrong with a node, and what to do.
enum DoctorVerb {
  static let verb = Verb(
    "doctor", group: .check, summary: "Find what is wrong with a node, and say what helps",
    usage: "[DIR]",
    details: """
      DIR is the directory of a node, or of a cluster for all its nodes (default: ./swarm).
      Looks at settings and keys, permissions, disk, clock, limits, ports, certificate,
      versions and stored data, and asks the node when it runs. Nothing is changed. Exit
      status 0 when nothing is wrong, 1 when something is.

      --bundle writes what others need to help: settings, the end of the log, metrics and
      what the node says of itself, but no keys or tokens, and nothing of questions.
      """,
    options: [
      .output, .flag("quick", "leave out the stored data: checking it reads all of it"),
      .value("bundle", "FILE", "write a report for others to FILE, as a tar archive"),
      APIOptions.tokenFile, APIOptions.caFile,
    ], positionalMax: 1,
    examples: [
      Verb.Example("doctor", "every node of ./swarm"),
      Verb.Example("doctor n1 --bundle n1.tar", "one node, and a report to send"),
    ]
  ) { arguments, console in
    let directory = try Files.absolute(
      arguments.positional.first ?? LocalCluster.defaultDirectory)
    let places =
      LocalCluster.exists(in: directory)
      ? try ClusterFile(in: directory).nodes.map(\.dir) : [directory]
    let credentials = try APIOptions.givenCredentials(arguments).completed(from: directory)
    var bundle = DiagnosticBundle()
    var reports: [JSONValue] = []
    var count = 0
    for (index, place) in places.enumerated() {
      guard Files.exists(Files.resolve(NodeSettings.fileName, in: place)) else {
        throw ConfigurationError(source: place, reason: "no node is here")
      }
      let found = examine(place, credentials, arguments, &bundle, number: index + 1)
      count += found.reduce(0) { $0 + $1.findings.count }
      if arguments.wantsJSON {
        reports.append(["directory": .string(place), "checks": .array(found.map(\.json))])
      } else {
        console.line(console.colored(place, .bold))
        for examination in found { examination.show(console) }
      }
    }
    if let file = arguments.value("bundle") {
      try bundle.write(to: file)
      console.error("\(file) has \(bundle.names.joined(separator: ", "))")
    }
    if arguments.wantsJSON {
      console.write(["findings": .number(count), "nodes": .array(reports)])
    } else {
      console.line(Examination.summary(of: count, console))
    }
    return count == 0 ? ExitStatus.success : ExitStatus.failure
  }

  private static func examine(
    _ place: String, _ credentials: APICredentials, _ arguments: ArgumentList,
    _ bundle: inout DiagnosticBundle, number: Int
  ) -> [Examination] {
    do {
      let doctor = try NodeDoctor(place, credentials.completed(from: place))
      let found = doctor.examine(storedData: !arguments.has("quick"))
      if arguments.value("bundle") != nil { bundle.add(doctor, found, number: number) }
      return found
    } catch {
      // Nothing else can be looked at without settings.
      return [Examination("configuration", NodeSettings.fileName, ["\(error)"])]
    }
  }
}
