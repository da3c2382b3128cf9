import ControlCore
import Primitives
import Records
import Testing
import Wire

@Suite struct WebhookTests {
  static func id(_ number: UInt64) -> WebhookID { WebhookID(high: 0, low: number) }
  static func agent(_ number: UInt64) -> AgentID { AgentID(high: 7, low: number) }

  static func terms(
    _ number: UInt64, of owner: AgentID? = agent(1), url: String = "https://a.b", secret: UInt64 = 1
  ) -> WebhookSpec {
    WebhookSpec(
      id: id(number), owner: owner, url: url, topics: ["questions"], types: [],
      secret: Digest(words: secret, 0, 0, 0))
  }

  private static let progress: WebhookProgress = {
    var progress = WebhookProgress(cursor: "h7")
    progress.failure = .init(
      event: "e", count: 2, retryMilliseconds: 300, reason: WebhookReason(code: 500))
    progress.dead = [.init(event: "d", milliseconds: 9, reason: .noResponse)]
    progress.isEnded = true
    progress.redeliveryCompleted = 1
    return progress
  }()

  /// One command of each kind, with the encoding that follows the empty session header.
  static let golden: [(operation: ControlOperation, hexadecimal: String)] = [
    (
      .setWebhook(terms(1), after: "0"),
      "14" + encodedID(1) + "01" + "00000000000000070000000000000001"
        + "0b68747470733a2f2f612e62" + "01097175657374696f6e73" + "00" + "0000000000000001"
        + String(repeating: "0", count: 48) + "0130"
    ), (.deleteWebhook(id(2), by: nil), "15" + encodedID(2) + "00"),
    (
      .updateWebhooks([.redeliver(id(1), by: nil), .progress(id(2), since: 7, progress)]),
      "1602" + encodedID(1) + "0000" + encodedID(2) + "0107" + "026837" + "01016502ac02f401"
        + "010164090200" + "01" + "01"
    ),
  ]

  private static func encodedID(_ number: UInt64) -> String { Hexadecimal.text(id(number).bytes) }

  /// Returns a state with an agent's webhook, which has delivery progress, and an operator's.
  static func harness() -> StateHarness {
    var harness = StateHarness(protocolVersion: 5)
    harness.apply(.setWebhook(terms(1), after: "0"))
    harness.apply(.setWebhook(terms(2, of: nil), after: "h5.r1"))
    harness.apply(.updateWebhooks([.progress(id(1), since: 1, progress)]))
    return harness
  }

  // MARK: Commands

  @Test func `creating a webhook is idempotent, even with a different secret`() {
    var harness = StateHarness(protocolVersion: 5)
    #expect(harness.apply(.setWebhook(Self.terms(1), after: "0")) == .webhooksChanged)
    #expect(harness.apply(.setWebhook(Self.terms(1, secret: 2), after: "h9")) == .unchanged)
    #expect(harness.state.webhook(Self.id(1))?.spec.secret == Digest(words: 1, 0, 0, 0))
    #expect(harness.state.webhook(Self.id(1))?.progress.cursor == "0")
    for other in [Self.terms(1, url: "https://a.c"), Self.terms(1, of: nil)] {
      #expect(harness.apply(.setWebhook(other, after: "0")) == .refused(.idempotencyReused))
    }
    #expect(harness.state.revision == 1 && harness.state.brokenInvariant == nil)
  }

  @Test func `only the owner or the operator can delete a webhook`() {
    var harness = Self.harness()
    #expect(harness.apply(.deleteWebhook(Self.id(1), by: Self.agent(2))) == .unchanged)
    #expect(harness.apply(.deleteWebhook(Self.id(2), by: Self.agent(1))) == .unchanged)
    #expect(harness.apply(.deleteWebhook(Self.id(1), by: Self.agent(1))) == .webhooksChanged)
    #expect(harness.apply(.deleteWebhook(Self.id(2), by: nil)) == .webhooksChanged)
    #expect(harness.apply(.deleteWebhook(Self.id(2), by: nil)) == .unchanged)
    #expect(harness.state.webhooks.isEmpty)
  }

  @Test func `the number of webhooks is limited per owner and in total`() {
    var bounds = ControlBounds()
    bounds.webhooks = 3
    bounds.webhooksPerOwner = 2
    var harness = StateHarness(bounds: bounds, protocolVersion: 5)
    let refused = ControlOutcome.refused(.tooManyWebhooks)
    #expect(harness.apply(.setWebhook(Self.terms(1), after: "0")) == .webhooksChanged)
    #expect(harness.apply(.setWebhook(Self.terms(2), after: "0")) == .webhooksChanged)
    #expect(harness.apply(.setWebhook(Self.terms(3), after: "0")) == refused)
    #expect(harness.apply(.setWebhook(Self.terms(3, of: nil), after: "0")) == .webhooksChanged)
    #expect(harness.apply(.setWebhook(Self.terms(4, of: nil), after: "0")) == refused)
    #expect(harness.apply(.deleteWebhook(Self.id(1), by: nil)) == .webhooksChanged)
    #expect(harness.apply(.setWebhook(Self.terms(4, of: nil), after: "0")) == .webhooksChanged)
    #expect(harness.state.brokenInvariant == nil)
  }

  @Test func `progress based on a stale version is ignored`() {
    var harness = Self.harness()
    let version = harness.state.revision
    #expect(harness.state.webhook(Self.id(1))?.version == version)
    var later = WebhookProgress(cursor: "h8")
    #expect(
      harness.apply(.updateWebhooks([.progress(Self.id(1), since: 1, later)])) == .unchanged)
    #expect(harness.state.webhook(Self.id(1))?.progress == Self.progress)
    // The valid updates of a batch still apply.
    let updates: [WebhookUpdate] = [
      .progress(Self.id(1), since: 1, later), .progress(Self.id(2), since: 2, later),
      .redeliver(Self.id(1), by: Self.agent(2)),
    ]
    #expect(harness.apply(.updateWebhooks(updates)) == .webhooksChanged)
    #expect(harness.state.webhook(Self.id(1))?.progress == Self.progress)
    #expect(harness.state.webhook(Self.id(2))?.progress == later)
    later.cursor = "h9"
    #expect(
      harness.apply(.updateWebhooks([.progress(Self.id(1), since: version, later)]))
        == .webhooksChanged)
  }

  @Test func `a redelivery request reopens an ended webhook and notifies the dispatcher`() {
    var harness = Self.harness()
    #expect(harness.state.webhook(Self.id(1))?.isOpen == false)
    let before = harness.state.webhooksChanged
    #expect(
      harness.apply(.updateWebhooks([.redeliver(Self.id(1), by: Self.agent(2))])) == .unchanged)
    #expect(
      harness.apply(.updateWebhooks([.redeliver(Self.id(1), by: Self.agent(1))]))
        == .webhooksChanged)
    #expect(harness.state.webhook(Self.id(1))?.isOpen == true)
    #expect(harness.state.webhooksChanged > before)
    // A progress update does not notify dispatchers.
    let changed = harness.state.webhooksChanged
    let progress = WebhookProgress(cursor: "h8")
    harness.apply(.updateWebhooks([.progress(Self.id(2), since: 2, progress)]))
    #expect(harness.state.webhooksChanged == changed)
  }

  @Test func `webhooks require protocol version 5`() {
    #expect(!ControlState(protocolVersion: 4).allows(.setWebhook(Self.terms(1), after: "0")))
    #expect(!ControlState(protocolVersion: 4).allows(.deleteWebhook(Self.id(1), by: nil)))
    #expect(!ControlState(protocolVersion: 4).allows(.updateWebhooks([])))
    #expect(ControlState(protocolVersion: 5).allows(.updateWebhooks([])))
  }

  @Test func `URLs that are empty, too long or not visible ASCII are rejected`() {
    for url in ["https://ä.b", "https://a b", "", "https://a\n"] {
      let bytes = ControlOperation.setWebhook(Self.terms(1, url: url), after: "0").encoded
      #expect(throws: WireError.self) { try ControlOperation(decoding: bytes) }
    }
    let long = String(repeating: "a", count: ControlLimits.webhookURLBytes + 1)
    let bytes = ControlOperation.setWebhook(Self.terms(1, url: long), after: "0").encoded
    #expect(throws: WireError.overLimit) { try ControlOperation(decoding: bytes) }
  }

  @Test func `listing resumes after a cursor and shows an agent only its own webhooks`() {
    var harness = Self.harness()
    harness.apply(.setWebhook(Self.terms(3), after: "0"))
    func listed(_ query: ControlQuery) -> [WebhookID] {
      guard case .webhooks(let webhooks, _) = harness.state.evaluate(query).content else {
        return []
      }
      return webhooks.map(\.spec.id)
    }
    #expect(listed(.webhooks(of: nil)) == [Self.id(1), Self.id(2), Self.id(3)])
    #expect(listed(.webhooks(of: Self.agent(1))) == [Self.id(1), Self.id(3)])
    #expect(listed(.webhooks(of: nil, after: Self.id(1), limit: 1)) == [Self.id(2)])
    #expect(
      harness.state.evaluate(.webhooks(of: Self.agent(1), limit: 1)).content
        == .webhooks([harness.state.webhooks[0]], more: true))
  }

  // MARK: Snapshots

  @Test func `a state without webhooks keeps the older snapshot format`() {
    var (with, without) = (StateHarness(protocolVersion: 5), StateHarness(protocolVersion: 5))
    with.apply(.setWebhook(Self.terms(1), after: "0"))
    with.apply(.deleteWebhook(Self.id(1), by: nil))
    without.apply(.setSetting(.votersMax, value: 3))
    without.apply(.setSetting(.votersMax, value: ControlSetting.votersMax.defaultValue))
    #expect(with.state.snapshotBytes == without.state.snapshotBytes)
    #expect(without.state.snapshotBytes.first == 2)
  }

  @Test func `webhooks round-trip at the end of a snapshot`() throws {
    let harness = Self.harness()
    let bytes = harness.state.snapshotBytes
    #expect(bytes.first == 3)
    let restored = try ControlState(snapshot: bytes, through: harness.index)
    #expect(restored.webhooks == harness.state.webhooks)
    #expect(restored.snapshotBytes == bytes && restored.brokenInvariant == nil)
    #expect(restored.webhooksChanged == restored.revision)
    for count in 0..<bytes.count {
      #expect(throws: WireError.self) {
        try ControlState(snapshot: Array(bytes.prefix(count)), through: .max)
      }
    }
    #expect(throws: WireError.trailingBytes) {
      try ControlState(snapshot: bytes + [0], through: .max)
    }
  }

  @Test func `a bit flip in a snapshot yields an error or a valid state`() throws {
    let bytes = Self.harness().state.snapshotBytes
    var accepted = 0
    for offset in bytes.indices {
      for bit in 0..<8 {
        var changed = bytes
        changed[offset] ^= 1 << bit
        // Rejection is a valid result for corrupt input.
        guard let state = try? ControlState(snapshot: changed, through: .max) else { continue }
        accepted += 1
        #expect(state.brokenInvariant == nil)
        #expect(state.snapshotBytes == changed)
      }
    }
    // Secrets and ids are unconstrained.
    #expect((500..<bytes.count * 8 - 100).contains(accepted))
  }

  @Test func `snapshots enforce the protocol version and bounds of webhooks`() throws {
    let bytes = Self.harness().state.snapshotBytes
    var bounds = ControlBounds()
    bounds.webhooks = 1
    #expect(throws: WireError.overLimit) {
      try ControlState(snapshot: bytes, through: .max, bounds: bounds)
    }
    // Every state has two settings; the third is the protocol version.
    let versionRange = try #require(bytes.firstRange(of: [0x03, 0x05]))
    var early = bytes
    early[versionRange.lowerBound + 1] = 4
    #expect(throws: WireError.notCanonical) { try ControlState(snapshot: early, through: .max) }
  }
}
