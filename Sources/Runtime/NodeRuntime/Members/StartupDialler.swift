internal import Configuration
internal import Primitives
internal import QUICTransport
internal import Reactor

/// The dialler of a node that has no data yet. It tries every address of every known member, and
/// the seeds, and resolves their names again while they are disconnected.
final class StartupDialler {
  private static let intervalNanoseconds: UInt64 = 2_000_000_000

  let contacts: [(key: PeerKey, addresses: [SeedAddress])]
  private(set) var connections: [PeerKey: PeerConnectionID] = [:]
  /// The usable addresses of each name that was looked up.
  private(set) var resolved: [SeedAddress: [SocketAddress]] = [:]
  private let seeds: [SeedAddress]
  /// Whether the seeds are dialled even while a member is connected.
  private let alwaysDialsSeeds: Bool
  private let transport: QUICTransport
  private let loop: EventLoop
  private lazy var lookup = NameLookup(loop) { [unowned self] in dial($0, at: $1) }

  init(
    _ configuration: NodeConfiguration, _ transport: QUICTransport, _ loop: EventLoop,
    alwaysDialsSeeds: Bool = false
  ) {
    self.alwaysDialsSeeds = alwaysDialsSeeds
    contacts = KnownPeers.contacts(configuration)
    seeds = configuration.settings.transportSeeds
    self.transport = transport
    self.loop = loop
    poll(withSeeds: contacts.contains(where: \.addresses.isEmpty))
  }

  func index(of key: PeerKey) -> Int? { contacts.firstIndex { $0.key == key } }

  func connected(_ key: PeerKey, _ id: PeerConnectionID) { connections[key] = id }

  /// Returns whether the connection was the member's current one.
  @discardableResult
  func disconnected(_ key: PeerKey, _ id: PeerConnectionID) -> Bool {
    connections[key] == id && connections.removeValue(forKey: key) != nil
  }

  /// Moves on to a member's next address.
  func failed(_ key: PeerKey, at address: SocketAddress) {
    let all = (index(of: key).map { contacts[$0].addresses } ?? []).flatMap { resolved[$0] ?? [] }
    let next =
      all.lastIndex(of: address).flatMap { all.dropFirst($0 + 1).first }
      ?? all.first { $0 != address }
    if let next { transport.retarget(key, to: next) }
  }

  private func poll(withSeeds: Bool) {
    let disconnected = contacts.filter { connections[$0.key] == nil }.flatMap(\.addresses)
    lookup.resolve(disconnected + (withSeeds || alwaysDialsSeeds ? seeds : []))
    loop.schedule(at: loop.now() + Self.intervalNanoseconds) { [weak self] in
      guard let self else { return }
      poll(withSeeds: connections.isEmpty)
    }
  }

  private func dial(_ name: SeedAddress, at addresses: [SocketAddress]) {
    let usable = addresses.filter { address in
      transport.boundAddresses.contains { $0.family == address.family }
    }
    if resolved.updateValue(usable, forKey: name) != usable, let first = usable.first {
      for contact in contacts where contact.addresses.contains(name) {
        transport.connect(to: first, expecting: contact.key)
      }
    }
    if seeds.contains(name) { for address in usable { transport.discover(at: address) } }
  }
}
