/// The asker's own data about a question, which no outcome depends on.
package struct QuestionLabels: Hashable, Sendable {
  /// The tags, one per line.
  package var tagLines = ""
  /// The text of a JSON object, which only the API validates; empty if there is none.
  package var metadata = ""

  package init(tags: [String] = [], metadata: String = "") {
    tagLines = tags.joined(separator: "\n")
    self.metadata = metadata
  }

  package var tags: [String] {
    tagLines.utf8.split(separator: 0x0a).map { String(Substring($0)) }
  }

  /// Whether it has a tag, byte for byte.
  package func has(_ tag: String) -> Bool {
    tagLines.utf8.split(separator: 0x0a).contains { $0.elementsEqual(tag.utf8) }
  }

  mutating func visitTags<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    let lengthMax = OperationLimits.tagCount.upperBound * (OperationLimits.tag.upperBound + 1)
    try visitor.visit(&tagLines, "tags", TextRule(0...lengthMax, .multiline))
    try visitor.expectTags(of: self)
  }

  mutating func visitMetadata<Visitor: FieldVisitor>(_ visitor: inout Visitor)
    throws(Visitor.Failure)
  {
    try visitor.visit(&metadata, "metadata", TextRule(bytes: OperationLimits.metadataBytes))
  }
}
