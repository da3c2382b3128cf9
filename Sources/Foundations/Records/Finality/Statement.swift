package import Primitives

/// The kinds of statement that a validator signs.
package enum StatementKind: UInt8, CaseIterable, Sendable {
  /// "Valid, and the first that I accept in this view." The leader's is its proposal's signature.
  case notarize = 1
  /// "This view timed out for me."
  case nullify = 2
  /// "I saw its notarization and never nullified this view."
  case finalize = 3
  /// "This block ends the epoch, and these validators follow."
  case handover = 4
  /// "I consent to this validator set change."
  case reconfigure = 5
  /// "I consent to a higher protocol version from the next epoch on."
  case rules = 6

  /// The domain separator, zero-padded to 16 bytes when signed.
  package var domain: String {
    switch self {
    case .notarize: "cons/notarize/1"
    case .nullify: "cons/nullify/1"
    case .finalize: "cons/finalize/1"
    case .handover: "cons/handover/1"
    case .reconfigure: "cons/reconfig/1"
    case .rules: "cons/rules/1"
    }
  }
}

/// The only message that a validator's key signs for a chain: 96 bytes of fixed layout.
///
/// ```
/// domain 16 | chain 32 | epoch u64be | view u64be | hash 32
/// ```
package struct Statement: Hashable, Sendable {
  /// The size of the preimage.
  package static let byteCount = 96

  package let kind: StatementKind
  package let chain: ChainID
  package let epoch: UInt64
  /// The view; 0 for the kinds that concern no view.
  package let view: UInt64
  /// The block's hash or a kind-specific value; zero for `nullify`.
  package let hash: Digest

  /// `hash` must be zero for `nullify`.
  package init(kind: StatementKind, chain: ChainID, epoch: UInt64, view: UInt64, hash: Digest) {
    precondition(kind != .nullify || hash == .zero, "nullify of view \(view) names a block")
    self.kind = kind
    self.chain = chain
    self.epoch = epoch
    self.view = view
    self.hash = hash
  }

  /// The bytes that are signed.
  package var preimage: [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(Statement.byteCount)
    bytes.append(contentsOf: kind.domain.utf8)
    bytes.append(contentsOf: repeatElement(0, count: 16 - bytes.count))
    chain.digest.append(to: &bytes)
    for word in [epoch, view] {
      for shift in stride(from: UInt64(56), through: 0, by: -8) {
        bytes.append(UInt8(truncatingIfNeeded: word >> shift))
      }
    }
    hash.append(to: &bytes)
    return bytes
  }
}

/// Consent to a protocol upgrade: `hash` holds the version as a 32-byte big-endian integer.
extension Statement {
  /// Consents to a protocol version from the next epoch on.
  package init(consentTo protocolVersion: UInt16, chain: ChainID, epoch: UInt64) {
    precondition(
      ProtocolVersion.isUpgradeTarget(protocolVersion), "consent to rules \(protocolVersion)")
    self.init(
      kind: .rules, chain: chain, epoch: epoch, view: 0,
      hash: Digest(words: 0, 0, 0, UInt64(protocolVersion)))
  }

  /// The protocol version consented to; `nil` unless this is a valid upgrade statement.
  package var protocolVersion: UInt16? {
    guard kind == .rules, view == 0, hash.words.0 | hash.words.1 | hash.words.2 == 0,
      let protocolVersion = UInt16(exactly: hash.words.3),
      ProtocolVersion.isUpgradeTarget(protocolVersion)
    else { return nil }
    return protocolVersion
  }
}
