internal import HTTPServer
internal import JSONText

/// A JSON-RPC 2.0 error.
struct MCPError: Error {
  /// The error codes. The last three are MCP-specific; `missingResource` is first-generation only.
  enum Code: Int {
    case malformed = -32_700
    case invalidRequest = -32_600
    case unknownMethod = -32_601
    case invalidParameters = -32_602
    case failed = -32_603
    case missingResource = -32_002
    case headerMismatch = -32_020
    case unsupportedVersion = -32_022
  }

  let code: Code
  let message: String
  var data: JSONValue?
  /// The ID of the rejected request; `null` if unknown.
  var id = JSONValue.null
  /// Whether an unknown ID is omitted instead, as the schemas require from 2025-11-25 on.
  var omitsUnknownID = false
  /// The HTTP status. First-generation clients end their session on anything but 200.
  /// Second-generation clients must get 200 if the request was well-formed but failed.
  var status: Int

  init(_ code: Code, _ message: String, status: Int? = nil) {
    self.code = code
    self.message = message
    self.status = status ?? (code == .unknownMethod ? 404 : 400)
  }

  /// The encoded error response.
  var text: [UInt8] {
    var error: [JSONMember] = [
      JSONMember(key: "code", value: .number(code.rawValue)),
      JSONMember(key: "message", value: .string(message)),
    ]
    if let data { error.append(JSONMember(key: "data", value: data)) }
    let response: JSONValue =
      id.isNull && omitsUnknownID
      ? ["jsonrpc": "2.0", "error": .object(error)]
      : ["jsonrpc": "2.0", "id": id, "error": .object(error)]
    return response.compact
  }

  var reply: Reply { .response(.json(text, status: status)) }
}
