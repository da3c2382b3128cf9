import ControlCore
import Primitives
import Testing
import WebhookCore

struct WebhookCourierTests {
  private static let refusal = WebhookDeliveryQueue.Outcome.failed(WebhookReason(code: 500))

  @Test(arguments: 0..<300 as Range<UInt64>)
  func `whatever fails, every event arrives or is listed until it does`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed, purpose: "ends")
    var world = try DeliveryWorld(
      seed: seed, ends: (0..<60).map { $0 == 59 || random.next(below: 3) == 0 })
    // Some receivers are mostly there, others mostly not.
    let failures = random.next(below: 10)
    for _ in 0..<600 {
      switch world.random.next(below: 14) {
      case 0, 1, 2: world.feed(upTo: 1 + world.random.next(below: 6))
      case 3, 4, 5: world.post()
      case 6, 7, 8:
        let isRefused = world.random.next(below: 10) < failures
        try world.end(isRefused ? Self.refusal : .taken)
      case 9: world.milliseconds += [1_000, 400_000, 40_000_000][world.random.next(below: 3)]
      case 10: try world.tell(isLost: world.random.next(below: 4) == 0)
      case 11: if world.random.next(below: 4) == 0 { try world.takeOver() }
      case 12: try world.seek(isThere: world.random.next(below: 8) > 0)
      default:
        switch world.random.next(below: 12) {
        case 0: try world.end(.unwanted)
        case 1, 2:
          world.apply(.redeliver(DeliveryWorld.id, by: nil))
          try world.follow()
        default: break
        }
      }
      #expect(try world.missing == [], "W1")
    }
    // The receiver is well again, and its owner wants what it has not taken.
    try world.end(Self.refusal)
    world.apply(.redeliver(DeliveryWorld.id, by: nil))
    try world.follow()
    var turns = 0
    while world.courier.progress.cursor != "h60" || !world.courier.progress.dead.isEmpty {
      turns += 1
      try #require(turns < 1_000, "\(world.courier.progress)")
      world.feed()
      try world.seek()
      world.post()
      try world.end(.taken)
    }
    #expect(world.taken.allSatisfy { $0 > 0 })
    #expect(world.courier.progress.failure == nil && world.courier.waiting.count == 0)
    try world.tell()
    #expect(try world.webhook.progress == world.courier.progress)
    #expect(try world.webhook.isOpen && !world.courier.hasNews)
  }

  @Test func `pauses grow, then the event is listed and the next one comes`() throws {
    var world = try DeliveryWorld(ends: [true, true])
    world.feed()
    world.feed()
    for pause: UInt64 in [5, 300, 1_800, 7_200, 18_000, 36_000] {
      #expect(world.post()?.event == "e0")
      try world.end(Self.refusal)
      #expect(world.courier.progress.cursor == "h0")
      world.milliseconds += pause * 1_000 - 1
      #expect(world.post() == nil)
      world.milliseconds += 1
    }
    #expect(world.post()?.event == "e0")
    try world.end(.failed(.noResponse))
    let dead = try #require(world.courier.progress.dead.first)
    #expect(dead.event == "e0" && dead.reason == .noResponse)
    #expect(dead.milliseconds == world.milliseconds)
    #expect(world.courier.progress.cursor == "h1" && world.courier.progress.failure == nil)
    #expect(world.post()?.event == "e1")
  }

  @Test func `Retry-After is honoured up to an hour, and cannot use up the tries`() throws {
    var world = try DeliveryWorld(ends: [true])
    world.feed()
    for (asked, pause) in [(12, 12), (86_400, 3_600), (1, 1_800)] as [(UInt64, UInt64)] {
      #expect(world.post()?.event == "e0")
      try world.end(.deferred(WebhookReason(code: 429), milliseconds: asked * 1_000))
      world.milliseconds += pause * 1_000 - 1
      #expect(world.post() == nil)
      world.milliseconds += 1
    }
  }

  @Test func `whoever goes on waits as long as the one before, and counts on`() throws {
    var world = try DeliveryWorld(ends: [true])
    world.feed()
    for _ in 0..<3 {
      world.post()
      try world.end(Self.refusal)
      #expect(world.courier.hasNews)
      try world.tell()
      try world.takeOver()
      world.feed()
      #expect(world.post() == nil)
      world.milliseconds = try #require(world.courier.progress.failure?.retryMilliseconds)
    }
    #expect(world.courier.progress.failure?.count == 3)
    world.post()
    try world.end(.taken)
    #expect(world.courier.progress.failure == nil && world.courier.progress.cursor == "h1")
  }

  @Test func `who was overtaken is told so, and its word does not count`() throws {
    var world = try DeliveryWorld(ends: [true, true])
    var former = world.courier
    world.feed()
    world.post()
    try world.end(.taken)
    try world.tell()
    let progress = try world.webhook.progress
    #expect(progress.cursor == "h1")
    #expect(world.apply(former.tell()) == .unchanged)
    let goesOn = try former.follow(world.webhook)
    #expect(!goesOn)
    #expect(try world.webhook.progress == progress)
    try world.follow()
    #expect(world.post()?.event == nil)
  }

  @Test func `a receiver that wants nothing more gets nothing until its owner says so`() throws {
    var world = try DeliveryWorld(ends: [true, true])
    world.feed()
    world.feed()
    world.post()
    try world.end(.unwanted)
    #expect(world.post() == nil)
    try world.tell()
    #expect(try world.webhook.isOpen == false)
    world.apply(.redeliver(DeliveryWorld.id, by: nil))
    #expect(try world.webhook.isOpen)
    try world.takeOver()
    world.feed()
    #expect(world.post()?.event == "e0")
  }

  @Test func `what waits is bounded`() throws {
    var world = try DeliveryWorld(ends: Array(repeating: true, count: 100))
    for _ in 0..<100 { world.feed() }
    #expect(world.courier.waiting.count == WebhookDeliveryQueue.eventsMax)
    world.post()
    try world.end(.taken)
    #expect(world.courier.hasRoom)
    let long = WebhookDeliveryQueue.Payload(
      event: "long", body: Array(repeating: 0, count: WebhookDeliveryQueue.bytesMax))
    var courier = try WebhookDeliveryQueue(world.webhook)
    let hasRoom = courier.take([long], cursor: nil)
    #expect(!hasRoom)
  }

  @Test func `of dead events the latest are listed`() throws {
    let count = ControlLimits.webhookDeadMax + 1
    var world = try DeliveryWorld(ends: Array(repeating: true, count: count))
    for _ in 0..<count {
      world.feed()
      for _ in 0...WebhookDeliveryQueue.pauses.count {
        world.post()
        try world.end(Self.refusal)
        world.milliseconds += 36_000_000
      }
    }
    let dead = world.courier.progress.dead.map(\.event)
    #expect(dead == (1..<count).map { "e\($0)" })
    // The control state takes as much.
    try world.tell()
    #expect(try world.webhook.progress.dead.count == ControlLimits.webhookDeadMax)
  }
}
