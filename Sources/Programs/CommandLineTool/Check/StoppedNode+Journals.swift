internal import MemoryStorage
internal import SwarmRuntime
internal import ControlStorage
internal import Database
internal import Journal
internal import LaneStorage
internal import LedgerStorage
internal import Platform
internal import VoteStorage

/// The checks of journals and missing files that `verify`, `doctor` and `recover` share.
extension StoppedNode {
  /// Checks the root of a swarm without changing it.
  static func journalParts(in data: String) throws -> [Part] {
    let lanes = "\(data)/main"
    let control = "\(data)/control"
    let votes = "\(data)/finality/votes"
    let hadRaft = JournalMark.read(of: control) != nil
    let raft = Files.isDirectory(control) ? try ControlStorage.inspect(control) : nil
    let journal = try VoteJournal.inspect(votes)
    let badBlocks = [
      (lanes, try TailJournal.restorableBlocks(in: lanes)), (control, raft?.restorableBlocks ?? []),
      (votes, journal.flaws),
    ]
    var parts = badBlocks.filter { !$0.1.isEmpty }.map { path, badBlocks in
      Part(
        path: path, findings: badBlocks.map(\.description), repair: "restore the blocks"
      ) {
        for block in badBlocks { try block.repair(in: Directory(path)) }
        return ["restored"]
      }
    }
    if hadRaft, raft?.isNew ?? true {
      parts.append(
        Part(
          path: control, findings: ["the Raft log is missing"],
          repair: "the node rejoins as a new incarnation, first as a learner; "
            + "a single node needs a backup"
        ) {
          try JournalMark.remove(of: control)
          return []
        })
    }
    if Files.isDirectory(votes) || journal.loss != nil {
      parts.append(
        Part(
          path: votes, findings: journal.loss.map { [$0] } ?? [],
          repair:
            "set it aside; the node learns the consensus state from its peers before it votes again"
        ) {
          let newPath = try Quarantine.move(directory: votes)
          try JournalMark.remove(of: votes)
          return Files.exists(newPath) ? ["set aside as \(newPath)"] : []
        })
    }
    return parts + progressParts(in: data) + lossParts(in: data)
      + ledgerFileParts(in: "\(data)/finality/ledger")
  }

  /// Runs `journalParts` on a possibly running node, and returns the findings common to two reads:
  /// a write can race with one read, but not with both at the same offset.
  static func journalFindings(in data: String) throws -> [String] {
    let read = {
      try journalParts(in: data).flatMap { part in part.findings.map { "\(part.path): \($0)" } }
    }
    // A file may have been removed meanwhile; a lasting error is thrown by the second read.
    guard let firstFindings = try? read() else { return try read() }
    return firstFindings.isEmpty ? [] : try read().filter(firstFindings.contains)
  }

  /// Returns the unreadable repair records. Removing them is safe: the corruption is detected
  /// again.
  private static func progressParts(in data: String) -> [Part] {
    var paths = Rejoin.unreadableFile(data: data).map { [$0] } ?? []
    let log = RepairLog(directory: "\(data)/main")
    do { _ = try log.marker() } catch { paths.append("\(log.directory)/\(RepairLog.markerName)") }
    do { _ = try log.history() } catch { paths.append("\(log.directory)/\(RepairLog.historyName)") }
    return paths.map { path in
      Part(path: path, findings: ["the file cannot be read"], repair: "remove it") {
        try Files.remove(path)
        return ["removed"]
      }
    }
  }

  /// Returns the data losses detected with the `LedgerMark`, a separate record of the ledger's
  /// progress.
  private static func lossParts(in data: String) -> [Part] {
    guard let mark = LedgerMark(root: data) else { return [] }
    let ledger = "\(data)/finality/ledger"
    let memories = "\(data)/main/\(MemoryFile.directoryName)"
    let missing = "the directory is missing"
    var parts: [Part] = []
    if let loss = Files.isDirectory(ledger) ? mark.loss : missing {
      parts.append(
        Part(
          path: ledger, findings: [loss],
          repair: "the node fetches the blocks from its peers; a single node may need a backup"
        ) {
          try mark.retireIfAhead()
          return []
        })
    }
    if Files.isDirectory("\(data)/main"), !Files.isDirectory(memories) {
      parts.append(
        Part(path: memories, findings: [missing], repair: "other replicas supply the memories") {
          try Files.makeDirectory(memories)
          return []
        })
    }
    return parts
  }

  private static func ledgerFileParts(in ledger: String) -> [Part] {
    guard Files.isDirectory(ledger) else { return [] }
    let file = SQLiteFile(path: "\(ledger)/\(RepairLog.ledgerName)")
    if file.isLost {
      return [
        Part(
          path: file.path, findings: ["the file is missing or empty"],
          repair: "the node fetches the blocks from its peers and executes them again"
        ) {
          if !file.exists { try Files.create(file.path, []) }
          return ["set aside as \(try LedgerDatabase.setAside(ledger))"]
        }
      ]
    }
    guard let finding = TreeFile.finding(in: ledger) else { return [] }
    return [
      Part(
        path: TreeFile.path(in: ledger), findings: [finding],
        repair: "remove it; the node rebuilds it from the rows"
      ) {
        try TreeFile.remove(from: ledger)
        return ["removed"]
      }
    ]
  }
}
