internal import Glibc
internal import Platform
package import ProgramKit

/// A long-lived child process that replies to each input line with one output line.
///
/// It runs in its own process group, which is killed on deinit. It is unusable after a failure, and
/// is not thread-safe.
package final class LineProgram {
  /// The timeout for a reply; the first one includes the program's startup.
  private static let timeoutMilliseconds = 20_000
  /// The longest reply in bytes.
  private static let replyBytesMax = 4_096

  private let process: pid_t
  /// Our end of the socket that is the program's input and output.
  private let stream: Int32

  /// Starts a program.
  package init(_ command: [String]) throws(ProgramFault) {
    precondition(!command.isEmpty, "an empty command")
    var ends: [Int32] = [-1, -1]
    let kind = SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue
    guard socketpair(AF_UNIX, Int32(kind), 0, &ends) == 0 else {
      throw .notStarted(because: IOError("connect to", command[0], code: errno))
    }
    defer { close(ends[1]) }
    do {
      process = try ProcessLaunch(
        program: command[0], arguments: Array(command.dropFirst()), input: .descriptor(ends[1]),
        output: .descriptor(ends[1]), errorOutput: .nothing, relation: .group
      ).start()
    } catch {
      close(ends[0])
      throw .notStarted(because: error)
    }
    stream = ends[0]
  }

  deinit {
    close(stream)
    kill(-process, SIGKILL)
    while waitpid(process, nil, 0) < 0 && errno == EINTR {}
  }

  /// Sends a line to the program, and waits for its reply.
  package func reply(to line: String) throws(ProgramFault) -> String {
    precondition(!line.utf8.contains(UInt8(ascii: "\n")), "'\(line)' is more than one line")
    let bytes = Array("\(line)\n".utf8)
    // The program consumed all earlier input before replying, so the socket buffer fits the entire
    // line.
    guard send(stream, bytes, bytes.count, Int32(MSG_NOSIGNAL)) == bytes.count else {
      throw .malformed("it has exited")
    }
    let deadline = SystemClock.milliseconds + LineProgram.timeoutMilliseconds
    var reply: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: LineProgram.replyBytesMax)
    while reply.last != UInt8(ascii: "\n") {
      var pollEntry = pollfd(fd: stream, events: Int16(POLLIN), revents: 0)
      let remaining = max(0, deadline - SystemClock.milliseconds)
      guard poll(&pollEntry, 1, Int32(remaining)) != 0 else {
        throw .timedOut(milliseconds: LineProgram.timeoutMilliseconds)
      }
      let count = read(stream, &chunk, chunk.count)
      if count == 0 || count < 0 && errno != EINTR { throw .malformed("it has exited") }
      reply += chunk.prefix(max(0, count))
      guard reply.count <= LineProgram.replyBytesMax else {
        throw .tooMuchOutput(bytesMax: LineProgram.replyBytesMax)
      }
    }
    // A second line would be mistaken for the next reply.
    guard reply.firstIndex(of: UInt8(ascii: "\n")) == reply.count - 1 else {
      throw .malformed("it replied with several lines")
    }
    return String(decoding: reply.dropLast(), as: UTF8.self)
  }
}
