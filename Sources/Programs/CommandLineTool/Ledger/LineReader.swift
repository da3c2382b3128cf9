internal import Platform
internal import Configuration
internal import JSONText
internal import ProofFiles
internal import Records

/// Reads a text file line by line, however it was saved, without holding more of it than a line.
struct LineReader {
  private let stream: ByteStream
  private var decoder = TextDecoder()
  private var buffer: [UInt8] = []
  private var start = 0
  private var isAtEnd = false
  /// The number of the line that was given last, from 1.
  private(set) var number = 0

  /// Opens a file; `-` is the standard input.
  init(_ path: String) throws {
    stream = path == "-" ? .standardInput : try DiskFile(reading: path).stream
  }

  /// The next line without its end; `nil` at the end of the file. Empty lines are passed over.
  mutating func next() throws -> [UInt8]? {
    var searched = start
    while true {
      if let end = buffer[searched...].firstIndex(of: 0x0A) {
        let line = Array(buffer[start..<end])
        start = end + 1
        number += 1
        if !line.isEmpty { return line }
        searched = start
        continue
      }
      if isAtEnd {
        defer { start = buffer.count }
        number += 1
        return start < buffer.count ? Array(buffer[start...]) : nil
      }
      buffer.removeFirst(start)
      start = 0
      searched = buffer.count
      guard buffer.count <= ProofFile.limits.bytesMax else {
        throw LedgerProofError.format("a line is longer than \(ProofFile.limits.bytesMax) bytes")
      }
      let chunk = try stream.read()
      isAtEnd = chunk == nil
      buffer += decoder.decode(chunk ?? [], isLast: isAtEnd)
    }
  }

}
