internal import JSONText
internal import Platform
internal import ProgramKit

/// The export of a space as JSON Lines: one line for each current memory, with its history, uses,
/// links and observations in lists. It holds one page and one line at a time.
struct MemoryExport {
  /// The fields of a line that grow with a memory's activity.
  static let lists = ["history", "useLog", "links", "observations"]
  /// The size at which these lists continue on another line for the same memory.
  private static let lineBytesMax = 8 << 20

  private let client: APIClient
  private let console: Console
  /// The line that the next page may continue, and its approximate size.
  private var line: [JSONMember] = []
  private var lineByteCount = 0

  init(client: APIClient, console: Console) {
    self.client = client
    self.console = console
  }

  /// Prints a space. If some content is unreadable, prints the rest and then throws.
  mutating func print(_ space: String) throws {
    let path = "/v1/spaces/\(space)/export"
    var missing: (count: Int, last: String?) = (0, nil)
    var query: String? = ""
    while let cursor = query {
      let page = try client.withRetries { try client.get(path + cursor) }
      for memory in page["memories"]?.array ?? [] { add(memory) }
      for id in page["missing"]?.array ?? [] where id.string != missing.last {
        missing = (missing.count + 1, id.string)
      }
      try console.checkWritten()
      query = page["next"]?.string.map { "?cursor=\($0)" }
    }
    endLine()
    guard let last = missing.last else { return }
    throw WorkFailure(
      "the export is incomplete: no reachable node has the content of \(missing.count) of the"
        + " memories, such as \(last)")
  }

  private mutating func add(_ memory: JSONValue) {
    let currentLine = JSONValue.object(line)
    guard currentLine["id"] == memory["id"], lineByteCount < Self.lineBytesMax else {
      endLine()
      line = memory.object ?? []
      return
    }
    lineByteCount += memory.compact.count
    line = (memory.object ?? []).filter { !Self.lists.contains($0.key) }
    for name in Self.lists {
      let items = (currentLine[name]?.array ?? []) + (memory[name]?.array ?? [])
      if !items.isEmpty { line.append(JSONMember(key: name, value: .array(items))) }
    }
  }

  private mutating func endLine() {
    // Always writes `useLog`: without it an import synthesizes uses from the totals. The totals can
    // include uses that are on another line or newer than the export, which would then count twice.
    let names = line.map(\.key)
    if names.contains("uses"), !names.contains("useLog") {
      line.append(JSONMember(key: "useLog", value: .array([])))
    }
    if !line.isEmpty { console.line(JSONValue.object(line).compactText) }
    (line, lineByteCount) = ([], 0)
  }
}

extension APIClient {
  /// The time for which a busy node is retried; longer than the one-minute rate limit window.
  private static let busyTimeoutMilliseconds = 90_000

  /// Retries a request while nodes are loading a space, overloaded or without a quorum, and with
  /// `retriesRateLimit` while the agent is rate limited.
  func withRetries(
    retriesRateLimit: Bool = false, _ request: () throws -> JSONValue
  ) throws -> JSONValue {
    let deadline = SystemClock.milliseconds + APIClient.busyTimeoutMilliseconds
    var delay = 50
    while true {
      do {
        return try request()
      } catch let refusal as APIRefusal {
        let isUnavailable = [503, 504].contains(refusal.status) && refusal.kind != "no-finality"
        let isTransient = isUnavailable || (retriesRateLimit && refusal.status == 429)
        guard isTransient, SystemClock.milliseconds < deadline else { throw refusal }
      }
      failOver()
      SystemClock.pause(milliseconds: delay)
      delay = min(2 * delay, 2_000)
    }
  }
}
