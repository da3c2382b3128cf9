internal import JSONText
internal import JetStream
internal import ProgramKit
internal import Records

/// A stream of NATS JetStream, with one message per change. Its last message is the checkpoint. If
/// that can expire, a key-value bucket has a copy, which may trail by a page.
struct JetStreamSink: Sink {
  private static let cursorHeader = "Swarmoracle-Cursor"
  private static let selectionHeader = "Swarmoracle-Selection"

  private let connection: JetStreamConnection
  private let prefix: String
  private var sequence: UInt64
  private var last: Checkpoint?
  private var hasBucket = false

  init(_ connection: JetStreamConnection, swarm: String, _ console: Console) throws {
    (self.connection, prefix) = (connection, "swarmoracle.\(swarm).")
    sequence = try connection.lastSequence(creatingFor: prefix + "*")
    if sequence > 0, let cursor = try connection.header(Self.cursorHeader, at: sequence),
      let selection = try connection.header(Self.selectionHeader, at: sequence)
    {
      last = Checkpoint(cursor: cursor, selection: selection)
    }
    guard connection.isExpiring else { return }
    do {
      let fields = try connection.openBucket()?.split(separator: " ").map(String.init) ?? []
      if let last {
        try save(last)
      } else if sequence == 0 {
        // The bucket may have outlived an earlier stream.
        try connection.save("none")
      } else if fields.count == 3, let saved = UInt64(fields[0]), saved <= sequence {
        last = Checkpoint(cursor: fields[1], selection: fields[2])
      }
      hasBucket = true
    } catch  where last != nil || sequence == 0 || "\(error)".contains("Permissions") {
      console.error("warning: the cursor expires with the stream's last message: \(error)")
    }
  }

  var checkpoint: Checkpoint? {
    get throws {
      guard last == nil, sequence > 0 else { return last }
      throw WorkFailure(
        "message \(sequence), the last of the stream, is removed or has no cursor: use --after")
    }
  }

  func describeLoss(above height: UInt64, of cursor: ChangeCursor) throws -> String? {
    // The cursors of one chain ascend, and limits remove the oldest messages first.
    var kept: UInt64 = 0
    var lost = sequence + 1
    while lost - kept > 1 {
      let middle = kept + (lost - kept) / 2
      let other = try connection.header(Self.cursorHeader, at: middle).flatMap { ChangeCursor($0) }
      let isLost = other.map { $0.chain == cursor.chain && $0.isBeyond(height) } ?? false
      if isLost { lost = middle } else { kept = middle }
    }
    return "the stream keeps \(sequence - kept) messages, from sequence \(lost) on, with rows that "
      + "the restore lost, unless they are sent again"
  }

  private func save(_ checkpoint: Checkpoint) throws {
    try connection.save("\(sequence) \(checkpoint.cursor) \(checkpoint.selection)")
  }

  mutating func write(_ page: ExportPage) throws {
    if hasBucket, sequence == 0 {
      try save(Checkpoint(cursor: page.start, selection: page.next.selection))
    }
    // Without a message the cursor would not advance, and retention would overtake it.
    let changes = page.changes.isEmpty ? [["cursor": .string(page.next.cursor)]] : page.changes
    let messages = changes.enumerated().map { index, change in
      JetStreamConnection.Message(
        subject: prefix + (change["table"]?.string ?? "checkpoint"),
        headers: [
          Self.cursorHeader: index + 1 < changes.count && page.start != page.next.cursor
            ? change["cursor"]?.string ?? "" : page.next.cursor,
          Self.selectionHeader: page.next.selection,
        ], body: change.compact)
    }
    do {
      try connection.publish(messages, after: sequence)
    } catch let error as JetStreamError where error.description.contains("wrong last") {
      throw FencedError()
    } catch let error as JetStreamError {
      guard let index = error.messageIndex else { throw error }
      throw RowError(change: changes[index], cause: error)
    }
    sequence += UInt64(messages.count)
    if hasBucket { try save(page.next) }
  }
}
