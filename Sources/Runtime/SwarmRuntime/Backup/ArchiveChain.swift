package import Archives
package import Configuration

/// A full archive and the increments that lead on from it without a gap: what can be restored.
package struct ArchiveChain: Sendable {
  /// The archives, the full one first.
  package private(set) var archives: [ArchiveSummary]

  /// The full archive.
  package var full: ArchiveSummary { archives[0] }
  private var place: (UInt64, UInt64) { (full.link.height, full.createdMilliseconds) }
  /// The one that the next increment follows.
  package var last: ArchiveSummary { archives[archives.count - 1] }

  /// Whether one secret of any of these opens all of it, as they will open what follows it.
  package func isOpen(to recipients: [ArchiveRecipient]) -> Bool {
    archives.allSatisfy { archive in
      !archive.isEncrypted
        || !recipients.isEmpty && recipients.allSatisfy(archive.recipients.contains)
    }
  }

  /// Whether each of these can decrypt all keys of spaces in it, so that an increment need not
  /// repeat them.
  package func hasKeys(for recipients: [ArchiveRecipient]) -> Bool {
    archives.allSatisfy { archive in
      archive.inventory.map { recipients.allSatisfy($0.keyRecipients.contains) } ?? false
    }
  }

  /// Finds the chains among archives of one cluster, in the order in which they began. An increment
  /// that follows none of them belongs to no chain.
  package static func chains(of marks: [ArchiveSummary]) -> [ArchiveChain] {
    var followers: [ArchiveLink: ArchiveSummary] = [:]
    for mark in marks.sorted(by: { $0.link.height > $1.link.height }) {
      if let previous = mark.header.previous { followers[previous] = mark }
    }
    let chains = marks.filter(\.isFull).map { full in
      var chain = ArchiveChain(archives: [full])
      while let next = followers.removeValue(forKey: chain.last.link) {
        chain.archives.append(next)
      }
      return chain
    }
    return chains.sorted { $0.place < $1.place }
  }
}
