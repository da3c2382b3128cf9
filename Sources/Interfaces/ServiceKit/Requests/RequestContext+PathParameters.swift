package import ControlCore
internal import Primitives
package import Records
internal import SwarmState

/// Parsing of path parameters.
extension RequestContext {
  /// Parses the question ID in the path.
  package func questionID() throws(APIProblem) -> QuestionID {
    guard let question = QuestionID(text: pathParameters[0]) else {
      throw APIProblem(.notFound, "\(quoted(0)) is not a question ID; expected a UUID")
    }
    return question
  }

  /// Parses the agent ID in the path; `me` stands for the calling agent.
  package func agentID() throws(APIProblem) -> AgentID {
    let namesCaller = pathParameters.isEmpty || pathParameters[0] == "me"
    if let agent = credentials.agent, namesCaller { return agent.agent }
    guard let agent = AgentID(text: pathParameters[0]) else {
      throw APIProblem(.notFound, "\(quoted(0)) is not an agent ID; expected a UUID")
    }
    return agent
  }

  /// Parses the webhook ID in the path.
  package func webhookID() throws(APIProblem) -> WebhookID {
    guard let webhook = WebhookID(text: pathParameters[0]) else {
      throw APIProblem(.notFound, "\(quoted(0)) is not a webhook ID; expected a UUID")
    }
    return webhook
  }

  /// Parses the memory ID in the path.
  package func memoryID() throws(APIProblem) -> MemoryID {
    guard let memory = MemoryID(text: pathParameters[0]) else {
      throw APIProblem(.notFound, "\(quoted(0)) is not a memory ID; expected a UUID")
    }
    return memory
  }

  /// Parses the operation ID in the path.
  package func operationID() throws(APIProblem) -> OperationID {
    guard let operation = OperationID(text: pathParameters[0]) else {
      throw APIProblem(
        .notFound,
        "\(quoted(0)) is not an operation ID; expected lane-number-index, with the lane as 64"
          + " hexadecimal digits")
    }
    return operation
  }

  /// Parses the lease ID in the path.
  package func leaseID() throws(APIProblem) -> LeaseID {
    guard pathParameters[0].utf8.first != UInt8(ascii: "+"),
      let lease = UInt64(pathParameters[0]).flatMap(LeaseID.init)
    else {
      throw APIProblem(.notFound, "\(quoted(0)) is not a lease ID; expected a positive integer")
    }
    return lease
  }

  /// Parses the node ID in the path.
  package func nodeID() throws(APIProblem) -> NodeID {
    guard let key = Digest(hexadecimal: pathParameters[0]) else {
      throw APIProblem(
        .notFound, "\(quoted(0)) is not a node ID; expected 64 hexadecimal digits")
    }
    return NodeID(key: key)
  }

  /// Parses the block height in the path.
  package func height() throws(APIProblem) -> UInt64 {
    guard let number = UInt64(pathParameters[0]), "\(number)" == pathParameters[0],
      number <= BlockLimits.numberMax
    else {
      throw APIProblem(.notFound, "\(quoted(0)) is not a block height; expected a positive integer")
    }
    return number
  }

  /// Parses the key or lock name in the path.
  package func controlName() throws(APIProblem) -> ControlName {
    try RequestContext.controlName(pathParameters[0], field: "path")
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
  package func quoted(_ index: Int) -> String { "\"\(pathParameters[index].prefix(80))\"" }
}
