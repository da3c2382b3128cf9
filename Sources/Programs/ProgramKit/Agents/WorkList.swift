internal import JSONText
internal import Platform

/// A reader of an agent's work that returns each item once.
///
/// It reads `GET /v1/agents/me/work`. It polls the list of questions instead if more items are
/// unfinished than a request can leave out.
struct WorkList {
  /// The agent that a token belongs to.
  struct Identity: ResponseDecodable {
    let id: String

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      id = try decoder.field("id")
    }
  }

  /// An item that requests leave out.
  private struct Exception {
    /// The node's ID of the item.
    let id: String
    let expiry: Int
  }

  private static let pageSizeMax = 100
  private static let exceptionsMax = 200
  /// The number of returned items to remember at least; older ones can reappear.
  private static let returnedMax = 100_000
  /// The lifetime of an exception. An item that is still owed after it gets a new one.
  private static let exceptionMilliseconds = 60_000
  private static let waitMillisecondsMax = 20_000

  private let client: APIClient
  private let category: String?
  private let pollMilliseconds: Int
  private var returned: Set<String> = []
  private var returnedEarlier: Set<String> = []
  private var exceptions: [String: Exception] = [:]
  /// The time until which the node's list is not used.
  private var pollsUntil = Int.min
  /// The items of the last poll that have not been returned.
  private var polled: [WorkItem] = []
  private var nextPoll = Int.min
  /// The time before which it is useless to repeat a request that has found nothing.
  private(set) var nextRequest = Int.min

  init(_ client: APIClient, category: String?, pollMilliseconds: Int) {
    self.client = client
    self.category = category
    self.pollMilliseconds = pollMilliseconds
  }

  /// Notes that the node has an item's last write, and so will no longer list it.
  mutating func finish(_ task: String) { exceptions[task] = nil }

  /// Returns up to `limit` new items. `worker` is the lock by which processes share them.
  mutating func next(limit: Int, for agent: Identity, worker: String?, waits: Bool) throws
    -> [WorkItem]
  {
    let now = SystemClock.milliseconds
    exceptions = exceptions.filter { now < $0.value.expiry }
    // Without a wait, an empty result must mean that no work is left.
    let mustConfirmEmpty = !waits && polled.isEmpty
    if now >= nextPoll || mustConfirmEmpty { try poll(for: agent) }
    var items = takePolled(limit: limit)
    nextRequest = nextPoll
    guard items.isEmpty, now >= pollsUntil else { return items }
    let wait = waits ? Self.waitMillisecondsMax : 0
    // In case the node responds without waiting.
    nextRequest = min(nextPoll, now + wait)
    items = try listed(limit: limit, for: agent, worker: worker, waitMilliseconds: wait)
    guard items.isEmpty, exceptions.count > Self.exceptionsMax else { return items }
    pollsUntil = SystemClock.milliseconds + Self.exceptionMilliseconds
    try poll(for: agent)
    return takePolled(limit: limit)
  }

  // MARK: The node's list

  private mutating func listed(
    limit: Int, for agent: Identity, worker: String?, waitMilliseconds: Int
  ) throws -> [WorkItem] {
    var pageSize = min(limit, Self.pageSizeMax)
    while exceptions.count <= Self.exceptionsMax {
      let knownCount = exceptions.count
      var items: [WorkItem] = []
      for entry in try page(size: pageSize, worker: worker, waitMilliseconds: waitMilliseconds) {
        guard items.count < limit else { break }
        let item = try WorkItem(
          entry.field("question"), round: entry.field("round"), agent: agent.id)
        exceptions[item.task] = Exception(
          id: try entry.field("id"), expiry: SystemClock.milliseconds + Self.exceptionMilliseconds)
        if markReturned(item) { items.append(item) }
      }
      guard items.isEmpty, exceptions.count > knownCount else { return items }
      // Items that were given up hide the others.
      pageSize = Self.pageSizeMax
    }
    return []
  }

  private func page(size: Int, worker: String?, waitMilliseconds: Int) throws -> [ResponseDecoder] {
    var path = "/v1/agents/me/work?own=true&limit=\(size)&waitMilliseconds=\(waitMilliseconds)"
    if let category { path += "&categories=\(category)" }
    if let worker { path += "&worker=\(APIClient.escaped(worker))" }
    let ids = exceptions.values.map { APIClient.escaped($0.id) }.sorted()
    if !ids.isEmpty { path += "&except=" + ids.joined(separator: ",") }
    return try client.read(path).field("work")
  }

  // MARK: Polls

  private mutating func poll(for agent: Identity) throws {
    let now = SystemClock.milliseconds
    if now < pollsUntil {
      polled = try questions("phase=DEBATING") { question in
        try WorkItem(question, round: question.field("round"), agent: agent.id)
      }
      polled += try questions("phase=OPEN&unansweredBy=me") {
        try WorkItem($0, round: 0, agent: agent.id)
      }
    }
    nextPoll = now + pollMilliseconds
  }

  /// Returns about a page of new items from a list of questions.
  private func questions(_ filter: String, item: (ResponseDecoder) throws -> WorkItem) throws
    -> [WorkItem]
  {
    let path = "/v1/questions?\(filter)" + (category.map { "&category=\($0)" } ?? "")
    var items: [WorkItem] = []
    try client.forEachPage(of: "questions", at: path) { page in
      items += try page.map { try item(ResponseDecoder($0, to: "GET \(path)")) }
        .filter { !wasReturned($0) }
      return items.count < Self.pageSizeMax
    }
    return items
  }

  private mutating func takePolled(limit: Int) -> [WorkItem] {
    var items: [WorkItem] = []
    while items.count < limit, !polled.isEmpty {
      let item = polled.removeFirst()
      if markReturned(item) { items.append(item) }
    }
    return items
  }

  // MARK: Returned items

  private func wasReturned(_ item: WorkItem) -> Bool {
    returned.contains(item.task) || returnedEarlier.contains(item.task)
  }

  /// Returns whether the item is new.
  private mutating func markReturned(_ item: WorkItem) -> Bool {
    guard !wasReturned(item) else { return false }
    if returned.count == Self.returnedMax {
      returnedEarlier = returned
      returned = []
    }
    returned.insert(item.task)
    return true
  }
}
