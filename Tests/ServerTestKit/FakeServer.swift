internal import Foundation
internal import Glibc
internal import Synchronization

/// An HTTP server with scripted responses that serves one request at a time on its own thread.
package final class FakeServer: Sendable {
  /// A received request.
  package struct Request: Sendable {
    package let method: String
    /// The path with its query.
    package let path: String
    /// The request line and all header fields.
    package let headers: String
    package let body: String
  }

  /// A function that returns the response to a request.
  package typealias Handler = @Sendable (Request) -> (status: Int, body: String)

  private let listener: LoopbackSocket
  private let handler: @Sendable (Request) -> [UInt8]
  private let received = Mutex<[Request]>([])

  /// The requests received so far.
  package var requests: [Request] { received.withLock { $0 } }
  /// The port on the loopback interface.
  package var port: UInt16 { listener.port }
  package var url: String { "http://127.0.0.1:\(port)" }

  /// Listens on `port`, or on an ephemeral port if it is 0.
  package convenience init(port: UInt16 = 0, _ handler: @escaping Handler) throws {
    try self.init(
      port: port,
      bytes: { request in
        let (status, body) = handler(request)
        return FakeServer.response(status, body)
      })
  }

  /// Returns a complete HTTP response with additional header `fields`.
  package static func response(_ status: Int, _ body: String, fields: [String] = []) -> [UInt8] {
    let fields = fields.map { "\($0)\r\n" }.joined()
    let text =
      "HTTP/1.1 \(status) X\r\nContent-Type: application/json\r\nConnection: close\r\n"
      + "\(fields)Content-Length: \(body.utf8.count)\r\n\r\n\(body)"
    return Array(text.utf8)
  }

  /// Listens and responds with the handler's raw bytes; an empty array just closes the connection.
  package init(port: UInt16 = 0, bytes handler: @escaping @Sendable (Request) -> [UInt8]) throws {
    self.handler = handler
    // A listener that is shut down keeps its port only if it was bound by number.
    let reservation = try LoopbackSocket(port: port)
    listener = try withExtendedLifetime(reservation) { try LoopbackSocket(port: reservation.port) }
    guard listen(listener.descriptor, 64) == 0 else { throw LoopbackSocket.Failure(code: errno) }
    Thread.detachNewThread { [self] in serve() }
  }

  /// Serves the responses in order, then repeats the last one.
  package convenience init(_ responses: [(status: Int, body: String)]) throws {
    let served = Mutex(0)
    try self.init { _ in
      served.withLock { count in
        defer { count += 1 }
        return responses[min(count, responses.count - 1)]
      }
    }
  }

  /// Stops the thread and refuses further connections. The port stays bound until the server is
  /// released, so that no other test's server responds in its place.
  package func stop() { shutdown(listener.descriptor, Int32(SHUT_RDWR)) }

  private func serve() {
    while true {
      let connection = accept(listener.descriptor, nil, nil)
      guard connection >= 0 else { break }
      _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
      respond(connection)
      close(connection)
    }
  }

  private func respond(_ connection: Int32) {
    guard let request = read(connection) else { return }
    received.withLock { $0.append(request) }
    let bytes = handler(request)
    var sent = 0
    while sent < bytes.count {
      let count = bytes[sent...].withUnsafeBytes {
        send(connection, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
      }
      guard count > 0 else { return }
      sent += count
    }
  }

  private func read(_ connection: Int32) -> Request? {
    var text = ""
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while true {
      if let end = text.firstRange(of: "\r\n\r\n") {
        let head = String(text[..<end.lowerBound])
        let body = String(text[end.upperBound...])
        let length = head.lowercased().split(separator: "\r\n")
          .first { $0.hasPrefix("content-length:") }
          .flatMap { Int($0.dropFirst(15).trimmingCharacters(in: .whitespaces)) }
        if body.utf8.count >= length ?? 0 {
          let words = head.split(separator: " ")
          return Request(
            method: String(words[0]), path: String(words[1]), headers: head, body: body)
        }
      }
      let count = recv(connection, &buffer, buffer.count, 0)
      guard count > 0 else { return nil }
      text += String(decoding: buffer[..<count], as: UTF8.self)
    }
  }
}
