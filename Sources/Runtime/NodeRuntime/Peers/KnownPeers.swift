internal import Configuration
internal import Migrations
internal import Platform
internal import Primitives
internal import Records

/// The members that a node knew last, itself included, with their addresses and names.
///
/// The file is beside the node's key and outlives the data directory: a node without data must find
/// its cluster even after all initial members have left.
enum KnownPeers {
  private static let fileName = NodeConfiguration.peersFileName

  /// A line for each member: its key, its address, and its name if that is known.
  static func contents(_ addresses: SortedMap<NodeID, String>, names: [NodeID: String]) -> [UInt8] {
    addresses.entries.flatMap { member, address in
      "\(member.key.hexadecimal) \(address)\(names[member].map { " \($0)" } ?? "")\n".utf8
    }
  }

  /// Replaces the file.
  static func write(
    _ contents: [UInt8], _ configuration: NodeConfiguration
  ) throws(IOError) {
    try Files.replacePrivate(Files.resolve(fileName, in: configuration.directory), with: contents)
  }

  /// The members that a node without data contacts, each with its known addresses.
  static func contacts(_ configuration: NodeConfiguration) -> [(
    key: Digest, addresses: [SeedAddress]
  )] {
    var all =
      read(configuration).entries.map { ($0.key, $0.value) }
      + configuration.genesis.voters.map { ($0.node, $0.transport.description) }
    if let token = configuration.joinToken, !token.isInvitation {
      all.insert((token.introducer, token.address.description), at: 0)
    }
    return all.filter { $0.0 != configuration.node }.reduce(into: []) { contacts, entry in
      guard !contacts.contains(where: { $0.key == entry.0.key }) else { return }
      contacts.append(
        (entry.0.key, all.filter { $0.0 == entry.0 }.compactMap { SeedAddress($0.1) }))
    }
  }

  /// Adds the member that issued the join token of this node, which may be the only one that it
  /// knows.
  static func addIntroducer(
    of joinToken: JoinToken, _ configuration: NodeConfiguration
  ) throws(IOError) {
    var addresses = all(configuration)
    addresses[joinToken.introducer] = joinToken.address.description
    try write(contents(addresses, names: names(configuration)), configuration)
  }

  /// The other members in the file, if it can be read.
  static func read(_ configuration: NodeConfiguration) -> SortedMap<NodeID, String> {
    var addresses = all(configuration)
    addresses[configuration.node] = nil
    return addresses
  }

  /// Returns this node's address as of the last write of the file.
  static func ownAddress(_ configuration: NodeConfiguration) -> String? {
    all(configuration)[configuration.node]
  }

  /// The names in the file.
  static func names(_ configuration: NodeConfiguration) -> [NodeID: String] {
    lines(configuration).reduce(into: [:]) { $0[$1.member] = $1.name }
  }

  private static func all(_ configuration: NodeConfiguration) -> SortedMap<NodeID, String> {
    lines(configuration).reduce(into: SortedMap()) { $0[$1.member] = $1.address }
  }

  private static func lines(
    _ configuration: NodeConfiguration
  ) -> [(member: NodeID, address: String, name: String?)] {
    let bytes =
      Files.contents(of: Files.resolve(fileName, in: configuration.directory))
      ?? PeersMigration.contents(inData: configuration.dataDirectory) ?? []
    return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).compactMap {
      let words = $0.split(separator: " ").map(String.init)
      guard (2...3).contains(words.count), let raw = Hexadecimal.bytes(words[0]),
        let key = Digest(raw)
      else { return nil }
      return (NodeID(key: key), words[1], words.dropFirst(2).first(where: Name.isValid))
    }
  }
}
