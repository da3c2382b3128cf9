internal import JSONText
internal import Platform
internal import ProgramKit

/// The export of a space as JSON Lines: one line for each current memory, with its history, uses,
/// links and observations in lists. It holds one page and one line at a time.
struct MemoryExport {
  /// The fields of a line that grow with what was done with a memory.
  static let lists = ["history", "useLog", "links", "observations"]
  /// The size at which these lists go on in another line for the same memory.
  private static let lineBytesMax = 8 << 20

  private let client: APIClient
  private let console: Console
  /// The line that the next page may continue, and about how long it is.
  private var line: [JSONMember] = []
  private var lineByteCount = 0

  init(client: APIClient, console: Console) {
    self.client = client
    self.console = console
  }

  /// Prints a space. Throws, after all else is printed, if texts could not be read.
  mutating func print(_ space: String) throws {
    let path = "/v1/spaces/\(space)/export"
    var missing: (count: Int, last: String?) = (0, nil)
    var query: String? = ""
    while let cursor = query {
      let page: JSONValue
      do {
        page = try client.patiently { try client.get(path + cursor) }
      } catch let refusal as APIRefusal where refusal.isUnknownRoute && cursor.isEmpty {
        return try printList(of: space)
      }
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
    let earlier = JSONValue.object(line)
    guard earlier["id"] == memory["id"], lineByteCount < Self.lineBytesMax else {
      endLine()
      line = memory.object ?? []
      return
    }
    lineByteCount += memory.compact.count
    line = (memory.object ?? []).filter { !Self.lists.contains($0.key) }
    for name in Self.lists {
      let items = (earlier[name]?.array ?? []) + (memory[name]?.array ?? [])
      if !items.isEmpty { line.append(JSONMember(key: name, value: .array(items))) }
    }
  }

  private mutating func endLine() {
    // The totals can count uses that are on another line or newer than the export. An import makes
    // uses of the totals of a line without this list, and would count those twice.
    let names = line.map(\.key)
    if names.contains("uses"), !names.contains("useLog") {
      line.append(JSONMember(key: "useLog", value: .array([])))
    }
    if !line.isEmpty { write(.object(line)) }
    (line, lineByteCount) = ([], 0)
  }

  private func write(_ memory: JSONValue) {
    console.line(String(decoding: memory.compact, as: UTF8.self))
  }

  /// Prints what a node without the export endpoint can list.
  private func printList(of space: String) throws {
    console.error(
      "the node runs a version before 0.8.0: history, links and observations are not exported")
    try client.forEachPage(of: "memories", at: "/v1/memories?space=\(space)") { memories in
      memories.forEach(write)
      try console.checkWritten()
      return true
    }
  }
}

extension APIRefusal {
  /// Whether the node does not have the endpoint, as opposed to what the request names.
  var isUnknownRoute: Bool {
    // Older nodes use the second wording.
    let wordings = ["is not an endpoint of this API", "is no path of this interface"]
    return status == 404 && wordings.contains { detail.contains($0) }
  }
}

extension APIClient {
  /// For how long a busy node is asked again; longer than the minute over which writes are limited.
  private static let patienceMilliseconds = 90_000

  /// Repeats a request while nodes are loading a space, overloaded or without a quorum, and with
  /// `retriesRateLimit` while the agent has written too much.
  func patiently(
    waitsForAllowance: Bool = false, _ request: () throws -> JSONValue
  ) throws -> JSONValue {
    let end = SystemClock.milliseconds + APIClient.patienceMilliseconds
    var pause = 50
    while true {
      do {
        return try request()
      } catch let refusal as APIRefusal {
        let passes =
          [503, 504].contains(refusal.status) && refusal.kind != "no-finality"
          || waitsForAllowance && refusal.status == 429
        guard passes, SystemClock.milliseconds < end else { throw refusal }
      }
      failOver()
      SystemClock.pause(milliseconds: pause)
      pause = min(2 * pause, 2_000)
    }
  }
}
