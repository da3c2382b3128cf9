internal import Crypto
package import Primitives

/// The encrypted text of a memory, as replicas store it.
package struct SealedText: Hashable, Sendable {
  /// The memory.
  package let memory: MemoryID
  /// Its space.
  package let space: SpaceID
  /// The text, encrypted with a key of the space.
  package let bytes: [UInt8]

  package init(memory: MemoryID, space: SpaceID, bytes: [UInt8]) {
    self.memory = memory
    self.space = space
    self.bytes = bytes
  }

  /// The digest by which its card names it.
  package var digest: Digest { Blake2b.hash(bytes, .memoryBody) }

  /// Whether its header names the key with this public half.
  package func isSealed(to publicKey: Digest) -> Bool {
    SpaceSecret.keyID(of: bytes) == publicKey.words.0
  }
}
