package import ControlCore
internal import Primitives
package import Records
internal import SwarmState

/// What the address of a request names.
extension RequestContext {
  /// The question.
  package func questionID() throws(APIProblem) -> QuestionID {
    guard let question = QuestionID(text: names[0]) else {
      throw APIProblem(.notFound, "\(shown(0)) is not a question ID; expected a UUID")
    }
    return question
  }

  /// The agent: by its id, or as `me` when it asks itself.
  package func agentID() throws(APIProblem) -> AgentID {
    if let agent = credentials.agent, names.first ?? "me" == "me" { return agent.agent }
    guard let agent = AgentID(text: names[0]) else {
      throw APIProblem(.notFound, "\(shown(0)) is not an agent ID; expected a UUID")
    }
    return agent
  }

  /// The webhook.
  package func webhookID() throws(APIProblem) -> WebhookID {
    guard let webhook = WebhookID(text: names[0]) else {
      throw APIProblem(.notFound, "\(shown(0)) is not a webhook ID; expected a UUID")
    }
    return webhook
  }

  /// The memory.
  package func memoryID() throws(APIProblem) -> MemoryID {
    guard let memory = MemoryID(text: names[0]) else {
      throw APIProblem(.notFound, "\(shown(0)) is not a memory ID; expected a UUID")
    }
    return memory
  }

  /// The operation.
  package func operationID() throws(APIProblem) -> OperationID {
    guard let operation = OperationID(text: names[0]) else {
      throw APIProblem(
        .notFound,
        "\(shown(0)) is not an operation ID; expected lane-number-index, with the lane as 64"
          + " hexadecimal digits")
    }
    return operation
  }

  /// The lease.
  package func leaseID() throws(APIProblem) -> LeaseID {
    guard names[0].utf8.first != UInt8(ascii: "+"),
      let lease = UInt64(names[0]).flatMap(LeaseID.init)
    else {
      throw APIProblem(.notFound, "\(shown(0)) is not a lease ID; expected a positive integer")
    }
    return lease
  }

  /// The node.
  package func nodeID() throws(APIProblem) -> NodeID {
    guard let key = Digest(hexadecimal: names[0]) else {
      throw APIProblem(
        .notFound, "\(shown(0)) is not a node ID; expected 64 hexadecimal digits")
    }
    return NodeID(key: key)
  }

  /// The height.
  package func height() throws(APIProblem) -> UInt64 {
    guard let number = UInt64(names[0]), "\(number)" == names[0], number <= BlockLimits.numberMax
    else {
      throw APIProblem(.notFound, "\(shown(0)) is not a block height; expected a positive integer")
    }
    return number
  }

  /// The key or the lock.
  package func controlName() throws(APIProblem) -> ControlName {
    try RequestContext.controlName(names[0], field: "path")
  }

  /// Parses the name of a key or a lock, which came in `field`.
  package static func controlName(_ text: String, field: String) throws(APIProblem) -> ControlName {
    guard let name = ControlName(text) else {
      throw APIProblem(
        field: field, rule: "name",
        "names must have \(ControlLimits.nameBytes.lowerBound) to"
          + " \(ControlLimits.nameBytes.upperBound) bytes of UTF-8 without control characters")
    }
    return name
  }

  /// Returns a path parameter in quotes, shortened for a message.
  package func shown(_ index: Int) -> String { "\"\(names[index].prefix(80))\"" }
}
