internal import HTTPServer
internal import JSONText

/// Why a message gets no result, as JSON-RPC 2.0 says it.
struct MCPFault: Error {
  /// What is wrong; the last three are of the protocol, the first of them of its first generation.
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
  /// The request that is refused; `null` when it cannot be told.
  var id = JSONValue.null
  /// Whether `null` is left out instead, as the schemas want it from 2025-11-25 on.
  var omitsUnknownID = false
  /// The status over HTTP. Clients of the first generation end their session at any but 200, and
  /// those of the second are to get 200 when only the answer to a sound request is a refusal.
  var status: Int

  init(_ code: Code, _ message: String, status: Int? = nil) {
    self.code = code
    self.message = message
    self.status = status ?? (code == .unknownMethod ? 404 : 400)
  }

  /// The message that says so.
  var text: [UInt8] {
    var error: [JSONMember] = [
      JSONMember(key: "code", value: .number(code.rawValue)),
      JSONMember(key: "message", value: .string(message)),
    ]
    if let data { error.append(JSONMember(key: "data", value: data)) }
    let answer: JSONValue =
      id.isNull && omitsUnknownID
      ? ["jsonrpc": "2.0", "error": .object(error)]
      : ["jsonrpc": "2.0", "id": id, "error": .object(error)]
    return answer.compact
  }

  var reply: Reply { .response(.json(text, status: status)) }
}
