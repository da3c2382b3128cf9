import GossipCore
import NodeCore
import Primitives
import Records
import Testing

/// One reader, node 0, among voters whose state is a position in one lane.
private struct Reader {
  static let lane = LaneID(digest: Digest(words: 1 << 60, 0, 0, 0))
  static let version = VotersVersion(index: 5, contentHash: 5)

  var rounds = ReadRounds(at: node(0))
  var now = Instant.origin + .seconds(10)
  /// The last bundle that the reader holds.
  var held: UInt64 = 0

  /// Starts a reader, which is complete unless it has `justStarted`.
  init(voters sets: [[Int]], justStarted: Bool = false) {
    rounds.setVoters(sets.map { $0.map(Self.node) }, Self.version, at: now)
    guard !justStarted else { return }
    read()
    for peer in ask() { report(0, from: peer) }
  }

  static func node(_ index: Int) -> NodeID { NodeID(key: Digest(words: 0, 0, 0, UInt64(index))) }

  static func position(_ number: UInt64) -> SwarmPosition {
    var position = SwarmPosition()
    position.advance(lane, to: number)
    return position
  }

  /// Begins a read, and returns its start.
  @discardableResult
  mutating func read(of hosts: [Int] = []) -> Instant {
    pass(.milliseconds(1))
    rounds.request(since: now, until: now + .seconds(5), of: hosts.map(Self.node))
    return now
  }

  @discardableResult
  mutating func ask() -> [Int] {
    pass(.milliseconds(1))
    return rounds.takeRequests(at: now).map { Int($0.key.words.3) }
  }

  mutating func report(_ number: UInt64?, from peer: Int, isComplete: Bool = true) {
    let report = number.map { ReadRounds.Report(Self.position($0), isComplete: isComplete) }
    rounds.receive(report, from: Self.node(peer), at: now)
    pass(.zero)
  }

  mutating func pass(_ span: TimeSpan) {
    now = now + span
    let held = held
    _ = rounds.advance(at: now) { $0[Self.lane] <= held && $0.height == 0 }
  }
}

struct ReadRoundsTests {
  @Test func `a sole voter is always current, and asks nobody`() {
    var reader = Reader(voters: [[0]], justStarted: true)
    let start = reader.read()
    #expect(reader.rounds.isCurrent(since: start))
    #expect(reader.ask() == [])
  }

  @Test func `a node that knows no voters is never current`() {
    var reader = Reader(voters: [], justStarted: true)
    let start = reader.read()
    reader.pass(.seconds(2))
    #expect(!reader.rounds.isCurrent(since: start))
  }

  @Test func `concurrent reads share a round, and a later read waits for the next`() {
    var reader = Reader(voters: [[0, 1, 2]])
    let starts = (0..<64).map { _ in reader.read() }
    #expect(reader.ask() == [1, 2])
    let late = reader.read()
    #expect(reader.ask() == [])
    reader.report(0, from: 1)
    #expect(starts.allSatisfy(reader.rounds.isCurrent))
    #expect(!reader.rounds.isCurrent(since: late))
    #expect(reader.ask() == [1])
    reader.report(0, from: 1)
    #expect(reader.rounds.isCurrent(since: late))
    #expect(!reader.rounds.isWanted(at: reader.now))
  }

  @Test func `a read waits until the node holds what a majority reported`() {
    var reader = Reader(voters: [[0, 1, 2, 3]])
    let start = reader.read()
    reader.ask()
    reader.report(0, from: 1)
    reader.report(7, from: 2)
    #expect(!reader.rounds.isCurrent(since: start))
    reader.held = 7
    reader.pass(.zero)
    #expect(reader.rounds.isCurrent(since: start))
  }

  @Test func `a read waits for the majority's ledger, but only briefly`() {
    var reader = Reader(voters: [[0, 1]])
    let start = reader.read()
    reader.ask()
    var position = SwarmPosition()
    position.height = 9
    reader.rounds.receive(.init(position, isComplete: true), from: Reader.node(1), at: reader.now)
    reader.pass(.milliseconds(900))
    #expect(!reader.rounds.isCurrent(since: start))
    reader.pass(.milliseconds(100))
    #expect(reader.rounds.isCurrent(since: start))
  }

  @Test func `a report that cannot be reached delays no majority`() {
    var reader = Reader(voters: [[0, 1, 2, 3]])
    let start = reader.read()
    reader.ask()
    reader.report(1 << 40, from: 1)
    reader.report(0, from: 2)
    reader.report(0, from: 3)
    #expect(reader.rounds.isCurrent(since: start))
  }

  @Test func `a minority never becomes current, and stops asking at its deadline`() {
    var reader = Reader(voters: [[0, 1, 2, 3]])
    let start = reader.read()
    for _ in 0..<100 {
      for peer in reader.ask() { reader.report(peer == 1 ? 0 : nil, from: peer) }
      reader.pass(ReadRounds.retryDelay)
    }
    #expect(!reader.rounds.isCurrent(since: start))
    #expect(!reader.rounds.isWanted(at: reader.now))
  }

  @Test func `a change of voters needs a majority of both sets`() {
    var reader = Reader(voters: [[0, 1, 2], [2, 3, 4]])
    let start = reader.read()
    reader.ask()
    reader.report(0, from: 1)
    reader.report(0, from: 3)
    #expect(!reader.rounds.isCurrent(since: start))
    reader.report(0, from: 4)
    #expect(reader.rounds.isCurrent(since: start))
  }

  @Test(arguments: [true, false])
  func `a voter with a new disk does not hide a write`(isReaderNew: Bool) {
    var reader = Reader(voters: [[0, 1, 2]], justStarted: isReaderNew)
    let start = reader.read()
    reader.ask()
    reader.report(0, from: 1, isComplete: isReaderNew)
    #expect(!reader.rounds.isCurrent(since: start))
    reader.report(7, from: 2)
    reader.pass(.seconds(3))
    #expect(!reader.rounds.isCurrent(since: start))
    reader.held = 7
    reader.pass(.zero)
    #expect(reader.rounds.isCurrent(since: start))
  }

  @Test func `a majority that has just started leaves out a voter that is down`() {
    var reader = Reader(voters: [[0, 1, 2]], justStarted: true)
    let start = reader.read()
    reader.ask()
    reader.report(0, from: 1, isComplete: false)
    reader.report(nil, from: 2)
    #expect(!reader.rounds.isCurrent(since: start))
    reader.pass(ReadRounds.peerTimeout)
    #expect(reader.rounds.isCurrent(since: start))
  }

  @Test func `an incomplete node that is asked starts a round of its own`() {
    var reader = Reader(voters: [[0, 1, 2]], justStarted: true)
    let position = Reader.position(3)
    let first = reader.rounds.report(position, toPeerKnowing: Reader.version, at: reader.now)
    #expect(first == ReadRounds.Report(position, isComplete: false))
    for peer in reader.ask() { reader.report(0, from: peer, isComplete: false) }
    let second = reader.rounds.report(position, toPeerKnowing: Reader.version, at: reader.now)
    #expect(second == ReadRounds.Report(position, isComplete: true))
  }

  @Test func `a peer with outdated voters gets no report, and one with newer voters no promise`() {
    var reader = Reader(voters: [[0, 1, 2]])
    func isComplete(forIndex index: UInt64, hash: UInt64) -> Bool? {
      let known = VotersVersion(index: index, contentHash: hash)
      return reader.rounds.report(SwarmPosition(), toPeerKnowing: known, at: reader.now)?.isComplete
    }
    #expect(isComplete(forIndex: 4, hash: 4) == nil)
    #expect(isComplete(forIndex: 5, hash: 6) == nil)
    #expect(isComplete(forIndex: 6, hash: 6) == false)
    #expect(isComplete(forIndex: 9, hash: 5) == true)
  }

  @Test func `reports that were requested under other voters are requested again`() {
    var reader = Reader(voters: [[0, 1, 2]])
    let start = reader.read()
    reader.ask()
    let voters = [[0, 1, 2].map(Reader.node)]
    reader.rounds.setVoters(voters, VotersVersion(index: 6, contentHash: 6), at: reader.now)
    for peer in [1, 2] { reader.report(0, from: peer) }
    #expect(!reader.rounds.isCurrent(since: start))
    for peer in reader.ask() { reader.report(0, from: peer) }
    #expect(reader.rounds.isCurrent(since: start))
  }

  @Test func `a refresh also waits for hosts that do not vote, unless they are silent`() {
    var reader = Reader(voters: [[0]])
    let hosts = [7, 8].map(Reader.node)
    let start = reader.read(of: [7, 8])
    #expect(reader.ask() == [7, 8])
    reader.report(2, from: 7)
    reader.pass(ReadRounds.peerTimeout)
    #expect(!reader.rounds.hasCaughtUp(with: hosts, since: start, at: reader.now))
    reader.held = 2
    reader.pass(.zero)
    #expect(reader.rounds.hasCaughtUp(with: hosts, since: start, at: reader.now))
  }

  @Test(arguments: 1...40 as ClosedRange<UInt64>)
  func `a read sees every write that a majority held when it began`(seed: UInt64) {
    var random = Xoshiro256(seed: seed, purpose: "read rounds")
    let count = 2 + random.next(below: 6)
    var reader = Reader(voters: [Array(0..<count)])
    var held = [UInt64](repeating: 0, count: count)
    var inFlight: [(peer: Int, report: UInt64?)] = []
    var reads: [(start: Instant, acknowledged: UInt64)] = []
    var servedCount = 0
    for _ in 0..<600 {
      switch random.next(below: 6) as Int {
      case 0: held[random.next(below: count)] = (held.max() ?? 0) + random.next(below: 2)
      case 1: reads.append((reader.read(), held.sorted(by: >)[count / 2]))
      case 2: inFlight += reader.ask().map { ($0, nil) }
      case 3 where !inFlight.isEmpty:
        let index = random.next(below: inFlight.count)
        inFlight[index].report = inFlight[index].report ?? held[inFlight[index].peer]
      case 4 where !inFlight.isEmpty:
        let (peer, report) = inFlight.remove(at: random.next(below: inFlight.count))
        reader.report(report, from: peer)
      default: reader.pass(.milliseconds(random.next(below: 60)))
      }
      reader.held = held[0]
      for read in reads where reader.rounds.isCurrent(since: read.start) {
        #expect(reader.held >= read.acknowledged)
        servedCount += 1
      }
      reads.removeAll { reader.rounds.isCurrent(since: $0.start) }
    }
    #expect(servedCount > 0)
  }
}
