import Glibc
import Reactor
import Testing

/// A raw WebSocket client that reads on the event loop and can send arbitrary bytes.
final class TestClient {
  struct Message: Equatable {
    let opcode: UInt8
    let payload: [UInt8]

    var text: String { String(decoding: payload, as: UTF8.self) }
    /// The status code of a close frame.
    var code: Int { payload.count < 2 ? 0 : Int(payload[0]) << 8 | Int(payload[1]) }
  }

  private let loop: EventLoop
  private let descriptor: Int32
  private var registration: Registration?
  private var bytes: [UInt8] = []
  private(set) var messages: [Message] = []
  /// Whether either side has closed the connection.
  private(set) var isClosed = false

  init(_ descriptor: Int32, on loop: EventLoop) throws {
    self.loop = loop
    self.descriptor = descriptor
    try setReading(true)
  }

  deinit { close() }

  func close() {
    if let registration {
      loop.deregister(registration)
      self.registration = nil
    }
    if !isClosed { Glibc.close(descriptor) }
    isClosed = true
  }

  /// Resumes or pauses reading.
  func setReading(_ isReading: Bool) throws {
    if let registration {
      try loop.modify(registration, interest: isReading ? .readable : [])
    } else {
      registration = try loop.register(descriptor: descriptor, interest: .readable) {
        [unowned self] _ in receive()
      }
    }
  }

  private func receive() {
    var buffer = [UInt8](repeating: 0, count: 65_536)
    let count = recv(descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
    if count < 0, errno == EAGAIN || errno == EINTR { return }
    guard count > 0 else { return close() }
    bytes += buffer[..<count]
    while let message = next() { messages.append(message) }
  }

  /// Consumes the next frame from the buffer. The server sends only unfragmented, unmasked
  /// messages.
  private func next() -> Message? {
    guard bytes.count >= 2 else { return nil }
    #expect(bytes[0] & 0x80 != 0 && bytes[1] & 0x80 == 0)
    var start = 2
    var count = Int(bytes[1])
    if count > 125 {
      start = count == 126 ? 4 : 10
      guard bytes.count >= start else { return nil }
      count = bytes[2..<start].reduce(0) { $0 << 8 | Int($1) }
    }
    guard bytes.count >= start + count else { return nil }
    defer { bytes.removeFirst(start + count) }
    return Message(opcode: bytes[0] & 0x0F, payload: Array(bytes[start..<start + count]))
  }

  /// Sends raw bytes and returns how many the kernel accepted.
  @discardableResult
  func send(_ bytes: some Collection<UInt8>) -> Int {
    let bytes = Array(bytes)
    return max(0, Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL | MSG_DONTWAIT)))
  }

  func send(_ text: String) { send(TestClient.frame(1, Array(text.utf8))) }

  /// Encodes a client frame.
  static func frame(
    _ opcode: UInt8, _ payload: [UInt8], isLast: Bool = true, isMasked: Bool = true,
    reserved: UInt8 = 0
  ) -> [UInt8] {
    let mask: [UInt8] = [7, 99, 201, 42]
    var frame = [(isLast ? 0x80 : 0) | reserved << 4 | opcode]
    let masked: UInt8 = isMasked ? 0x80 : 0
    switch payload.count {
    case ..<126: frame.append(masked | UInt8(payload.count))
    case ..<65_536:
      frame += [masked | 126, UInt8(payload.count >> 8), UInt8(payload.count & 0xFF)]
    default:
      frame.append(masked | 127)
      frame += (0..<8).map { UInt8(truncatingIfNeeded: payload.count >> (56 - 8 * $0)) }
    }
    guard isMasked else { return frame + payload }
    return frame + mask + payload.enumerated().map { $0.element ^ mask[$0.offset % 4] }
  }
}
