package import Reactor

/// A failure to serve or call an admin socket.
package enum AdminSocketError: Error, CustomStringConvertible {
  /// The path, or its last component, exceeds the kernel's limit for a socket address.
  case pathTooLong(String)
  /// Another process is listening on this path.
  case inUse(String)
  /// The path exists and is not a socket.
  case notSocket(String)
  /// No process is listening on this path.
  case noListener(String, SystemCallError)
  /// The response did not arrive in time.
  case timedOut(String, milliseconds: Int)
  /// The connection closed before the response was complete.
  case connectionLost(String)
  /// A line exceeds the size limit or contains a line break.
  case badLine(byteCount: Int, bytesMax: Int)
  /// A system call failed.
  case systemCall(String, SystemCallError)

  package var description: String {
    switch self {
    case .pathTooLong(let path): "the socket path is too long: \(path)"
    case .inUse(let path): "another process is listening on the admin socket \(path)"
    case .notSocket(let path): "\(path) exists and is not a socket"
    case .noListener(let path, let error): "cannot connect to \(path): \(error)"
    case .timedOut(let path, let milliseconds): "\(path) did not respond within \(milliseconds) ms"
    case .connectionLost(let path): "\(path) closed the connection without a response"
    case .badLine(let byteCount, let bytesMax):
      """
      the request has \(byteCount) bytes or contains a line break; the limit is one line of \
      \(bytesMax) bytes
      """
    case .systemCall(let path, let error): "the admin socket \(path): \(error)"
    }
  }
}

/// The framing of the admin protocol.
enum AdminLine {
  /// The maximum line length, excluding the terminator.
  static let bytesMax = 64 << 10
  static let terminator = UInt8(ascii: "\n")

  /// Encodes a line with its terminator.
  static func encode(_ line: String) throws(AdminSocketError) -> [UInt8] {
    var bytes = Array(line.utf8)
    guard bytes.count <= bytesMax, !bytes.contains(terminator) else {
      throw .badLine(byteCount: bytes.count, bytesMax: bytesMax)
    }
    bytes.append(terminator)
    return bytes
  }
}
