import CommandLineTool
import Configuration
import JSONText
import Platform
import ProgramKit
import ProgramTestKit
import Records
import Testing

@Suite struct SignedSwarmCreationTests {
  private let directory: TestDirectory
  private var keyFile: String { directory.file("admin.key") }

  init() throws {
    directory = try TestDirectory()
    let hosts = (1...4).map { "127.0.0.\($0)" }
    let plan = Tool.standard { _ in 0 }.run(
      ["cluster", "plan", "--dir", directory.file("plan")] + hosts, console: Transcript().console())
    try #require(plan == 0)
  }

  /// Runs `swarm create --signed` at a node whose response to the creation is `response`.
  private func create(active: UInt16, response: (Int, String)) throws -> (
    rules: Int64?, status: Int32, errors: String
  ) {
    let control = Responses.control(["rules": Responses.rules(active: active)])
    let server = try FakeServer { request in
      request.method == "POST"
        ? response : Responses.serve(request.path, from: ["/v1/control": control])
    }
    defer { server.stop() }
    let result = Tool.standard { _ in 0 }.transcript(
      "swarm", "create", "shared", "--signed", "--api", server.url, "--save", keyFile,
      "--genesis", directory.file("plan/genesis.json"),
      "--token-file", directory.file("plan/operator.token"))
    let request = try #require(server.requests.last { $0.method == "POST" }, "\(result.errors)")
    let rules = try JSONValue.parse(Array(request.body.utf8))["rules"]?.integer
    return (rules, result.status, result.errors)
  }

  @Test(arguments: [
    (ProtocolVersion.latest, ProtocolVersion.latest),
    (ProtocolVersion.floor, ProtocolVersion.floor),
    (ProtocolVersion.floor - 1, ProtocolVersion.floor),
  ])
  func `the request and the key name the active version, or the floor`(
    active: UInt16, expected: UInt16
  ) throws {
    let swarm = #"{"id":"1","name":"shared","state":"active","hosts":[]}"#
    let result = try create(active: active, response: (201, swarm))
    #expect(result.status == 0 && result.rules == Int64(expected), "\(result)")
    #expect(try AgentKey(text: SecretFile.read(keyFile)).genesis.protocolVersion == expected)
  }

  @Test func `a node that is not upgraded yet is named as the obstacle`() throws {
    let refusal = #"{"detail":"rules: is not a known field; expected name"}"#
    let result = try create(active: ProtocolVersion.floor, response: (422, refusal))
    #expect(result.status == 1 && result.errors.contains("an upgraded node"), "\(result)")
    #expect(try Files.names(in: directory.path) == ["plan"])
  }
}
