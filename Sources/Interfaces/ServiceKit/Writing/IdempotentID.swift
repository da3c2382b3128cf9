package import ControlCore
internal import Crypto
internal import JSONText
package import Primitives
internal import SwarmState

/// What a request creates, under a name that its repetitions find again.
package struct IdempotentID {
  /// The upper half of the identifier.
  package let high: UInt64
  /// The lower half.
  package let low: UInt64
  /// Stands for the bytes of a request that has no `Idempotency-Key`.
  package let fingerprint: Digest?
  /// Whether an earlier request may have created the same.
  package let isRepeatable: Bool

  package init(high: UInt64, low: UInt64, fingerprint: Digest?, isRepeatable: Bool) {
    self.high = high
    self.low = low
    self.fingerprint = fingerprint
    self.isRepeatable = isRepeatable
  }

  /// Returns it as an identifier of some kind.
  package func identifier<Kind>(_: Kind.Type = Kind.self) -> Identifier<Kind> {
    Identifier(high: high, low: low)
  }
}

/// What was to be created by requests without a key whose clients were told that nobody knows what
/// became of them: whoever then sends the same bytes again means the same thing.
///
/// A client that was told the outcome is done, and the same bytes create something new.
struct UndecidedCreations {
  /// Requests that are remembered; of more the oldest are forgotten.
  static let countMax = 1_024
  /// For how long.
  static let span = TimeSpan.seconds(600)

  private var entries: [(fingerprint: Digest, creation: IdempotentID, until: Instant)] = []

  func creation(_ fingerprint: Digest, at now: Instant) -> IdempotentID? {
    entries.first { $0.fingerprint == fingerprint && $0.until > now }?.creation
  }

  /// Takes note that nobody knows what became of a request.
  mutating func note(_ creation: IdempotentID, at now: Instant) {
    guard let fingerprint = creation.fingerprint else { return }
    forget(creation)
    if entries.count == UndecidedCreations.countMax { entries.removeFirst() }
    entries.append((fingerprint, creation, now + UndecidedCreations.span))
  }

  /// Takes note that the client knows.
  mutating func forget(_ creation: IdempotentID) {
    guard !entries.isEmpty else { return }
    entries.removeAll { $0.fingerprint == creation.fingerprint }
  }
}

extension LaneWrite {
  /// What a request creates: named by its key, or by an earlier request with the same bytes whose
  /// outcome the client does not know, or something new. `scope` says whose request it is, `kind`
  /// keeps kinds of things apart.
  package func creation(scope: [UInt8], kind: UInt8) -> IdempotentID {
    if let key = context.options.idempotencyKey {
      let name: Identifier<IdempotentID> = RequestContext.identifier(
        for: key, scope: scope, kind: kind)
      return IdempotentID(high: name.high, low: name.low, fingerprint: nil, isRepeatable: true)
    }
    var hash = Blake2b(.idempotency)
    hash.update([kind, 0])
    hash.update(scope)
    hash.update(context.bytes)
    let fingerprint = hash.finalize()
    if let earlier = writer.undecided.creation(fingerprint, at: backend.now) {
      return IdempotentID(
        high: earlier.high, low: earlier.low, fingerprint: fingerprint, isRepeatable: true)
    }
    let fresh: Identifier<IdempotentID> = Entropy.identifier()
    return IdempotentID(
      high: fresh.high, low: fresh.low, fingerprint: fingerprint, isRepeatable: false)
  }

}

extension RequestContext {
  /// The body without the differences that clients and protocols make: white space and field order.
  package var canonicalBody: [UInt8] {
    // A request without a body has no JSON.
    guard let fields = (try? JSONValue.parse(bytes, limits: .request))?.object else { return [] }
    return fields.isEmpty ? [] : JSONValue.object(fields.sorted { $0.key < $1.key }).compact
  }

  /// The client's name for a command, if it gave one.
  package var commandName: Identifier<ControlIdempotency>? {
    options.idempotencyKey.map { key in
      if let agent = credentials.agent {
        RequestContext.identifier(for: key, scope: agent.agent.bytes, kind: 3)
      } else {
        RequestContext.identifier(for: key, scope: [], kind: 4)
      }
    }
  }

  /// The identifier that an idempotency key stands for: the same at every node.
  package static func identifier<Kind>(
    for key: String, scope: [UInt8], kind: UInt8
  ) -> Identifier<Kind> {
    var hash = Blake2b(.idempotency)
    hash.update([kind])
    hash.update(scope)
    hash.update(Array(key.utf8))
    return Identifier(truncating: hash.finalize())
  }
}
