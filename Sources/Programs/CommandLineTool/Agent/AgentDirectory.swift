internal import JSONText
internal import ProgramKit

/// A cache of agent names.
final class AgentDirectory {
  /// The limit on name lookups; further agents are shown by id only.
  private static let requestsMax = 200

  private var names: [String: String]
  private var client: APIClient?
  // Without the list, nodes are shown by id.
  private lazy var nodes = client.flatMap { try? NodeNames(querying: $0) } ?? NodeNames()

  init(_ names: [String: String]) { self.names = names }

  /// Creates a directory that looks names up through `client`.
  init(querying client: APIClient) {
    names = [:]
    self.client = client
  }

  /// The name of a node at which agents registered.
  func node(_ id: String) -> String { ScreenText.sanitized(nodes[id]) }

  /// The name of the agent with an id; `nil` without an id.
  func name(of agent: JSONValue?) -> String? {
    guard let id = agent?.string else { return nil }
    if names[id] == nil, let client, names.count < AgentDirectory.requestsMax {
      do {
        names[id] = try client.get("/v1/agents/\(APIClient.escaped(id))")["name"]?.string ?? "-"
      } catch {
        // The report is useful without names. Any error but an unknown agent stops further lookups.
        names[id] = "-"
        if (error as? APIRefusal)?.status != 404 { self.client = nil }
      }
    }
    return AgentList.cell(.string(names[id] ?? "-"))
  }
}
