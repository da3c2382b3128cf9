/// The lines of a stream that arrives in pieces.
package struct MCPLines {
  /// More than a node takes; of a longer line the rest is passed over.
  static let bytesMax = 2 << 20

  private let read: () -> [UInt8]
  private var buffer: ArraySlice<UInt8> = []

  package init(_ read: @escaping () -> [UInt8]) { self.read = read }

  /// The next line that is not empty, without its end; `nil` behind the last.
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
