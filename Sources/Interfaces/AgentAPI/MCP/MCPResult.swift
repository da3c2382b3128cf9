internal import JSONText
internal import ServiceKit

/// The result of a request, independent of the client's protocol generation.
struct MCPResult {
  /// The TTL for public caching; `nil` if the result is not cacheable.
  let ttlMilliseconds: Int?
  /// Writes its fields.
  let write: (inout JSONWriter) -> Void

  init(ttlMilliseconds: Int? = nil, _ write: @escaping (inout JSONWriter) -> Void) {
    self.ttlMilliseconds = ttlMilliseconds
    self.write = write
  }

  /// Returns a tool result: text for the model, and the same as structured JSON.
  static func content(_ text: String, _ structured: [UInt8]?, isError: Bool = false) -> MCPResult {
    MCPResult { writer in
      writer.key("content")
      writer.beginArray()
      writer.beginObject()
      writer.writeField("type", "text")
      writer.writeField("text", text)
      writer.endObject()
      writer.endArray()
      if let structured {
        writer.key("structuredContent")
        writer.raw(structured)
      }
      if isError { writer.writeField("isError", true) }
    }
  }

  /// Returns a problem as a tool result, so that the model can read it and correct its call.
  static func refusal(_ problem: APIProblem, advice: String? = nil) -> MCPResult {
    let bytes = problem.json
    let lines = [MCPText.refusal(problem, MCPText.read(bytes)), advice].compactMap(\.self)
    return content(lines.joined(separator: "\n"), bytes, isError: true)
  }
}

extension Described {
  /// The value encoded as JSON.
  var json: [UInt8] {
    var writer = JSONWriter()
    write(to: &writer)
    return writer.bytes
  }
}

extension Output {
  /// The result as one JSON value.
  var json: [UInt8] {
    var writer = JSONWriter(capacity: 1_024)
    write(&writer)
    return writer.bytes
  }
}
