/// The optional settings of a panel.
package struct PanelPolicy: Hashable, Sendable {
  /// The default options of requests.
  package var options = ConsultationOptions()
  /// The share of consultations that ask everyone, so that their ground truth can be learned from.
  package var samplePercent: UInt8 = 0
  /// The lifetime of a consultation's texts after its end; 0 for that of the space.
  package var textSeconds: UInt32 = 0
  /// The number of nodes that every member polls. If that is all, each knows who is offline.
  package var heartbeatNodes: UInt8 = 0
  /// Whether a consultation is cancelled when its OpenAI clients have disconnected.
  package var cancelsAbandoned = false
  /// Whether truncated drafts are an error instead of a truncated completion.
  package var failsTruncated = false
  /// Whether a completion's `usage` is that of one draft instead of the sum.
  package var reportsDraftUsage = false

  package init() {}

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try options.visit(&visitor)
    try visitor.visit(&samplePercent, "samplePercent", 0...100)
    try visitor.visit(&textSeconds, "textSeconds", PanelLimits.textSeconds)
    try visitor.visit(&heartbeatNodes, "heartbeatNodes", 0...255)
    try visitor.visit(&cancelsAbandoned)
    try visitor.visit(&failsTruncated)
    try visitor.visit(&reportsDraftUsage)
  }
}

/// The optional settings of one consultation.
package struct ConsultationOptions: Hashable, Sendable {
  /// The time to wait for a member that is not needed; 0 waits for the whole step.
  package var graceSeconds: UInt32 = 0
  /// The confidence below which the panel abstains, in millionths.
  package var minConfidence: UInt32 = 0
  /// Whether every member is asked and awaited.
  package var asksEveryone = false

  package init() {}

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&graceSeconds, "graceSeconds", 0...PanelLimits.seconds.upperBound)
    try visitor.visit(&minConfidence, "minConfidence", 0...1_000_000)
    try visitor.visit(&asksEveryone)
  }
}
