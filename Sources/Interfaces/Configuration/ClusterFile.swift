internal import Platform
internal import JSONText
internal import Primitives
internal import Records

/// The content of `cluster.json`: the nodes that `cluster up` started on this host.
///
/// The file stores absolute paths for external tools. If the directory has since been copied or
/// moved, paths inside it are rebased to its current location on load.
package struct ClusterFile: Hashable, Sendable {
  /// The file's name inside a cluster's directory.
  package static let fileName = "cluster.json"
  /// The maximum number of nodes that one command starts.
  package static let nodesMax = 64

  /// One node.
  package struct Node: Hashable, Sendable {
    /// The node's number, from 1.
    package var index: Int
    /// The node's public key in hexadecimal.
    package var id: String
    /// The ID of the node's most recently started process; 0 before the first start.
    package var pid: Int32
    /// The start time of that process, in clock ticks since boot. It detects PID reuse.
    package var startTicks: Int64
    /// The API's address as a URL.
    package var api: String
    /// The address for peers.
    package var quic: String
    /// The absolute path of the node's directory.
    package var dir: String

    package init(
      index: Int, id: String, pid: Int32, startTicks: Int64, api: String, quic: String,
      dir: String
    ) {
      self.index = index
      self.id = id
      self.pid = pid
      self.startTicks = startTicks
      self.api = api
      self.quic = quic
      self.dir = dir
    }
  }

  /// The cluster ID in hexadecimal.
  package var cluster: String
  /// The absolute path of the operator token file.
  package var operatorTokenFile: String
  /// The nodes by index.
  package var nodes: [Node]

  package init(cluster: String, operatorTokenFile: String, nodes: [Node]) {
    self.cluster = cluster
    self.operatorTokenFile = operatorTokenFile
    self.nodes = nodes
  }

  /// Reads `cluster.json` in `directory`, which may have moved since the file was written.
  package init(in directory: String) throws {
    let path = Files.resolve(ClusterFile.fileName, in: directory)
    let directory = try Files.absolute(directory)
    if !Files.exists(path) && ClusterFile.exists(in: directory) {
      try self.init(rebuilding: directory)
      return
    }
    try self.init(json: try Files.readText(path), source: path)
    rebase(to: directory)
  }

  /// Whether `directory` contains a cluster.
  package static func exists(in directory: String) -> Bool {
    Files.exists(Files.resolve(fileName, in: directory))
      || Files.exists(Files.resolve("node-1/\(NodeSettings.fileName)", in: directory))
        && !Files.exists(Files.resolve(StagedFiles.name, in: directory))
  }

  /// Rebuilds a lost file from the nodes' directories.
  private init(rebuilding directory: String) throws {
    let nodeDirectories = (1...ClusterFile.nodesMax).map {
      Files.resolve("node-\($0)", in: directory)
    }
    .prefix { Files.exists(Files.resolve(NodeSettings.fileName, in: $0)) }
    let configurations = try nodeDirectories.map { try NodeConfiguration(loading: $0) }
    guard let genesis = configurations.first?.genesis,
      configurations.allSatisfy({ $0.genesis == genesis }),
      configurations.count == genesis.voters.count
    else {
      throw ConfigurationError(
        source: directory,
        reason:
          "\(ClusterFile.fileName) is missing, and some nodes of the cluster are not here; "
          + "restore the file or the nodes from a copy")
    }
    self.init(
      cluster: genesis.cluster.digest.hexadecimal,
      operatorTokenFile: Files.resolve(OperatorToken.fileName, in: directory),
      nodes: zip(1..., configurations).map { index, configuration in
        Node(
          index: index, id: configuration.node.key.hexadecimal, pid: 0, startTicks: 0,
          api: configuration.settings.apiURL,
          quic: configuration.settings.transportAdvertise.description,
          dir: configuration.directory)
      })
  }

  /// Rebases all paths inside the cluster's directory onto `directory`.
  package mutating func rebase(to directory: String) {
    let old = Files.parent(of: operatorTokenFile)
    func rebased(_ path: String) -> String {
      guard path.hasPrefix("\(old)/") else { return Files.resolve(path, in: directory) }
      return Files.resolve(String(path.dropFirst(old.count + 1)), in: directory)
    }
    operatorTokenFile = rebased(operatorTokenFile)
    for index in nodes.indices { nodes[index].dir = rebased(nodes[index].dir) }
  }

  /// Reads the JSON form.
  package init(json bytes: [UInt8], source: String = ClusterFile.fileName) throws {
    var fields = try JSONFields(parsing: bytes, source: source)
    cluster = try fields.text("cluster")
    operatorTokenFile = try fields.text("operatorTokenFile")
    nodes = try fields.objects("nodes", count: 1...ClusterFile.nodesMax).map { entry in
      var entry = entry
      let node = Node(
        index: try entry.integer("index", in: 1...ClusterFile.nodesMax),
        id: try entry.text("id"),
        pid: Int32(try entry.optionalInteger("pid", in: 2...Int(Int32.max)) ?? 0),
        startTicks: Int64(try entry.optionalInteger("startTicks", in: 0...Int.max) ?? 0),
        api: try entry.text("api"), quic: try entry.text("quic"), dir: try entry.text("dir"))
      try entry.expectNoMore()
      return node
    }
    try fields.expectNoMore()
    for (offset, node) in nodes.enumerated() where node.index != offset + 1 {
      throw ConfigurationError(
        source: source, key: "nodes[\(offset)].index", value: "\(node.index)",
        reason: "expected \(offset + 1): nodes are numbered from 1 in order")
    }
  }

  /// The JSON form.
  package var json: [UInt8] {
    let nodes = nodes.map { node in
      // Omits PID 0: signals sent to it go to the sender's own process group.
      let process =
        node.pid == 0
        ? []
        : [
          JSONMember(key: "pid", value: .integer(Int64(node.pid))),
          JSONMember(key: "startTicks", value: .integer(node.startTicks)),
        ]
      return JSONValue.object(
        [
          JSONMember(key: "index", value: .integer(Int64(node.index))),
          JSONMember(key: "id", value: .string(node.id)),
        ] + process + [
          JSONMember(key: "api", value: .string(node.api)),
          JSONMember(key: "quic", value: .string(node.quic)),
          JSONMember(key: "dir", value: .string(node.dir)),
        ])
    }
    return JSONLayout.bytes(
      .object([
        JSONMember(key: "cluster", value: .string(cluster)),
        JSONMember(key: "operatorTokenFile", value: .string(operatorTokenFile)),
        JSONMember(key: "nodes", value: .array(nodes)),
      ]))
  }

  /// Atomically writes `cluster.json` in `directory`.
  package func write(in directory: String) throws {
    try Files.replace(Files.resolve(ClusterFile.fileName, in: directory), with: json)
  }
}
