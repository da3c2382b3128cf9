import ControlCore
import Primitives
import Records
import Testing
import Wire

@Suite struct SnapshotTests {
  /// Returns a small state with keys, leases, a lock, members, a setting and a session.
  private func small() throws -> StateHarness {
    var harness = StateHarness()
    let (first, second) = (try harness.lease(), try harness.lease())
    let (key, lockName) = (try name("k"), try name("d"))
    harness.apply(.put(key: key, value: [1, 2], lease: first))
    harness.apply(.put(key: try name("l"), value: []))
    harness.apply(.acquireLock(name: lockName, lease: first, wait: true))
    harness.apply(.acquireLock(name: lockName, lease: second, wait: true))
    harness.apply(.setMember(node(1), role: .voter))
    harness.apply(.removeMember(node(2)))
    harness.apply(.setSetting(.votersMax, value: 3))
    harness.apply(
      ControlCommand(
        session: ControlSession(number: 9, openedAt: 3), sequence: 4, acknowledgedBelow: 2,
        idempotency: Identifier(high: 1, low: 2), operation: .renewLease(second)))
    return harness
  }

  /// Expects `bytes` to be rejected, or to decode to a state that keeps its invariants, re-encodes
  /// identically and applies further commands. Returns whether they decode.
  private func expectRejectedOrValid(_ bytes: [UInt8], seed: UInt64) -> Bool {
    // Rejection is a valid result for corrupt input.
    guard var state = try? ControlState(snapshot: bytes, through: 1 << 40) else { return false }
    #expect(state.brokenInvariant == nil)
    #expect(state.snapshotBytes == bytes)
    var generator = CommandGenerator(seed: seed)
    var index = state.appliedIndex
    for _ in 0..<20 {
      index += 1
      var notices: [ControlNotice] = []
      _ = state.apply(generator.next(index: index), index: index, into: &notices)
    }
    #expect(state.brokenInvariant == nil)
    return true
  }

  @Test func `a small snapshot matches its golden bytes`() throws {
    let bytes = try small().state.snapshotBytes
    let head = "010a" + "0a" + "02" + "0103" + "02c0f0f50b"
    let members =
      "02" + "0000000000000001" + String(repeating: "0", count: 48) + "01"
      + "0000000000000002" + String(repeating: "0", count: 48) + "00"
    let leases = "02" + "01e80700" + "02e80701"
    let keys = "02" + "016b020102030301" + "016c00040400"
    let locks = "01" + "016401050102"
    let result = "0a" + "0402e80701"
    let sessions = "00" + "01" + "0900000000000000" + "0a0201" + "04" + result
    let text = Hexadecimal.text(bytes)
    let digest = text.dropLast(result.utf8.count).suffix(64)
    let idempotencyKeys = "01" + "0000000000000001" + "0000000000000002" + digest + result
    #expect(text == head + members + leases + keys + locks + sessions + idempotencyKeys)
  }

  @Test func `every truncation is rejected`() throws {
    let bytes = try small().state.snapshotBytes
    for count in 0..<bytes.count {
      #expect(throws: (any Error).self) {
        try ControlState(snapshot: Array(bytes.prefix(count)), through: .max)
      }
    }
    #expect(throws: WireError.trailingBytes) {
      try ControlState(snapshot: bytes + [0], through: .max)
    }
  }

  @Test func `every bit flip yields an error or a valid state`() throws {
    let bytes = try small().state.snapshotBytes
    var accepted = 0
    for offset in bytes.indices {
      for bit in 0..<8 {
        var changed = bytes
        changed[offset] ^= 1 << bit
        if expectRejectedOrValid(changed, seed: UInt64(offset)) { accepted += 1 }
      }
    }
    // Both occur: values, node keys and digests are unconstrained, but counts and order are not.
    #expect((500...(bytes.count * 8 - 200)).contains(accepted))
  }

  @Test(arguments: 0..<12 as Range<UInt64>)
  func `random corruption yields an error or a valid state`(seed: UInt64) throws {
    var generator = CommandGenerator(seed: seed)
    var harness = StateHarness()
    for _ in 0..<60 { harness.apply(from: &generator) }
    let bytes = harness.state.snapshotBytes
    var random = Xoshiro256(seed: seed, purpose: "damage")
    var accepted = 0
    for _ in 0..<120 {
      var changed = bytes
      for _ in 0...random.next(below: 3) {
        let offset = random.next(below: changed.count)
        switch random.next(below: 5) {
        case 0: changed[offset] = UInt8(truncatingIfNeeded: random.next())
        case 1: changed[offset] &+= 1
        case 2: changed.remove(at: offset)
        case 3: changed.insert(UInt8(truncatingIfNeeded: random.next()), at: offset)
        default: changed.swapAt(offset, random.next(below: changed.count))
        }
      }
      if expectRejectedOrValid(changed, seed: seed) { accepted += 1 }
    }
    #expect((1..<120).contains(accepted))
  }

  @Test func `a snapshot with a later index or an excessive count is rejected`() throws {
    let harness = try small()
    let bytes = harness.state.snapshotBytes
    #expect(throws: WireError.overLimit) {
      try ControlState(snapshot: bytes, through: harness.index - 1)
    }
    let restored = try ControlState(snapshot: bytes, through: harness.index)
    #expect(restored.appliedIndex == harness.index)
    // A million members, of which none is present.
    var writer = WireWriter()
    writer.writeRaw(bytes.prefix(11))
    writer.writeVariable(1_000_000)
    #expect(throws: WireError.overLimit) {
      try ControlState(snapshot: writer.bytes, through: .max)
    }
  }

  @Test func `results of future revisions and duplicate idempotency keys are rejected`() throws {
    let bytes = try small().state.snapshotBytes
    // The idempotency key (16 bytes), the operation's digest (32) and the result (6, revision
    // first).
    let entry = Array(bytes.suffix(54))
    var later = bytes
    later[later.count - 6] += 1
    #expect(throws: WireError.invalid("a result of a later revision")) {
      try ControlState(snapshot: later, through: .max)
    }
    var duplicated = bytes + entry
    duplicated[bytes.count - 55] = 2
    #expect(throws: WireError.notCanonical) {
      try ControlState(snapshot: duplicated, through: .max)
    }
    duplicated[bytes.count] ^= 1
    let restored = try ControlState(snapshot: duplicated, through: .max)
    #expect(restored.counts.idempotencyKeys == 2)
  }

  @Test func `bounds hold for snapshots too`() throws {
    let harness = try small()
    let bytes = harness.state.snapshotBytes
    var bounds = ControlBounds()
    func expectRejected(_ change: (inout ControlBounds) -> Void) {
      bounds = ControlBounds()
      change(&bounds)
      #expect(throws: WireError.overLimit) {
        try ControlState(snapshot: bytes, through: .max, bounds: bounds)
      }
    }
    expectRejected { $0.keyCount = 1 }
    expectRejected { $0.storeBytes = 4 }
    expectRejected { $0.leases = 1 }
    expectRejected { $0.locks = 0 }
    expectRejected { $0.waiters = 0 }
    expectRejected { $0.attachmentsPerLease = 1 }
  }

  @Test func `a newer setting is encoded only while set, and requires its protocol version`()
    throws
  {
    var harness = StateHarness(protocolVersion: 4)
    let before = harness.state.evaluate(.settings).encoded
    harness.apply(.setSetting(.writesPerMinute, value: 60))
    let bytes = harness.state.snapshotBytes
    // Format, index, revision and four settings; the third is the protocol version.
    #expect(Hexadecimal.text(Array(bytes.prefix(15))) == "02010104" + "010502c0f0f50b" + "0304043c")
    let restored = try ControlState(snapshot: bytes, through: .max)
    #expect(restored.settings.writesPerMinute == 60)
    var early = bytes
    early[12] = 3
    #expect(throws: WireError.invalid("a setting that the protocol version lacks")) {
      try ControlState(snapshot: early, through: .max)
    }
    harness.apply(.setSetting(.writesPerMinute, value: 0))
    // All but the revision, which comes first.
    #expect(harness.state.evaluate(.settings).encoded.dropFirst() == before.dropFirst())
    #expect(!ControlState(protocolVersion: 3).allows(.setSetting(.writesPerMinute, value: 60)))
  }

  @Test func `backup recipients need version 7, and survive snapshots and a restore`() throws {
    let keys = [Digest(words: 1, 0, 0, 0), Digest(words: 2, 0, 0, 0)].sorted()
    #expect(!ControlState(protocolVersion: 6).allows(.setBackupRecipients(keys)))
    var harness = StateHarness(protocolVersion: 7)
    let before = harness.state.evaluate(.settings).encoded
    #expect(harness.apply(.setBackupRecipients(keys)) == .settingChanged)
    #expect(harness.apply(.setBackupRecipients(keys)) == .unchanged)
    var bytes = harness.state.snapshotBytes
    let restored = try ControlState(snapshot: bytes, through: .max)
    #expect(restored.settings.backupRecipients == keys)
    let next = restored.successor(
      founders: [], indexGap: 1, webhookCursor: "", protocolVersion: ProtocolVersion.floor)
    #expect(next.settings.backupRecipients == keys)
    // The protocol version, then the tag and the count of the recipients.
    #expect(Array(bytes[11...14]) == [3, 7, 5, 2])
    bytes[12] = 6
    #expect(throws: WireError.invalid("a setting that the protocol version lacks")) {
      try ControlState(snapshot: bytes, through: .max)
    }
    harness.apply(.setBackupRecipients([]))
    #expect(harness.state.evaluate(.settings).encoded.dropFirst() == before.dropFirst())
    let duplicated = [28, 2] + keys[0].bytes + keys[0].bytes
    #expect(throws: WireError.notCanonical) { try ControlOperation(decoding: duplicated) }
  }

  @Test func `the snapshot of a full state fits the snapshot size limit`() {
    // The maximum encoded size of each item, from its field widths.
    let number = 10
    let bounds = ControlBounds.standard
    let result = number + 1 + 1 + 2 * number + 5
    let event = 2 + ControlLimits.webhookEventBytes + number + 2
    let filterBytes = 2 * ControlLimits.webhookTopicsMax * (1 + ControlLimits.webhookNameBytes)
    let webhook =
      80 + ControlLimits.webhookURLBytes + filterBytes + ControlLimits.webhookCursorBytes
      + (1 + ControlLimits.webhookDeadMax) * event + 4 * number
    let total =
      bounds.storeBytes + bounds.keyCount * (2 + 3 + 3 * number) + bounds.leases * (2 * number + 5)
      + bounds.locks * (2 + 3 * number + 2) + bounds.waiters * (2 * number + 5)
      + ControlLimits.membersMax * 33 + bounds.sessions * (8 + 3 * number)
      + bounds.results * (number + result) + bounds.idempotencyKeys * (48 + number + result)
      + bounds.webhooks * webhook + 1_024
    let swarm = 64 * webhook + 4_000 * 4 * number + 10_000 * 16 + ControlLimits.membersMax * 40
    let swarms =
      bounds.scopeBytes + bounds.scopeBytes / 64 * (22 + 3 * number) + bounds.queueBytes
      + ControlLimits.swarmsMax * swarm
    #expect(total + swarms < RaftSnapshotMetadata.chunksMax * RaftSnapshotMetadata.chunkBytes)
  }
}
