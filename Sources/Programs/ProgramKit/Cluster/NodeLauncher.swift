internal import Configuration
package import Platform
internal import Glibc

/// A launcher for the node processes of a local cluster.
package struct NodeLauncher: Sendable {
  /// The path of the executable.
  package let program: String
  /// Returns the arguments that run the node in a directory.
  package let arguments: @Sendable (_ directory: String) -> [String]

  /// The relation of the node processes to this process.
  package var relation = ProcessLaunch.Relation.session

  package init(program: String, arguments: @escaping @Sendable (_ directory: String) -> [String]) {
    self.program = program
    self.arguments = arguments
  }

  /// Returns a launcher for the current executable, which works even if its file was replaced or
  /// removed.
  package static func thisProgram() -> NodeLauncher {
    NodeLauncher(program: Files.executable) { ["node", "start", "--dir", $0] }
  }

  /// Starts a node with `directory` as its working directory, logging to `node.log` there.
  package func start(_ directory: String) throws -> ProcessIdentity {
    let log = Files.resolve(LocalCluster.logName, in: directory)
    var launch = ProcessLaunch(
      program: program, arguments: arguments(directory), input: .nothing, output: .appending(log),
      errorOutput: .appending(log), relation: relation, directory: directory)
    // A relative path would be resolved in the node's directory.
    let variable = NodeEncryption.environmentVariable
    launch.environment[variable] = try Environment.value(variable).map(Files.absolute)
    // A node outlives the shell, and passes its environment to its backup command.
    launch.withholdCredentials(and: "OPENAI_API_KEY")
    let pid = try launch.start()
    guard let identity = ProcessIdentity(current: pid) else {
      throw IOError("start", program, code: ESRCH)
    }
    return identity
  }
}
