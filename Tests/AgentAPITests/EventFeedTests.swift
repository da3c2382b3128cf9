import SwarmBackend
import EventService
import AgentService
import Crypto
import AnswerCore
import ExecutionCore
import JSONText
import Operations
import Primitives
import Records
import ServiceKit
import TestTier
import Testing

/// Two nodes to which bundles and blocks come at their own pace, and clients that read slowly,
/// change nodes and see them begin anew: each is told every event once, in order (E2, E3).
@Suite struct EventFeedTests {
  /// A client, which knows no more than what it was sent.
  private final class Client: EventFollower {
    var subscription: EventSubscription?
    private(set) var cursor = "h4"
    /// The names of events up to the cursor, and behind it.
    private(set) var names: [String] = []
    private var rest: [String] = []
    /// Batches that it takes until it has to read.
    var room = 1

    func take(_ batch: EventBatch) -> Bool {
      rest += batch.events.map { (try? JSONValue.parse($0.json))?["id"]?.string ?? "none" }
      if let next = batch.cursor {
        cursor = next.description
        names += rest
        rest = []
      }
      room -= 1
      return room > 0
    }

    func reset(_ room: Room, _ reason: String) { Issue.record("\(room.name) is \(reason)") }

    func leave() {
      subscription?.cancel()
      subscription = nil
      rest = []
    }

    func follow(at service: AgentService) throws {
      leave()
      let identity = try service.access.identify({ () throws(APIProblem) in [] }, for: .open)
      guard case .now(let credentials) = identity else {
        Issue.record("nobody has to say who it is here")
        return
      }
      let cursor = try #require(SwarmPosition(cursor))
      subscription = try service.events.follow(
        [.questions, .ledger], after: cursor, by: credentials, self)
    }
  }

  private final class Site {
    let node = TestNode()
    let finality: SampleLedger
    private(set) var service: AgentService
    /// Bundles that it holds of each lane.
    var held = [0, 0]

    init() {
      finality = SampleLedger(node)
      finality.eventsForgotten = 4
      service = AgentService(backend: node, finality: finality)
    }

    func beginAnew() { service = AgentService(backend: node, finality: finality) }

    /// Does what is next: a turn of the feed, or the end of a read.
    func turn() {
      if let due = node.feedWakeAt, due <= node.now {
        node.feedWakeAt = nil
        node.feedWatch?.timeReached()
      } else if node.hasPending {
        node.runNext()
      }
    }
  }

  private var random = Xoshiro256(seed: 0)
  private let sites = [Site(), Site()]
  private let clients = (0..<5).map { _ in Client() }
  /// The bundles of each lane with the names of their events, and those of the blocks from 5 on.
  private var bundles: [[Verified<SignedBundle>]] = [[], []]
  private var facts: [[String]] = [[], []]
  private var blocks: [[FinalEvent]] = []

  private mutating func write(_ lane: Int) {
    let time = HybridTime(milliseconds: 1_899_999_999_000 + UInt64(bundles[lane].count), counter: 0)
    // Some have more events than a batch, and some have none.
    let count = random.next(below: 15) == 0 ? 70 : random.next(below: 4)
    let questions = (0..<count).map { index in
      SwarmOperation.ask(
        QuestionPosting(
          question: QuestionID(
            high: UInt64(lane) + 1, low: UInt64(bundles[lane].count * 100 + index)),
          asker: AgentID(high: 1, low: 1), text: "Which one is it?", category: .factual,
          deadlineMilliseconds: 1_900_000_060_000, minimumAnswers: 3, choices: [])
      ).encoded
    }
    let bundle = TestNode.bundle(
      questions + [[0xFF]], ofPeer: UInt64(lane), after: bundles[lane].last?.value, at: time)
    let place = LanePosition(lane: bundle.value.header.lane, number: bundle.value.header.number)
    bundles[lane].append(bundle)
    facts[lane] += (0..<count).map { OperationID(bundle: place, index: $0).description }
  }

  private mutating func finalize() {
    let height = UInt64(blocks.count) + 5
    let kinds: [FinalEvent.Kind] = [
      .block(root: .zero, operations: 1),
      .closed(QuestionID(high: 1, low: height), .closed, truth: nil),
    ]
    blocks.append(
      kinds.enumerated().map {
        FinalEvent(height: height, index: UInt32($0), milliseconds: height, kind: $1)
      })
  }

  /// A node takes the next bundle of a lane; false when it has all.
  private func spread(_ lane: Int, to site: Site) -> Bool {
    guard site.held[lane] < bundles[lane].count else { return false }
    site.held[lane] += 1
    site.node.receive(bundles[lane][site.held[lane] - 1])
    return true
  }

  /// A node executes the next block; false when there is none.
  private func execute(at site: Site) -> Bool {
    let height = site.finality.executedHeight + 1
    guard height - 5 < UInt64(blocks.count) else { return false }
    let events = blocks[Int(height) - 5]
    site.finality.events += events
    site.finality.executedHeight = height
    site.service.events.becameFinal(events, through: height)
    return true
  }

  private mutating func step() throws {
    let site = sites[random.next(below: 2)]
    let client = clients[random.next(below: clients.count)]
    switch random.next(below: 40) {
    case 0..<4: write(random.next(below: 2))
    case 4..<10: _ = spread(random.next(below: 2), to: site)
    case 10: finalize()
    case 11, 12: _ = execute(at: site)
    case 13..<18:
      client.room = 1 + random.next(below: 4)
      client.subscription?.resume()
    case 18, 19: try client.follow(at: site.service)
    case 20 where random.next(below: 4) == 0:
      // Its clients notice nothing until they look for another.
      site.beginAnew()
    case 21..<25: site.node.now = site.node.now + .milliseconds(UInt64(random.next(below: 120)))
    default: site.turn()
    }
  }

  private mutating func run(_ seed: UInt64) throws {
    random = Xoshiro256(seed: seed)
    for _ in 0..<1_500 { try step() }
    for site in sites {
      for lane in 0..<2 { while spread(lane, to: site) {} }
      while execute(at: site) {}
    }
    for (index, client) in clients.enumerated() {
      client.room = .max
      try client.follow(at: sites[index % 2].service)
    }
    for site in sites { site.node.pass(milliseconds: 20_000) }
    let ends = blocks.joined().map { "h\($0.height)-\($0.index)" }
    for client in clients {
      for lane in 0..<2 {
        let name = bundles[lane].first?.value.header.lane.digest.hexadecimal ?? "none"
        #expect(client.names.filter { $0.hasPrefix(name) } == facts[lane])
      }
      #expect(client.names.filter { $0.hasPrefix("h") } == ends)
      #expect(client.names.count == facts.joined().count + ends.count)
    }
  }

  @Test(arguments: Tier.seeds(60))
  func `each client is told every event once, wherever it goes on`(seed: UInt64) throws {
    var trial = self
    try trial.run(seed)
  }
}
