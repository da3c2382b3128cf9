package import Archives
package import Configuration

/// A restorable sequence: a full archive and the incremental ones that follow it without a gap.
package struct ArchiveChain: Sendable {
  /// The archives, the full one first.
  package private(set) var archives: [ArchiveSummary]

  package var full: ArchiveSummary { archives[0] }
  private var sortKey: (UInt64, UInt64) { (full.link.height, full.createdMilliseconds) }
  /// The base of the next incremental archive.
  package var last: ArchiveSummary { archives[archives.count - 1] }

  /// Whether each recipient of the next archive can also decrypt the whole chain.
  package func isDecryptable(by recipients: [ArchiveRecipient]) -> Bool {
    archives.allSatisfy { archive in
      guard archive.isEncrypted else { return true }
      return !recipients.isEmpty && recipients.allSatisfy(archive.recipients.contains)
    }
  }

  /// Whether each recipient can decrypt all space keys in the chain, so that an incremental archive
  /// need not repeat them.
  package func hasKeys(for recipients: [ArchiveRecipient]) -> Bool {
    archives.allSatisfy { archive in
      archive.inventory.map { recipients.allSatisfy($0.keyRecipients.contains) } ?? false
    }
  }

  /// Groups one cluster's archives into chains, oldest first. An orphaned incremental archive
  /// belongs to none.
  package static func chains(of archives: [ArchiveSummary]) -> [ArchiveChain] {
    var successors: [ArchiveLink: ArchiveSummary] = [:]
    for archive in archives.sorted(by: { $0.link.height > $1.link.height }) {
      if let previous = archive.header.previous { successors[previous] = archive }
    }
    let chains = archives.filter(\.isFull).map { full in
      var chain = ArchiveChain(archives: [full])
      while let next = successors.removeValue(forKey: chain.last.link) {
        chain.archives.append(next)
      }
      return chain
    }
    return chains.sorted { $0.sortKey < $1.sortKey }
  }
}
