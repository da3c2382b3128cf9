package import Configuration
internal import Platform

/// The names of a cluster's nodes, by which commands show and accept them.
package struct NodeNames: Sendable {
  /// A node's id, with the name that is reported for it.
  package struct Entry: ResponseDecodable, Sendable {
    let id: String
    let name: String

    package init(id: String, name: String) {
      self.id = id
      self.name = name
    }

    package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      id = try decoder.field("node")
      name = try decoder.field("name")
    }
  }

  private var names: [String: String] = [:]

  /// Missing names come from the local cluster's configuration: no node knows the name of a peer
  /// that it has never reached.
  package init(_ entries: [Entry] = [], local: [ClusterFile.Node] = []) {
    for node in local { names[node.id] = node.name }
    for entry in entries {
      let shortID = String(entry.id.prefix(8))
      names[entry.id] = entry.name == shortID ? names[entry.id] ?? shortID : entry.name
    }
  }

  /// Takes the names from a member list.
  package init(members: [MemberView], local: [ClusterFile.Node] = []) {
    self.init(members.map { Entry(id: $0.id, name: $0.name) }, local: local)
  }

  /// Fetches the names from a node.
  package init(querying client: APIClient, local: [ClusterFile.Node] = []) throws {
    self.init(try client.read("/v1/members").field("members"), local: local)
  }

  /// The name of a node, or else the start of its id.
  package subscript(id: String) -> String { names[id] ?? String(id.prefix(8)) }

  /// Whether one name sorts before another: `node-2` before `node-10`.
  package static func precedes(_ left: String, _ right: String) -> Bool {
    (left.count, left) < (right.count, right)
  }

  /// The id of a node, from its name, the `2` of `node-2`, or a unique prefix of its id.
  package func id(of text: String) throws -> String {
    if let id = try id(named: text) { return id }
    // Text that is not an id prefix is reported as an unknown name.
    guard let prefix = try? IDPrefix(text, of: "node") else {
      throw unknownNode(text, expecting: "an id")
    }
    return try prefix.unique(among: Array(names.keys))
  }

  /// Like `id(of:)`, but without prefixes, for a command that takes a node's roles or data away.
  package func exactID(of text: String) throws -> String {
    if let id = try id(named: text) { return id }
    guard names[text.lowercased()] != nil else {
      throw unknownNode(text, expecting: "a whole id from member list -o json")
    }
    return text.lowercased()
  }

  private func unknownNode(_ text: String, expecting id: String) -> UsageError {
    let list = names.values.sorted(by: NodeNames.precedes).joined(separator: ", ")
    return UsageError("unknown node '\(text)': expected a name (\(list)) or \(id)")
  }

  private func id(named text: String) throws -> String? {
    for name in [text, "node-\(text)"] {
      let ids = names.filter { $0.value == name }.keys.sorted()
      if ids.count == 1 { return ids[0] }
      guard ids.isEmpty else {
        throw WorkFailure(
          "several nodes are named \(name); use an id: \(ids.joined(separator: ", "))")
      }
    }
    return nil
  }
}

extension ClusterFile.Node {
  /// The configured name.
  package var name: String {
    // The directory may be on another host.
    let settings = try? NodeSettings(contentsOf: Files.resolve(NodeSettings.fileName, in: dir))
    return settings?.name ?? "node-\(index)"
  }
}

extension LocalCluster {
  /// Parses `text` as a node number, if it is one. Throws a usage error if it exceeds the range of
  /// any cluster.
  @discardableResult
  package static func nodeNumber(_ text: String) throws -> Int? {
    guard text.count < IDPrefix.digitsMin, Int(text) != nil else { return nil }
    return try ArgumentList.integer(text, "NODE", in: 1...ClusterFile.nodesMax)
  }

  /// The node with a number, a name, or a unique prefix of its id.
  package func node(named text: String) throws -> ClusterFile.Node {
    if let index = try LocalCluster.nodeNumber(text) { return try node(index) }
    if Int(text) != nil, !file.nodes.contains(where: { $0.id.hasPrefix(text) || $0.name == text }) {
      return try node(try ArgumentList.integer(text, "NODE", in: 1...ClusterFile.nodesMax))
    }
    let id = try NodeNames(local: file.nodes).id(of: text)
    return try node(file.nodes.first { $0.id == id }?.index ?? 0)
  }
}
