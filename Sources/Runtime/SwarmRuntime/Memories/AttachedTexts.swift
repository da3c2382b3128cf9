internal import Configuration
internal import Database
internal import LaneStorage
internal import MemoryCore
internal import MemoryStorage
internal import Platform
internal import Primitives
internal import Records
internal import Wire

/// The copy of a write's texts that the lane journals with their cards while `texts.db` syncs.
enum AttachedTexts {
  static func attachment(_ texts: [EncryptedContent]) -> Attachment {
    var batch = ReplicaBatch()
    batch.texts = texts
    return Attachment(batch.encoded)
  }

  /// Reads the copies that a crash has left.
  static func recovered(_ paths: SwarmPaths) throws -> [EncryptedContent] {
    try Attachment.recovered(in: paths.swarm.installed).flatMap {
      try ReplicaBatch(decoding: $0).texts
    }
  }

  /// Durably stores the texts that a power loss has undone, and returns the summary of any repair
  /// that this needed. Replication's sweep removes those whose memories were deleted meanwhile.
  static func restore(_ setup: SwarmSetup) throws -> String? {
    let texts = try recovered(setup.paths)
    guard !texts.isEmpty else { return nil }
    let repair = try MemoryStoreMonitor.repair(setup)
    let files = MemoryFiles(setup.paths, key: setup.configuration.nodeKey)
    try Files.makeDirectory(files.directory)
    let store = try MemoryStore(
      directory: files.directory, secret: files.secret, reserve: setup.reserve)
    do {
      for text in texts {
        let stored = try store.text(of: text.memory)
        guard stored != text else { continue }
        let id = stored == nil ? text.memory : .spare(text.digest)
        try store.insert([EncryptedContent(memory: id, space: text.space, bytes: text.bytes)])
      }
      try store.sync()
    } catch {
      guard error.isCorruption else { throw error }
      throw MemoryCorruption(file: .texts, finding: "\(error)")
    }
    return repair
  }
}
