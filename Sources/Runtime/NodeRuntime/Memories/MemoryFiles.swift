internal import Configuration
internal import Crypto
internal import MemoryStorage
internal import Primitives

/// The location of a node's memory store, and the secret that encrypts the keys in it.
struct MemoryFiles: Sendable {
  let directory: String
  let secret: Digest

  init(data: String, key: NodeKey) {
    directory = "\(data)/\(NodeProgram.swarmName)/\(MemoryFile.directoryName)"
    secret = Blake2b.hash(key.signingKey.seed.bytes, .memoryKey)
  }
}
