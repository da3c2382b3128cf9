internal import JSONText

/// A JSON-RPC 2.0 message from a client.
enum MCPMessage {
  /// A request, whose response must carry the same ID.
  case request(id: JSONValue, method: String, parameters: JSONValue)
  /// A notification or an unsolicited response; neither gets a response.
  case notification

  /// Parses a single message. Batches are rejected: only one MCP version allowed them, and no
  /// client sends them.
  init(_ body: [UInt8]) throws(MCPError) {
    let message: JSONValue
    do throws(JSONError) {
      message = try JSONValue.parse(body, limits: .request)
    } catch {
      throw MCPError(.malformed, "\(error)")
    }
    guard case .object = message else {
      throw MCPError(
        .invalidRequest,
        message.array == nil
          ? "a message must be a JSON object"
          : "batches are not supported; send one message per request")
    }
    let id = try MCPMessage.id(message["id"])
    do throws(MCPError) {
      self = try MCPMessage.read(message, id)
    } catch {
      var failure = error
      failure.id = id ?? .null
      throw failure
    }
  }

  private static func read(_ message: JSONValue, _ id: JSONValue?) throws(MCPError) -> MCPMessage {
    guard message["jsonrpc"]?.string == "2.0" else {
      throw MCPError(.invalidRequest, "jsonrpc must be \"2.0\"")
    }
    guard let method = message["method"] else {
      guard id != nil, message["result"] != nil || message["error"] != nil else {
        throw MCPError(.invalidRequest, "a message must have a method or a result")
      }
      return .notification
    }
    guard let method = method.string else {
      throw MCPError(.invalidRequest, "method must be a string")
    }
    let parameters = message["params"] ?? .object([])
    guard parameters.object != nil else {
      throw MCPError(.invalidRequest, "params must be an object")
    }
    return id.map { .request(id: $0, method: method, parameters: parameters) } ?? .notification
  }

  /// IDs are strings or integers of any size, and are echoed unchanged.
  private static func id(_ id: JSONValue?) throws(MCPError) -> JSONValue? {
    switch id {
    case nil, .string?, .integer?: return id
    case .decimal(let number)? where !number.text.contains { ".eE".utf8.contains($0) }: return id
    case .decimal?, .null?, .bool?, .array?, .object?:
      throw MCPError(.invalidRequest, "id must be a string or an integer")
    }
  }
}
