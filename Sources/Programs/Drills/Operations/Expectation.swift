internal import JSONText
internal import ProgramKit

/// A read whose result is determined by an acknowledged write, on every node and permanently.
struct Expectation: Sendable {
  /// The expected response.
  enum Result: Sendable {
    /// A success whose body passes the test.
    case body(@Sendable (JSONValue) -> Bool)
    /// An error with this status.
    case status(Int)
  }

  /// A description of the write.
  let write: String
  let level: WriteSession.Level
  /// The node that acknowledged the write, from 0.
  let node: Int
  /// The reader's token; `nil` for the operator token, which differs between nodes.
  let token: String?
  let path: String
  /// The body of a read that is a POST.
  let query: JSONValue?
  let result: Result

  /// Performs the read once, and returns the violation, if any.
  func violation(_ client: APIClient) -> String? {
    let response: String
    do {
      let body = try client.send(query == nil ? "GET" : "POST", path, query)
      if case .body(let isExpected) = result, isExpected(body) { return nil }
      response = String(decoding: body.compact.prefix(300), as: UTF8.self)
    } catch {
      if case .status(let status) = result, (error as? APIRefusal)?.status == status { return nil }
      response = "\(error)"
    }
    return "\(write), but \(path) returns: \(response)"
  }
}
