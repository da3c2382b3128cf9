internal import JSONText

/// A model's reply, and how it ended.
struct ChatCompletion {
  /// The content of the message.
  private(set) var text: String
  /// The functions that it calls, each with `name` and `arguments`.
  let toolCalls: [JSONValue]
  /// Whether a token limit truncated the reply.
  let isTruncated: Bool
  let inputTokens: Int?
  let outputTokens: Int?
  /// The size of the message, reasoning included.
  let byteCount: Int

  /// Parses the body of a successful response.
  init(_ body: [UInt8], redacting secret: String?) throws(ModelFault) {
    var limits = JSONLimits.request
    (limits.bytesMax, limits.stringBytesMax) = (body.count, body.count)
    let json: JSONValue
    do throws(JSONError) {
      json = try JSONValue.parse(body, limits: limits)
    } catch {
      throw .malformed("the response is not JSON: \(error)")
    }
    let choice = json["choices"]?.array?.first
    // A gateway that has sent its header reports a later failure in the body.
    if let error = (json.array?.first ?? json).nonNull("error") ?? choice?.nonNull("error") {
      let message = ServerMessage.text((["error": error] as JSONValue).compact, redacting: secret)
      let code = error["code"]?.integer ?? error["code"]?.string.flatMap { Int64($0) } ?? 0
      guard (400...599).contains(code) else { throw .malformed(message) }
      throw .refused(status: Int(code), message: message, retryMilliseconds: nil)
    }
    guard let message = choice?["message"] else {
      throw .malformed("the response has no choices with a message")
    }
    if let refusal = message["refusal"]?.string, !refusal.isEmpty {
      throw .unreadable("the model refused: \(ServerMessage.line(refusal))")
    }
    switch choice?["finish_reason"]?.string?.lowercased() {
    case "content_filter": throw .unreadable("the server's content filter blocked the reply")
    case "error", "abort", "insufficient_system_resource":
      throw .malformed("the server aborted the reply")
    case let reason: isTruncated = ["length", "max_tokens", "model_length"].contains(reason)
    }
    let content = message["content"]
    text = content?.string ?? (content?.array ?? []).compactMap { $0["text"]?.string }.joined()
    toolCalls = (message["tool_calls"]?.array ?? []).compactMap { $0["function"] }
    // Under a schema a model cannot close its reasoning block, so some servers report all output as
    // reasoning.
    if text.isEmpty, toolCalls.isEmpty, !isTruncated,
      let reasoning = message["reasoning_content"]?.string, ReplyText.isClosedJSON(reasoning[...])
    {
      text = reasoning
    }
    let count = { (key: String) in
      json["usage"]?[key]?.integer.flatMap { $0 > 0 ? Int(min($0, 10_000_000)) : nil }
    }
    (inputTokens, outputTokens, byteCount) = (
      count("prompt_tokens"), count("completion_tokens"), message.compact.count
    )
  }

  /// Applies a request's `stop` sequences, for servers that do not.
  mutating func stop(at stop: JSONValue?) {
    let sequences = (stop?.array ?? [stop ?? .null]).compactMap(\.string).filter { !$0.isEmpty }
    if let end = sequences.compactMap({ text.firstRange(of: $0)?.lowerBound }).min() {
      text = String(text[..<end])
    }
  }
}

/// A server's error message, prepared for display.
enum ServerMessage {
  private static let charactersMax = 300

  /// Extracts the message from the fields used by OpenAI-compatible servers, gateways and
  /// frameworks, or falls back to the raw body. Appends the parameter and some codes, since they
  /// classify the error.
  static func text(_ body: [UInt8], redacting secret: String?) -> String {
    // A body that is not JSON is shown verbatim.
    let json = (try? JSONValue.parse(body)).map { $0.array?.first ?? $0 }
    let (error, detail) = (json?["error"], json?["detail"]?.array?.first)
    let candidates = [error?["message"], error, json?["message"], json?["detail"], detail?["msg"]]
      .compactMap { $0?.string }
    let text = line(
      candidates.first ?? String(decoding: body.prefix(16 * charactersMax), as: UTF8.self),
      redacting: secret
    )
    let code = [error?["code"], error?["type"]].compactMap(\.self).first {
      ["insufficient_quota", "context_length_exceeded"].contains($0.string ?? "")
    }
    let tags = [error?["param"], detail?["loc"]?.array?.last, code].compactMap { $0?.string }
      .filter { !text.contains($0) }.map { " (\(line($0, redacting: secret)))" }
    return (text.hasPrefix("<") ? "a web page" : text.isEmpty ? "no message" : text) + tags.joined()
  }

  /// Returns the text as a single line that is safe to print to a terminal.
  static func line(_ text: String, redacting secret: String? = nil) -> String {
    let text = secret.map { text.replacing($0, with: "…") } ?? text
    let words = text.unicodeScalars.split { $0.properties.generalCategory == .control || $0 == " " }
    let line = words.map { String($0) }.joined(separator: " ")
    return line.count > charactersMax ? "\(line.prefix(charactersMax))…" : line
  }
}
