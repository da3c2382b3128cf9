import HTTPServer
import Primitives

extension HTTPResponse {
  /// Makes an answer from text, UTF-8 unless `contentType` says otherwise.
  init(
    status: Int, contentType: String = "text/plain; charset=utf-8", headers: [HTTPField] = [],
    text: String
  ) {
    self.init(status: status, contentType: contentType, headers: headers, body: Array(text.utf8))
  }
}
