package import JSONText
package import Operations

/// The conversion of requests into the stored texts of a consultation, which decides which drafts
/// agree.
package protocol TextRules: Sendable {
  /// Returns the prompt of a request to a panel.
  func prompt(of request: JSONValue) throws -> JSONValue
  /// Returns a draft's kind and text.
  func draft(of request: JSONValue, for prompt: JSONValue) throws -> (Contribution.Kind, JSONValue)
  /// Returns the form in which a ground truth is compared.
  func key(ofTruth truth: String, for prompt: JSONValue, among drafts: [JSONValue]) throws -> String
}

/// The rules of the SDKs, which compare answers as they are given.
struct VerbatimRules: TextRules {
  func prompt(of request: JSONValue) -> JSONValue {
    (request.nonNull("chat") ?? [
      "messages": [["role": "user", "content": request["text"] ?? .null]]
    ])
    .merging([
      "choices": request["choices"] == [] ? nil : request.nonNull("choices"),
      "type": request.nonNull("type"),
    ])
  }

  func draft(of request: JSONValue, for _: JSONValue) throws -> (Contribution.Kind, JSONValue) {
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

  /// Members may normalize their answers, so the truth takes the key of a draft that states it.
  func key(ofTruth truth: String, for _: JSONValue, among drafts: [JSONValue]) -> String {
    drafts.first { $0["value"]?.string == truth }?["comparedAs"]?.string ?? truth
  }
}
