package import Crypto
package import Primitives
package import Records
internal import Wire

/// What a new node needs to join: the cluster, somebody who lets it in, and a key to knock with.
///
/// The text is `sot1_` and the base 32 of: version 1 · genesis · introducer key · introducer
/// address · guest seed · expiry · the introducer's signature over the hash of all before · eight
/// bytes of the hash of all before. Version 2 has a checkpoint after the expiry. Whoever
/// holds the text can join until it expires: it is a secret.
package struct Ticket: Hashable, SignedValue {
  package static let signatureDomain = SignatureDomain.joinToken
  /// What every text starts with, whatever its version: scripts find tickets by it.
  private static let prefix = "sot1_"
  /// What texts of version 2 started with for a while.
  private static let formerPrefix = "sot2_"
  /// Characters of the longest text that is read.
  package static let textBytesMax = 32_768
  private static let versions: ClosedRange<UInt8> = 1...2
  private static let checksumBytes = 8

  /// The cluster's first document.
  package let genesis: Genesis
  /// The node that made the ticket and admits its bearer.
  package let introducer: NodeID
  /// Where the introducer is reached over QUIC.
  package let address: NetworkAddress
  /// The seed of the key with which the bearer connects before it is a member.
  package let guestSeed: Digest
  /// When the ticket ends, in milliseconds since 1970 in UTC.
  package let expiresMilliseconds: UInt64
  /// The validators of the latest epoch when the ticket was made; `nil` in version 1.
  package let checkpoint: EpochCheckpoint?
  package let signature: Signature

  /// The cluster's name.
  package var cluster: ClusterID { genesis.cluster }
  /// The key with which the bearer connects before it is a member.
  package var guestKey: SigningKey { SigningKey(seed: guestSeed) }
  package var signer: Digest { introducer.key }
  package var signedDigest: Digest { Blake2b.hash(body, .joinToken) }
  package var isConsistent: Bool { address.port != 0 && !address.isUnspecified }

  /// Issues a ticket in the name of `key`, the introducer's.
  package init(
    genesis: Genesis, address: NetworkAddress, guestSeed: Digest, expiresMilliseconds: UInt64,
    checkpoint: EpochCheckpoint? = nil, signedWith key: SigningKey
  ) {
    precondition(
      address.port != 0 && !address.isUnspecified, "nobody can connect to \(address)")
    self.genesis = genesis
    introducer = NodeID(key: key.publicKey)
    self.address = address
    self.guestSeed = guestSeed
    self.expiresMilliseconds = expiresMilliseconds
    self.checkpoint = checkpoint
    let body = Ticket.body(
      genesis, introducer, address, guestSeed, expiresMilliseconds, checkpoint)
    signature = key.sign(Blake2b.hash(body, .joinToken), as: .joinToken)
  }

  /// Refuses a ticket that has ended at `milliseconds` since 1970, this host's time, and tells both
  /// times: with a wrong clock every new ticket has ended, too.
  package func checkEnd(atMilliseconds milliseconds: UInt64) throws {
    guard milliseconds >= expiresMilliseconds else { return }
    throw Ticket.refusal(
      "it expired at \(CalendarTime.text(milliseconds: expiresMilliseconds)), and this "
        + "host's clock reads \(CalendarTime.text(milliseconds: milliseconds)); ask the "
        + "cluster's operator for a new one, or correct the clock")
  }

  /// The text to hand over.
  package var text: String {
    let content = body + signature.bytes
    let checksum = Blake2b.hash(content, .joinToken).bytes.prefix(Ticket.checksumBytes)
    return Ticket.prefix + Base32.text(content + checksum)
  }

  private var body: [UInt8] {
    Ticket.body(genesis, introducer, address, guestSeed, expiresMilliseconds, checkpoint)
  }

  private static func body(
    _ genesis: Genesis, _ introducer: NodeID, _ address: NetworkAddress, _ guestSeed: Digest,
    _ expiresMilliseconds: UInt64, _ checkpoint: EpochCheckpoint?
  ) -> [UInt8] {
    var writer = WireWriter()
    writer.write(UInt8(checkpoint == nil ? 1 : 2))
    genesis.encode(into: &writer)
    writer.write(introducer.key)
    writer.writeText(address.description)
    writer.write(guestSeed)
    writer.write(expiresMilliseconds)
    checkpoint?.encode(into: &writer)
    return writer.bytes
  }
}

extension Ticket {
  /// Reads a text; surrounding white space is allowed, any other difference is refused.
  package init(text: String) throws {
    let characters = text.trimmed
    guard characters.utf8.count <= Ticket.textBytesMax else {
      throw Ticket.refusal(
        "longer than \(Ticket.textBytesMax) characters; this is not a join token")
    }
    guard characters.hasPrefix(Ticket.prefix) || characters.hasPrefix(Ticket.formerPrefix) else {
      throw Ticket.refusal("a join token starts with \(Ticket.prefix)")
    }
    guard let bytes = Base32.bytes(characters.dropFirst(Ticket.prefix.count)),
      bytes.count > Ticket.checksumBytes
    else { throw Ticket.damaged }
    let content = Array(bytes.dropLast(Ticket.checksumBytes))
    let checksum = Blake2b.hash(content, .joinToken).bytes.prefix(Ticket.checksumBytes)
    guard checksum.elementsEqual(bytes.suffix(Ticket.checksumBytes)) else { throw Ticket.damaged }
    do {
      try self.init(content: content)
    } catch {
      throw Ticket.refusal("its content is malformed: \(error)")
    }
    guard Verified(checking: self) != nil else {
      throw Ticket.refusal("the issuer's signature is not valid; ask for a new join token")
    }
  }

  private init(content: [UInt8]) throws(WireError) {
    var cursor = WireCursor()
    let span = content.span.bytes
    let version = try cursor.readUInt8(span)
    guard Ticket.versions.contains(version) else { throw .unknownTag(version) }
    genesis = try Genesis(from: span, at: &cursor)
    introducer = NodeID(key: try cursor.readDigest(span))
    address = try cursor.readAddress(span)
    guestSeed = try cursor.readDigest(span)
    expiresMilliseconds = try cursor.readUInt64(span)
    checkpoint = version == 1 ? nil : try EpochCheckpoint(from: span, at: &cursor)
    guard let signature = Signature(try cursor.readRaw(span, count: Signature.byteCount)) else {
      throw .truncated
    }
    self.signature = signature
    try cursor.expectEnd(span)
  }

  private static var damaged: ConfigurationError {
    refusal("corrupt: a character is missing, added or changed; copy the whole string again")
  }

  private static func refusal(_ reason: String) -> ConfigurationError {
    ConfigurationError(source: "ticket", reason: reason)
  }
}
