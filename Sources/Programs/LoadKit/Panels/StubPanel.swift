internal import Glibc
internal import JSONText
internal import Platform
package import ProgramKit

/// A panel on a running cluster, with one `agent run --join` process for each stub model.
package final class StubPanel {
  package static let name = "stub"

  /// The server of all models.
  package let model: StubModel
  /// The names of the models, in panel order.
  package let members: [String]
  /// The API key of the panel's owner.
  package let key: String
  private let endpoints: [String]
  private let directory: String
  private let program: String
  private var processes: [String: ProcessIdentity] = [:]

  /// Defines the panel and starts its members, which keep their files in a directory.
  package init(
    members count: Int, agrees: Bool, at endpoints: [String], in directory: String,
    _ launcher: NodeLauncher
  ) throws {
    model = try StubModel(agrees: agrees)
    members = (1...count).map { "model-\($0)" }
    (self.endpoints, self.directory, program) = (endpoints, directory, launcher.program)
    let owner = AgentRegistration("panel owner", "Asks stub models", "ask")
    key = owner.token
    let client = APIClient(
      endpoints: endpoints, token: key,
      retryPolicy: .untilConfirmed(attemptTimeoutMilliseconds: 5_000))
    _ = try client.register(owner, level: "final")
    let ids = try members.map { name in
      let agent = try AgentRegistration(name, "A stub model", "ask").keeping(
        tokenIn: "\(directory)/\(name).token")
      return try client.register(agent.registration, level: "final")
    }
    _ = try client.send("PUT", "/v1/panels/\(Self.name)", ["members": .strings(ids)])
    try members.forEach(start)
  }

  deinit { members.forEach(kill) }

  /// Starts a member. Each member prefers a different node.
  package func start(_ member: String) throws {
    let offset = (members.firstIndex(of: member) ?? 0) % endpoints.count
    let arguments = [
      "agent", "run", "--join", Self.name, "--openai-url", model.url, "--model", member, "--tokens",
      directory,
      "--api", (endpoints[offset...] + endpoints[..<offset]).joined(separator: ","),
    ]
    var launch = ProcessLaunch(
      program: program, arguments: arguments, input: .nothing, output: .nothing,
      errorOutput: .nothing, relation: .shared)
    // The user's defaults are for another cluster.
    launch.environment = ["SWARMORACLE_SWARM": "", "SWARMORACLE_TOKEN": ""]
    processes[member] = ProcessIdentity(current: try launch.start())
  }

  /// Kills a member.
  package func kill(_ member: String) {
    guard let process = processes.removeValue(forKey: member) else { return }
    process.send(SIGKILL)
    _ = process.waitForExit(milliseconds: LocalCluster.shutdownMilliseconds)
  }
}
