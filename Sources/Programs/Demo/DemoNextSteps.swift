internal import Platform
internal import Configuration

/// The suggestions printed at the end of the demo.
package enum DemoNextSteps {
  /// The token file of the agent that asks.
  static let askerFile = "asker.token"
  /// The token file of the agent that supplies ground truth.
  static let resolverFile = "resolver.token"

  /// Returns the suggestions for a demo whose cluster was removed.
  package static func text(_ program: String) -> String {
    """

    What to try next:
      \(program) demo --keep          # run it again, then explore it in the web UI
      \(program) cluster up 4         # start a cluster of your own
      \(program) agent run --help     # connect LLMs or your own programs
    The tutorial in docs/tutorial.md goes through all of it step by step.

    """
  }

  /// Returns the suggestions for a cluster that keeps running.
  package static func keeping(_ directory: String, at endpoints: [String], program: String)
    -> String
  {
    func file(_ name: String) -> String { ShellText.quoted(Files.resolve(name, in: directory)) }
    let quotedDirectory = ShellText.quoted(directory)
    return """

      The cluster is still running.
        web UI          \(endpoints.first ?? "")
        operator token  \(file(OperatorToken.fileName))
        asker token     \(file(askerFile))
        resolver token  \(file(resolverFile))

      What to try next:
        export SWARMORACLE_API=\(endpoints.joined(separator: ","))
        \(program) agent list leaderboard
        \(program) agent list
        \(program) explain ID    # the first digits of an id from that list
        \(program) cluster kill node-2 --dir \(quotedDirectory)
        \(program) top

      To stop it and delete its data:
        \(program) cluster down --dir \(quotedDirectory) && rm -r \(quotedDirectory)

      """
  }
}
