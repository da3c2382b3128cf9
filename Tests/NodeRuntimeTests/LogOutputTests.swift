import Glibc
import NodeRuntime
import Telemetry
import Testing

struct LogOutputTests {
  /// Reads from a descriptor until the text satisfies the predicate or the input ends.
  private func read(_ descriptor: Int32, until isDone: (String) -> Bool) -> String {
    var text = ""
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while !isDone(text) {
      let count = Glibc.read(descriptor, &buffer, buffer.count)
      guard count > 0 else { return text }
      text += String(decoding: buffer[..<count], as: UTF8.self)
    }
    return text
  }

  @Test func `a stalled reader does not block logging, and dropped lines are reported`() throws {
    var ends: [Int32] = [0, 0]
    try #require(pipe(&ends) == 0)
    defer { close(ends[0]) }
    let output = LogOutput(descriptor: ends[1])
    let logger = output.logger(level: .info)
    // More than the pipe and the queue hold, so a blocking logger would hang this thread.
    let filler = String(repeating: "x", count: 1_000)
    for _ in 0..<2_000 { logger.log(.info, "filler", [LogField("text", filler)]) }
    let lost = output.droppedCount
    #expect(lost > 0)
    let first = read(ends[0]) { $0.utf8.count > 200_000 }
    #expect(first.contains("Z INFO filler text=xxx"))
    logger.log(.info, "last words")
    let rest = read(ends[0]) { $0.contains("last words") }
    // A writer thread that starts late frees space once in between, so there may be two warnings.
    let reported = (first + rest).split(separator: "\n")
      .filter { $0.contains("WARN dropped log lines because the reader was too slow lines=") }
      .compactMap { $0.split(separator: "=").last.flatMap { UInt64($0) } }
    #expect(reported.reduce(0, +) == UInt64(lost))
  }

  @Test func `lines are written in order, unsplit, and at most PIPE_BUF bytes at a time`() throws {
    var ends: [Int32] = [0, 0]
    // Each read of this socket returns exactly one write.
    try #require(socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue), 0, &ends) == 0)
    defer { close(ends[0]) }
    let logger = LogOutput(descriptor: ends[1]).logger(level: .info)
    for number in 0..<500 { logger.log(.info, "line", [LogField("n", "a \(number)")]) }

    var lines: [String] = []
    while lines.count < 500 {
      let written = read(ends[0]) { !$0.isEmpty }
      try #require(written.utf8.count <= 4_096 && written.hasSuffix("\n"))
      lines += written.split(separator: "\n").map { String($0.dropFirst(24)) }
    }
    #expect(lines == (0..<500).map { " INFO line n=\"a \($0)\"" })
  }

  @Test func `a closed output only drops lines`() throws {
    var ends: [Int32] = [0, 0]
    try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) == 0)
    signal(SIGPIPE, SIG_IGN)
    // Unlike `close`, this takes effect even if a child process has a copy of the descriptor.
    shutdown(ends[0], Int32(SHUT_RDWR))
    close(ends[0])
    let output = LogOutput(descriptor: ends[1])
    let logger = output.logger(level: .info)
    logger.log(.info, "nobody reads this")
    logger.flush()
    #expect(output.droppedCount == 1)
  }
}
