internal import Platform
internal import Configuration
internal import JSONText
internal import ProofFiles
internal import Records

/// A streaming reader of a text file in any supported encoding, which buffers about one line at a
/// time.
struct LineReader {
  private let stream: ByteStream
  private var decoder = TextDecoder()
  private var buffer: [UInt8] = []
  private var start = 0
  private var isAtEnd = false
  /// The one-based number of the last line returned.
  private(set) var number = 0

  /// Opens a file; `-` is the standard input.
  init(_ path: String) throws {
    stream = path == "-" ? .standardInput : try DiskFile(reading: path).stream
  }

  /// Returns the next non-empty line without its terminator; `nil` at the end of the file.
  mutating func next() throws -> [UInt8]? {
    var searchStart = start
    while true {
      if let end = buffer[searchStart...].firstIndex(of: 0x0A) {
        let line = Array(buffer[start..<end])
        start = end + 1
        number += 1
        if !line.isEmpty { return line }
        searchStart = start
        continue
      }
      if isAtEnd {
        defer { start = buffer.count }
        number += 1
        return start < buffer.count ? Array(buffer[start...]) : nil
      }
      buffer.removeFirst(start)
      start = 0
      searchStart = buffer.count
      guard buffer.count <= ProofFile.limits.bytesMax else {
        throw LedgerProofError.format("a line is longer than \(ProofFile.limits.bytesMax) bytes")
      }
      let chunk = try stream.read()
      isAtEnd = chunk == nil
      buffer += decoder.decode(chunk ?? [], isLast: isAtEnd)
    }
  }

}
