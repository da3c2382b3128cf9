internal import Platform
internal import ProgramKit

/// The `mcp` command: a Model Context Protocol server over stdio that forwards to nodes.
enum MCPCommand {
  static let command = Subcommand(
    "mcp", group: .agent, summary: "Serve MCP over stdio for a client such as Claude Desktop",
    details: """
      Reads Model Context Protocol messages from standard input, one per line, forwards
      them to a node, and writes the responses to standard output. Exits at end of input.
      Repeat --api to fail over to another node when one is down or cut off.
      """,
    options: [APIOptions.api, APIOptions.tokenFile, APIOptions.caFile],
    examples: [
      Subcommand.Example(
        "mcp --api http://127.0.0.1:8001 --api http://127.0.0.1:8002 --token-file first.token",
        "the command to configure in an MCP client")
    ]
  ) { arguments, console in
    let urls = arguments.values("api").flatMap { $0.split { $0 == "," || $0.isWhitespace } }
    let endpoints =
      try urls.isEmpty
      ? APIOptions.endpoints(arguments)
      : urls.map { APIClient.address(String($0), swarm: arguments.swarm) }
    let token = try APIOptions.token(arguments)
    if let token, AgentKey.isKey(token) {
      throw UsageError("MCP cannot sign; use an agent that was registered with --custodial")
    }
    let bridge = MCPBridge(
      endpoints, token: token, consistency: arguments.value("consistency"),
      authorityFile: try APIOptions.trustedAuthority(arguments), console)
    // Some clients connect stdio to sockets, which cannot be opened by path. A read error counts as
    // the end of input.
    var lines = MCPLines { (try? ByteStream.standardInput.read()) ?? [] }
    bridge.run { lines.next() }
    return ExitStatus.success
  }
}
