internal import Encryption
package import Configuration
internal import Platform
internal import Primitives
internal import Records

/// The founders of a new cluster, and what each needs on its first day: with it they agree from
/// the first second on, whichever of them starts first.
///
/// ```
/// operator.token   the operator's token; every node has it, or its hash
/// node-1/ …        one directory per founder
/// ```
package struct Founders: Sendable {
  /// How many founders validate at most: agreeing on a block takes messages from each validator to
  /// each. The others hold and serve everything, and may be added.
  private static let validatorsMax = 10

  /// Files for a node's directory.
  package typealias ExtraFiles = [(name: String, bytes: [UInt8])]

  /// The cluster's name for people.
  package let cluster: String
  /// What each `node.json` says, in the order of the founders' numbers.
  package let settings: [NodeSettings]
  /// Whether only their names lead to the founders: they have their addresses when they start.
  package let areFoundByName: Bool
  /// Further files, readable by their owner alone: a list for each founder, or no lists.
  package let files: [ExtraFiles]

  /// Describes founders; makes nothing yet.
  package init(
    cluster: String, _ settings: [NodeSettings], areFoundByName: Bool = false,
    files: [ExtraFiles] = []
  ) {
    precondition(
      files.isEmpty || files.count == settings.count,
      "files for \(files.count) of \(settings.count) founders")
    self.cluster = cluster
    self.settings = settings
    self.areFoundByName = areFoundByName
    self.files = files
  }

  /// What the operator should know of a new cluster too small to tolerate every single failure.
  package static func warning(count: Int) -> String? {
    switch count {
    case 1: "a cluster of 1 node cannot replace a lost disk: restore it from a backup"
    case 2:
      "a cluster of 2 nodes tolerates no failure, and a lost disk means restoring from a "
        + "backup; with a third node, one may fail"
    case 3:
      "finality on 3 nodes requires all three: while one is down, nothing becomes final; with "
        + "a fourth node, one may fail"
    default: nil
    }
  }

  /// The numbers of those that validate in a new cluster of `count` nodes.
  package static func validators(of count: Int) -> ClosedRange<Int> {
    1...min(count, validatorsMax)
  }

  /// The state of another cluster, ready to be copied to the founders.
  package struct State {
    /// Adds what differs between founders to each one's data directory.
    package typealias Completion = ([(key: NodeKey, data: String)]) throws -> Void

    fileprivate let genesis: Genesis
    fileprivate let data: String
    fileprivate let complete: Completion

    /// Joins the genesis that names the state, the data directory that all founders get a copy of,
    /// and what is done with the copies.
    package init(genesis: Genesis, data: String, complete: @escaping Completion) {
      self.genesis = genesis
      self.data = data
      self.complete = complete
    }
  }

  /// Makes that state in an empty directory, given the genesis as it would be without it.
  package typealias Beginning = (_ plan: Genesis, _ directory: String) throws -> State

  /// Makes the directories in `place`, and returns what `cluster.json` is to say of them.
  package func write(in place: String, with state: Beginning? = nil) throws -> ClusterFile {
    let directories = settings.indices.map { Files.resolve("node-\($0 + 1)", in: place) }
    let masters = try zip(directories, settings).map { directory, settings in
      try Files.makeDirectory(directory, mode: 0o700)
      return try settings.masterKeyFile.map {
        try MasterKey.loadOrGenerate(Files.resolve($0, in: directory))
      }
    }
    let keys = try settings.indices.map {
      try NodeKey.create(
        at: Files.resolve(settings[$0].keyFile, in: directories[$0]), under: masters[$0])
    }
    var genesis = try genesis(keys.map(\.node))
    if let state {
      genesis = try begin(genesis, directories, keys, masters, in: place, with: state)
    }
    let token = OperatorToken.generate()
    let tokenFile = Files.resolve(OperatorToken.fileName, in: place)
    try token.create(at: tokenFile)
    var file = ClusterFile(
      cluster: genesis.cluster.digest.hexadecimal, operatorTokenFile: tokenFile, nodes: [])
    for (index, (settings, directory)) in zip(settings, directories).enumerated() {
      let isHashed = settings.operatorTokenFile == OperatorToken.hashFileName
      var extra = files.isEmpty ? [] : files[index]
      if isHashed { extra.append((OperatorToken.hashFileName, token.hashFile)) }
      for (name, bytes) in extra {
        try Files.create(Files.resolve(name, in: directory), bytes, mode: 0o600)
      }
      try NodeConfiguration.write(
        settings, genesis: genesis, operatorToken: isHashed ? nil : token, under: masters[index],
        in: directory)
      file.nodes.append(
        ClusterFile.Node(
          index: index + 1, id: keys[index].node.key.hexadecimal, pid: 0, startTicks: 0,
          api: settings.apiURL, quic: settings.transportAdvertise.description, dir: directory))
    }
    return file
  }

  /// Gives every founder its data; the genesis that names them.
  private func begin(
    _ plan: Genesis, _ directories: [String], _ keys: [NodeKey], _ masters: [MasterKey?],
    in place: String,
    with state: Beginning
  ) throws -> Genesis {
    let work = Files.resolve("state", in: place)
    try Files.makeDirectory(work, mode: 0o700)
    for scope in [work, "\(work)/data", "\(work)/data/control"] {
      try NodeEncryption.prepare(scope, under: masters[0])
    }
    let begun = try state(plan, work)
    let places = zip(directories, settings).map { Files.resolve($1.dataDirectory, in: $0) }
    for place in places.dropLast() { try Files.copyTree(begun.data, to: place) }
    if let last = places.last { try Files.move(begun.data, to: last) }
    for case (let index, let master?) in masters.enumerated() {
      // The copies share their data keys until here.
      let node = NodeEncryption(directories[index], settings[index])
      try node.rewrap(under: master)
      for scope in node.scopes { try KeyRotation(.open(scope.directory)).run() }
    }
    try begun.complete(zip(keys, places).map { ($0, $1) })
    try Files.removeTree(work)
    return begun.genesis
  }

  private func genesis(_ nodes: [NodeID]) throws -> Genesis {
    let validators = Founders.validators(of: nodes.count)
    return try Genesis(
      name: cluster, createdMilliseconds: SystemClock.wallMilliseconds,
      voters: zip(1..., zip(nodes, settings)).map { index, founder in
        let (node, settings) = founder
        return Voter(
          node: node, transport: areFoundByName ? .placeholder : settings.transportAdvertise,
          api: areFoundByName ? .placeholder : settings.apiAdvertise,
          validates: validators.contains(index))
      })
  }
}
