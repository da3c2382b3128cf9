import Platform
import CommandLineTool
import Configuration
import JSONText
import ProgramKit
import ProgramTestKit
import Synchronization
import Testing

/// Tests of the output of `memory export` and the requests of `memory import`.
struct MemoryCommandTests {
  private static let id = "00000000-0000-4000-8000-000000000001"
  private let directory: TestDirectory

  init() throws {
    directory = try TestDirectory()
    try SecretText.write("so_secret", to: directory.file("token"))
  }

  private func run(
    _ command: String, _ file: [UInt8]? = nil, at server: FakeServer
  ) throws -> (status: Int32, output: String, errors: String) {
    let path = directory.file("memories.jsonl")
    if let file { try Files.replace(path, with: file) }
    let transcript = Transcript()
    let options = ["--api", server.url, "--token-file", directory.file("token")]
    let status = Tool.standard { _ in 0 }.run(
      ["memory", command] + (file == nil ? [] : [path]) + options, console: transcript.console())
    return (status, transcript.output, transcript.errors)
  }

  /// Starts a fake node that enforces the request limits and rejects the field `txet`.
  private func node() throws -> FakeServer {
    try FakeServer { request in
      guard let body = try? JSONValue.parse(Array(request.body.utf8)) else { return (500, "{}") }
      let memories = body["memories"]?.array ?? []
      guard let bad = memories.firstIndex(where: { $0["txet"] != nil }) else {
        return (201, #"{"imported":\#(memories.count)}"#)
      }
      return (422, #"{"type":"/problems/invalid","detail":"memories[\#(bad)].txet: is unknown"}"#)
    }
  }

  private func sent(_ list: String, to server: FakeServer) throws -> [[JSONValue]] {
    try server.requests.map { try JSONValue.parse(Array($0.body.utf8))[list]?.array ?? [] }
  }

  @Test func `import reads UTF-8 and UTF-16, and splits lines only at line feeds`() throws {
    let text = "\u{FEFF}{\"text\":\"a\u{2028}b\u{85}\"}\r\n\r\n \t\r\n{\"text\":\"c\",\"id\":7}"
    for file in [Array(text.utf8), text.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }] {
      let server = try node()
      defer { server.stop() }
      #expect(try run("import", file, at: server).output == "imported  2\n")
      #expect(try sent("memories", to: server) == [[["text": "a\u{2028}b\u{85}"], ["text": "c"]]])
    }
  }

  @Test(arguments: ["2030-01-31 08:15:00+01:00", "2030-01-31T08:15:00+0100"])
  func `timestamps are passed to the node unparsed`(time: String) throws {
    let server = try node()
    defer { server.stop() }
    #expect(try run("import", Array(#"{"at":"\#(time)"}"#.utf8), at: server).status == 0)
    #expect(try sent("memories", to: server) == [[["at": .string(time)]]])
  }

  @Test func `requests stay within the limits on bytes and on JSON values`() throws {
    let server = try node()
    defer { server.stop() }
    let numbers = #"{"data":[\#(String(repeating: "1,", count: 99))1]}"# + "\n"
    let long = #"{"text":"\#(String(repeating: "x", count: 90_000))"}"# + "\n"
    let file = String(repeating: numbers, count: 800) + String(repeating: long, count: 14)
    #expect(try run("import", Array(file.utf8), at: server).output == "imported  814\n")
  }

  @Test(arguments: [
    (#"{"txet":"x"}"#, "txet: is unknown"), ("{", "each line"), ("[]", "it is not"),
  ])
  func `an error names the line, and earlier lines are imported`(line: String, reason: String)
    throws
  {
    let server = try node()
    defer { server.stop() }
    let good = #"{"text":"x"}"# + "\n"
    let file = "\n" + String(repeating: good, count: 1_198) + line + "\n" + good
    let result = try run("import", Array(file.utf8), at: server)
    #expect(
      result.status == 1 && result.errors.contains("line 1200: \(reason)"), "\(result.errors)")
    #expect(result.errors.contains("memories imported: 1198;"))
  }

  @Test func `history comes first, links last, and totals of old exports become uses`() throws {
    let server = try node()
    defer { server.stop() }
    let file = """
      {"text":"new","history":[{"text":"a"}],"historyContinues":true}
      {"text":"new","agent":"x","history":[{"text":"b"}],"links":[{"to":"later"}]}
      {"id":"\(Self.id)","text":"old","uses":1200,"successes":2,"meanReward":0.5}
      """
    #expect(try run("import", Array(file.utf8), at: server).status == 0)
    #expect(try sent("memories", to: server)[0].map { $0["text"] } == ["a", "b", "new", "old"])
    #expect(try sent("links", to: server).map(\.count) == [0, 1])
    let uses = try sent("uses", to: server).joined()
    #expect(uses.count == 1_200 && uses.count { $0["success"] == .bool(true) } == 2)
  }

  @Test func `a use that is newer than an export is not imported from its totals`() throws {
    let source = try FakeServer { _ in
      (200, #"{"memories":[{"id":"\#(Self.id)","text":"x","uses":1,"successes":1}]}"#)
    }
    defer { source.stop() }
    let target = try node()
    defer { target.stop() }
    let file = try run("export", at: source).output
    #expect(try run("import", Array(file.utf8), at: target).output == "imported  1\n")
    #expect(try sent("uses", to: target).map(\.count) == [0])
  }

  @Test func `a request to a busy node is retried unchanged`() throws {
    let count = Mutex(0)
    let server = try FakeServer { _ in
      let status = count.withLock { count in
        count += 1
        return [503, 429, 504, 201][min(count, 4) - 1]
      }
      return (status, #"{"imported":1}"#)
    }
    defer { server.stop() }
    #expect(try run("import", Array(#"{"text":"x"}"#.utf8), at: server).output == "imported  1\n")
    #expect(server.requests.count == 4 && Set(server.requests.map(\.headers)).count == 1)
  }

  @Test func `a memory that spans pages is one line, and missing content fails the export`() throws
  {
    let server = try FakeServer { request in
      let first = #"[{"id":"a"},{"id":"b","history":[1],"historyContinues":true}],"next":"c""#
      let second = #"[{"id":"b","history":[2],"useLog":[3]}],"missing":["d"]"#
      return (200, #"{"memories":\#(request.path.contains("cursor=c") ? second : first)}"#)
    }
    defer { server.stop() }
    let result = try run("export", at: server)
    #expect(result.output == #"{"id":"a"}\#n{"id":"b","history":[1,2],"useLog":[3]}\#n"#)
    #expect(result.status == 1 && result.errors.contains("1 of the memories, such as d"))
  }
}
