internal import Glibc
internal import Platform
internal import Reactor

/// A blocking client of a node's admin socket.
package enum AdminClient {
  private static let bytesPerRead = 16 << 10

  /// Sends one request line and waits for the response line.
  ///
  /// - Throws: ``AdminSocketError``; after a timeout the node may still execute the request.
  package static func call(
    path: String, line: String, timeoutMilliseconds: Int = 10_000
  ) throws(AdminSocketError) -> String {
    let request = try AdminLine.encode(line)
    var call = Call(path: path, timeoutMilliseconds: timeoutMilliseconds)
    let descriptor = try call.connect()
    defer { _ = System.sockets.close(descriptor) }
    try call.send(request, on: descriptor)
    return try call.receive(on: descriptor, bytesPerRead: bytesPerRead)
  }

  /// Returns the PID of the process listening on a socket, even if it is stopped; `nil` if there is
  /// none or it is not visible to this process.
  package static func serverPID(path: String) -> Int32? {
    let descriptor = System.sockets.connect(path)
    guard descriptor >= 0 else { return nil }
    defer { _ = System.sockets.close(descriptor) }
    let number = System.sockets.peerProcess(descriptor)
    return number > 0 ? number : nil
  }
}

/// One request with its deadline.
private struct Call {
  let path: String
  let timeoutMilliseconds: Int
  private let deadline: UInt64

  init(path: String, timeoutMilliseconds: Int) {
    self.path = path
    self.timeoutMilliseconds = timeoutMilliseconds
    let (nanoseconds, overflow) = UInt64(clamping: timeoutMilliseconds)
      .multipliedReportingOverflow(by: 1_000_000)
    let (sum, sumOverflow) = SystemClock.nanoseconds.addingReportingOverflow(nanoseconds)
    deadline = overflow || sumOverflow ? .max : sum
  }

  private func failure(_ number: Int64, _ call: String) -> AdminSocketError {
    .systemCall(path, SystemCallError(number: Int32(clamping: -number), call: call))
  }

  mutating func connect() throws(AdminSocketError) -> Int32 {
    while true {
      let descriptor = System.sockets.connect(path)
      switch descriptor {
      case 0...: return descriptor
      case -EAGAIN:
        // The backlog is full, which cannot be polled for, so sleep briefly.
        try wait(for: -1, writing: false, atMost: 5_000_000)
      case -EINTR: continue
      case -ENAMETOOLONG: throw .pathTooLong(path)
      case -ENOENT, -ECONNREFUSED:
        throw .noListener(path, SystemCallError(number: -descriptor, call: "connect"))
      default: throw failure(Int64(descriptor), "connect")
      }
    }
  }

  mutating func send(_ bytes: [UInt8], on descriptor: Int32) throws(AdminSocketError) {
    var offset = 0
    while offset < bytes.count {
      let count = bytes.withUnsafeBufferPointer { buffer in
        let unsent = UnsafeBufferPointer(rebasing: buffer[offset...])
        return System.sockets.send(descriptor, unsent.baseAddress, unsent.count)
      }
      switch count {
      case 0...: offset += Int(count)
      case Int64(-EAGAIN): try wait(for: descriptor, writing: true)
      case Int64(-EINTR): continue
      case Int64(-EPIPE), Int64(-ECONNRESET): throw .connectionLost(path)
      default: throw failure(count, "send")
      }
    }
  }

  mutating func receive(
    on descriptor: Int32, bytesPerRead: Int
  ) throws(AdminSocketError) -> String {
    var response: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: bytesPerRead)
    while true {
      let count = buffer.withUnsafeMutableBufferPointer {
        System.sockets.receive(descriptor, $0.baseAddress, $0.count)
      }
      switch count {
      case 0, Int64(-ECONNRESET): throw .connectionLost(path)
      case 1...:
        let received = buffer[..<Int(count)]
        if let end = received.firstIndex(of: AdminLine.terminator) {
          response.append(contentsOf: received[..<end])
          return String(decoding: response, as: UTF8.self)
        }
        response.append(contentsOf: received)
        guard response.count <= AdminLine.bytesMax else {
          throw .badLine(byteCount: response.count, bytesMax: AdminLine.bytesMax)
        }
      case Int64(-EAGAIN): try wait(for: descriptor, writing: false)
      case Int64(-EINTR): continue
      default: throw failure(count, "recv")
      }
    }
  }

  private func wait(for descriptor: Int32, writing: Bool, atMost nanoseconds: UInt64 = .max)
    throws(AdminSocketError)
  {
    let remaining = min(deadline - min(deadline, SystemClock.nanoseconds), nanoseconds)
    guard remaining > 0 else { throw .timedOut(path, milliseconds: timeoutMilliseconds) }
    let result = System.sockets.wait(descriptor, writing, Int64(clamping: remaining))
    guard result >= 0 else { throw failure(Int64(result), "ppoll") }
  }

}
