internal import Primitives
internal import JSONText
package import Records

extension Genesis {
  /// The name of the swarm that every node hosts.
  package static let swarmName = "main"

  /// The ID of the swarm that the document is for.
  package var swarmID: SwarmID { swarm?.id ?? SwarmID(named: Genesis.swarmName, in: cluster) }
  /// The ID of the swarm's chain.
  package var chain: ChainID { ChainID(cluster: cluster, swarm: swarmID) }
  /// The chain's initial state.
  package var chainBase: GenesisBase? { swarm.map(\.base) ?? base }
  /// The chain's initial protocol version.
  package var chainProtocolVersion: UInt16 { swarm?.protocolVersion ?? controlProtocolVersion }

  /// The trust anchor for verifying proofs and ledgers: the chain and the first epoch's validators.
  /// `nil` if they are not a valid validator set.
  package var ledgerTrust: LedgerTrust? {
    ValidatorSet(swarm?.validators ?? validators).map { LedgerTrust(chain: chain, validators: $0) }
  }

  /// Describes how the cluster or swarm differs from the expected one; `nil` if both match.
  package func mismatch(with expected: Genesis) -> String? {
    if cluster != expected.cluster {
      return
        "it belongs to cluster \(cluster.digest.short), not to \(expected.cluster.digest.short)"
    }
    let names = [self, expected].map { $0.swarm?.directoryName ?? Genesis.swarmName }
    return swarm == expected.swarm ? nil : "it belongs to swarm \(names[0]), not to \(names[1])"
  }

  var swarmFields: [JSONMember] {
    guard let swarm else { return [] }
    let fields: JSONValue = [
      "name": .string(swarm.name), "nonce": .string(swarm.nonce.description),
      "rules": .integer(Int64(swarm.protocolVersion)),
      "validators": .strings(swarm.validators.map(\.key.hexadecimal)),
      "validatorChanges": swarm.followsHosts ? "auto" : "manual",
    ]
    let base = swarm.base.map { [JSONMember(key: "base", value: $0.json)] } ?? []
    return [JSONMember(key: "swarm", value: .object((fields.object ?? []) + base))]
  }
}

extension SwarmGenesis {
  /// The name of the swarm's directories: its name and the start of its ID.
  package var directoryName: String {
    "\(name)-\(Hexadecimal.text(id.identifier.bytes).prefix(12))"
  }

  /// Reads the JSON form.
  init(_ object: JSONFields, in cluster: ClusterID) throws {
    var fields = object
    let name = try fields.text("name")
    let text = try fields.text("nonce")
    let mode = try fields.text("validatorChanges")
    guard let nonce = Identifier<SwarmGenesis>(text: text) else {
      throw fields.refusal("nonce", text, "expected a UUID")
    }
    guard mode == "auto" || mode == "manual" else {
      throw fields.refusal("validatorChanges", mode, "expected auto or manual")
    }
    let nodes = try fields.optionalList(
      "validators", count: 1...SwarmGenesis.hostsMax, of: "node IDs",
      "expected 64 hexadecimal digits"
    ) { Digest(hexadecimal: $0).map(NodeID.init) }
    let version = try fields.integer("rules", in: Genesis.protocolVersions)
    self.init(
      cluster: cluster, name: name, nonce: nonce, protocolVersion: UInt16(version),
      validators: nodes ?? [],
      followsHosts: mode == "auto")
    base = try fields.optionalObject("base").map { try GenesisBase($0) }
    try fields.expectNoMore()
    guard isValid else {
      throw fields.refusal("name", name, "expected a valid name, rules and distinct validators")
    }
  }
}
