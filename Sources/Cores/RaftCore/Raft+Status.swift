package import Records

extension Raft {
  package var id: RaftID { member.id }

  package var isLeader: Bool { role == .leader }

  /// The active configuration: the last one in the log, committed or not.
  package var configuration: RaftConfiguration { configurations.current }

  /// The log index of the active configuration.
  package var configurationIndex: UInt64 { configurations.currentIndex }

  /// The last committed configuration.
  package var committedConfiguration: RaftConfiguration {
    configurations.configuration(at: commit) ?? RaftConfiguration()
  }

  /// The index of the last log entry.
  package var lastIndex: UInt64 { log.lastIndex }

  /// The index of the first uncompacted entry.
  package var firstIndex: UInt64 { log.baseIndex + 1 }

  /// The highest durable index that no in-flight write will undo.
  package var persistedIndex: UInt64 { disk.persistedIndex }

  /// The last index that the latest snapshot includes; 0 if there is none.
  package var snapshotIndex: UInt64 { snapshot?.metadata.index ?? 0 }

  /// The replication progress of the other members, by ascending ID; empty except on the leader.
  package var peers: [RaftProgress] { progress }

  /// Whether an entry of this leader's own term is committed: reads and changes wait for that.
  package var isTermEstablished: Bool { isLeader && commit >= termStart }

  /// Returns the term of an entry that is still in the log.
  package func entryTerm(at index: UInt64) -> UInt64? { log.term(at: index) }

  /// Returns the entries from `first` through `last` that are still in the log.
  package func entries(_ first: UInt64, through last: UInt64) -> [RaftEntry] {
    let (first, last) = (max(first, firstIndex), min(last, lastIndex))
    return first <= last ? Array(log.slice(first, last)) : []
  }

  /// The received and total chunk counts of the incoming snapshot; `nil` if there is none.
  package var snapshotFetched: (chunks: Int, of: Int)? {
    incomingSnapshot.map { ($0.receivedCount, $0.chunks.count) }
  }
}
