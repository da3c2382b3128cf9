import BFTCore
import CoreKit
import Crypto
import Primitives
import Records
import Testing

/// Who hears what is said again while a view takes long, in a cluster of which few validate.
@Suite struct AudienceTests {
  private static let followers = 4..<24
  private var four: Four

  init() throws {
    four = try Four()
    for index in 0..<4 { four.step(index, .work(true)) }
    four.run(milliseconds: 100)
  }

  /// Who hears the first engine's status, and who a certificate, each time that it says the former
  /// while it hears nothing.
  private mutating func rounds(_ count: Int) throws -> [(status: [Int], certificate: [Int])] {
    for place in Self.followers {
      let node = NodeID(key: Digest(words: 9, 9, 9, UInt64(place)))
      four.step(0, .connected(PeerIndex(UInt16(place)), node))
    }
    four.step(0, .work(true))
    var rounds: [(status: [Int], certificate: [Int])] = []
    while rounds.count < count {
      four.queue = []
      four.now.instant = max(four.now.instant, try #require(four.engines[0].nextDeadline))
      four.step(0, .deadline)
      var round: (status: [Int], certificate: [Int]) = ([], [])
      for entry in four.queue {
        if case .status = entry.message { round.status.append(entry.to) }
        if case .certificate = entry.message { round.certificate.append(entry.to) }
      }
      if !round.status.isEmpty { rounds.append(round) }
    }
    return rounds
  }

  @Test mutating func `a validator repeats to validators, and its status to all in turn`() throws {
    let rounds = try rounds(7)
    for round in rounds {
      #expect(Set(round.status).isSuperset(of: 1..<4))
      // Both of its timers may be due at once.
      #expect(round.status.filter { $0 >= 4 }.count <= 6)
    }
    #expect(Set(rounds.flatMap(\.certificate)) == Set(1..<4))
    #expect(Set(rounds.flatMap(\.status)) == Set(1..<24))
  }

  @Test mutating func `who only follows repeats nothing but its status, to all in turn`() throws {
    let certificate = try #require(four.engines[0].finalizedCertificate)
    var configuration = Four.configuration(0)
    configuration.key = SigningKey(seed: Digest(words: 99, 0, 0, 0))
    four.engines[0] = try BFT(configuration, recovery: BFTRecovery(), at: four.now)
    four.connect(0)
    let checked = four.verifier.check(.certificate(certificate))
    four.step(0, .received(try #require(checked), from: PeerIndex(1)))
    let rounds = try rounds(8)
    for round in rounds { #expect(round.status.count <= 6 && round.certificate.isEmpty) }
    #expect(Set(rounds.flatMap(\.status)) == Set(1..<24))
  }
}
