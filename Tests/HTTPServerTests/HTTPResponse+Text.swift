import HTTPServer
import Primitives

extension HTTPResponse {
  /// Creates a response with `text` as its UTF-8 body.
  init(
    status: Int, contentType: String = "text/plain; charset=utf-8", headers: [HTTPField] = [],
    text: String
  ) {
    self.init(status: status, contentType: contentType, headers: headers, body: Array(text.utf8))
  }
}
