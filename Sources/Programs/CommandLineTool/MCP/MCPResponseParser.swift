/// An incremental parser of a node's response body, which is either one message or server-sent
/// events with messages as their data. Each message is on one line.
struct MCPResponseParser {
  private var buffer: [UInt8] = []
  /// The number of leading bytes of `buffer` known to contain no newline.
  private var scannedCount = 0

  /// Consumes a chunk, and returns the messages that it completes.
  mutating func parse(_ chunk: some Collection<UInt8>) -> [[UInt8]] {
    buffer += chunk
    var messages: [[UInt8]] = []
    var start = 0
    while let lineEnd = buffer[max(start, scannedCount)...].firstIndex(of: 0x0A) {
      if let message = MCPResponseParser.message(buffer[start..<lineEnd]) {
        messages.append(message)
      }
      start = lineEnd + 1
      scannedCount = start
    }
    buffer.removeFirst(start)
    scannedCount = buffer.count
    return messages
  }

  /// Returns the last message if the body ends without a newline.
  mutating func finish() -> [UInt8]? {
    defer { buffer = [] }
    return MCPResponseParser.message(buffer[...])
  }

  private static func message(_ line: ArraySlice<UInt8>) -> [UInt8]? {
    let data = line.starts(with: "data:".utf8) ? line.dropFirst(5).drop { $0 == 0x20 } : line
    guard data.first == UInt8(ascii: "{") else { return nil }
    return Array(data.last == 0x0D ? data.dropLast() : data)
  }
}
