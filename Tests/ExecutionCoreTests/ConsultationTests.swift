import Operations
import PanelCore
import Primitives
import Records
import Testing
import Wire

extension Make {
  static func panel(members: UInt64, owner: UInt64 = 9) -> PanelDefinition {
    var panel = PanelDefinition()
    (panel.name, panel.owner, panel.members) = ("swarm", agent(owner), (1...members).map(agent))
    panel.minimumAnswers = UInt8(members / 2 + 1)
    return panel
  }

  static func request(_ number: UInt64 = 1, by asker: UInt64 = 9) -> ConsultationRequest {
    var request = ConsultationRequest()
    (request.id, request.asker, request.panel) = (
      ConsultationID(high: 0, low: number), agent(asker), "swarm"
    )
    return request
  }

  static func draft(_ value: UInt64, by member: AgentID, step: Int = 0) -> Contribution {
    var draft = pass(by: member, step: step)
    (draft.kind, draft.value, draft.text.partCount) = (.answer, KeyedHash(high: 0, low: value), 1)
    return draft
  }

  static func pass(by member: AgentID, step: Int = 0) -> Contribution {
    var pass = Contribution()
    (pass.consultation, pass.member, pass.step) = (request().id, member, UInt8(step))
    return pass
  }
}

extension Consultation {
  /// Creates a consultation after its first drafts; a value of 0 is a pass.
  fileprivate init(_ values: [UInt64], _ rule: PanelRule = .vote, rounds: UInt8 = 0) {
    var request = Make.request()
    (request.procedure.rule, request.procedure.rounds) = (rule, rounds)
    self.init(request, to: Make.panel(members: UInt64(values.count)), at: 1)
    draft(values)
  }

  fileprivate mutating func draft(_ values: [UInt64]) {
    let number = steps.count - 1
    finish(
      zip(step.members, values).map {
        $1 == 0 ? Make.pass(by: $0, step: number) : Make.draft($1, by: $0, step: number)
      })
  }

  /// Casts ballots that map draft values to scores; an empty ballot is a pass.
  fileprivate mutating func vote(_ ballots: [[UInt64: UInt8]]) {
    finish(
      zip(step.members, ballots).map { voter, scores in
        var ballot = Make.pass(by: voter, step: steps.count - 1)
        ballot.scores = candidates(for: voter, in: steps.count - 1).compactMap {
          scores[$0.value.low]
        }
        ballot.kind = scores.isEmpty ? .failed : .ballot
        return ballot
      })
  }

  fileprivate mutating func finish(_ list: [Contribution]) {
    for item in list {
      #expect(refusal(of: item) == nil && !isDue(at: deadline))
      add(item)
    }
    advance(at: step.missing.isEmpty ? step.start + 1 : deadline + 1)
  }

  fileprivate var result: String { "\(winner?.value.low ?? 0) by \(basis?.rawValue ?? "nothing")" }
}

struct ConsultationTests {
  @Test func `a majority of the drafts wins with the text of its first member`() {
    let decided = Consultation([7, 8, 0, 8, 9, 8])
    #expect(decided.result == "8 by vote" && decided.winner?.member == Make.agent(2))
    #expect(
      decided.agreeingCount == 3 && decided.dissent.map { $0.map(\.member.low) } == [[1], [5]])
    #expect(Consultation([7, 7, 8, 8]).step.phase == .ranking)
    #expect(Consultation([7, 7, 7], .rank).step.phase == .ranking)
  }

  @Test func `too few drafts fail, and member order decides between two`() {
    #expect(Consultation([7, 0, 0]).end != nil && Consultation([7, 0, 0]).winner == nil)
    #expect(Consultation([0, 8, 7]).result == "8 by order")
  }

  @Test(arguments: [[7, 8, 8, 9, 8], [7, 8, 9], [7, 7, 8, 8]] as [[UInt64]])
  func `the arrival order of drafts does not matter`(values: [UInt64]) {
    let expected = Consultation(values)
    var reversed = Consultation(
      Make.request(), to: Make.panel(members: UInt64(values.count)), at: 1)
    reversed.finish(zip(reversed.step.members, values).reversed().map { Make.draft($1, by: $0) })
    #expect(reversed.winner == expected.winner && reversed.step == expected.step)
    #expect(reversed.dissent == expected.dissent)
  }

  @Test func `ballots are counted pairwise`() {
    var ranked = Consultation([1, 2, 3, 4])
    ranked.vote([[2: 8, 3: 5, 4: 5], [1: 6, 3: 9, 4: 2], [1: 7, 2: 7, 4: 3], [:]])
    #expect(ranked.ranking == [625_000, 875_000, 625_000, 83_333] && ranked.result == "2 by rank")
  }

  @Test func `voters that score by position cancel out`() {
    var ranked = Consultation([1, 2, 3])
    #expect(
      ranked.step.members.map { ranked.candidates(for: $0, in: 1).map(\.value.low) } == [
        [2, 3], [3, 1], [1, 2],
      ])
    ranked.vote([[2: 9, 3: 1], [3: 9, 1: 1], [1: 9, 2: 1]])
    #expect(ranked.result == "1 by order")
  }

  @Test func `equal scores never choose the minority`() {
    var ranked = Consultation([1, 2, 2], .rank)
    ranked.vote([[2: 0], [1: 0, 2: 0], [:]])
    #expect(ranked.result == "2 by order" && ranked.winner?.member == Make.agent(2))
  }

  @Test(arguments: [[], [5], [5, 5, 5], [5, 11]] as [[UInt8]])
  func `a ballot must score every other draft`(scores: [UInt8]) {
    var ballot = Make.pass(by: Make.agent(1), step: 1)
    (ballot.kind, ballot.scores) = (.ballot, scores)
    #expect(Consultation([1, 2, 3]).refusal(of: ballot) == .malformed)
  }

  @Test func `a debate shows one draft of each rival group, and ends when all agree`() {
    var debated = Consultation([7, 8, 8, 8, 9], rounds: 3)
    #expect(debated.candidates(for: Make.agent(1), in: 1).map(\.value.low) == [8, 9])
    debated.draft([7, 7, 8, 7, 7])
    debated.draft([0, 0, 7, 0, 0])
    #expect(debated.result == "7 by vote" && debated.agreeingCount == 5 && debated.steps.count == 3)
  }

  @Test func `a member that timed out keeps its draft and is not awaited again`() {
    var debated = Consultation([1, 2, 3], rounds: 1)
    debated.draft([1, 2])
    debated.vote([[2: 0, 3: 9], [1: 0, 3: 9]])
    #expect(debated.step.missing.isEmpty && debated.result == "3 by rank")
  }

  @Test(
    arguments: [
      ([5, 6], "9 by synthesis"), ([6, 4], "2 by rank"), ([4, 6], "2 by rank"), ([], "2 by rank"),
    ] as [([UInt8], String)])
  func `a synthesis needs more than half of the reviews`(scores: [UInt8], expected: String) {
    var merged = Consultation([1, 2, 3], .synthesize)
    merged.vote([[2: 9, 3: 1], [:], [1: 1, 2: 9]])
    #expect(merged.step.members == [Make.agent(2)])
    merged.draft([9])
    merged.vote(scores.map { [2: 5, 9: $0] })
    #expect(merged.result == expected)
  }

  @Test func `a tool call is never synthesized`() {
    var request = Make.request()
    request.procedure.rule = .synthesize
    var (open, call) = (
      Consultation(request, to: Make.panel(members: 2), at: 1), Make.draft(1, by: Make.agent(1))
    )
    call.kind = .toolCall
    open.finish([call, Make.draft(2, by: Make.agent(2))])
    #expect(open.winner == call)
  }

  @Test(arguments: 1...60 as ClosedRange<UInt64>)
  func `every state replays from its record, and a corrupt record never traps`(seed: UInt64) throws
  {
    var random = Xoshiro256(seed: seed)
    let count = seed == 2 ? 31 : 1 + random.next(below: 6)
    var open = Consultation(
      (0..<count).map { _ in random.next(in: 0...9) }, PanelRule.allCases[Int(seed % 3)],
      rounds: UInt8((seed + 1) % 4))
    while true {
      var bytes = open.encoded
      #expect(
        try Consultation(decoding: bytes) == open && bytes.count <= PanelLimits.recordBytesMax)
      bytes[random.next(below: bytes.count)] ^= 1 << random.next(below: 8)
      #expect((try? Consultation(decoding: bytes)) != open)
      if open.end != nil { break }
      let members = open.step.members.dropLast(random.next(below: 4) / 3)
      if [.ranking, .reviewing].contains(open.step.phase) {
        open.vote(
          members.map { _ in
            Dictionary(uniqueKeysWithValues: (1...9).map { ($0, UInt8(random.next(below: 11))) })
          })
      } else {
        open.draft(members.map { _ in random.next(in: 0...9) })
      }
    }
  }
}
