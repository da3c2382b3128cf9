internal import JSONText
internal import ServiceKit

/// The result of a request, before it is said which generation of clients gets it.
struct MCPResult {
  /// For how many milliseconds anybody may keep it; `nil` for what is no copy of anything.
  let keptMilliseconds: Int?
  /// Writes its members.
  let write: (inout JSONWriter) -> Void

  init(keptMilliseconds: Int? = nil, _ write: @escaping (inout JSONWriter) -> Void) {
    self.keptMilliseconds = keptMilliseconds
    self.write = write
  }

  /// The result of a tool: text for the model, and the same for programs as one JSON object.
  static func content(_ text: String, _ structured: [UInt8]?, isError: Bool = false) -> MCPResult {
    MCPResult { writer in
      writer.key("content")
      writer.beginArray()
      writer.beginObject()
      writer.member("type", "text")
      writer.member("text", text)
      writer.endObject()
      writer.endArray()
      if let structured {
        writer.key("structuredContent")
        writer.raw(structured)
      }
      if isError { writer.member("isError", true) }
    }
  }

  /// The refusal of a tool's work. It is a result, so that the model reads it and can do better.
  static func refusal(_ problem: APIProblem) -> MCPResult {
    let bytes = problem.json
    return content(MCPText.refusal(problem, MCPText.read(bytes)), bytes, isError: true)
  }
}

extension Described {
  /// The problem as one JSON object.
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
