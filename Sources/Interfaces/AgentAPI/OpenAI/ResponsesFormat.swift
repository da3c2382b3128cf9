internal import Operations
internal import PanelService
internal import JSONText
internal import ServiceKit

/// The format of `/v1/responses`, without stored conversations or built-in tools.
struct ResponsesFormat: CompletionFormat {
  private let request: JSONValue
  private var sequence = 0

  init(request: JSONValue) { self.request = request }

  // MARK: Requests

  static func chat(of request: JSONValue) throws(APIProblem) -> JSONValue {
    for field in ["previous_response_id", "conversation", "prompt", "background"]
    where request.nonNull(field) ?? .bool(false) != .bool(false) {
      throw APIProblem(
        field: field, rule: "not-offered", "is not supported; send the whole conversation in input")
    }
    let system: [JSONValue] =
      request.nonNull("instructions").map { [["role": "system", "content": $0]] } ?? []
    let format = request["text"]?["format"]
    let choice = request["tool_choice"]
    return .present([
      "messages": .array(system + (try messages(request["input"]))),
      "tools": request["tools"]?.array.map { .array($0.map { nested($0, "function") }) }
        ?? request["tools"],
      "tool_choice": choice.map { nested($0, "function") },
      "parallel_tool_calls": request["parallel_tool_calls"],
      "response_format": format.map { nested($0, "json_schema") },
      "max_tokens": request["max_output_tokens"],
      "reasoning_effort": request["reasoning"]?["effort"],
    ])
  }

  /// Chat completions nest the fields of a tool or format under its type name.
  private static func nested(_ flat: JSONValue, _ type: String) -> JSONValue {
    guard flat["type"]?.string == type, let fields = flat.object, flat[type] == nil else {
      return flat
    }
    return [
      "type": .string(type), type: .object(fields.filter { $0.key != "type" && !$0.value.isNull }),
    ]
  }

  private static func messages(_ input: JSONValue?) throws(APIProblem) -> [JSONValue] {
    if let input, input.string != nil { return [["role": "user", "content": input]] }
    guard let items = input?.array else {
      throw APIProblem(field: "input", rule: "required", "must be a string or a list of items")
    }
    var turns: [(message: JSONValue, calls: [JSONValue])] = []
    for item in items {
      switch item["type"]?.string ?? "message" {
      case "message":
        // Nothing may come between calls and their results.
        let calls = item["role"] == "assistant" ? turns.last?.calls ?? [] : []
        if !calls.isEmpty {
          let previous = turns.removeLast().message
          if previous["content"] != nil { turns.append((previous, [])) }
        }
        turns.append((item, calls + (item["tool_calls"]?.array ?? [])))
      case "function_call":
        if turns.last?.message["role"] != "assistant" { turns.append((["role": "assistant"], [])) }
        turns[turns.count - 1].calls.append(.present(["id": item["call_id"], "function": item]))
      case "function_call_output":
        let result = JSONValue.present([
          "role": "tool", "tool_call_id": item["call_id"], "content": item["output"],
        ])
        turns.append((result, []))
      case "reasoning": continue
      case let type:
        throw APIProblem(
          field: "input", rule: "not-offered", "items of type \(type.prefix(40)) are not supported")
      }
    }
    return turns.map { $0.message.merging(["tool_calls": .array($0.calls)]) }
  }

  // MARK: Responses

  func response(_ reply: ConsultationView) -> JSONValue {
    let tokens = reply.tokens
    let usage: JSONValue = [
      "input_tokens": tokens.input, "output_tokens": tokens.output, "total_tokens": tokens.total,
      "input_tokens_details": ["cached_tokens": .integer(0), "cache_write_tokens": .integer(0)],
      "output_tokens_details": ["reasoning_tokens": .integer(0)],
    ]
    let response = pendingResponse(reply).merging([
      "status": .string(status(reply)), "output": .array(output(reply)), "usage": usage,
      "swarm": reply.swarm,
    ])
    guard let cause = reply.interruption else { return response }
    return response.merging([
      "incomplete_details": ["reason": cause == .filtered ? "content_filter" : "max_output_tokens"]
    ])
  }

  private func status(_ reply: ConsultationView) -> String {
    reply.interruption == nil ? "completed" : "incomplete"
  }

  /// A stream repeats the instructions three times, which must fit its buffer.
  private var instructions: JSONValue {
    if let text = request["instructions"]?.string, text.utf8.count > 256 << 10 { return .null }
    return request["instructions"] ?? .null
  }

  private func pendingResponse(_ reply: ConsultationView) -> JSONValue {
    [
      "id": .string("resp_" + reply.id), "object": "response", "created_at": reply.created,
      "model": request["model"] ?? .null, "status": "in_progress", "error": .null,
      "incomplete_details": .null, "instructions": instructions, "temperature": .null,
      "top_p": .null,
      "metadata": request.nonNull("metadata") ?? [:], "store": .bool(false),
      "parallel_tool_calls": request.nonNull("parallel_tool_calls") ?? .bool(true),
      "text": ["format": request["text"]?.nonNull("format") ?? ["type": "text"]],
      "tool_choice": request.nonNull("tool_choice") ?? "auto",
      "tools": request.nonNull("tools") ?? [],
      "output": [],
    ]
  }

  private func output(_ reply: ConsultationView) -> [JSONValue] {
    let calls = reply.calls.map { call -> JSONValue in
      [
        "type": "function_call", "id": .string("fc_" + call.id), "call_id": .string(call.id),
        "name": call.name, "arguments": call.arguments, "status": "completed",
      ]
    }
    let refusal = reply.refusal.map {
      JSONValue.present(["type": "refusal", "refusal": .string($0)])
    }
    let text = reply.content.map {
      JSONValue.present(["type": "output_text", "text": $0, "annotations": [], "logprobs": []])
    }
    guard let part = refusal ?? text else { return calls }
    let message: JSONValue = [
      "type": "message", "id": .string("msg_" + reply.id), "role": "assistant",
      "status": .string(status(reply)), "content": [part],
    ]
    return [message] + calls
  }

  // MARK: Streams

  mutating func begin(_ reply: ConsultationView) -> String {
    let body: JSONValue = ["response": pendingResponse(reply)]
    return event("response.created", body) + event("response.in_progress", body)
  }

  func progress(_ reply: ConsultationView) -> String { ": \(reply.summary)\n\n" }

  mutating func finish(_ reply: ConsultationView) -> String {
    let events = output(reply).enumerated().flatMap { Self.events(of: $1, at: $0) }
    let last: (String, JSONValue) = (status(reply), ["response": response(reply)])
    return (events + [last])
      .map { event("response." + $0, $1) }.joined()
  }

  /// Writes the error's fields twice: the protocol has them at the top level, but the SDKs raise
  /// only for a nested `error` object.
  mutating func fail(_ error: OpenAIError) -> String {
    event("error", error.json.merging(["error": error.json]))
  }

  private static func events(of item: JSONValue, at index: Int) -> [(String, JSONValue)] {
    let location: JSONValue = ["output_index": .number(index)]
    var itemLocation = location.merging(["item_id": item["id"]])
    var emptyItem = item.merging(["status": "in_progress"])
    let body: [(String, JSONValue)]
    if let part = item["content"]?.array?.first {
      itemLocation = itemLocation.merging(["content_index": .integer(0)])
      emptyItem = emptyItem.merging(["content": []])
      let isRefusal = part["type"] == "refusal"
      let type = isRefusal ? "refusal" : "output_text"
      let field = isRefusal ? "refusal" : "text"
      let textLocation = itemLocation.merging(["logprobs": part["logprobs"]])
      body = [
        ("content_part.added", itemLocation.merging(["part": part.merging([field: ""])])),
        (type + ".delta", textLocation.merging(["delta": part[field]])),
        (type + ".done", textLocation.merging([field: part[field]])),
        ("content_part.done", itemLocation.merging(["part": part])),
      ]
    } else {
      emptyItem = emptyItem.merging(["arguments": ""])
      body = [
        ("function_call_arguments.delta", itemLocation.merging(["delta": item["arguments"]])),
        (
          "function_call_arguments.done",
          itemLocation.merging(["name": item["name"], "arguments": item["arguments"]])
        ),
      ]
    }
    return [("output_item.added", location.merging(["item": emptyItem]))] + body
      + [("output_item.done", location.merging(["item": item]))]
  }

  private mutating func event(_ type: String, _ body: JSONValue) -> String {
    defer { sequence += 1 }
    let json = body.merging(["type": .string(type), "sequence_number": .number(sequence)])
    return "event: \(type)\ndata: \(json.eventData)\n\n"
  }
}
