internal import JSONText

/// A consultation that only a vote on each enum decides without ballots: no two drafts are equal,
/// and one has the majority's value in both fields.
enum SplitReview {
  /// The drafts of three members. They also serve five, if all but the winner's are given twice.
  static let drafts = [draft("approve", "low"), draft("reject", "high"), winner]
  private static let winner = draft("reject", "low")

  /// Returns the request for a consultation about a text.
  static func request(_ text: String, to panel: String) -> JSONValue {
    let schema: JSONValue = [
      "properties": [
        "verdict": ["enum": ["approve", "reject"]], "risk": ["enum": ["low", "high"]],
      ]
    ]
    let chat: JSONValue = [
      "messages": [["role": "user", "content": .string(text)]],
      "response_format": [
        "type": "json_schema", "json_schema": ["name": "review", "schema": schema],
      ],
    ]
    return ["panel": .string(panel), "chat": chat]
  }

  /// Whether a consultation has ended with the right draft.
  static func isDecided(_ consultation: JSONValue) -> Bool {
    consultation["answer"]?["content"] == winner["content"]
  }

  private static func draft(_ verdict: JSONValue, _ risk: JSONValue) -> JSONValue {
    let review: JSONValue = ["verdict": verdict, "risk": risk]
    return ["content": .string(review.compactText)]
  }
}
