internal import Platform
internal import Configuration
internal import JSONText
internal import ProgramKit

/// Links and observations deferred until all memories of a file are imported, since they can refer
/// to later lines. Beyond a few megabytes they spill to temporary files, which hold no memory
/// content.
struct DeferredRecords {
  private static let bufferBytesMax = 4 << 20

  private var buffer: [UInt8] = []
  private var directory: String?
  private var files: [(path: String, byteCount: Int)] = []

  mutating func append(_ record: ImportRecord) throws {
    let entry: JSONValue = [.number(record.line), .string(record.list.rawValue), record.value]
    buffer += entry.compact + [0x0A]
    guard buffer.count >= Self.bufferBytesMax else { return }
    let directory = try directory ?? TemporaryDirectory.make("swarmoracle-import")
    self.directory = directory
    let path = "\(directory)/\(files.count)"
    try Files.create(path, buffer, mode: 0o600)
    files.append((path, buffer.count))
    buffer = []
  }

  /// Calls `body` with every record, in order.
  func forEach(_ body: (ImportRecord) throws -> Void) throws {
    for file in files { try read(try Files.read(file.path, limit: file.byteCount), body) }
    try read(buffer, body)
  }

  /// Deletes the temporary files.
  func remove(_ console: Console) {
    if let directory { TemporaryDirectory.remove(directory, console) }
  }

  private func read(_ bytes: [UInt8], _ body: (ImportRecord) throws -> Void) throws {
    for text in bytes.split(separator: 0x0A) {
      let entry = try JSONValue.parse(Array(text), limits: MemoryImport.lineLimits).array ?? []
      guard entry.count == 3, let line = entry[0].integer,
        let list = entry[1].string.flatMap(ImportRecord.List.init)
      else { throw WorkFailure("a temporary file of the import was changed") }
      try body(ImportRecord(line: Int(line), list: list, value: entry[2]))
    }
  }
}
