internal import Glibc
internal import Platform

/// A blocking connection to one server that knows whether a failed request can have had an effect.
///
/// It never sends a request twice, as libraries do when a keep-alive connection turns out to be
/// closed: an operation history must record every attempt. One instance serves one thread.
package final class PlainConnection {
  /// The reason why a request got no response.
  package enum Failure: Error, Equatable {
    /// Nothing was sent: it has no effect.
    case unreachable
    /// The connection broke after the request: it may have an effect.
    case broken
    /// The request timed out: it may have an effect.
    case timedOut
    /// The response is invalid.
    case malformed(String)
  }

  private let address: PlainAddress
  private var socket: PlainSocket?
  private var reader = ResponseReader()
  private var buffer = [UInt8](repeating: 0, count: 64 << 10)

  package init(_ address: PlainAddress) { self.address = address }

  /// Sends an HTTP request and waits for its response.
  package func send(
    _ request: PlainRequest, timeoutMilliseconds: Int
  ) throws(Failure) -> ResponseReader.Response {
    let response = try exchange(request.bytes(to: address.host), timeoutMilliseconds) { bytes in
      bytes.withUnsafeBytes { reader.append($0) }
      return try reader.next()
    }
    if response.closesConnection { socket = nil }
    return response
  }

  /// Sends a request of any protocol, and collects the response until `isComplete` accepts it.
  package func send(
    _ request: [UInt8], timeoutMilliseconds: Int = 1_000, until isComplete: ([UInt8]) -> Bool
  ) throws(Failure) -> [UInt8] {
    var response: [UInt8] = []
    return try exchange(request, timeoutMilliseconds) { bytes in
      response += bytes
      return isComplete(response) ? response : nil
    }
  }

  private func exchange<Response>(
    _ request: [UInt8], _ timeoutMilliseconds: Int,
    parse: (ArraySlice<UInt8>) throws -> Response?
  ) throws(Failure) -> Response {
    let deadline = SystemClock.milliseconds + timeoutMilliseconds
    let socket = try connected(until: deadline)
    do {
      var offset = 0
      while try socket.send(request, from: &offset) == false {
        try wait(socket, POLLOUT, until: deadline)
      }
      while true {
        guard let count = try socket.receive(into: &buffer) else {
          try wait(socket, POLLIN, until: deadline)
          continue
        }
        guard count > 0 else { throw Failure.broken }
        if let response = try parse(buffer[..<count]) { return response }
      }
    } catch {
      self.socket = nil
      if let error = error as? ResponseReader.Malformed { throw .malformed(error.description) }
      throw error as? Failure ?? .broken
    }
  }

  /// Returns the keep-alive socket, or a new one if the server closed it between requests.
  private func connected(until deadline: Int) throws(Failure) -> PlainSocket {
    if let socket, socket.isIdle { return socket }
    (socket, reader) = (nil, ResponseReader())
    // Whatever the cause, nothing was sent.
    guard let newSocket = try? PlainSocket(address),
      (try? wait(newSocket, POLLOUT, until: deadline)) != nil,
      !newSocket.hasFailed
    else { throw .unreachable }
    socket = newSocket
    return newSocket
  }

  private func wait(_ socket: PlainSocket, _ events: Int32, until deadline: Int) throws(Failure) {
    while true {
      let remaining = deadline - SystemClock.milliseconds
      guard remaining > 0 else { throw .timedOut }
      var entry = pollfd(fd: socket.descriptor, events: Int16(events), revents: 0)
      let count = poll(&entry, 1, Int32(clamping: remaining))
      if count > 0 { return }
      if count < 0 && errno != EINTR { throw .timedOut }
    }
  }
}
