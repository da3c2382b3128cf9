package import Primitives
import JSONText

/// An HTTP response. The server adds `Date`, `Content-Length` and `Connection`.
package struct HTTPResponse: Sendable {
  /// The status code, 200 to 599.
  package var status: Int
  /// The media type of the body; `nil` sends none.
  package var contentType: String?
  /// Further header fields.
  package var headers: [HTTPField]
  package var body: [UInt8]

  package init(
    status: Int, contentType: String? = nil, headers: [HTTPField] = [], body: [UInt8] = []
  ) {
    self.status = status
    self.contentType = contentType
    self.headers = headers
    self.body = body
  }

  /// Creates a response from encoded JSON, with a trailing newline for terminals.
  package static func json(
    _ text: [UInt8], status: Int = 200, contentType: String = "application/json",
    headers: [HTTPField] = []
  ) -> HTTPResponse {
    let newline = UInt8(ascii: "\n")
    return HTTPResponse(
      status: status, contentType: contentType, headers: headers,
      body: text.last == newline ? text : text + [newline])
  }
}

/// An error as RFC 9457 describes it, sent as `application/problem+json`.
package struct Problem: Equatable, Sendable {
  /// A URI that names the kind of problem; `about:blank` adds nothing to the status.
  package var type: String
  /// A short summary that is the same for every problem of its type.
  package var title: String
  /// The HTTP status.
  package var status: Int
  /// An explanation specific to this occurrence.
  package var detail: String

  package init(type: String = "about:blank", title: String, status: Int, detail: String) {
    self.type = type
    self.title = title
    self.status = status
    self.detail = detail
  }

  /// Returns the response that carries this problem.
  package func response(headers: [HTTPField] = []) -> HTTPResponse {
    var writer = JSONWriter()
    writer.beginObject()
    writer.key("type")
    writer.string(type)
    writer.key("title")
    writer.string(title)
    writer.key("status")
    writer.integer(status)
    writer.key("detail")
    writer.string(detail)
    writer.endObject()
    return .json(
      writer.bytes, status: status, contentType: "application/problem+json", headers: headers)
  }
}
