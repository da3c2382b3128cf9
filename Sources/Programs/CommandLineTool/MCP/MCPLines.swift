/// A reader that splits a chunked stream into lines.
package struct MCPLines {
  /// The length at which lines are truncated; more than a node accepts.
  static let bytesMax = 2 << 20

  private let read: () -> [UInt8]
  private var buffer: ArraySlice<UInt8> = []

  package init(_ read: @escaping () -> [UInt8]) { self.read = read }

  /// Returns the next non-blank line without its terminator; `nil` at the end of the stream.
  package mutating func next() -> [UInt8]? {
    var line: [UInt8] = []
    while true {
      let end = buffer.firstIndex(of: 0x0A)
      line += buffer[..<(end ?? buffer.endIndex)].prefix(MCPLines.bytesMax - line.count)
      if let end {
        buffer = buffer[(end + 1)...]
        if !line.allSatisfy({ $0 <= 0x20 }) { return line }
        line = []
      } else {
        buffer = read()[...]
        if buffer.isEmpty { return line.isEmpty ? nil : line }
      }
    }
  }

}
