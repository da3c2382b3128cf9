internal import Database
internal import Platform
internal import Primitives
internal import Records
internal import Wire

/// Recovers the final blocks that follow an invalid frame of the write-ahead log. SQLite drops
/// them, and a single-node cluster has no other copy. Re-executing the blocks restores the rest of
/// the ledger.
struct BlockSalvage {
  private var blocks: [UInt64: FinalBlock] = [:]
  private var epochRecords: Set<[ColumnValue]> = []

  /// Reads the log of a closed database.
  init(_ file: SQLiteFile) throws {
    guard file.exists, file.hasInvalidFrame else { return }
    var seenRecords: Set<[ColumnValue]> = []
    try PageScan(file.path, readsLog: true).forEachRecord(of: [.logged]) { record in
      if record.count == 5, record[0] == .null, record[1].blob.count > Digest.byteCount {
        epochRecords.insert(record)
      }
      // Records of other tables and corrupt ones do not decode.
      guard record.count == 8, seenRecords.insert(record).inserted,
        let header = try? BlockHeader(decoding: record[4].blob),
        case .success(let block) = StoredBlock(
          [.integer(Int64(clamping: header.height)), record[1]] + record[4...]
        ).decoded()
      else { return }
      if blocks[block.height]?.certificate == nil { blocks[block.height] = block }
    }
  }

  /// Stores the blocks that extend the ledger. Only a block's successor shows whether it ends an
  /// epoch, so the last one is left to the vote journal and the peers.
  func restore(into database: LedgerDatabase) throws(LedgerError) {
    // A ledger that has lost its first epoch has lost its first state too, and is rebuilt.
    guard !blocks.isEmpty, let lastEpoch = try database.reads.epochs().last?.epoch else { return }
    let tip = try database.reads.tip()
    var height = tip?.height ?? 0
    var hash = tip?.block.hash ?? database.reads.chain.digest
    var transaction = LedgerTransaction()
    while let block = blocks[height + 1], block.block.header.parentHash == hash,
      let next = blocks[height + 2]?.block.header.epoch, next <= lastEpoch || epoch(next) != nil
    {
      transaction.blocks.append(block)
      height = block.height
      hash = block.block.hash
    }
    while let last = transaction.blocks.last, last.certificate == nil {
      transaction.blocks.removeLast()
    }
    guard let last = transaction.blocks.last, let next = blocks[last.height + 1] else { return }
    transaction.epochs = stride(from: lastEpoch, through: next.block.header.epoch, by: 1)
      .compactMap(
        epoch
      ).filter { $0.epoch > lastEpoch || $0.handover != nil }
    try database.commit(transaction, durable: true)
  }

  private func epoch(_ number: UInt64) -> LedgerEpoch? {
    // The checksum covers the number, so only this epoch's records decode.
    let candidates = epochRecords.compactMap {
      try? StoredEpoch.decoded([.integer(Int64(clamping: number))] + $0.dropFirst()).get()
    }
    return candidates.first { $0.handover != nil } ?? candidates.first
  }
}
