internal import SwarmBackend
internal import AgentService
internal import BFTCore
internal import Configuration
internal import Crypto
internal import NodeCore
internal import Operations
internal import Primitives
internal import Reactor
internal import Records
internal import SwarmRuntime
internal import Wire

/// A ticket that is out.
struct Guest: Sendable {
  /// Until when it serves, in milliseconds since 1970.
  let expiresMilliseconds: UInt64
  /// What the node that it lets in is to be.
  let role: MemberRole
  /// The one node that it lets in, once a node has asked.
  var node: NodeID?
}

extension NodeHost {
  private static let guestsKey = "guests.2"
  /// Under which tickets were stored while all of them were for learners.
  private static let formerGuestsKey = "guests"
  private static let guestsMax = 1_024

  /// Restores the tickets that are still out.
  func restoreGuests() throws {
    if let bytes = try main.storedValue(NodeHost.guestsKey) {
      try restoreGuests(bytes, hasRoles: true)
    } else if let bytes = try main.storedValue(NodeHost.formerGuestsKey) {
      try restoreGuests(bytes, hasRoles: false)
    }
  }

  private func restoreGuests(_ bytes: [UInt8], hasRoles: Bool) throws {
    var cursor = WireCursor()
    let span = bytes.span.bytes
    let count = try cursor.readCount(
      span, limit: NodeHost.guestsMax, bytesEach: hasRoles ? 73 : 72)
    for _ in 0..<count {
      let guest = NodeID(key: try cursor.readDigest(span))
      let expiry = try cursor.readUInt64(span)
      let key = try cursor.readDigest(span)
      var role = MemberRole.learner
      if hasRoles {
        guard let stored = MemberRole(rawValue: try cursor.readUInt8(span)) else {
          throw WireError.invalid("a ticket for an unknown role")
        }
        role = stored
      }
      guests[guest] = Guest(
        expiresMilliseconds: expiry, role: role, node: key == .zero ? nil : NodeID(key: key))
    }
  }

  /// Has the tickets stored before whatever is written next; calls `completion` on the loop with
  /// whether they are durable. Returns false when that is refused.
  func storeGuests(completion: @escaping (Bool) -> Void = { _ in }) -> Bool {
    var writer = WireWriter()
    writer.writeVariable(UInt64(guests.count))
    for (key, guest) in guests.entries {
      writer.write(key.key)
      writer.write(guest.expiresMilliseconds)
      writer.write(guest.node?.key ?? .zero)
      writer.write(guest.role.rawValue)
    }
    return main.store(writer.bytes, as: NodeHost.guestsKey, completion: completion)
  }

  /// Whether a key was handed out with a ticket that has not ended.
  func isGuest(_ node: NodeID) -> Bool {
    guard let guest = guests[node] else { return false }
    return wallMilliseconds < guest.expiresMilliseconds
  }

  /// The validators of the present epoch, for programs that can read them in a ticket.
  private var checkpoint: EpochCheckpoint? {
    guard main.protocolVersion > ProtocolVersion.initial, let engine = main.machine.finality?.engine else {
      return nil
    }
    return EpochCheckpoint(epoch: engine.epoch, validators: engine.validators)
  }

  func makeTicket(
    _ request: JoinTokenRequest, completion: @escaping (Result<IssuedJoinToken, JoinTokenFault>) -> Void
  ) {
    let now = wallMilliseconds
    for (key, guest) in guests.entries where guest.expiresMilliseconds <= now { guests[key] = nil }
    func refuse(_ reason: String) {
      loop.schedule(at: loop.now()) { completion(.failure(JoinTokenFault(reason: reason))) }
    }
    let earlier = guests.entries.first { key, guest in
      guestSeed(for: request, until: guest.expiresMilliseconds)
        .map { SigningKey(seed: $0).publicKey } == key.key
    }?.value
    guard earlier != nil || guests.count < NodeHost.guestsMax else {
      return refuse("1,024 join tokens are outstanding; wait until some expire")
    }
    let expiry = earlier?.expiresMilliseconds ?? now + UInt64(request.validSeconds) * 1_000
    let seed = guestSeed(for: request, until: expiry) ?? Entropy.digest()
    let ticket = JoinToken(
      genesis: configuration.genesis, address: configuration.settings.transportAdvertise,
      guestSeed: seed, expiresMilliseconds: expiry, checkpoint: checkpoint,
      signedWith: configuration.nodeKey.signingKey)
    guests[NodeID(key: ticket.guestKey.publicKey)] =
      earlier ?? Guest(expiresMilliseconds: expiry, role: request.role, node: nil)
    let unstored = "the join token could not be stored: the node is overloaded or stopping"
    let isAccepted = storeGuests { isDurable in
      guard isDurable else { return completion(.failure(JoinTokenFault(reason: unstored))) }
      completion(.success(IssuedJoinToken(text: ticket.text, expiresMilliseconds: expiry)))
    }
    guard !isAccepted else { return }
    guests[NodeID(key: ticket.guestKey.publicKey)] = earlier
    refuse(unstored)
  }

  /// The secret of the ticket for a request with an idempotency key. It depends on the expiry, so
  /// that using the key again does not revive an expired ticket.
  private func guestSeed(for request: JoinTokenRequest, until expiry: UInt64) -> Digest? {
    guard let key = request.idempotencyKey else { return nil }
    var hash = Blake2b(.idempotency)
    hash.update(configuration.nodeKey.signingKey.seed.bytes + [request.role.rawValue])
    hash.update(expiry)
    hash.update(UInt64(request.validSeconds))
    hash.update(Array(key.utf8))
    return hash.finalize()
  }
}
