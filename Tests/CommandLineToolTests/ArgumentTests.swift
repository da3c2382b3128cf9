import CommandLineTool
import Primitives
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct ArgumentTests {
  @Test func `groups are numbers with commas and slashes`() throws {
    #expect(try ClusterFaultCommands.groups("1,2/3,4,5", count: 5) == [[0, 1], [2, 3, 4]])
    #expect(try ClusterFaultCommands.groups("5/1/2", count: 5) == [[4], [0], [1]])
    for text in ["", "1,2", "1/", "1,,2/3", "0/1", "1/6", "1,2/2", "a/b"] {
      #expect(throws: UsageError.self, "\(text)") {
        try ClusterFaultCommands.groups(text, count: 5)
      }
    }
  }

  @Test func `durations and percentages require units`() throws {
    #expect(try ClusterFaultCommands.duration("50ms", "--delay") == .milliseconds(50))
    #expect(try ClusterFaultCommands.duration("5s", "--for") == .seconds(5))
    #expect(try ClusterFaultCommands.duration("200us", "--delay") == .microseconds(200))
    for text in ["", "5", "ms", "-1s", "1h", "3601s", "99999999999999999999s", "1.5s"] {
      #expect(throws: UsageError.self, "\(text)") {
        try ClusterFaultCommands.duration(text, "--for")
      }
    }
    #expect(try ClusterFaultCommands.fraction("5%", "--loss") == 50_000)
    #expect(try ClusterFaultCommands.fraction("100%", "--loss") == 1_000_000)
    for text in ["", "5", "101%", "-1%", "x%", "%"] {
      #expect(throws: UsageError.self, "\(text)") {
        try ClusterFaultCommands.fraction(text, "--loss")
      }
    }
  }

  @Test(arguments: [
    ["cluster", "slow", "2"], ["cluster", "slow", "--delay", "5ms"],
    ["cluster", "slow", "2", "--all", "--delay", "5ms"], ["cluster", "partition"],
    ["cluster", "pause", "0"],
    ["cluster", "pause", "1", "--for", "x"], ["drill"], ["bench", "kv", "--clients", "x"],
  ]) func `invalid arguments are a usage error`(arguments: [String]) {
    let transcript = Transcript()
    #expect(Tool.standard { _ in 0 }.run(arguments, console: transcript.console()) == 64)
  }
}
