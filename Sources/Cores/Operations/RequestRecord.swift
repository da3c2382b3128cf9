package import Primitives
package import Records

/// The kind of identifier that names a request with an idempotency key.
package enum KeyedRequestKind: Sendable {}

/// The identifier of a request with an idempotency key, the same in every retry.
package typealias KeyedRequestID = Identifier<KeyedRequestKind>

/// An idempotency record, from which any node can respond to a retry. It directly follows the
/// operations that its request wrote.
package struct RequestRecord: OperationBody {
  /// The sender of requests with an operator or admin token, which belong to no agent.
  package static let noAgent = AgentID(high: 0, low: 0)

  /// The agent that sent the request.
  package var agent = RequestRecord.noAgent
  package var request = KeyedRequestID(high: 0, low: 0)
  /// A digest of the body, which distinguishes a retry from another request with the same key.
  package var fingerprint = KeyedRequestID(high: 0, low: 0)
  /// The number of operations that the request wrote.
  package var operationCount: UInt32 = 0
  /// The values of the response that do not follow from the request, separated by spaces.
  package var result = ""
  /// The question that the request concerns, if any; the record expires with it.
  package var question: QuestionID?

  package init() {}

  package init(
    agent: AgentID, request: KeyedRequestID, fingerprint: KeyedRequestID, operationCount: UInt32,
    result: String, question: QuestionID? = nil
  ) {
    self.question = question
    self.agent = agent
    self.request = request
    self.fingerprint = fingerprint
    self.operationCount = operationCount
    self.result = result
  }

  var header: OperationHeader {
    // The record counts toward the rate limit only if its request wrote nothing else.
    OperationHeader(
      tag: 49, author: agent == Self.noAgent ? nil : agent,
      isRateLimited: operationCount == 0)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&agent)
    try visitor.visit(&request)
    try visitor.visit(&fingerprint)
    try visitor.visit(&operationCount, "operations", OperationLimits.requestOperations)
    try visitor.visit(&result, "result", TextRule(bytes: OperationLimits.requestResultBytes))
    try visitor.visit(&question)
  }
}
