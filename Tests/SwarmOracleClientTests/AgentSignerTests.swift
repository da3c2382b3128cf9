import JSONText
import Operations
import Platform
import Primitives
import Records
import StorageTestKit
import SwarmOracleClient
import Testing

/// Tests of the rule that a key signs one statement for each slot.
struct AgentSignerTests {
  /// A kind of slot, with its released name and error.
  struct Case: Sendable, CustomTestStringConvertible {
    let slot: StatementSlot
    let name: String
    let conflict: String

    var testDescription: String { name }
  }

  private static let question = QuestionID(high: 0, low: 1)
  private static let consultation = ConsultationID(high: 0, low: 2)
  private static let agent = AgentID(high: 0, low: 3)
  private static let first: JSONValue = ["envelope": "first"]
  private static let second: JSONValue = ["envelope": "second"]

  static let cases = [
    Case(slot: .answer(question), name: "answer-\(question)", conflict: "already-answered"),
    Case(slot: .questionTruth(question), name: "truth-\(question)", conflict: "already-resolved"),
    Case(
      slot: .critique(question, round: 1, answerOf: agent),
      name: "critiques-\(question)-1-\(agent)", conflict: "already-submitted"),
    Case(
      slot: .revision(question, round: 1), name: "revisions-\(question)-1",
      conflict: "already-submitted"),
    Case(
      slot: .vote(question, round: 1), name: "votes-\(question)-1", conflict: "already-submitted"),
    Case(
      slot: .contribution(consultation, step: 0), name: "step-\(consultation)-0",
      conflict: "already-submitted"),
    Case(
      slot: .consultationTruth(consultation), name: "truth-\(consultation)",
      conflict: "already-resolved"),
  ]

  private static func key(swarm: String = "signed") -> AgentKey {
    let genesis = SwarmGenesis(
      cluster: ClusterID(digest: .zero), name: swarm, nonce: SwarmGenesis.nonce(admin: agent),
      protocolVersion: ProtocolVersion.latest, validators: [NodeID(key: .zero)])
    return AgentKey(genesis, token: "token", seed: .zero)
  }

  private static func signer(journal: TemporaryDirectory, swarm: String = "signed") throws
    -> AgentSigner
  {
    let signer = AgentSigner(key(swarm: swarm))
    try signer.keepJournal(in: journal.path)
    return signer
  }

  private static func fileName(of test: Case) -> String {
    "\(key().genesis.chain.digest.short)-\(test.name)"
  }

  // MARK: Without a journal

  @Test(arguments: cases)
  func `a statement can be repeated`(test: Case) throws {
    let signer = AgentSigner(Self.key())
    #expect(try signer.send(Self.first, for: test.slot) == "first")
    #expect(try signer.send(Self.first, for: test.slot) == "first")
  }

  @Test(arguments: cases)
  func `a different statement is refused`(test: Case) throws {
    let signer = AgentSigner(Self.key())
    try signer.send(Self.first, for: test.slot)
    let refusal = #expect(throws: APIRefusal.self) { try signer.send(Self.second, for: test.slot) }
    #expect(refusal?.status == 409)
    #expect(refusal?.kind == test.conflict)
    #expect(try signer.send(Self.first, for: test.slot) == "first")
  }

  @Test(arguments: cases)
  func `a released slot stays closed in memory`(test: Case) throws {
    let signer = AgentSigner(Self.key())
    try signer.send(Self.first, for: test.slot)
    try signer.release(test.slot)
    #expect(throws: APIRefusal.self) { try signer.send(Self.second, for: test.slot) }
  }

  @Test func `slots that differ in any part are independent`() throws {
    let otherQuestion = QuestionID(high: 1, low: 1)
    let otherConsultation = ConsultationID(high: 1, low: 2)
    let neighbors: [StatementSlot] = [
      .answer(otherQuestion), .questionTruth(otherQuestion),
      .critique(otherQuestion, round: 1, answerOf: Self.agent),
      .critique(Self.question, round: 2, answerOf: Self.agent),
      .critique(Self.question, round: 1, answerOf: AgentID(high: 1, low: 3)),
      .revision(otherQuestion, round: 1), .revision(Self.question, round: 2),
      .vote(otherQuestion, round: 1), .vote(Self.question, round: 2),
      .contribution(otherConsultation, step: 0), .contribution(Self.consultation, step: 1),
      .consultationTruth(otherConsultation),
    ]
    let signer = AgentSigner(Self.key())
    for (index, slot) in (Self.cases.map(\.slot) + neighbors).enumerated() {
      #expect(try signer.send(["envelope": .string("\(index)")], for: slot) == "\(index)")
    }
  }

  @Test func `the clients of one key share a signer`() {
    #expect(AgentSigner.of(Self.key()) === AgentSigner.of(Self.key()))
    #expect(AgentSigner.of(Self.key()) !== AgentSigner.of(Self.key(swarm: "other")))
  }

  /// The signer keeps two generations, so the first entry of one lives longest and its last one
  /// shortest.
  @Test(arguments: [
    (before: 0, after: 2 * AgentSigner.entriesMax - 1, isRemembered: true),
    (before: 0, after: 2 * AgentSigner.entriesMax, isRemembered: false),
    (before: AgentSigner.entriesMax - 1, after: AgentSigner.entriesMax, isRemembered: true),
    (before: AgentSigner.entriesMax - 1, after: AgentSigner.entriesMax + 1, isRemembered: false),
  ])
  func `memory is bounded`(before: Int, after: Int, isRemembered: Bool) throws {
    let signer = AgentSigner(Self.key())
    func fill(_ numbers: Range<Int>) throws {
      for number in numbers {
        try signer.send(Self.first, for: .answer(QuestionID(high: 1, low: UInt64(number))))
      }
    }
    let slot = StatementSlot.answer(Self.question)
    try fill(0..<before)
    try signer.send(Self.first, for: slot)
    try fill(before..<before + after)
    if isRemembered {
      #expect(throws: APIRefusal.self) { try signer.send(Self.second, for: slot) }
    } else {
      #expect(try signer.send(Self.second, for: slot) == "second")
    }
  }

  // MARK: With a journal

  @Test(arguments: cases)
  func `the first statement replaces later ones, also after a restart`(test: Case) throws {
    let journal = try TemporaryDirectory()
    let signer = try Self.signer(journal: journal)
    #expect(try signer.send(Self.first, for: test.slot) == "first")
    #expect(try signer.send(Self.first, for: test.slot) == "first")
    #expect(try signer.send(Self.second, for: test.slot) == "first")
    #expect(try Self.signer(journal: journal).send(Self.second, for: test.slot) == "first")
    #expect(try Files.names(in: journal.path) == [Self.fileName(of: test)])
  }

  @Test func `signers that race for a slot all send the statement that is saved`() throws {
    let journal = try TemporaryDirectory()
    let slots = (0..<16).map { StatementSlot.answer(QuestionID(high: 1, low: $0)) }
    let signers = try (0..<4).map { _ in try Self.signer(journal: journal) }
    for slot in slots {
      let claims = signers.indices.map { number in
        Computation { try signers[number].send(["envelope": .string("\(number)")], for: slot) }
      }
      let sent = try claims.map { try $0.value() }
      let saved = try Self.signer(journal: journal).send(Self.second, for: slot)
      #expect(sent == Array(repeating: saved, count: signers.count))
    }
    #expect(try Files.names(in: journal.path).count == slots.count)
  }

  @Test(arguments: cases)
  func `a released slot leaves the journal`(test: Case) throws {
    let journal = try TemporaryDirectory()
    let signer = try Self.signer(journal: journal)
    try signer.send(Self.first, for: test.slot)
    try signer.release(test.slot)
    #expect(try Files.names(in: journal.path).isEmpty)
    #expect(try signer.send(Self.second, for: test.slot) == "second")
    #expect(try Files.names(in: journal.path) == [Self.fileName(of: test)])
  }

  @Test(arguments: cases)
  func `an expired statement is deleted`(test: Case) throws {
    let journal = try TemporaryDirectory()
    let path = "\(journal.path)/\(Self.fileName(of: test))"
    try Files.replace(path, with: Self.first.merging(["expires": .integer(1)]).compact)
    #expect(try Self.signer(journal: journal).send(Self.second, for: test.slot) == "second")
    #expect(try Files.names(in: journal.path) == [Self.fileName(of: test)])
  }

  @Test(arguments: cases)
  func `a corrupt file keeps its slot closed`(test: Case) throws {
    let journal = try TemporaryDirectory()
    try Files.replace("\(journal.path)/\(Self.fileName(of: test))", with: Array("{".utf8))
    let signer = try Self.signer(journal: journal)
    #expect(throws: (any Error).self) { try signer.send(Self.second, for: test.slot) }
    #expect(try Files.names(in: journal.path) == [Self.fileName(of: test)])
  }

  @Test func `the journal of another SDK is refused`() throws {
    let journal = try TemporaryDirectory()
    let entry = "\(Self.key().genesis.chain.digest.hexadecimal)-agent-answer-\(Self.question).0"
    let file = "\(journal.path)/\(entry)"
    try Files.create(file, Array("{}".utf8))
    for path in [journal.path, file] {
      let refusal = #expect(throws: ForeignJournal.self) {
        try AgentSigner(Self.key()).keepJournal(in: path)
      }
      #expect(refusal?.path == path)
    }
  }

  @Test func `another chain has its own slots in a shared journal`() throws {
    let journal = try TemporaryDirectory()
    let slot = StatementSlot.answer(Self.question)
    try Self.signer(journal: journal).send(Self.first, for: slot)
    let restored = try Self.signer(journal: journal, swarm: "restored")
    #expect(try restored.send(Self.second, for: slot) == "second")
    #expect(try Files.names(in: journal.path).count == 2)
  }
}

extension AgentSigner {
  /// Claims a slot, and returns the envelope that a client would send.
  @discardableResult
  fileprivate func send(_ statement: JSONValue, for slot: StatementSlot) throws -> String? {
    try claim(slot, for: statement, days: 2)["envelope"]?.string
  }
}
