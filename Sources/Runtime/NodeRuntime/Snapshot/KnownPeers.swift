internal import Configuration
internal import Primitives
internal import Records
internal import SQLiteStorage

/// The members that a node knew last, itself included, with their addresses.
///
/// The file is beside the node's key and outlives the data directory: a node without data must find
/// its cluster also when every founder has left it.
enum KnownPeers {
  private static let fileName = "peers"

  /// Replaces the file.
  static func write(
    _ addresses: SortedMap<NodeID, String>, _ configuration: NodeConfiguration
  ) throws(FileSystem.Failure) {
    let lines = addresses.entries.map { "\($0.key.key.hexadecimal) \($0.value)\n" }
    try FileSystem.replace(
      Files.resolve(fileName, in: configuration.directory), with: Array(lines.joined().utf8))
  }

  /// Adds the member that admitted this node, which may be the only one that it knows.
  static func addIntroducer(
    of ticket: Ticket, _ configuration: NodeConfiguration
  ) throws(FileSystem.Failure) {
    var addresses = all(configuration)
    addresses[ticket.introducer] = ticket.address.description
    try write(addresses, configuration)
  }

  /// The other members in the file, if it can be read.
  static func read(_ configuration: NodeConfiguration) -> SortedMap<NodeID, String> {
    var addresses = all(configuration)
    addresses[configuration.node] = nil
    return addresses
  }

  /// Where this node was when the file was written.
  static func ownAddress(_ configuration: NodeConfiguration) -> String? {
    all(configuration)[configuration.node]
  }

  private static func all(_ configuration: NodeConfiguration) -> SortedMap<NodeID, String> {
    // Earlier releases have the file in the data directory.
    let bytes =
      FileSystem.contents(of: Files.resolve(fileName, in: configuration.directory))
      ?? FileSystem.contents(of: Files.resolve(fileName, in: configuration.dataDirectory)) ?? []
    var addresses = SortedMap<NodeID, String>()
    for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline) {
      let words = line.split(separator: " ")
      guard words.count == 2, let raw = Hexadecimal.bytes(String(words[0])), let key = Digest(raw)
      else { continue }
      addresses[NodeID(key: key)] = String(words[1])
    }
    return addresses
  }
}
