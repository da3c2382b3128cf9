internal import JSONSchema
package import JSONText
package import Operations
internal import PanelCore

/// The conversion of requests into the stored texts of a consultation, which decides which drafts
/// agree.
package protocol TextRules: Sendable {
  /// Returns the prompt of a request to a panel.
  func prompt(of request: JSONValue) throws -> JSONValue
  /// Returns a draft's kind and text.
  func draft(of request: JSONValue, for prompt: JSONValue) throws -> (Contribution.Kind, JSONValue)
  /// Returns the keys that a ground truth makes right; none if it is compared as it is given. The
  /// winner is the first of the drafts.
  func keys(ofTruth truth: String, for prompt: JSONValue, among drafts: [JSONValue]) throws
    -> [String]
}

/// The rules of the SDKs, which compare answers as they are given, after their enums and booleans.
package struct VerbatimRules: TextRules {
  package init() {}

  package func prompt(of request: JSONValue) -> JSONValue {
    (request.nonNull("chat") ?? [
      "messages": [["role": "user", "content": request["text"] ?? .null]]
    ])
    .merging([
      "choices": request["choices"] == [] ? nil : request.nonNull("choices"),
      "type": request.nonNull("type"),
    ])
  }

  package func draft(of request: JSONValue, for prompt: JSONValue) throws -> (
    Contribution.Kind, JSONValue
  ) {
    let (kind, text) = try verbatimDraft(of: request)
    let fields = PrivateText.allowsFieldVote(prompt) ? closedFields(of: text, for: prompt) : []
    return (kind, text.merging(["closedFields": fields.isEmpty ? nil : .strings(fields)]))
  }

  func pointers(of prompt: JSONValue) -> [String] {
    prompt["swarm"]?["compare"]?.array?.compactMap(\.string) ?? []
  }

  /// Returns the schema of a call's arguments.
  func parameters(of call: JSONValue, in prompt: JSONValue) -> JSONValue? {
    let functions = (prompt["tools"]?.array ?? []).compactMap { $0["function"] }
    return functions.first { $0["name"] == call["name"] }?["parameters"]
  }

  func closedFields(of draft: JSONValue, for prompt: JSONValue) -> [String] {
    let pointers = pointers(of: prompt)
    if let calls = draft["toolCalls"]?.array {
      return SchemaCheck.closedFields(ofCalls: calls, at: pointers) {
        SchemaCheck(parameters(of: $0, in: prompt))
      }
    }
    guard let format = prompt.nonNull("response_format"),
      let data = draft["content"]?.string.flatMap(JSONValue.init(parsing:))
    else { return [] }
    return SchemaCheck(format["json_schema"]?["schema"]).closedFields(in: data, at: pointers)
  }

  func verbatimDraft(of request: JSONValue) throws -> (Contribution.Kind, JSONValue) {
    let content = request.nonNull("content")
    let value = request.prose("value")
    if let calls = request.nonNull("toolCalls"), calls != [] {
      return (
        .toolCall,
        .present([
          "content": content, "toolCalls": calls,
          "comparedAs": .string(calls.normalized.compactText),
        ])
      )
    }
    guard value.isEmpty else {
      return (
        .answer,
        [
          "content": content ?? .string(value), "value": .string(value),
          "comparedAs": .string(value),
        ]
      )
    }
    guard let content else { throw APIRefusal(invalid: "content is required in a draft") }
    return (.prose, ["content": content])
  }
}
