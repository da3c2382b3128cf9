internal import SwarmRuntime
internal import Configuration
internal import Crypto
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records

/// Makes sure, before a node uses its key, that no other process does: the node of a copied
/// directory or a cloned machine would write the same lane and vote a second time.
///
/// It knocks wherever the key was known to be, with a key of its own, so that nobody takes it for
/// the node. Whoever shows the node's key there has proved that it has it.
final class KeyCheck: VisitingDelegate {
  /// How long whoever is there may take to answer.
  private static let patienceNanoseconds: UInt64 = 500_000_000

  private let key: PeerKey
  private let address: SocketAddress
  private var isOver = false
  private var isThere = false

  private init(_ key: PeerKey, at address: SocketAddress) {
    self.key = key
    self.address = address
  }

  /// Throws when the node's key is in use at another address that is known for it.
  static func run(_ configuration: NodeConfiguration) throws {
    let places = places(of: configuration).compactMap { SocketAddress($0) }
    guard !places.isEmpty else { return }
    let key = configuration.node.key
    let loop = try EventLoop()
    let seed = Entropy.digest().bytes
    var checks: [(check: KeyCheck, transport: QUICTransport)] = []
    for place in places {
      guard let any = SocketAddress(place.family == .ipv6 ? "[::]:0" : "0.0.0.0:0") else {
        continue
      }
      var quic = QUICConfiguration(
        identitySeed: seed, bindAddresses: [any], jitterSeed: loop.now())
      quic.dialTimeout = patienceNanoseconds
      quic.reconnectDelayMin = 2_000_000
      let check = KeyCheck(key, at: place)
      // Without this family of addresses nothing of it can be reached from here.
      guard
        let transport = try? QUICTransport(configuration: quic, loop: loop, delegate: check)
      else { continue }
      transport.connect(to: place, expecting: key)
      checks.append((check, transport))
    }
    let deadline = loop.refreshClock() + 2 * patienceNanoseconds
    while loop.refreshClock() < deadline, checks.contains(where: { !$0.check.isOver }),
      !checks.contains(where: \.check.isThere)
    {
      try loop.runOnce(until: deadline)
    }
    guard let found = checks.first(where: \.check.isThere)?.check else { return }
    throw StartError(
      "the key of this node is in use by another process at \(found.address). If you copied "
        + "the directory to add a node, create that node with: swarmoracle node init --join "
        + "TICKET. If you moved the node here, stop the old process first")
  }

  /// Where the key was known to be, but for the addresses that this very process is to have.
  private static func places(of configuration: NodeConfiguration) -> [String] {
    let settings = configuration.settings
    let own = settings.transportListen.map(\.description)
    let known = [
      configuration.genesis.voter(configuration.node)?.transport.description,
      settings.transportAdvertise.description, KnownPeers.ownAddress(configuration),
    ]
    let unusable = own + [NetworkAddress.placeholder.description]
    return known.compactMap(\.self).reduce(into: []) { places, address in
      if !unusable.contains(address), !places.contains(address) { places.append(address) }
    }
  }

  func transport(
    _ transport: QUICTransport, shouldAccept key: PeerKey, role: ConnectionRole
  ) -> Bool {
    isThere = isThere || role == .dialler && key == self.key
    return false
  }

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) {
    isOver = true
    transport.forget(key)
  }
}
