internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import Records

/// The change feed of a swarm, read from whichever node suits a cursor best.
struct FeedSource {
  /// A response.
  struct Page {
    let changes: [JSONValue]
    let next: ChangeCursor
    let head: UInt64
    let floor: UInt64

    var isLast: Bool { next.height > head }
  }

  /// The way in which a sink continues after a restore.
  struct Continuation {
    let cursor: String
    /// The last height of the sink's chain that was restored; `nil` if the swarm does not know it.
    let restoredHeight: UInt64?
  }

  /// A client serves one thread at a time, so prefetches have their own.
  private final class PrefetchClients: Sendable {
    let nodes: Lock<[APIClient]>

    init(_ nodes: sending [APIClient]) { self.nodes = Lock(nodes) }
  }

  private let prefetchClients: PrefetchClients
  private let nodes: [APIClient]
  /// The query that selects tables and columns.
  let selection: String
  private var currentNode = (index: 0, floor: UInt64(0))
  /// The cluster that responded first. It matters until a cursor names a chain, which only one
  /// cluster accepts.
  private var firstCluster: String?
  private var prefetch: (cursor: String, page: Computation<Page>)?

  init(_ endpoints: [String], _ credentials: APICredentials, selection: String) {
    func connect() -> sending [APIClient] {
      endpoints.map { credentials.client(polling: $0, milliseconds: 10_000) }
    }
    prefetchClients = PrefetchClients(connect())
    nodes = connect()
    self.selection = selection
  }

  /// The node in use.
  var node: APIClient { nodes[currentNode.index] }

  /// Chooses a node of the same cluster that has new changes, then one that repeats the fewest
  /// rows, then one that serves most, then the most advanced. Returns the highest head.
  @discardableResult mutating func choose(for text: String) throws -> UInt64 {
    // The prefetch result is obsolete, but waiting for it keeps retries from piling up reads.
    _ = try? prefetch.take()?.page.value()
    let cursor = ChangeCursor(text)
    let results = nodes.map { node in
      Result {
        try Self.read(node, after: text, "\(selection)&limit=1", timeoutMilliseconds: 5_000)
      }
    }
    // A node that fails matters only if all do.
    let responses = results.enumerated().compactMap { index, result in
      (try? result.get()).map { (index: index, page: $0, offer: nodes[index].lastOffer) }
    }
    firstCluster = firstCluster ?? responses.first?.offer?.cluster
    let pages = responses.filter { response in
      guard cursor == nil, let offer = response.offer else { return true }
      return offer.cluster == firstCluster
    }
    func rank(_ page: Page, _ offer: NodeOffer?) -> (Int, UInt64, Int, UInt64) {
      let height = cursor?.height ?? 0
      let repeats = page.floor >= height && page.floor != cursor?.floor
      let missingLevels = NodeOffer.allLevels.subtracting(offer?.levels ?? NodeOffer.allLevels)
      return (
        page.head < height ? 1 : 0, repeats ? page.floor : 0, missingLevels.count,
        .max - page.head
      )
    }
    let errors = results.compactMap { if case .failure(let error) = $0 { error } else { nil } }
    guard let best = pages.min(by: { rank($0.page, $0.offer) < rank($1.page, $1.offer) }) else {
      throw errors.first(where: Exporter.isPermanent) ?? errors.first ?? Self.otherChain
    }
    currentNode = (best.index, best.page.floor)
    return pages.map(\.page.head).max() ?? 0
  }

  static let otherChain = WorkFailure(
    "the sink is from another swarm, or from before a restore that is not the last: use a new sink,"
      + " or --restored")

  /// Returns `nil` unless the swarm was restored since a sink had this cursor.
  func continuation(of text: String, isForced: Bool) throws -> Continuation? {
    // `choose` reports the error if no node responds.
    let starts = nodes.compactMap { node in
      (try? Self.read(node, after: "oldest", "tables=blocks&limit=1", timeoutMilliseconds: 5_000))
        .map { (node, $0.next) }
    }
    guard let old = ChangeCursor(text), case (let node, var next)? = starts.first,
      !starts.contains(where: { $1.chain == old.chain })
    else { return nil }
    guard let base = try node.get("/v1/ledger/retention")["restoredFrom"] else {
      throw Self.otherChain
    }
    guard base["chain"]?.string.flatMap({ Digest(hexadecimal: $0) })?.words.0 == old.chain else {
      if isForced { return Continuation(cursor: "oldest", restoredHeight: nil) }
      throw Self.otherChain
    }
    // A restore dates all rows and removals to height 0.
    let removedBelow = base["retentionHeight"]?.integer ?? 0
    let hasRemoved = removedBelow > 0 && removedBelow <= max(old.height, old.waivedHeight)
    next.height = 0
    next.position = nil
    next.waivedHeight = hasRemoved ? 1 : 0
    guard let height = base["height"]?.integer else {
      throw WorkFailure("the restored chain", lacks: "height")
    }
    return Continuation(cursor: next.description, restoredHeight: UInt64(clamping: height))
  }

  /// Reads a page. If more follow, the next is prefetched while the caller writes this one.
  mutating func page(after cursor: String, waitSeconds: Int) throws -> Page {
    let query = "\(selection)&limit=4000"
    var page =
      if let prefetch = prefetch.take(), prefetch.cursor == cursor {
        try prefetch.page.value()
      } else {
        try Self.read(node, after: cursor, "\(query)&waitSeconds=\(waitSeconds)")
      }
    // The node may be partitioned from the others, or have been replaced.
    if nodes.count > 1, page.next.description == cursor || page.floor != currentNode.floor {
      try choose(for: cursor)
      page = try Self.read(node, after: cursor, query)
    }
    if !page.isLast {
      let clients = prefetchClients
      let index = currentNode.index
      let next = page.next.description
      let read = Computation {
        try clients.nodes.withLock { try Self.read($0[index], after: next, query) }
      }
      prefetch = (next, read)
    }
    return page
  }

  private static func read(
    _ node: APIClient, after cursor: String, _ query: String, timeoutMilliseconds: Int = 20_000
  ) throws -> Page {
    let path = "/v1/ledger/changes?after=\(APIClient.escaped(cursor))&\(query)"
    let body = try node.send("GET", path, retryPolicy: .probe(milliseconds: timeoutMilliseconds))
    guard let changes = body["changes"]?.array,
      let next = body["next"]?.string.flatMap({ ChangeCursor($0) }),
      let head = body["head"]?.integer, let floor = body["floor"]?.integer
    else { throw WorkFailure("the change feed", lacks: "changes, next, head or floor") }
    return Page(
      changes: changes, next: next, head: UInt64(clamping: head), floor: UInt64(clamping: floor))
  }
}

extension ChangeCursor {
  /// Whether its reader has received anything above a height.
  func isBeyond(_ height: UInt64) -> Bool {
    // Without a position, nothing of its own height has been read.
    position == nil ? self.height > height + 1 : max(self.height, floor) > height
  }
}
