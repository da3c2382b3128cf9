import Platform
import CommandLineTool
import Configuration
import ProgramTestKit
import Testing

@Suite struct AccessCommandTests {
  private static let agent = "0190c2f4-7d5a-7000-8000-000000000002"
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory
  private var token: String { directory.file("first.token") }

  init() throws {
    directory = try TestDirectory()
    try SecretText.write("so_old\n", to: token)
  }

  private func run(_ arguments: [String], _ server: FakeServer) -> (status: Int32, errors: String) {
    let transcript = Transcript()
    let status = tool.run(arguments + ["--api", server.url], console: transcript.console())
    return (status, transcript.errors)
  }

  @Test(arguments: [
    ["agent", "list"], ["agent", "show", agent], ["explain", agent], ["validators"], ["top"],
    ["ledger", "show"], ["ledger", "export"],
  ])
  func `send a token with reads, or report that one is missing`(arguments: [String]) throws {
    let server = try FakeServer { _ in (401, #"{"detail":"no token"}"#) }
    defer { server.stop() }
    let genesis = directory.file("plan")
    #expect(tool.transcript("cluster", "plan", "127.0.0.1", "--dir", genesis).status == 0)
    let arguments =
      arguments + (arguments[0] == "ledger" ? ["--genesis", "\(genesis)/genesis.json"] : [])
    let rejected = run(arguments, server)
    #expect(rejected.status == 1 && rejected.errors.contains("pass --token-file"), "\(rejected)")
    #expect(!run(arguments + ["--token-file", token], server).errors.contains("pass --token-file"))
    #expect(server.requests.last?.headers.contains("Bearer so_old") == true)
  }

  @Test func `persist a new key before sending it`() throws {
    let pending = "\(token).new"
    let server = try FakeServer { request in
      // A missing file fails the comparison.
      let isSaved = (try? SecretFile.read(pending)).map { request.body.contains($0) } ?? false
      return (isSaved ? 200 : 400, #"{"id":"\#(Self.agent)"}"#)
    }
    defer { server.stop() }
    #expect(run(["agent", "replace-key", "--token-file", token], server).status == 0)
    let request = try #require(server.requests.last)
    #expect(request.path == "/v1/agents/me/key" && request.headers.contains("Idempotency-Key"))
    #expect(request.body == #"{"apiKey":"\#(try SecretFile.read(token))"}"#)
    #expect(!Files.exists(pending))
  }

  @Test func `complete a replacement whose reply was lost`() throws {
    try SecretText.write("so_new\n", to: "\(token).new")
    let server = try FakeServer { request in
      (request.headers.contains("Bearer so_new") ? 200 : 401, #"{"id":"\#(Self.agent)"}"#)
    }
    defer { server.stop() }
    #expect(run(["agent", "replace-key", "--token-file", token], server).status == 0)
    #expect(try SecretFile.read(token) == "so_new")
  }

  @Test(arguments: [(403, false), (504, true)])
  func `keep a new key only if it may have taken effect`(status: Int, isKept: Bool) throws {
    let server = try FakeServer { _ in (status, "{}") }
    defer { server.stop() }
    #expect(run(["agent", "replace-key", "--token-file", token], server).status == 1)
    #expect(try SecretFile.read(token) == "so_old")
    #expect(Files.exists("\(token).new") == isKept)
  }

  @Test func `never write an agent's key over the operator's token`() throws {
    let server = try FakeServer { _ in (200, "{}") }
    defer { server.stop() }
    let arguments = ["agent", "replace-key", Self.agent, "--token-file", token]
    #expect(
      run(arguments, server).status == 64 && run(arguments + ["--save", token], server).status == 1)
    #expect(server.requests.isEmpty)
  }

  @Test(arguments: [("suspend", true), ("reinstate", false)])
  func `suspend and reinstate`(command: String, isSuspended: Bool) throws {
    let server = try FakeServer { _ in (200, "{}") }
    defer { server.stop() }
    #expect(run(["agent", command, "../settings", "--token-file", token], server).status == 64)
    #expect(run(["agent", command, Self.agent, "--token-file", token], server).status == 0)
    let request = try #require(server.requests.last)
    #expect(request.method == "PUT" && request.path == "/v1/agents/\(Self.agent)/suspension")
    #expect(request.body == #"{"suspended":\#(isSuspended)}"#)
  }

  @Test(arguments: ["table", "json"])
  func `escape bidirectional controls`(format: String) throws {
    let server = try FakeServer { _ in (200, "{\"agents\":[{\"name\":\"Ada\u{202E}nimda\"}]}") }
    defer { server.stop() }
    let result = tool.transcript("agent", "list", "agents", "--api", server.url, "-o", format)
    #expect(result.output.contains(#"Ada\u202enimda"#), "\(result)")
  }
}
