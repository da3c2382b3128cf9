internal import JSONText
internal import ProgramKit
internal import ScenarioKit

/// The `node acknowledge-loss` command, which clears the health condition `data-lost`.
enum AcknowledgeLossCommand {
  static let command = Subcommand(
    "node acknowledge-loss", group: .node, summary: "Accept a loss of data and clear its condition",
    details: """
      A node reports data-lost while writes that it had acknowledged are on no reachable
      node. Start all other nodes first: the condition ends by itself if one has them.
      The node must be running. The command deletes no data.
      """,
    options: [.value("dir", letter: "d", "DIR", "node directory")],
    examples: [.init("node acknowledge-loss --dir n1", "accept what n1 has lost")]
  ) { arguments, console in
    guard let directory = arguments.value("dir") else { throw UsageError("--dir is required") }
    let reply = try AdminRequests.read(
      AdminRequests.line(["command": "acknowledge-loss"]), fromNodeIn: directory, swarm: nil,
      timeoutMilliseconds: 30_000)
    let count: Int64 = try reply.field("acknowledged")
    console.line("losses acknowledged: \(count)")
    return ExitStatus.success
  }
}
