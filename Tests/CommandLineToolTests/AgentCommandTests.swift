import Platform
import CommandLineTool
import Configuration
import Glibc
import JSONText
import ProgramKit
import ProgramTestKit
import Synchronization
import Testing

/// The requests that the agent commands send, and their handling of responses.
@Suite struct AgentCommandTests {
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory

  init() throws { directory = try TestDirectory() }

  @Test func `trim whitespace and newlines around tokens and addresses`() throws {
    let server = try FakeServer { _ in (201, #"{"id": "q1", "deadline": "soon"}"#) }
    defer { server.stop() }
    for (index, suffix) in ["", "\n", "\r\n", " \n\n"].enumerated() {
      let path = directory.file("token-\(index)")
      try SecretText.write("so_secret\(suffix)", to: path)
      let result = tool.transcript(
        "agent", "ask", "Is it known?", "--api", " , \(server.url)/ \n", "--token-file", path)
      #expect(result.status == 0, "\(result.errors)")
    }
    #expect(server.requests.count == 4)
    #expect(
      server.requests.allSatisfy {
        $0.headers.split(separator: "\r\n").contains("Authorization: Bearer so_secret")
      })
  }

  @Test func `keep the token of a registration unless it has certainly failed`() throws {
    let server = try FakeServer { _ in (500, "{}") }
    defer { server.stop() }
    let path = directory.file("token")
    func register(at url: String) -> (status: Int32, output: String, errors: String) {
      tool.transcript("agent", "register", "--name", "Ada", "--save", path, "--api", url)
    }
    #expect(register(at: "http://127.0.0.1:1").status == 1)
    #expect(!Files.exists(path))
    let failed = register(at: server.url)
    #expect(failed.status == 1)
    #expect(failed.errors.contains("its token is in \(path)"), "\(failed.errors)")
    #expect(Files.exists(path))
  }

  @Test func `explain all answers from one consistent state`() throws {
    let count = Mutex(0)
    let server = try FakeServer { request in
      let number = count.withLock { count in
        count += 1
        return count
      }
      // The node's state changes after the first page.
      let root = number == 1 ? "old" : "new"
      let next = request.path.contains("cursor=") ? "" : #","next":"c""#
      let answers = #""answers":[{"agent":"\#(root)\#(number)"}]"#
      return (200, #"{"asOf":{"lanesRoot":"\#(root)"},"groups":[],\#(answers)\#(next)}"#)
    }
    defer { server.stop() }
    let explained = tool.transcript(
      "explain", "0190c2f4-7d5a-7000-8000-000000000001", "--api", server.url, "-o", "json")
    #expect(explained.status == 0, "\(explained.errors)")
    let json = try JSONValue.parse(Array(explained.output.utf8))
    #expect(json["asOf"]?["lanesRoot"]?.string == "new")
    #expect(json["answers"]?.array?.compactMap { $0["agent"]?.string } == ["new3", "new4"])
  }

  @Test(arguments: [
    ("", "it is empty"), (" \n", "it is empty"), ("one\ntwo", "expected a single token"),
  ])
  func `reject an invalid token file before sending a request`(text: String, message: String) throws
  {
    let path = directory.file("token")
    try SecretText.write(text, to: path)
    let result = tool.transcript(
      "agent", "ask", "Is it known?", "--api", "http://127.0.0.1:1", "--token-file", path)
    #expect(result.status == 1)
    #expect(result.errors.contains("\(path): \(message)"), "\(result.errors)")
  }
}

/// Failures to write a command's output.
@Suite struct OutputFailureTests {
  private let tool = Tool.standard { _ in 0 }

  @Test func `end a command with status 1 and the cause`() {
    let transcript = Transcript()
    #expect(tool.run(["version"], console: transcript.console(writesMax: 0, fault: ENOSPC)) == 1)
    #expect(transcript.errors.contains("cannot write the results"), "\(transcript.errors)")
    #expect(transcript.errors.contains("No space left on device"), "\(transcript.errors)")
    let help = Transcript()
    #expect(tool.run(["--help"], console: help.console(writesMax: 0, fault: ENOSPC)) == 1)
  }

  @Test(arguments: ["version", "--help"])
  func `are silent when the reader has closed the pipe`(argument: String) {
    let transcript = Transcript()
    #expect(tool.run([argument], console: transcript.console(writesMax: 0, fault: EPIPE)) == 1)
    #expect(transcript.errors.isEmpty)
  }

  @Test func `suppress all output after the first failed write`() {
    let transcript = Transcript()
    let console = transcript.console(writesMax: 1, fault: ENOSPC)
    for line in ["one", "two", "three"] { console.line(line) }
    #expect(transcript.output == "one\n")
    #expect(throws: OutputError(code: ENOSPC)) { try console.checkWritten() }
  }

  @Test func `do not lose an agent's only token`() throws {
    let server = try FakeServer { _ in (201, #"{"id": "a1", "name": "Ada"}"#) }
    defer { server.stop() }
    let transcript = Transcript()
    let arguments = ["agent", "register", "--name", "Ada", "--api", server.url]
    #expect(tool.run(arguments, console: transcript.console(writesMax: 0, fault: ENOSPC)) == 1)
    let sent = try #require(server.requests.first?.body.split(separator: "\"").dropLast().last)
    #expect(sent.hasPrefix("so_") && transcript.errors.contains(sent), "\(transcript.errors)")
    // If the failure is detected in advance, no agent is registered.
    let full = Console(
      output: ResultStream(send: { _ in ENOSPC }, probe: { ENOSPC }), errorOutput: { _ in })
    #expect(tool.run(arguments, console: full) == 1)
    #expect(server.requests.count == 1)
  }

  @Test func `are detected in advance on a full device and a closed pipe`() throws {
    var ends: [Int32] = [-1, -1]
    try #require(pipe(&ends) == 0)
    defer { close(ends[1]) }
    #expect(throws: Never.self) { try ResultStream.descriptor(ends[1]).checkWritable() }
    close(ends[0])
    #expect(throws: OutputError(code: EPIPE)) {
      try ResultStream.descriptor(ends[1]).checkWritable()
    }
    let full = open("/dev/full", O_WRONLY | O_CLOEXEC)
    defer { close(full) }
    #expect(throws: OutputError(code: ENOSPC)) { try ResultStream.descriptor(full).checkWritable() }
  }
}
