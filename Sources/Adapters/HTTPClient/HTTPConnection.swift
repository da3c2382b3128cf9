package import Primitives

/// A blocking HTTP/1.1 client with keep-alive.
///
/// An instance is not thread-safe, but separate instances can run concurrently. Redirects are not
/// followed, so that credentials go only to hosts that the caller named. Nodes are contacted
/// directly; proxies are for external servers.
package final class HTTPConnection {
  /// The settings of a session's connections; see `init`.
  package typealias Options = (
    certificateAuthorityPath: String?, verifiesHostname: Bool, proxies: HTTPProxies?
  )

  /// Opens a session on the network that the program was given.
  ///
  /// Safe: it is replaced only along with `System`.
  nonisolated(unsafe) package static var makeSession: (Options) -> any HTTPSession = {
    CurlSession($0)
  }

  private let session: any HTTPSession
  private let responseBytesMax: Int
  private let isCancelled: (@Sendable () -> Bool)?

  /// Creates a client that trusts the system's certificates, or only those in the named PEM file.
  ///
  /// - Parameters:
  ///   - responseBytesMax: A longer body fails with `HTTPClientError`.
  ///   - certificateAuthorityPath: The PEM file. For an external server it adds to the system's.
  ///   - verifiesHostname: Whether the certificate must match the host name. Unnecessary if the PEM
  ///     file pins the server's own certificate.
  ///   - proxies: The proxies for an external server. Also enables compressed responses and limits
  ///     connecting to 10 seconds.
  ///   - isCancelled: Polled at least once a second; returning true aborts the request.
  package init(
    responseBytesMax: Int = 64 << 20, certificateAuthorityPath: String? = nil,
    verifiesHostname: Bool = true, proxies: HTTPProxies? = nil,
    isCancelled: (@Sendable () -> Bool)? = nil
  ) {
    session = Self.makeSession((certificateAuthorityPath, verifiesHostname, proxies))
    self.responseBytesMax = responseBytesMax
    self.isCancelled = isCancelled
  }

  /// Sends a request and waits for the complete response; error statuses do not throw.
  ///
  /// `timeoutMilliseconds` covers everything from connecting to the last byte of the body.
  package func send(
    method: String, url: String, headers: [HTTPField] = [], body: [UInt8] = [],
    timeoutMilliseconds: Int = 30_000
  ) throws(HTTPClientError) -> HTTPClientResponse {
    let transfer = HTTPTransfer(bytesMax: responseBytesMax, isCancelled: isCancelled, onChunk: nil)
    let status = try session.perform(
      transfer, method: method, url: url, headers: headers, body: body,
      timeoutMilliseconds: timeoutMilliseconds)
    return HTTPClientResponse(
      status: status, headers: transfer.headers, body: transfer.body)
  }

  /// Sends a request and streams the response body until it ends or `onChunk` returns `false`.
  ///
  /// Without `timeoutMilliseconds`, only connecting has a timeout.
  package func stream(
    method: String = "GET", url: String, headers: [HTTPField] = [], body: [UInt8] = [],
    timeoutMilliseconds: Int? = nil,
    onChunk: @escaping (UnsafeRawBufferPointer) -> Bool
  ) throws(HTTPClientError) -> HTTPClientResponse {
    let transfer = HTTPTransfer(bytesMax: .max, isCancelled: isCancelled, onChunk: onChunk)
    let status = try session.perform(
      transfer, method: method, url: url, headers: headers, body: body,
      timeoutMilliseconds: timeoutMilliseconds ?? 0)
    return HTTPClientResponse(status: status, headers: transfer.headers, body: [])
  }

}

/// The transport of an `HTTPConnection`.
package protocol HTTPSession {
  /// Sends a request, feeds its response to `transfer` and returns the status. A timeout of 0 means
  /// none.
  func perform(
    _ transfer: HTTPTransfer, method: String, url: String, headers: [HTTPField], body: [UInt8],
    timeoutMilliseconds: Int
  ) throws(HTTPClientError) -> Int
}

/// The part of a response received so far.
package final class HTTPTransfer {
  package var headers: [HTTPField] = []
  private(set) var body: [UInt8] = []
  package private(set) var isTooLarge = false
  private(set) var isStopped = false
  let bytesMax: Int
  package let isCancelled: (@Sendable () -> Bool)?
  private let onChunk: ((UnsafeRawBufferPointer) -> Bool)?

  init(
    bytesMax: Int, isCancelled: (@Sendable () -> Bool)?,
    onChunk: ((UnsafeRawBufferPointer) -> Bool)?
  ) {
    self.bytesMax = bytesMax
    self.isCancelled = isCancelled
    self.onChunk = onChunk
  }

  /// Consumes a part of the body; false if the transfer must end.
  package func receiveBody(_ bytes: UnsafeRawBufferPointer) -> Bool {
    if let onChunk {
      isStopped = !onChunk(bytes)
      return !isStopped
    }
    isTooLarge = body.count + bytes.count > bytesMax
    if !isTooLarge { body.append(contentsOf: bytes) }
    return !isTooLarge
  }

}
