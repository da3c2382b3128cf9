internal import Operations
package import Primitives
package import Records
package import Wire

/// Texts and keys sent from one replica of a space to another.
package struct ReplicaBatch: Hashable, Sendable {
  /// A secret of a space.
  package struct Key: Hashable, Sendable {
    package let space: SpaceID
    /// The seed from which the key pair is derived.
    package let seed: Digest

    package init(space: SpaceID, seed: Digest) {
      self.space = space
      self.seed = seed
    }
  }

  /// The limit on text bytes per batch, unless a single text is larger.
  package static let textBytesMax = 3 << 18

  /// The maximum number of keys, and of texts, that a decoder accepts in one batch.
  static let countMax = 4_096

  package var secrets: [Key] = []
  package var texts: [EncryptedContent] = []

  package init() {}

  package var isEmpty: Bool { secrets.isEmpty && texts.isEmpty }

  /// The spaces that it concerns, ascending.
  package var spaces: [SpaceID] { Set(secrets.map(\.space) + texts.map(\.space)).sorted() }

  /// The size of its texts.
  package var byteCount: Int { texts.reduce(0) { $0 + $1.bytes.count } }

  /// The batch split into parts that fit one message each.
  package var parts: [ReplicaBatch] {
    var parts: [ReplicaBatch] = []
    var (secrets, texts) = (secrets[...], texts[...])
    while !secrets.isEmpty || !texts.isEmpty {
      var part = ReplicaBatch()
      part.secrets = Array(secrets.prefix(ReplicaFetch.countMax))
      secrets.removeFirst(part.secrets.count)
      var byteCount = 0
      while byteCount < ReplicaBatch.textBytesMax, part.texts.count < ReplicaFetch.countMax,
        let text = texts.popFirst()
      {
        byteCount += text.bytes.count
        part.texts.append(text)
      }
      parts.append(part)
    }
    return parts
  }

  /// Whether a write must wait for replicas. A `local` one need not if the writer has the key.
  package func needsConfirmation(isQuorum: Bool) -> Bool { isQuorum || secrets.isEmpty }
}

/// A replica's request for missing keys and texts.
package struct ReplicaFetch: Hashable, Sendable {
  /// Spaces whose keys are missing.
  package var spaces: [SpaceID] = []
  /// Memories whose texts are missing.
  package var texts: [MemoryID] = []

  package init() {}

  package var isEmpty: Bool { spaces.isEmpty && texts.isEmpty }
}

extension ReplicaBatch: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(secrets.count))
    for key in secrets {
      writer.write(key.space)
      writer.write(key.seed)
    }
    writer.writeVariable(UInt64(texts.count))
    for text in texts {
      writer.write(text.memory)
      writer.write(text.space)
      writer.writeBytes(text.bytes)
    }
  }

  package init(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) {
    for _ in 0..<(try cursor.readCount(span, limit: ReplicaBatch.countMax, bytesEach: 48)) {
      secrets.append(
        Key(space: try cursor.readIdentifier(span), seed: try cursor.readDigest(span)))
    }
    for _ in 0..<(try cursor.readCount(span, limit: ReplicaBatch.countMax, bytesEach: 33)) {
      let memory: MemoryID = try cursor.readIdentifier(span)
      let space: SpaceID = try cursor.readIdentifier(span)
      let bytes = try cursor.readBytes(span, limit: Int(OperationLimits.memoryBytes.upperBound))
      texts.append(EncryptedContent(memory: memory, space: space, bytes: bytes))
    }
  }
}

extension ReplicaFetch: WireCodable {
  /// The maximum number of ids of each kind in one request.
  package static let countMax = 1_000

  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(spaces.count))
    for space in spaces { writer.write(space) }
    writer.writeVariable(UInt64(texts.count))
    for memory in texts { writer.write(memory) }
  }

  package init(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) {
    for _ in 0..<(try cursor.readCount(span, limit: Self.countMax, bytesEach: 16)) {
      spaces.append(try cursor.readIdentifier(span))
    }
    for _ in 0..<(try cursor.readCount(span, limit: Self.countMax, bytesEach: 16)) {
      texts.append(try cursor.readIdentifier(span))
    }
  }
}
