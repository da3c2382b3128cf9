import ControlCore
import Primitives
import Records
import Testing
import Wire

@Suite struct KeyTests {
  @Test func `exactly one compare-and-set on the same version succeeds`() throws {
    var harness = StateHarness()
    let key = try name("counter")
    harness.apply(.put(key: key, value: [0], condition: .mustBeAbsent))
    for round in 1...20 as ClosedRange<UInt8> {
      let seen = try #require(harness.entry(key)?.version)
      let outcomes = (0..<4).map { writer in
        harness.apply(.put(key: key, value: [round, writer], condition: .version(seen)))
      }
      #expect(outcomes[0] == .put(created: 1, formerVersion: seen))
      let now = harness.state.revision
      for outcome in outcomes.dropFirst() {
        #expect(outcome == .refused(.conditionFailed(version: now)))
      }
      #expect(now == seen + 1 && harness.entry(key)?.value == [round, 0])
    }
    #expect(
      harness.apply(.delete(key: key, version: 1)) == .refused(.conditionFailed(version: 21)))
    #expect(harness.apply(.delete(key: key, version: 21)) == .deleted(formerVersion: 21))
    #expect(
      harness.apply(.delete(key: key, version: 21)) == .refused(.conditionFailed(version: 0)))
    #expect(harness.apply(.delete(key: key)) == .unchanged)
    harness.apply(.put(key: key, value: [], condition: .mustBeAbsent))
    #expect(harness.entry(key)?.created == 23)
  }

  @Test func `keys are listed in byte order with pagination`() throws {
    var harness = StateHarness()
    let texts = ["a", "a/", "a/b", "a/b/c", "a/é", "a/z", "a0", "b"]
    for text in texts.reversed() { harness.apply(.put(key: try name(text), value: [])) }
    let expected = texts.filter { $0.hasPrefix("a/") }
      .sorted { Array($0.utf8).lexicographicallyPrecedes(Array($1.utf8)) }
    var listed: [String] = []
    var after: ControlName?
    repeat {
      let query = ControlQuery.list(prefix: Array("a/".utf8), after: after, limit: 2)
      guard case .entries(let page, let more) = harness.state.evaluate(query).content else {
        Issue.record("another answer")
        return
      }
      #expect(page.count <= 2)
      listed += page.map(\.key.text)
      after = more ? page.last?.key : nil
    } while after != nil
    #expect(listed == expected)
    // A cursor before the prefix has no effect; one after it yields an empty page.
    let early = ControlQuery.list(prefix: Array("a/".utf8), after: try name("a"), limit: 1)
    #expect(
      harness.state.evaluate(early).content
        == .entries([try #require(harness.entry(try name("a/")))], more: true))
    let late = ControlQuery.list(prefix: Array("a/".utf8), after: try name("b"))
    #expect(harness.state.evaluate(late).content == .entries([], more: false))
  }

  @Test func `a response stays below the maximum frame size`() throws {
    var harness = StateHarness()
    let value = [UInt8](repeating: 7, count: ControlLimits.valueBytesMax)
    for number in 0..<20 { harness.apply(.put(key: try name("k\(number)"), value: value)) }
    let response = harness.state.evaluate(.list(prefix: []))
    guard case .entries(let page, let more) = response.content else {
      Issue.record("another answer")
      return
    }
    #expect(more && page.count == 8 && response.encoded.count < 1_024 * 1_024)
  }

  @Test func `bytes are counted and the store does not grow beyond its bound`() throws {
    var harness = StateHarness()
    let value = [UInt8](repeating: 7, count: ControlLimits.valueBytesMax - 6)
    for number in 100_000..<101_024 {
      let outcome = harness.apply(.put(key: try name("\(number)"), value: value))
      #expect(outcome == .put(created: harness.state.revision, formerVersion: 0))
    }
    #expect(harness.state.counts.storeBytes == ControlBounds.standard.storeBytes)
    let revision = harness.state.revision
    #expect(harness.apply(.put(key: try name("x"), value: [])) == .refused(.storeFull))
    #expect(
      harness.apply(.put(key: try name("100000"), value: value + [0])) == .refused(.storeFull))
    #expect(harness.state.revision == revision)
    // A write that does not grow the store still succeeds.
    harness.apply(.put(key: try name("100000"), value: value.dropLast()))
    #expect(harness.state.revision == revision + 1)
    #expect(
      harness.apply(.put(key: try name("x"), value: [])) == .put(created: 1_026, formerVersion: 0))
  }

  @Test func `names are text of bounded length without control characters`() {
    #expect(ControlName("") == nil)
    #expect(ControlName(String(repeating: "x", count: 512)) != nil)
    #expect(ControlName(String(repeating: "x", count: 513)) == nil)
    for bad in ["a\nb", "\u{0}", "\u{7f}", "x\u{85}", "\u{9f}"] { #expect(ControlName(bad) == nil) }
    for good in ["\u{a0}", "é", "漢字", "😀", " ", "~"] { #expect(ControlName(good)?.text == good) }
    for bad in [[0xff], [0xc2], [0xe6, 0xbc], [0xc0, 0x80], [0xed, 0xa0, 0x80]] as [[UInt8]] {
      #expect(ControlName(validating: bad) == nil)
    }
    // Composed and decomposed forms are two names.
    #expect(ControlName("\u{e9}") != ControlName("e\u{301}"))
  }

  @Test func `removed members stay out until restored, and the last voter cannot be removed`()
    throws
  {
    var harness = StateHarness()
    #expect(harness.apply(.setMember(node(1), role: .voter)) == .memberChanged)
    #expect(harness.notices == [.memberChanged(ControlMember(node: node(1), role: .voter))])
    #expect(harness.apply(.setMember(node(1), role: .voter)) == .unchanged)
    #expect(harness.apply(.setMember(node(1), role: .learner)) == .refused(.lastVoter))
    #expect(harness.apply(.removeMember(node(1))) == .refused(.lastVoter))
    harness.apply(.setMember(node(2), role: .voter))
    #expect(harness.apply(.removeMember(node(1))) == .memberChanged)
    #expect(harness.apply(.setMember(node(1), role: .edge)) == .refused(.memberRemoved))
    #expect(harness.state.member(node(1)) == ControlMember(node: node(1), role: nil))
    #expect(harness.apply(.restoreMember(node(1), role: .edge)) == .memberChanged)
    // A node can be removed before it has ever joined.
    harness.apply(.removeMember(node(3)))
    #expect(harness.apply(.setMember(node(3), role: .edge)) == .refused(.memberRemoved))
    #expect(harness.state.member(node(4)) == nil && harness.state.counts.voters == 1)
    for number in 4...ControlLimits.membersMax {
      harness.apply(.setMember(node(UInt64(number)), role: .edge))
    }
    #expect(harness.apply(.setMember(node(9_999), role: .edge)) == .refused(.tooManyMembers))
    #expect(harness.apply(.removeMember(node(9_998))) == .refused(.tooManyMembers))
    #expect(harness.state.members.count == ControlLimits.membersMax)
  }

  @Test func `a copy is unaffected by changes to the original`() throws {
    var generator = CommandGenerator(seed: 77)
    var harness = StateHarness()
    for _ in 0..<300 { harness.apply(from: &generator) }
    let copy = harness.state
    let bytes = copy.snapshotBytes
    for _ in 0..<300 { harness.apply(from: &generator) }
    #expect(copy.snapshotBytes == bytes && harness.state.snapshotBytes != bytes)
    #expect(copy.brokenInvariant == nil)
  }

  @Test func `an index that does not advance traps`() async {
    await #expect(processExitsWith: .failure) {
      var state = ControlState()
      var notices: [ControlNotice] = []
      let command = ControlCommand(operation: .grantLease(ttlMilliseconds: 1_000))
      _ = state.apply(command, index: 3, into: &notices)
      _ = state.apply(command, index: 3, into: &notices)
    }
  }
}
