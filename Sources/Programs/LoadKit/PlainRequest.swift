/// An HTTP/1.1 request.
package struct PlainRequest: Sendable {
  package var method: String
  /// The path with its query.
  package var target: String
  /// The bearer token, if one is sent.
  package var token: String?
  /// The idempotency key, if one is sent.
  package var key: String?
  /// The body; a request without one sends no content type.
  package var body: [UInt8]

  package init(
    _ method: String, _ target: String, token: String? = nil, key: String? = nil,
    body: [UInt8] = []
  ) {
    self.method = method
    self.target = target
    self.token = token
    self.key = key
    self.body = body
  }

  /// Returns the serialized request.
  package func bytes(to host: String) -> [UInt8] {
    var head = "\(method) \(target) HTTP/1.1\r\nHost: \(host)\r\n"
    if let token { head += "Authorization: Bearer \(token)\r\n" }
    if let key { head += "Idempotency-Key: \(key)\r\n" }
    if !body.isEmpty { head += "Content-Type: application/json\r\n" }
    if !body.isEmpty || method != "GET" { head += "Content-Length: \(body.count)\r\n" }
    return Array((head + "\r\n").utf8) + body
  }
}
