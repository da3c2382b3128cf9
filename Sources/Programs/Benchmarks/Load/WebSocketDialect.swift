internal import LoadKit
internal import Platform

/// A minimal WebSocket subscriber: it classifies frames by their first bytes and answers pings.
struct WebSocketDialect: ClientCodec {
  let preface: [UInt8]
  private let log: ArrivalTracker.Log
  private var bytes: [UInt8] = []
  private var isOpen = false

  init(to address: PlainAddress, log: ArrivalTracker.Log) {
    self.log = log
    preface = Array(
      """
      GET /v1/ws HTTP/1.1\r
      Host: \(address.host)\r
      Connection: Upgrade\r
      Upgrade: websocket\r
      Sec-WebSocket-Version: 13\r
      Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r
      \r\n
      """.utf8)
  }

  /// Returns a text frame for a short string, masked with zeros.
  static func frame(_ text: String) -> [UInt8] {
    let count = text.utf8.count
    precondition(count < 65_536, "a short text of \(count) bytes")
    let length: [UInt8] =
      count < 126 ? [0x80 | UInt8(count)] : [0xFE, UInt8(count >> 8), UInt8(count & 0xFF)]
    return [0x81] + length + [0, 0, 0, 0] + Array(text.utf8)
  }

  func nextRequest() -> [UInt8]? { nil }

  mutating func receive(
    _ part: UnsafeRawBufferPointer, reply: inout [UInt8]
  ) throws(ResponseReader.Malformed) -> Int? {
    bytes += part
    if !isOpen {
      guard bytes.suffix(4) == [13, 10, 13, 10] else { return nil }
      guard bytes.starts(with: "HTTP/1.1 101".utf8) else {
        throw .init(description: String(decoding: bytes.prefix { $0 != 13 }, as: UTF8.self))
      }
      (bytes, isOpen) = ([], true)
      log.confirmations += 1
    }
    while let frame = nextFrame() {
      if frame[0] == 0x89 {
        reply += [0x8A, 0x80, 0, 0, 0, 0]
      } else if frame.dropFirst().starts(with: #"{"type":"joined""#.utf8) {
        log.confirmations += 1
      } else if !log.marker.isEmpty, frame.has(log.marker) {
        log.arrivals.append(SystemClock.nanoseconds)
      }
    }
    return nil
  }

  private mutating func nextFrame() -> [UInt8]? {
    guard bytes.count >= 2 else { return nil }
    let kind = bytes[1]
    let start = kind < 126 ? 2 : kind == 126 ? 4 : 10
    guard bytes.count >= start else { return nil }
    let count = kind < 126 ? Int(kind) : bytes[2..<start].reduce(0) { $0 << 8 | Int($1) }
    guard bytes.count >= start + count else { return nil }
    let frame = [bytes[0]] + bytes[start..<start + count]
    bytes.removeFirst(start + count)
    return frame
  }
}
