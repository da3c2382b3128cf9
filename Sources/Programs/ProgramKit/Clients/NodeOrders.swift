internal import Platform
internal import AdminSocket
package import Configuration
package import JSONText

/// What a program on this host says to a node through its admin socket.
package enum NodeOrders {
  /// How long a node may take to answer, in milliseconds.
  package static let patienceMilliseconds = 3_000

  /// A node that did not do what it was told.
  package struct Refusal: Error, CustomStringConvertible {
    /// What the node said.
    package let description: String

    package init(description: String) { self.description = description }
  }

  /// The line that ends all disturbances.
  package static let heal = #"{"command":"heal"}"#

  /// The line that has a validator nullify the views in which it may have lost votes.
  package static let resumeVoting = #"{"command":"resume-voting"}"#

  /// An order as the one line that the admin socket takes.
  package static func line(_ order: JSONValue) -> String {
    String(decoding: order.compact, as: UTF8.self)
  }

  /// The line that has a leader hand over, to this node or to whoever is best.
  package static func transfer(to id: String?) -> String {
    guard let id else { return #"{"command":"transfer"}"# }
    return #"{"command":"transfer","node":"\#(id)"}"#
  }

  /// The line by which a node consents to a change of validators.
  package static func consent(add: [String], remove: [String]) -> String {
    line(["command": "consent", "add": .strings(add), "remove": .strings(remove)])
  }

  /// The line that has a node make an archive: where, whether it is to be a full one, and for whom.
  package static func backup(to directory: String?, isFull: Bool, recipients: [String]) -> String {
    var members = [
      JSONMember(key: "command", value: "backup"), JSONMember(key: "full", value: .bool(isFull)),
      JSONMember(key: "recipients", value: .strings(recipients)),
    ]
    if let directory { members.append(JSONMember(key: "to", value: .string(directory))) }
    return line(.object(members))
  }

  /// Sends a line to a node and reads its answer, which may be a refusal.
  @discardableResult
  package static func send(_ line: String, to node: ClusterFile.Node) throws -> JSONValue {
    do {
      return try send(line, toNodeIn: node.dir)
    } catch let error as Refusal {
      throw Refusal(description: "node \(node.index): \(error.description)")
    }
  }

  /// Sends a line to the node of a directory and reads its answer, which may be a refusal.
  package static func send(
    _ line: String, toNodeIn directory: String, swarm: String? = nil,
    patience: Int = patienceMilliseconds
  ) throws -> JSONValue {
    var line = line
    if let swarm, let fields = try JSONValue.parse(Array(line.utf8)).object {
      line = Self.line(.object(fields + [JSONMember(key: "swarm", value: .string(swarm))]))
    }
    let path = Files.resolve(NodeConfiguration.adminSocketName, in: directory)
    let text = try AdminClient.call(
      path: path, line: line, timeoutMilliseconds: patience)
    let answer = try JSONValue.parse(Array(text.utf8))
    if let reason = answer["error"]?.string { throw Refusal(description: reason) }
    return answer
  }
}
