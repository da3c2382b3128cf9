package import JSONText

/// The result of a backup, as the admin commands `backup` and `backup-elsewhere` report it.
package struct BackupView: ResponseDecodable, Sendable {
  /// The archive that a backup has written.
  package struct Archive: Sendable {
    package let path: String
    package let bytes: Int64
    package let isFull: Bool
  }

  /// The memories that the backups hold and omit.
  package struct Memories: ResponseDecodable, Sendable {
    /// Whether the newest archive is encrypted, and so can hold memories; `nil` if there is none.
    package let isEncrypted: Bool?
    /// The number of memories in the new archive; `nil`, like the next three, if it has no
    /// inventory.
    package let texts: Int64?
    package let keys: Int64?
    /// The number of memories that no node has any more.
    package let lostTexts: Int64?
    package let lostKeys: Int64?
    /// The number of spaces that could not be included.
    package let missingSpaceCount: Int64
    /// The first of those spaces.
    package let missingSpaces: [String]
    package let missingReason: String?

    package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      isEncrypted = try decoder.field("encrypted")
      texts = try decoder.field("texts")
      keys = try decoder.field("keys")
      lostTexts = try decoder.field("lostTexts")
      lostKeys = try decoder.field("lostKeys")
      missingSpaceCount = try decoder.field("missingSpaceCount")
      missingSpaces = try decoder.field("missingSpaces")
      missingReason = try decoder.field("missingReason")
    }
  }

  /// The response, for output.
  package let json: JSONValue
  /// The name of the node that made the backup; `nil` if it is stopped.
  package let node: String?
  /// `nil` if nothing was new.
  package let archive: Archive?
  /// The height of the last block in the backups.
  package let height: Int64
  /// Whether they hold writes that are not final.
  package let hasPending: Bool
  package let memories: Memories

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    json = decoder.json
    node = try decoder.field(ifPresent: "node")
    if let path = try decoder.field("file", as: String?.self) {
      archive = Archive(
        path: path, bytes: try decoder.field("bytes"), isFull: try decoder.field("full"))
    } else {
      archive = nil
    }
    height = try decoder.field("height")
    hasPending = try decoder.field("hasPending")
    memories = try Memories(from: decoder)
  }

  /// Whether nothing is omitted.
  package var isComplete: Bool { memories.missingSpaceCount == 0 && memories.missingReason == nil }
}
