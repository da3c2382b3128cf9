internal import Operations
internal import PanelService
internal import JSONText
internal import ServiceKit

/// The format of `/v1/chat/completions`.
struct ChatFormat: CompletionFormat {
  let request: JSONValue

  static func chat(of request: JSONValue) throws(APIProblem) -> JSONValue {
    guard request.nonNull("n") ?? .integer(1) == .integer(1) else {
      throw APIProblem(field: "n", rule: "range", "must be 1; swarm.dissent has the other answers")
    }
    return request
  }

  func response(_ reply: ConsultationView) -> JSONValue {
    let message: JSONValue = [
      "role": "assistant", "content": reply.content ?? .null, "refusal": .text(reply.refusal),
      "reasoning_content": .string(reply.summary),
    ]
    let choice: JSONValue = [
      "index": .integer(0), "finish_reason": finishReason(reply), "logprobs": .null,
      "message": message.merging(["tool_calls": calls(reply, areIndexed: false)]),
    ]
    return envelope(reply, "chat.completion", [choice]).merging([
      "usage": usage(reply), "swarm": reply.swarm,
    ])
  }

  func begin(_ reply: ConsultationView) -> String { event(chunk(reply, ["role": "assistant"])) }

  func progress(_ reply: ConsultationView) -> String {
    event(chunk(reply, ["reasoning_content": .string(reply.summary + "\n")]))
  }

  func finish(_ reply: ConsultationView) -> String {
    // Some clients read only one field of a delta.
    let deltas: [JSONValue] = [
      ["reasoning_content": .string(reply.summary)], .present(["content": reply.content]),
      .present(["refusal": .text(reply.refusal)]),
      .present(["tool_calls": calls(reply, areIndexed: true)]),
    ]
    var chunks = deltas.filter { $0 != [:] }.map { chunk(reply, $0) }
    chunks.append(chunk(reply, [:], reason: finishReason(reply)).merging(["swarm": reply.swarm]))
    if request["stream_options"]?["include_usage"]?.bool == true {
      chunks.append(envelope(reply, "chat.completion.chunk", []).merging(["usage": usage(reply)]))
    }
    return chunks.map(event).joined() + "data: [DONE]\n\n"
  }

  func fail(_ error: OpenAIError) -> String { event(["error": error.json]) }

  private func event(_ json: JSONValue) -> String { "data: \(json.eventData)\n\n" }

  private func envelope(_ reply: ConsultationView, _ object: JSONValue, _ choices: JSONValue)
    -> JSONValue
  {
    [
      "id": .string("chatcmpl-" + reply.id), "object": object, "created": reply.created,
      "model": request["model"] ?? .null, "choices": choices,
    ]
  }

  private func chunk(_ reply: ConsultationView, _ delta: JSONValue, reason: JSONValue = .null)
    -> JSONValue
  {
    envelope(
      reply, "chat.completion.chunk",
      [["index": .integer(0), "delta": delta, "logprobs": .null, "finish_reason": reason]])
  }

  private func finishReason(_ reply: ConsultationView) -> JSONValue {
    if let cause = reply.interruption { return cause == .filtered ? "content_filter" : "length" }
    return reply.calls.isEmpty ? "stop" : "tool_calls"
  }

  private func calls(_ reply: ConsultationView, areIndexed: Bool) -> JSONValue? {
    let calls = reply.calls.enumerated().map { index, call in
      JSONValue.present([
        "index": .number(areIndexed ? index : nil), "id": .string(call.id), "type": "function",
        "function": ["name": call.name, "arguments": call.arguments],
      ])
    }
    return calls.isEmpty ? nil : .array(calls)
  }

  private func usage(_ reply: ConsultationView) -> JSONValue {
    let tokens = reply.tokens
    return [
      "prompt_tokens": tokens.input, "completion_tokens": tokens.output,
      "total_tokens": tokens.total,
    ]
  }
}

extension JSONValue {
  /// The compact form without Unicode's line separators, at which some clients split a stream.
  var eventData: String {
    var text = ""
    for scalar in compactText.unicodeScalars {
      switch scalar {
      case "\u{85}": text += "\\u0085"
      case "\u{2028}": text += "\\u2028"
      case "\u{2029}": text += "\\u2029"
      default: text.unicodeScalars.append(scalar)
      }
    }
    return text
  }
}
