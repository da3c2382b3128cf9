internal import Crypto
package import Primitives
package import Wire

/// The state with which a restored chain begins: that of another one.
package struct GenesisBase: Hashable, Sendable {
  /// The other chain.
  package let chain: ChainID
  /// Its last height that is part of the state.
  package let height: UInt64
  /// The execution root of the new chain at height 0. Whoever begins it has rows that lead there.
  package let root: Digest

  package init(chain: ChainID, height: UInt64, root: Digest) {
    self.chain = chain
    self.height = height
    self.root = root
  }
}

/// The document that a swarm other than `main` starts from, and whose hash is the swarm's ID.
package struct SwarmGenesis: Hashable, Sendable {
  /// The protocol version that brought such swarms.
  package static let firstRules: UInt16 = 7
  /// The maximum number of a swarm's hosts, all of which validate.
  package static let hostsMax = 16
  /// The maximum length of a name.
  package static let nameBytesMax = 32

  /// The cluster.
  package var cluster: ClusterID
  /// The name, which is free again once the swarm is terminated.
  package var name: String
  /// A random value, so that a reused name gets a new ID.
  package var nonce: Identifier<SwarmGenesis>
  /// The protocol version with which the chain begins.
  package var rules: UInt16
  /// The first hosts and validators, ascending.
  package var validators: [NodeID]
  /// Whether validators consent by themselves to follow the list of hosts.
  package var followsHosts: Bool
  /// The state that was restored; `nil` for an empty swarm.
  package var base: GenesisBase?

  package init(
    cluster: ClusterID, name: String, nonce: Identifier<SwarmGenesis>,
    rules: UInt16 = SwarmGenesis.firstRules, validators: [NodeID], followsHosts: Bool = true
  ) {
    self.cluster = cluster
    self.name = name
    self.nonce = nonce
    self.rules = rules
    self.validators = validators.sorted()
    self.followsHosts = followsHosts
  }

  /// Whether a text matches `[a-z][a-z0-9-]{0,31}`.
  package static func isName(_ text: String) -> Bool {
    let (letters, digits) = (
      UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9")
    )
    return text.utf8.count <= nameBytesMax && letters.contains(text.utf8.first ?? 0)
      && text.utf8.allSatisfy {
        letters.contains($0) || digits.contains($0) || $0 == UInt8(ascii: "-")
      }
  }

  /// Whether a swarm can start from it.
  package var isValid: Bool {
    SwarmGenesis.isName(name) && name != "main" && rules >= SwarmGenesis.firstRules
      && (1...SwarmGenesis.hostsMax).contains(validators.count)
      && zip(validators, validators.dropFirst()).allSatisfy(<)
      && (1...BlockLimits.numberMax).contains(base?.height ?? 1)
  }

  /// The swarm's ID.
  package var id: SwarmID {
    SwarmID(identifier: Identifier(truncating: Blake2b.hash(encoded, .swarmGenesis)))
  }
}

extension SwarmGenesis: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(cluster.digest)
    writer.writeText(name)
    writer.write(nonce)
    writer.write(rules)
    writer.writeVariable(UInt64(validators.count))
    for node in validators { writer.write(node.key) }
    writer.write(UInt8((followsHosts ? 1 : 0) | (base == nil ? 0 : 2)))
    base?.encode(into: &writer)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    cluster = ClusterID(digest: try cursor.readDigest(span))
    name = try cursor.readText(span, limit: SwarmGenesis.nameBytesMax)
    nonce = try cursor.readIdentifier(span)
    rules = try cursor.readUInt16(span)
    validators = []
    for _ in 0..<(try cursor.readCount(span, limit: SwarmGenesis.hostsMax)) {
      validators.append(NodeID(key: try cursor.readDigest(span)))
    }
    let flags = try cursor.readUInt8(span)
    followsHosts = flags & 1 != 0
    if flags & 2 != 0 { base = try GenesisBase(from: span, at: &cursor) }
    guard flags < 4, isValid else { throw .invalid("an invalid swarm genesis") }
  }
}

extension GenesisBase: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(chain.digest)
    writer.write(height)
    writer.write(root)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    chain = ChainID(digest: try cursor.readDigest(span))
    height = try cursor.readUInt64(span)
    root = try cursor.readDigest(span)
  }
}
