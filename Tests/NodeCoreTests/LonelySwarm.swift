import CoreKit
import Crypto
import NodeCore
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// One swarm at a node that talks to nobody, with the answers that its disk holds.
struct LonelySwarm {
  private static let start: UInt64 = 1_700_000_000_000

  private(set) var machine: SwarmMachine
  private(set) var effects = SwarmEffects()
  private(set) var answers: [Row] = []
  private var lastWrite: UInt64 = 0
  private var view = ClusterView()

  init(
    _ tables: LiveTables = LiveTables(), withheld: [WithheldOperation] = [],
    keptAnswersMax: Int = 65_536
  ) throws {
    let cluster = ClusterID(digest: .zero)
    var configuration = SwarmConfiguration(
      key: SigningKey(seed: Digest(words: 1, 1, 1, 1)), epoch: Identifier(high: 1, low: 1),
      cluster: cluster, swarm: SwarmID(named: "tests", in: cluster), seed: 1)
    configuration.restMilliseconds = 1_000
    configuration.keptAnswersMax = keptAnswersMax
    var recovery = SwarmRecovery()
    recovery.tables = tables
    recovery.withheld = withheld
    machine = try SwarmMachine(configuration, recovery: recovery, at: LonelySwarm.moment(0))
    let node = NodeID(key: configuration.key.publicKey)
    (view.members, view.voterSets, view.changes) = ([node], [[node]], 1)
    view.rules = ProtocolVersion.initial
    handle(.cluster(view), at: 0)
  }

  static func time(_ milliseconds: UInt64) -> UInt64 { start + milliseconds }

  private static func moment(_ milliseconds: UInt64) -> Moment {
    Moment(
      instant: .origin + .milliseconds(milliseconds), wallMilliseconds: start + milliseconds)
  }

  mutating func handle(_ event: SwarmEvent, at milliseconds: UInt64) {
    effects.removeAll()
    machine.handle(event, at: LonelySwarm.moment(milliseconds), into: &effects)
    #expect(machine.brokenInvariant == nil)
  }

  /// Tells the swarm that the clock may be wrong until then.
  mutating func doubt(until milliseconds: UInt64, at now: UInt64) {
    view.doubtEnds = .origin + .milliseconds(milliseconds)
    handle(.cluster(view), at: now)
  }

  mutating func submit(_ operations: [SwarmOperation], at milliseconds: UInt64) {
    lastWrite += 1
    handle(
      .submit(
        WriteID(lastWrite), operations: operations.map(\.encoded), level: .local,
        deadline: .origin + .seconds(60)), at: milliseconds)
  }

  /// The answers to a question as the disk holds them.
  func found(_ question: QuestionID) throws -> AnswersFound {
    var found = StoredAnswers()
    for answer in try answers.map({ try StoredAnswer($0) }) where answer.question == question {
      found.append(answer)
    }
    return .to(question, found)
  }

  /// Ends a turn; gives the batch that it hands out.
  mutating func endTurn(at milliseconds: UInt64) -> StorageBatch? {
    handle(.turnEnded, at: milliseconds)
    answers += effects.batch?.rows.filter { $0.table == LiveTables.answerSchema.number } ?? []
    return effects.batch
  }
}
