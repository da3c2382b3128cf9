package import Primitives

/// An HTTP response received by the client.
package struct HTTPClientResponse: Sendable {
  package let status: Int
  /// The header fields of the final response, in order.
  package let headers: [HTTPField]
  /// The body; empty when it was streamed.
  package let body: [UInt8]

  /// Returns the first value of a field; names are case-insensitive.
  package func header(_ name: String) -> String? {
    headers.first { $0.name.lowercased() == name.lowercased() }?.value
  }
}

/// A request that failed without a response.
package struct HTTPClientError: Error, Equatable, Sendable, CustomStringConvertible {
  /// The kind of failure.
  package enum Reason: Equatable, Sendable {
    /// No connection could be made.
    case cannotConnect
    /// The request timed out.
    case timedOut
    /// The body exceeds `HTTPConnection.responseBytesMax`.
    case responseTooLarge
    /// The connection ended or broke before the response was complete.
    case connectionLost
    /// The server's certificate was not accepted or TLS failed otherwise.
    case tls
    /// The caller cancelled the request.
    case cancelled
    /// Anything else, such as a malformed URL or response.
    case other
  }

  /// The requested URL.
  package let url: String
  package let reason: Reason
  /// libcurl's error message.
  package let message: String

  package init(url: String, reason: Reason, message: String) {
    self.url = url
    self.reason = reason
    self.message = message
  }

  package var description: String { "\(url): \(message)" }
}
