internal import JSONText
package import Operations
internal import ServiceKit

/// The optional request fields with the asker's own data about a question.
struct RequestedLabels: Request {
  var tags: [String] = []
  var metadata: String?

  static let fields: [Field<RequestedLabels>] = [
    Field(
      "tags", .lines(each: OperationLimits.tag, count: OperationLimits.tagCount), \.tags,
      "Tags by which lists can be filtered, such as the name of a job."),
    Field(
      "metadata", .json(OperationLimits.metadataBytes), \.metadata,
      "A JSON object, such as the ID of a row. Whoever can read the question can read it."),
  ]

  /// Returns `nil` if the request has neither field.
  func labels() throws(APIProblem) -> QuestionLabels? {
    guard metadata?.hasPrefix("{") ?? true else {
      throw APIProblem(field: "metadata", rule: "type", "must be a JSON object")
    }
    var seen: Set<String> = []
    let labels = QuestionLabels(
      tags: tags.filter { seen.insert($0).inserted },
      metadata: OperationLimits.escaped(json: metadata ?? ""))
    return labels == QuestionLabels() ? nil : labels
  }
}

extension QuestionLabels {
  /// The tags; `nil` if there are none.
  package var presentTags: [String]? { tagLines.isEmpty ? nil : tags }

  /// The metadata; `nil` if there is none.
  package var presentMetadata: String? { metadata.isEmpty ? nil : metadata }

  static let properties: [Property<QuestionLabels?>] = [
    Property(optional: "tags") { $0?.presentTags },
    Property(optional: "metadata") { labels in
      // A signing client or a Byzantine node can write any text.
      labels?.presentMetadata.flatMap { JSONValue(parsing: $0) == nil ? nil : StoredJSON($0) }
    },
  ]
}
