import Platform
import CommandLineTool
import Configuration
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct HealthCommandTests {
  private let tool = Tool.standard { _ in 0 }

  /// Writes the settings of a node whose API listens on `port` on all interfaces. Returns the
  /// directory's path.
  private func makeNode(in directory: TestDirectory, port: UInt16) throws -> String {
    let peers = try #require(NetworkAddress("127.0.0.1:4001"))
    var settings = NodeSettings(name: "node", transport: peers, api: peers)
    settings.apiListen = try #require(NetworkAddress("0.0.0.0:\(port)"))
    try Files.create(directory.file("node.json"), settings.json)
    return directory.path
  }

  @Test func `is reported as an exit status and one line`() throws {
    let server = try FakeServer { request in
      switch request.path {
      case "/health": (200, #"{"status":"alive"}"#)
      default: (503, #"{"type":"/problems/not-ready","detail":"the disk is full;\nmake room"}"#)
      }
    }
    defer { server.stop() }
    let directory = try TestDirectory()
    let nodeDirectory = try makeNode(in: directory, port: server.port)
    let ready = tool.transcript("node", "health", "--dir", nodeDirectory)
    #expect(ready.status == 1 && ready.output == "not ready: the disk is full; make room\n")
    #expect(tool.transcript("node", "health", "--api", server.url).output == ready.output)
    let live = tool.transcript("node", "health", "--dir", nodeDirectory, "--live")
    #expect(live.status == 0 && live.output == "alive\n")
    #expect(server.requests.map(\.path) == ["/ready", "/ready", "/health"])
  }

  @Test func `is ready despite health conditions that do not block serving`() throws {
    let alone = #"{"name":"alone","reason":"no peers","remedy":"start them"}"#
    let server = try FakeServer([(200, #"{"status":"ready","troubles":[\#(alone)]}"#)])
    defer { server.stop() }
    let (status, output, _) = tool.transcript("node", "health", "--api", server.url)
    #expect(status == 0 && output == "ready, with health conditions: alone\n")
  }

  @Test func `is plain ready when memories are lost, and reports the loss on stderr`() throws {
    let lost = #"{"name":"memories-lost","reason":"3 are lost","remedy":"restore them"}"#
    let server = try FakeServer([(200, #"{"status":"ready","troubles":[\#(lost)]}"#)])
    defer { server.stop() }
    let (status, output, errors) = tool.transcript("node", "health", "--api", server.url)
    #expect(status == 0 && output == "ready\n" && errors == "memories-lost: 3 are lost\n")
  }

  @Test func `is not plain ready if the health conditions cannot be read`() throws {
    let server = try FakeServer([(200, #"{"status":"ready","troubles":[{}]}"#)])
    defer { server.stop() }
    let (status, output, _) = tool.transcript("node", "health", "--api", server.url)
    #expect(status == 0)
    #expect(output.hasPrefix("ready, but the response to GET /ready lacks troubles[0].name;"))
  }

  @Test(arguments: [
    ("{}", "the response to GET /ready lacks status"),
    ("<html>", "the response to GET /ready is not an object"),
    (#"{"status":"ok"}"#, #"status in the response to GET /ready is not "ready""#),
  ])
  func `is not ready if the response is not a node's`(body: String, defect: String) throws {
    let server = try FakeServer([(200, body)])
    defer { server.stop() }
    let (status, output, _) = tool.transcript("node", "health", "--api", server.url)
    #expect(status == 1 && output.hasPrefix("not ready: \(defect);"), "\(output)")
  }

  @Test func `is not alive when the node does not respond`() throws {
    let server = try FakeServer([(200, "{}")])
    let url = server.url
    server.stop()
    let (status, output, _) = tool.transcript("node", "health", "--api", url, "--live")
    #expect(status == 1 && output.hasPrefix("not alive: "), "\(output)")
  }

  @Test func `requires exactly one existing node`() throws {
    for arguments in [["--live"], ["--dir", "n1", "--api", "127.0.0.1:1"]] {
      let transcript = Transcript()
      #expect(tool.run(["node", "health"] + arguments, console: transcript.console()) == 64)
      #expect(transcript.errors.contains("either --dir or --api"))
    }
    let directory = try TestDirectory()
    let (status, _, errors) = tool.transcript("node", "health", "--dir", directory.path)
    #expect(status == 1 && errors.contains("node.json"))
  }
}
