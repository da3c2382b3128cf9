internal import JSONText
internal import Primitives
internal import ProgramKit
internal import Records

/// The import of a file of JSON Lines. It holds one line and one request at a time.
///
/// After a failure, every memory before the reported line is imported. Nodes add only what a space
/// lacks, so a rerun completes the import.
final class MemoryImport {
  /// The counts of a response, which are added up.
  static let counterNames = [
    "imported", "renamed", "restored", "existing", "uses", "links", "observations", "skipped",
  ]
  /// The parser limits for one line.
  static let lineLimits = {
    var limits = JSONLimits.request
    limits.bytesMax = 64 << 20
    limits.membersMax = 4 << 20
    return limits
  }()
  /// The limits per request: half of the bytes and JSON values that a node accepts.
  private static let recordsMax = 1_000
  private static let bytesMax = JSONLimits().bytesMax / 2
  private static let valuesMax = JSONLimits().membersMax / 2

  /// An error, with the first line that is not imported because of it.
  private struct Failure: Error {
    let line: Int
    let reason: String
  }

  private let client: APIClient
  private let path: String
  private var totals = [Int64](repeating: 0, count: counterNames.count)
  private var batch: [ImportRecord] = []
  private var (byteCount, valueCount) = (0, 0)
  /// The space that the memories of the batch were exported from.
  private var source: SpaceID?

  /// Prepares an import by the endpoint at `path`.
  init(client: APIClient, path: String) {
    self.client = client
    self.path = path
  }

  /// Imports a file, or the standard input for `-`, and returns the counts.
  func run(_ file: String, _ console: Console) throws -> JSONValue {
    let name = file == "-" ? "standard input" : file
    var deferred = DeferredRecords()
    defer { deferred.remove(console) }
    do {
      try read(file, deferring: &deferred)
      // A failed export leaves an empty file.
      if batch.isEmpty, totals.allSatisfy({ $0 == 0 }) { console.error("\(name) has no memories") }
      try deferred.forEach(add)
      try flush()
    } catch let failure as Failure {
      throw WorkFailure(
        "\(name): line \(failure.line): \(failure.reason); memories"
          + " imported: \(totals[0]); running the import again adds only the rest")
    }
    return .object(zip(Self.counterNames, totals).map { JSONMember(key: $0, value: .integer($1)) })
  }

  private func read(_ file: String, deferring deferred: inout DeferredRecords) throws {
    var lines = try LineReader(file)
    while true {
      var number = lines.number + 1
      do {
        guard let text = try lines.next() else { return }
        number = lines.number
        guard text.contains(where: { $0 != 0x20 && $0 != 0x09 }) else { continue }
        let memory = try parse(text, line: number)
        // A line without a valid space id has no exported ids that could collide with another
        // import.
        if let space = memory["space"]?.string.flatMap({ SpaceID(text: $0) }), space != source {
          try flush()
          source = space
        }
        try ImportRecord.split(memory, line: number) { record in
          switch record.list {
          case .memories, .uses: try add(record)
          case .links, .observations: try deferred.append(record)
          }
        }
      } catch  where !(error is Failure) {
        try flush()
        throw Failure(line: number, reason: "\(error)")
      }
    }
  }

  private func parse(_ text: [UInt8], line: Int) throws -> JSONValue {
    do throws(JSONError) {
      return try JSONValue.parse(text, limits: Self.lineLimits)
    } catch {
      var error = error
      error.line = line
      let isList = text.first { $0 > 0x20 } == UInt8(ascii: "[")
      throw LineFault(
        "each line must be one JSON object: \(error)"
          + (isList ? "; convert an array to JSON Lines with: jq -c '.[]'" : ""))
    }
  }

  private func add(_ record: ImportRecord) throws {
    let bytes = record.value.compact
    // An upper bound: every value follows one of these characters.
    let values = bytes.count { $0 == UInt8(ascii: ",") || $0 | 0x20 == UInt8(ascii: "{") } + 1
    if batch.count == Self.recordsMax || byteCount + bytes.count > Self.bytesMax
      || valueCount + values > Self.valuesMax
    {
      try flush()
    }
    batch.append(record)
    byteCount += bytes.count
    valueCount += values
  }

  private func flush() throws {
    let records = batch
    (batch, byteCount, valueCount) = ([], 0, 0)
    if !records.isEmpty { try send(records[...]) }
  }

  /// Sends records. If the node rejects their content or number, bisects the batch: that imports
  /// all records before the invalid one, and finds its line.
  private func send(_ records: ArraySlice<ImportRecord>) throws {
    var body = ImportRecord.List.allCases.map { list in
      JSONMember(key: list.rawValue, value: .array(records.filter { $0.list == list }.map(\.value)))
    }
    if let source { body.append(JSONMember(key: "source", value: .string(source.description))) }
    let key = APIClient.freshKey()
    do {
      let reply = try client.withRetries(retriesRateLimit: records.count == 1) {
        try client.post(path, .object(body), key: key)
      }
      for (index, name) in Self.counterNames.enumerated() {
        totals[index] += reply[name]?.integer ?? 0
      }
    } catch let refusal as APIRefusal
      where records.count > 1 && [400, 413, 422, 429, 507].contains(refusal.status)
    {
      try send(records.prefix(records.count / 2))
      try send(records.dropFirst(records.count / 2))
    } catch {
      let first = records[records.startIndex]
      throw Failure(line: first.line, reason: MemoryImport.reason(error, in: first.list))
    }
  }

  private static func reason(_ error: any Error, in list: ImportRecord.List) -> String {
    guard let refusal = error as? APIRefusal else { return "\(error)" }
    guard refusal.kind == "invalid" else { return "\(refusal)" }
    // The index within the request is meaningless to the user, who sees only the file.
    let name = list == .memories ? "" : "\(list.rawValue): "
    return name + refusal.detail.split(separator: "\(list.rawValue)[0].").joined()
  }
}
