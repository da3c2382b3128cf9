package import HTTPServer
package import Primitives

/// The callbacks for responding to one request: exactly one response is sent.
package struct Responder {
  /// Reserves a slot for a deferred response. `false` means that the request has already been
  /// rejected as overloaded, and nothing more may be sent.
  package var park: () -> Bool
  /// Sends a complete response.
  package var respond: (HTTPResponse) -> Void
  /// Starts a streaming response with a media type and headers.
  package var stream: (String, [HTTPField]) -> any EventSink
  /// Whether the client has closed its connection; long waits should poll it.
  package let isDisconnected: () -> Bool
  /// Upgrades the connection to a WebSocket or rejects the upgrade, and returns the status sent.
  /// `nil` if WebSockets are not served.
  package let upgrade: ((WebSocketUpgrade) -> Int)?

  package init(
    park: @escaping () -> Bool, respond: @escaping (HTTPResponse) -> Void,
    stream: @escaping (String, [HTTPField]) -> any EventSink,
    isDisconnected: @escaping () -> Bool = { false }, upgrade: ((WebSocketUpgrade) -> Int)? = nil
  ) {
    self.upgrade = upgrade
    self.isDisconnected = isDisconnected
    self.park = park
    self.respond = respond
    self.stream = stream
  }
}
