import Platform
import CommandLineTool
import Configuration
import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct CapacityTests {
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

  @Test func `caps history and grows permanent data linearly`() throws {
    let history = try [10, 30, 300].map { try bytes("historyBytes", "--days", "\($0)") }
    #expect(history[0] < history[1])
    #expect(history[1] == history[2])
    let forever = try [100, 200, 300].map { try bytes("foreverBytes", "--days", "\($0)") }
    #expect(forever[1] > forever[0])
    #expect(abs(forever[2] - 2 * forever[1] + forever[0]) <= 2)
  }

  @Test func `reports the first day on which a disk is full`() throws {
    let limits = try size(["--agents", "1000", "--disk", "10"])["limits"]?.array ?? []
    let disk = limits.first { $0["name"]?.string == "disk" }
    let day = try #require(disk?["days"]?.integer)
    #expect(try bytes("diskBytes", "--agents", "1000", "--days", "\(day)") > 10_000_000_000)
    #expect(try bytes("diskBytes", "--agents", "1000", "--days", "\(day - 1)") <= 10_000_000_000)
  }

  @Test func `estimates no network traffic for a single node`() throws {
    #expect(try bytes("networkBytesPerDay", "--nodes", "1") == 0)
    #expect(try bytes("networkBytesPerDay", "--nodes", "2") > 0)
    #expect(!tool.transcript("size", "--nodes", "1").output.contains("ALL"))
  }

  @Test func `prints readable units and the limits that will be reached`() {
    let output = tool.transcript("size", "--agents", "10000000", "--years", "2").output
    #expect(output.contains("AFTER 2 YEARS"))
    #expect(output.contains(" TB"))
    #expect(output.contains("from the first day: "))
    #expect(output.split(separator: "\n").allSatisfy { $0.count <= 100 }, "\(output)")
    let small = tool.transcript("size", "--agents", "1", "--answers-per-day", "1").output
    #expect(small.contains("no limit is reached within 100 years"), "\(small)")
  }

  @Test(arguments: [["--agents", "0"], ["--characters", "5000"], ["--days", "-1"], ["x"]])
  func `rejects invalid arguments`(arguments: [String]) {
    #expect(tool.run(["size"] + arguments, console: Transcript().console()) == 64)
  }
}

@Suite struct HostCheckTests {
  private let tool = Tool.standard { _ in 0 }

  /// Returns the checks in a JSON report.
  private func checks(_ output: String) throws -> [JSONValue] {
    try JSONValue.parse(Array(output.utf8))["checks"]?.array ?? []
  }

  @Test func `measures a disk and leaves nothing on it`() throws {
    let directory = try TestDirectory()
    let report = tool.transcript("check", "perf", "--dir", directory.path, "-o", "json")
    let json = try JSONValue.parse(Array(report.output.utf8))
    #expect(try #require(json["commit"]?["medianMicroseconds"]?.integer) > 0)
    #expect(try #require(json["processor"]?["signatureChecksPerSecond"]?.integer) > 0)
    #expect(json["forecast"]?.array?.count == 3)
    #expect(report.status == (json["findings"]?.integer == 0 ? 0 : 1))
    #expect(try Files.names(in: directory.path).isEmpty)
  }

  @Test func `distinguishes reachable from unreachable peers`() throws {
    let directory = try TestDirectory()
    let server = try FakeServer { _ in (200, "{}") }
    let address = server.url.replacing("http://", with: "")
    let arguments = ["check", "perf", "--dir", directory.path, "--peer", address, "-o", "json"]
    let first = Transcript()
    _ = tool.run(arguments, console: first.console())
    let reachable = try checks(first.output).filter { $0["name"]?.string == "network" }
    #expect(reachable.count == 1)
    #expect(reachable.first?["findings"]?.array?.isEmpty == true)
    server.stop()
    let second = Transcript()
    #expect(tool.run(arguments, console: second.console()) == 1)
    let unreachable = try checks(second.output).filter { $0["name"]?.string == "network" }
    #expect(unreachable.first?["fact"]?.string == "cannot connect to \(address)")
  }

  @Test func `rejects an unwritable directory and a peer without a port`() throws {
    let missing = tool.transcript("check", "perf", "--dir", "/nonexistent")
    #expect(missing.status == 1)
    #expect(missing.errors.contains("/nonexistent: no such directory"))
    // Not even root can create files in `/proc`.
    let unwritable = tool.transcript("check", "perf", "--dir", "/proc")
    #expect(unwritable.status == 1)
    #expect(unwritable.errors.contains("write to /proc"))
    #expect(tool.transcript("check", "perf", "--peer", "host").status == 64)
  }
}
