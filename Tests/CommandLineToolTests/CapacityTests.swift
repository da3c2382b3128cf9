import Platform
import CommandLineTool
import Configuration
import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct `The calculator of sizes` {
  private let tool = Tool.standard { _ in 0 }

  private func size(_ arguments: [String]) throws -> JSONValue {
    let transcript = Transcript()
    try #require(
      tool.run(["size", "-o", "json"] + arguments, console: transcript.console()) == 0,
      "\(transcript.errors)")
    return try JSONValue.parse(Array(transcript.output.utf8))
  }

  private func bytes(_ name: String, _ arguments: String...) throws -> Int64 {
    try #require(try size(arguments)["node"]?[name]?.integer)
  }

  @Test func `lets history end and the rest grow evenly`() throws {
    let history = try [10, 30, 300].map { try bytes("historyBytes", "--days", "\($0)") }
    #expect(history[0] < history[1])
    #expect(history[1] == history[2])
    let forever = try [100, 200, 300].map { try bytes("foreverBytes", "--days", "\($0)") }
    #expect(forever[1] > forever[0])
    #expect(abs(forever[2] - 2 * forever[1] + forever[0]) <= 2)
  }

  @Test func `names the first day on which a disk is full`() throws {
    let limits = try size(["--agents", "1000", "--disk", "10"])["limits"]?.array ?? []
    let disk = limits.first { $0["name"]?.string == "disk" }
    let day = try #require(disk?["days"]?.integer)
    #expect(try bytes("diskBytes", "--agents", "1000", "--days", "\(day)") > 10_000_000_000)
    #expect(try bytes("diskBytes", "--agents", "1000", "--days", "\(day - 1)") <= 10_000_000_000)
  }

  @Test func `knows that a node alone sends nothing`() throws {
    #expect(try bytes("networkBytesPerDay", "--nodes", "1") == 0)
    #expect(try bytes("networkBytesPerDay", "--nodes", "2") > 0)
    #expect(!tool.transcript("size", "--nodes", "1").output.contains("ALL"))
  }

  @Test func `tells people in units, and what will be reached`() {
    let output = tool.transcript("size", "--agents", "10000000", "--years", "2").output
    #expect(output.contains("AFTER 2 YEARS"))
    #expect(output.contains(" TB"))
    #expect(output.contains("from the first day: "))
    #expect(output.split(separator: "\n").allSatisfy { $0.count <= 100 }, "\(output)")
    let small = tool.transcript("size", "--agents", "1", "--answers-per-day", "1").output
    #expect(small.contains("no limit is reached within 100 years"), "\(small)")
  }

  @Test(arguments: [["--agents", "0"], ["--characters", "5000"], ["--days", "-1"], ["x"]])
  func `refuses what cannot be`(arguments: [String]) {
    #expect(tool.run(["size"] + arguments, console: Transcript().console()) == 64)
  }
}

@Suite struct `The check of a host` {
  private let tool = Tool.standard { _ in 0 }

  /// What was found in one respect, by the name of the peer or of the check.
  private func checks(_ output: String) throws -> [JSONValue] {
    try JSONValue.parse(Array(output.utf8))["checks"]?.array ?? []
  }

  @Test func `measures a disk and leaves nothing on it`() throws {
    let directory = try TestDirectory()
    let report = tool.transcript("check", "perf", "--dir", directory.path, "-o", "json")
    let answer = try JSONValue.parse(Array(report.output.utf8))
    #expect(try #require(answer["commit"]?["medianMicroseconds"]?.integer) > 0)
    #expect(try #require(answer["processor"]?["signatureChecksPerSecond"]?.integer) > 0)
    #expect(answer["forecast"]?.array?.count == 3)
    #expect(report.status == (answer["findings"]?.integer == 0 ? 0 : 1))
    #expect(try Files.names(in: directory.path).isEmpty)
  }

  @Test func `tells peers that answer from those that do not`() throws {
    let directory = try TestDirectory()
    let server = try FakeServer { _ in (200, "{}") }
    let address = server.url.replacing("http://", with: "")
    let arguments = ["check", "perf", "--dir", directory.path, "--peer", address, "-o", "json"]
    let first = Transcript()
    _ = tool.run(arguments, console: first.console())
    let near = try checks(first.output).filter { $0["name"]?.string == "network" }
    #expect(near.count == 1)
    #expect(near.first?["findings"]?.array?.isEmpty == true)
    server.stop()
    let second = Transcript()
    #expect(tool.run(arguments, console: second.console()) == 1)
    let gone = try checks(second.output).filter { $0["name"]?.string == "network" }
    #expect(gone.first?["fact"]?.string == "cannot connect to \(address)")
  }

  @Test func `refuses a place where it cannot write, and a peer without a port`() throws {
    let missing = tool.transcript("check", "perf", "--dir", "/nonexistent")
    #expect(missing.status == 1)
    #expect(missing.errors.contains("/nonexistent: no such directory"))
    // Nobody makes files there, whoever runs the tests.
    let closed = tool.transcript("check", "perf", "--dir", "/proc")
    #expect(closed.status == 1)
    #expect(closed.errors.contains("write to /proc"))
    #expect(tool.transcript("check", "perf", "--peer", "host").status == 64)
  }
}
