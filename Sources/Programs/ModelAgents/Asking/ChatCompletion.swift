internal import JSONText

/// A model's reply, and how it ended.
struct ChatCompletion {
  /// The content of the message.
  private(set) var text: String
  /// The functions that it calls, each with `name` and `arguments`.
  let toolCalls: [JSONValue]
  /// Whether a token limit ended it.
  let isCutOff: Bool
  let inputTokens: Int?
  let outputTokens: Int?
  /// The size of the message, reasoning included.
  let byteCount: Int

  /// Reads the body of a success.
  init(_ body: [UInt8], hiding secret: String?) throws(ModelFault) {
    var limits = JSONLimits.request
    (limits.bytesMax, limits.stringBytesMax) = (body.count, body.count)
    let json: JSONValue
    do throws(JSONError) {
      json = try JSONValue.parse(body, limits: limits)
    } catch {
      throw .garbled("the response is not JSON: \(error)")
    }
    let choice = json["choices"]?.array?.first
    // A gateway that has sent its header reports a later failure in the body.
    if let error = (json.array?.first ?? json).nonNull("error") ?? choice?.nonNull("error") {
      let message = ServerMessage.text((["error": error] as JSONValue).compact, hiding: secret)
      let code = error["code"]?.integer ?? error["code"]?.string.flatMap { Int64($0) } ?? 0
      guard (400...599).contains(code) else { throw .garbled(message) }
      throw .refused(status: Int(code), message: message, retryMilliseconds: nil)
    }
    guard let message = choice?["message"] else {
      throw .garbled("the response has no choices with a message")
    }
    if let refusal = message["refusal"]?.string, !refusal.isEmpty {
      throw .unreadable("the model refused: \(ServerMessage.line(refusal))")
    }
    switch choice?["finish_reason"]?.string?.lowercased() {
    case "content_filter": throw .unreadable("the server's content filter blocked the reply")
    case "error", "abort", "insufficient_system_resource":
      throw .garbled("the server aborted the reply")
    case let reason: isCutOff = ["length", "max_tokens", "model_length"].contains(reason)
    }
    let content = message["content"]
    text = content?.string ?? (content?.array ?? []).compactMap { $0["text"]?.string }.joined()
    toolCalls = (message["tool_calls"]?.array ?? []).compactMap { $0["function"] }
    // Under a schema a model cannot end its thought, and some servers file all output as that.
    if text.isEmpty, toolCalls.isEmpty, !isCutOff,
      let thought = message["reasoning_content"]?.string, ReplyText.isClosedJSON(thought[...])
    {
      text = thought
    }
    let count = { (key: String) in
      json["usage"]?[key]?.integer.flatMap { $0 > 0 ? Int(min($0, 10_000_000)) : nil }
    }
    (inputTokens, outputTokens, byteCount) = (
      count("prompt_tokens"), count("completion_tokens"), message.compact.count
    )
  }

  /// Applies the field `stop` of a request, for a server that does not.
  mutating func stop(at stop: JSONValue?) {
    let words = (stop?.array ?? [stop ?? .null]).compactMap(\.string).filter { !$0.isEmpty }
    if let end = words.compactMap({ text.firstRange(of: $0)?.lowerBound }).min() {
      text = String(text[..<end])
    }
  }
}

/// A server's error message, prepared for display.
enum ServerMessage {
  private static let charactersMax = 300

  /// The message in a body: where OpenAI's kind of servers, their gateways and frameworks put it,
  /// or the text itself. The parameter and some codes are added, since they classify the error.
  static func text(_ body: [UInt8], hiding secret: String?) -> String {
    // What is no JSON is shown as it came.
    let json = (try? JSONValue.parse(body)).map { $0.array?.first ?? $0 }
    let (error, detail) = (json?["error"], json?["detail"]?.array?.first)
    let said = [error?["message"], error, json?["message"], json?["detail"], detail?["msg"]]
      .compactMap { $0?.string }
    let text = line(
      said.first ?? String(decoding: body.prefix(16 * charactersMax), as: UTF8.self), hiding: secret
    )
    let code = [error?["code"], error?["type"]].compactMap(\.self).first {
      ["insufficient_quota", "context_length_exceeded"].contains($0.string ?? "")
    }
    let tags = [error?["param"], detail?["loc"]?.array?.last, code].compactMap { $0?.string }
      .filter { !text.contains($0) }.map { " (\(line($0, hiding: secret)))" }
    return (text.hasPrefix("<") ? "a web page" : text.isEmpty ? "no message" : text) + tags.joined()
  }

  /// A text on one line that a terminal can show.
  static func line(_ text: String, hiding secret: String? = nil) -> String {
    let text = secret.map { text.replacing($0, with: "…") } ?? text
    let words = text.unicodeScalars.split { $0.properties.generalCategory == .control || $0 == " " }
    let line = words.map { String($0) }.joined(separator: " ")
    return line.count > charactersMax ? "\(line.prefix(charactersMax))…" : line
  }
}
