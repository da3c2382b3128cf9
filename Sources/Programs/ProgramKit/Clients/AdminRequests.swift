internal import Platform
internal import AdminSocket
package import Configuration
package import JSONText

/// The requests that local programs send to a node's admin socket.
package enum AdminRequests {
  package static let defaultTimeoutMilliseconds = 3_000

  /// An error response from a node.
  package struct Refusal: Error, CustomStringConvertible {
    /// The node's error message.
    package let description: String

    package init(description: String) { self.description = description }
  }

  /// The request that clears all injected faults.
  package static let heal = #"{"command":"heal"}"#

  /// The request that makes a validator nullify the views in which it may have lost votes.
  package static let resumeVoting = #"{"command":"resume-voting"}"#

  /// Whether the node in a directory is running.
  package static func isRunning(_ directory: String) -> Bool {
    AdminClient.serverPID(path: Files.resolve(NodeConfiguration.adminSocketName, in: directory))
      != nil
  }

  /// Returns the status of the node that runs in a directory.
  package static func status(of directory: String) throws -> AdminStatusView {
    try AdminStatusView(from: read(line(["command": "status"]), fromNodeIn: directory))
  }

  /// Encodes a request as a single line for the admin socket.
  package static func line(_ request: JSONValue) -> String {
    String(decoding: request.compact, as: UTF8.self)
  }

  /// Returns the request that transfers leadership to `id`, or to the best candidate if `nil`.
  package static func transfer(to id: String?) -> String {
    guard let id else { return #"{"command":"transfer"}"# }
    return #"{"command":"transfer","node":"\#(id)"}"#
  }

  /// Returns the request that makes a node consent to a validator change.
  package static func consent(add: [String], remove: [String]) -> String {
    line(["command": "consent", "add": .strings(add), "remove": .strings(remove)])
  }

  /// Returns the request for a full or incremental backup, encrypted for `recipients`.
  package static func backup(
    to directory: String?, isFull: Bool, allowsIncomplete: Bool = false, recipients: [String]
  ) -> String {
    var fields = [
      JSONMember(key: "command", value: "backup"), JSONMember(key: "full", value: .bool(isFull)),
      JSONMember(key: "recipients", value: .strings(recipients)),
    ]
    if allowsIncomplete { fields.append(JSONMember(key: "allowIncomplete", value: .bool(true))) }
    if let directory { fields.append(JSONMember(key: "to", value: .string(directory))) }
    return line(.object(fields))
  }

  /// Sends a request to a node and returns its response. Throws `Refusal` for an error response.
  @discardableResult
  package static func send(_ line: String, to node: ClusterFile.Node) throws -> JSONValue {
    do {
      return try send(line, toNodeIn: node.dir)
    } catch let error as Refusal {
      throw Refusal(description: "node \(node.index): \(error.description)")
    }
  }

  /// Sends a request to the node in `directory` and returns its response. Throws `Refusal` for an
  /// error response.
  package static func send(
    _ line: String, toNodeIn directory: String, swarm: String? = nil,
    timeoutMilliseconds: Int = defaultTimeoutMilliseconds
  ) throws -> JSONValue {
    var line = line
    if let swarm, let fields = try JSONValue.parse(Array(line.utf8)).object {
      line = Self.line(.object(fields + [JSONMember(key: "swarm", value: .string(swarm))]))
    }
    let path = Files.resolve(NodeConfiguration.adminSocketName, in: directory)
    let text = try AdminClient.call(
      path: path, line: line, timeoutMilliseconds: timeoutMilliseconds)
    let response = try JSONValue.parse(Array(text.utf8))
    if let reason = response["error"]?.string { throw Refusal(description: reason) }
    return response
  }

  /// Like `send`, for a response that is to be decoded.
  package static func read(
    _ line: String, fromNodeIn directory: String, swarm: String? = nil,
    timeoutMilliseconds: Int = defaultTimeoutMilliseconds
  ) throws -> ResponseDecoder {
    let command = try JSONValue.parse(Array(line.utf8))["command"]?.string ?? line
    let response = try send(
      line, toNodeIn: directory, swarm: swarm, timeoutMilliseconds: timeoutMilliseconds)
    return ResponseDecoder(response, to: "the admin command \(command)")
  }
}
