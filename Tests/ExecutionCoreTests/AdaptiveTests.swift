import Operations
import PanelCore
import Primitives
import Records
import Testing
import Wire

extension Consultation {
  fileprivate init(
    _ rule: PanelRule, members: UInt64, grace: UInt32 = 0, record: TrackRecord? = nil,
    _ change: (inout ConsultationOptions) -> Void = { _ in }
  ) {
    var (request, options, panel) = (
      Make.request(), ConsultationOptions(), Make.panel(members: members)
    )
    options.graceSeconds = grace
    change(&options)
    (request.procedure.rule, request.options, panel.policy) = (rule, options, PanelPolicy())
    self.init(
      request, to: panel,
      calibration: record?.projected(onto: panel.members).calibration(for: .adaptive, minimum: 2),
      at: 1)
  }

  /// Runs a block with one draft; 0 is a pass.
  fileprivate mutating func say(
    _ value: UInt64, by member: UInt64, action: UInt64 = 0, wording: UInt64 = 0,
    fields: [UInt8]? = nil
  ) {
    var item =
      value == 0
      ? Make.pass(by: Make.agent(member), step: steps.count - 1)
      : Make.draft(value, by: Make.agent(member), step: steps.count - 1)
    item.keys = .init()
    item.keys?.action = KeyedHash(high: 0, low: action)
    item.keys?.wording = KeyedHash(high: 0, low: wording)
    item.fieldBytes = fields?.flatMap { Array(repeating: $0, count: Contribution.fieldHashBytes) }
    add(item)
    wait(0)
  }

  fileprivate mutating func wait(_ milliseconds: UInt64) {
    if isDue(at: step.changedAt + milliseconds) { advance(at: step.changedAt + milliseconds) }
  }

  /// Lets each member answer when it is asked.
  fileprivate func answered(_ values: [UInt64]) -> Consultation {
    var state = self
    while state.end == nil, let member = state.step.missing.first?.low {
      state.say(values[Int(member) - 1], by: member)
    }
    return state
  }

  /// Declares 1 the truth.
  fileprivate var resolved: Consultation {
    var (state, truth) = (self, ConsultationResolution())
    (truth.resolver, truth.value) = (request.asker, KeyedHash(high: 0, low: 1))
    let isAccepted = state.resolve(truth)
    #expect(isAccepted)
    return state
  }
}

struct AdaptiveTests {
  @Test(arguments: [PanelRule.vote, .adaptive])
  func `a majority that differs on a second field still wins the first`(rule: PanelRule) throws {
    var state = Consultation(rule, members: 5)
    let drafts: [[UInt8]] = [[1, 10], [1, 10], [2, 11], [2, 12], [2, 13]]
    for (member, fields) in zip(UInt64(1)..., drafts) {
      state.say(member, by: member, action: UInt64(fields[1]), fields: fields)
    }
    state.wait(1_000_000)
    #expect(state.winner?.member == Make.agent(3) && state.isDecidedByAction)
    #expect(try Consultation(decoding: state.encoded).drafts == state.drafts)
  }

  @Test(arguments: [PanelRule.vote, .adaptive])
  func `a draft without closed fields votes for its tools`(rule: PanelRule) throws {
    var state = Consultation(rule, members: 3)
    var plain = Make.draft(2, by: Make.agent(2))
    plain.keys = .init()
    plain.keys?.action = try #require(KeyedHash([UInt8](repeating: 7, count: 16)))
    state.say(1, by: 1, action: 1, fields: [6, 10])
    state.add(plain)
    state.wait(0)
    state.say(3, by: 3, action: 3, fields: [7, 11])
    state.wait(1_000_000)
    #expect(state.winner == plain)
  }

  @Test(arguments: 15...PanelLimits.members.upperBound)
  func `the fields of the longest debate fit into a record`(count: Int) throws {
    var request = Make.request()
    request.options = ConsultationOptions()
    request.procedure.rule = .synthesize
    request.procedure.rounds = UInt8(OperationLimits.rounds.upperBound)
    var state = Consultation(request, to: Make.panel(members: UInt64(count)), at: 1 << 41)
    let fieldBytes = [UInt8](repeating: 1, count: Contribution.fieldsMax * 4)
    while state.end == nil {
      let step = state.steps.count - 1
      for member in state.step.members {
        var item = Make.draft(member.low, by: member, step: step)
        item.keys = .init()
        item.inputTokens = UInt32(PanelLimits.tokens.upperBound)
        item.outputTokens = item.inputTokens
        item.fieldBytes = fieldBytes
        if [.ranking, .reviewing].contains(state.step.phase) {
          item.kind = .ballot
          item.scores = state.candidates(for: member, in: step).map { _ in 5 }
          #expect(state.refusal(of: item) == .malformed)
          item.fieldBytes = nil
        }
        try #require(state.refusal(of: item) == nil)
        state.add(item)
      }
      state.wait(0)
    }
    #expect(state.steps.count == Int(request.procedure.rounds) + 4)
    #expect(state.encoded.count <= PanelLimits.recordBytesMax)
    if let documentedVotes = [15: 64, 16: 57, 20: 37, 31: 8][count] {
      #expect(state.drafts.allSatisfy { $0.fields.count == 1 + documentedVotes })
    }
    #expect(try Consultation(decoding: state.encoded).drafts == state.drafts)
  }

  /// Returns a record in which each member has the first so many questions right.
  private func record(right: [Int], of count: Int = 100) -> TrackRecord {
    var record = TrackRecord()
    for question in 0..<count {
      let values = right.enumerated().map { question < $1 ? 1 : UInt64($0) + 2 }
      record.add(
        Consultation(.adaptive, members: UInt64(right.count)) { $0.asksEveryone = true }.answered(
          values
        ).resolved, among: [])
    }
    return record
  }

  @Test func `members are asked by their odds until two support the heaviest answer`() {
    let open = Consultation(.adaptive, members: 5, record: record(right: [39, 49, 59, 79, 39]))
    #expect(open.calibration?.members.map(\.weight) == [645, 961, 1_428, 3_636, 645])
    let split = open.answered([7, 8, 8, 7, 8])
    #expect(split.step.members.map(\.low) == [4, 3, 2, 1] && split.winner?.value.low == 7)
    #expect(open.answered([8, 8, 7, 7, 8]).step.members.count == 2)
    #expect(open.answered([9, 8, 8, 7, 8]).winner?.value.low == 7)
    #expect(open.answered([8, 8, 8, 0, 7]).step.members.count == 3)
  }

  @Test func `confidence is that of past answers with the same agreement`() {
    let ask = { (record: TrackRecord, values: [UInt64]) in
      Consultation(.adaptive, members: UInt64(values.count), record: record) {
        $0.minConfidence = 800_000
      }.answered(values)
    }
    let full = record(right: [80, 60, 40])
    let (sure, unsure) = (ask(full, [7, 7, 7]), ask(full, [7, 8, 9]))
    #expect(sure.confidence?.probability == 983_870 && !sure.isBelowMinConfidence)
    #expect(unsure.confidence?.probability == 500_000 && unsure.isBelowMinConfidence)
    for unknown in [
      ask(record(right: [80, 60, 40], of: 99), [7, 7, 7]), ask(full, [7, 7, 7, 7]),
    ] {
      #expect(unknown.confidence == nil && unknown.isBelowMinConfidence)
    }
  }

  @Test func `only consultations that asked everyone are samples, and only the latest count`() {
    #expect(!Consultation(.adaptive, members: 3).answered([1, 2, 3]).resolved.isSample)
    #expect(Consultation(.vote, members: 3, grace: 5).answered([1, 1, 3]).resolved.isSample)
    #expect(
      Consultation(.adaptive, members: 3) { $0.asksEveryone = true }.answered([0, 0, 1]).resolved
        .isSample)
    let members = record(right: [1_010, 15], of: 1_010).calibration(for: .vote, minimum: 2).members
    #expect(members.map(\.right) == [1_000, 5])
  }

  @Test func `silence starts the next member, and a late draft still counts`() {
    var open = Consultation(.adaptive, members: 4, grace: 5)
    open.say(7, by: 2)
    open.wait(5_000)
    #expect(open.step.members.count == 2)
    open.wait(5_001)
    open.say(8, by: 3)
    #expect(open.step.missing.map(\.low) == [1, 4])
    open.say(8, by: 1)
    #expect(open.winner?.value.low == 8)
  }

  @Test(arguments: [(7, 5, true), (8, 5, false), (7, 0, false)] as [(UInt64, UInt32, Bool)])
  func `the grace period ends only a step whose result is certain`(
    second: UInt64, grace: UInt32, ends: Bool
  ) {
    var open = Consultation(.vote, members: 3, grace: grace)
    open.say(7, by: 1)
    open.say(second, by: 2)
    open.wait(5_000)
    #expect(open.end == nil)
    open.wait(5_001)
    #expect((open.winner != nil) == ends && open.askedEveryone != ends)
  }

  @Test func `the majority's action wins, and then its most common wording`() {
    var (tools, words) = (Consultation(.vote, members: 3), Consultation(.vote, members: 3))
    for member in 1...3 as ClosedRange<UInt64> {
      tools.say(member, by: member, action: member == 1 ? 1 : 0)
      words.say(7, by: member, wording: member == 1 ? 1 : 0)
    }
    #expect(tools.answered([0, 0, 0]).winner?.member.low == 2 && words.winner?.member.low == 2)
  }

  @Test(arguments: 1...100 as ClosedRange<UInt64>)
  func `any schedule ends, and replays from its record`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed)
    var open = Consultation(
      seed % 2 == 0 ? .vote : .adaptive, members: random.next(in: 1...7), grace: UInt32(seed % 3))
    for _ in 0..<200 where open.end == nil {
      switch random.next(below: 30) {
      case 0:
        var cancellation = ConsultationCancellation()
        (cancellation.consultation, cancellation.agent) = (
          open.request.id, Make.agent(random.next(in: 8...9))
        )
        let isAccepted = open.cancel(cancellation)
        open.wait(0)
        #expect(isAccepted == (cancellation.agent.low == 9) && isAccepted == (open.end != nil))
      case 1...4: open.postponeStep(byMilliseconds: random.next(in: 1...200_000))
      case 5...12: open.wait([1_500, 130_000][random.next(below: 2)])
      default:
        let missing = open.step.missing
        open.say(
          open.steps.count == 1 ? random.next(in: 0...3) : 0,
          by: missing[random.next(below: missing.count)].low)
      }
      var bytes = open.encoded
      #expect(try Consultation(decoding: bytes) == open)
      bytes[random.next(below: bytes.count)] ^= 1 << random.next(below: 8)
      #expect((try? Consultation(decoding: bytes)) != open)
    }
    #expect(open.end != nil)
  }
}
