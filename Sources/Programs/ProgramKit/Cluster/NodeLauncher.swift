package import Platform
internal import Glibc

/// How the processes of a local cluster's nodes are started.
package struct NodeLauncher: Sendable {
  /// The program.
  package let program: String
  /// The arguments that make it run the node of a directory.
  package let arguments: @Sendable (_ directory: String) -> [String]

  /// How the nodes relate to this process.
  package var relation = ProcessLaunch.Relation.session

  package init(program: String, arguments: @escaping @Sendable (_ directory: String) -> [String]) {
    self.program = program
    self.arguments = arguments
  }

  /// Starts nodes with this very program, also after its file was replaced or removed.
  package static func thisProgram() -> NodeLauncher {
    NodeLauncher(program: Files.executable) { ["node", "start", "--dir", $0] }
  }

  /// Starts the node of `directory`, working and writing to `node.log` there.
  package func start(_ directory: String) throws -> ProcessIdentity {
    let log = Files.resolve(LocalCluster.logName, in: directory)
    let launch = ProcessLaunch(
      program: program, arguments: arguments(directory), input: .nothing, output: .appending(log),
      errorOutput: .appending(log), relation: relation, directory: directory)
    let number = try launch.start()
    guard let identity = ProcessIdentity(current: number) else {
      throw IOError("start", program, code: ESRCH)
    }
    return identity
  }
}
