import ControlCore
import Primitives
import Testing
import WebhookCore

struct WebhookDeliveryQueueTests {
  private static let serverError = WebhookDeliveryQueue.Outcome.failed(WebhookReason(code: 500))

  @Test(arguments: 0..<300 as Range<UInt64>)
  func `every event is delivered or dead-lettered under faults`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed, purpose: "ends")
    var harness = try DeliveryHarness(
      seed: seed, hasCursor: (0..<60).map { $0 == 59 || random.next(below: 3) == 0 })
    // The receiver's failure rate varies by seed.
    let failures = random.next(below: 10)
    for _ in 0..<600 {
      switch harness.random.next(below: 14) {
      case 0, 1, 2: harness.feed(upTo: 1 + harness.random.next(below: 6))
      case 3, 4, 5: harness.post()
      case 6, 7, 8:
        let isRejected = harness.random.next(below: 10) < failures
        try harness.complete(isRejected ? Self.serverError : .accepted)
      case 9: harness.milliseconds += [1_000, 400_000, 40_000_000][harness.random.next(below: 3)]
      case 10: try harness.saveProgress(isLost: harness.random.next(below: 4) == 0)
      case 11: if harness.random.next(below: 4) == 0 { try harness.failOver() }
      case 12: try harness.loadDeadLetter(isAvailable: harness.random.next(below: 8) > 0)
      default:
        switch harness.random.next(below: 12) {
        case 0: try harness.complete(.gone)
        case 1, 2:
          harness.apply(.redeliver(DeliveryHarness.id, by: nil))
          try harness.reconcile()
        default: break
        }
      }
      #expect(try harness.missing == [], "W1")
    }
    // The receiver recovers, and the webhook's owner requests redelivery.
    try harness.complete(Self.serverError)
    harness.apply(.redeliver(DeliveryHarness.id, by: nil))
    try harness.reconcile()
    var turns = 0
    while harness.queue.progress.cursor != "h60" || !harness.queue.progress.dead.isEmpty {
      turns += 1
      try #require(turns < 1_000, "\(harness.queue.progress)")
      harness.feed()
      try harness.loadDeadLetter()
      harness.post()
      try harness.complete(.accepted)
    }
    #expect(harness.deliveryCounts.allSatisfy { $0 > 0 })
    #expect(harness.queue.progress.failure == nil && harness.queue.backlog.count == 0)
    try harness.saveProgress()
    #expect(try harness.webhook.progress == harness.queue.progress)
    #expect(try harness.webhook.isOpen && !harness.queue.needsReport)
  }

  @Test func `retries back off, then the event is dead-lettered and the next one is sent`() throws {
    var harness = try DeliveryHarness(hasCursor: [true, true])
    harness.feed()
    harness.feed()
    for delay: UInt64 in [5, 300, 1_800, 7_200, 18_000, 36_000] {
      #expect(harness.post()?.event == "e0")
      try harness.complete(Self.serverError)
      #expect(harness.queue.progress.cursor == "h0")
      harness.milliseconds += delay * 1_000 - 1
      #expect(harness.post() == nil)
      harness.milliseconds += 1
    }
    #expect(harness.post()?.event == "e0")
    try harness.complete(.failed(.noResponse))
    let dead = try #require(harness.queue.progress.dead.first)
    #expect(dead.event == "e0" && dead.reason == .noResponse)
    #expect(dead.milliseconds == harness.milliseconds)
    #expect(harness.queue.progress.cursor == "h1" && harness.queue.progress.failure == nil)
    #expect(harness.post()?.event == "e1")
  }

  @Test func `Retry-After is honoured up to an hour and cannot exhaust the retries`() throws {
    var harness = try DeliveryHarness(hasCursor: [true])
    harness.feed()
    for (retryAfter, delay) in [(12, 12), (86_400, 3_600), (1, 1_800)] as [(UInt64, UInt64)] {
      #expect(harness.post()?.event == "e0")
      try harness.complete(.deferred(WebhookReason(code: 429), milliseconds: retryAfter * 1_000))
      harness.milliseconds += delay * 1_000 - 1
      #expect(harness.post() == nil)
      harness.milliseconds += 1
    }
  }

  @Test func `the retry delay and attempt count survive a failover`() throws {
    var harness = try DeliveryHarness(hasCursor: [true])
    harness.feed()
    for _ in 0..<3 {
      harness.post()
      try harness.complete(Self.serverError)
      #expect(harness.queue.needsReport)
      try harness.saveProgress()
      try harness.failOver()
      harness.feed()
      #expect(harness.post() == nil)
      harness.milliseconds = try #require(harness.queue.progress.failure?.retryMilliseconds)
    }
    #expect(harness.queue.progress.failure?.count == 3)
    harness.post()
    try harness.complete(.accepted)
    #expect(harness.queue.progress.failure == nil && harness.queue.progress.cursor == "h1")
  }

  @Test func `a superseded node stops, and its progress update is ignored`() throws {
    var harness = try DeliveryHarness(hasCursor: [true, true])
    var former = harness.queue
    harness.feed()
    harness.post()
    try harness.complete(.accepted)
    try harness.saveProgress()
    let progress = try harness.webhook.progress
    #expect(progress.cursor == "h1")
    #expect(harness.apply(former.reportProgress()) == .unchanged)
    let isCurrent = try former.reconcile(harness.webhook)
    #expect(!isCurrent)
    #expect(try harness.webhook.progress == progress)
    try harness.reconcile()
    #expect(harness.post()?.event == nil)
  }

  @Test func `a receiver that opts out disables the webhook until its owner resumes it`() throws {
    var harness = try DeliveryHarness(hasCursor: [true, true])
    harness.feed()
    harness.feed()
    harness.post()
    try harness.complete(.gone)
    #expect(harness.post() == nil)
    try harness.saveProgress()
    #expect(try harness.webhook.isOpen == false)
    harness.apply(.redeliver(DeliveryHarness.id, by: nil))
    #expect(try harness.webhook.isOpen)
    try harness.failOver()
    harness.feed()
    #expect(harness.post()?.event == "e0")
  }

  @Test func `the queue is bounded by event count and bytes`() throws {
    var harness = try DeliveryHarness(hasCursor: Array(repeating: true, count: 100))
    for _ in 0..<100 { harness.feed() }
    #expect(harness.queue.backlog.count == WebhookDeliveryQueue.eventsMax)
    harness.post()
    try harness.complete(.accepted)
    #expect(harness.queue.hasCapacity)
    let long = WebhookDeliveryQueue.Payload(
      event: "long", body: Array(repeating: 0, count: WebhookDeliveryQueue.bytesMax))
    var queue = try WebhookDeliveryQueue(harness.webhook)
    let hasCapacity = queue.enqueue([long], cursor: nil)
    #expect(!hasCapacity)
  }

  @Test func `only the most recent dead letters are kept`() throws {
    let count = ControlLimits.webhookDeadMax + 1
    var harness = try DeliveryHarness(hasCursor: Array(repeating: true, count: count))
    for _ in 0..<count {
      harness.feed()
      for _ in 0...WebhookDeliveryQueue.retryDelays.count {
        harness.post()
        try harness.complete(Self.serverError)
        harness.milliseconds += 36_000_000
      }
    }
    let dead = harness.queue.progress.dead.map(\.event)
    #expect(dead == (1..<count).map { "e\($0)" })
    // The control state accepts a list of that size.
    try harness.saveProgress()
    #expect(try harness.webhook.progress.dead.count == ControlLimits.webhookDeadMax)
  }
}
