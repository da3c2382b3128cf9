internal import JetStream
internal import JSONText
internal import ProgramKit

/// A stream of NATS JetStream, with one message per change. Its last message is the checkpoint.
struct JetStreamSink: Sink {
  private static let cursorHeader = "Swarmoracle-Cursor"
  private static let selectionHeader = "Swarmoracle-Selection"

  private let connection: JetStreamConnection
  private let prefix: String
  private var sequence: UInt64

  init(_ connection: JetStreamConnection, swarm: String) throws {
    (self.connection, prefix) = (connection, "swarmoracle.\(swarm).")
    sequence = try connection.lastSequence(creatingFor: prefix + "*")
  }

  var checkpoint: Checkpoint? {
    get throws {
      guard sequence > 0 else { return nil }
      guard let cursor = try connection.header(Self.cursorHeader, at: sequence),
        let selection = try connection.header(Self.selectionHeader, at: sequence)
      else {
        throw WorkFailure(
          "message \(sequence), the last of the stream, is removed or has no cursor: use --after")
      }
      return Checkpoint(cursor: cursor, selection: selection)
    }
  }

  mutating func write(_ page: ExportPage) throws {
    // Without a message the cursor would not advance, and retention would overtake it.
    let changes = page.changes.isEmpty ? [["cursor": .string(page.next.cursor)]] : page.changes
    let messages = changes.enumerated().map { index, change in
      JetStreamConnection.Message(
        subject: prefix + (change["table"]?.string ?? "checkpoint"),
        headers: [
          Self.cursorHeader: index + 1 < changes.count
            ? change["cursor"]?.string ?? "" : page.next.cursor,
          Self.selectionHeader: page.next.selection,
        ], body: change.compact)
    }
    do {
      try connection.publish(messages, after: sequence)
    } catch let error as JetStreamError where error.description.contains("wrong last") {
      throw FencedError()
    }
    sequence += UInt64(messages.count)
  }
}
