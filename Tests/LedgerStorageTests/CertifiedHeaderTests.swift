import LedgerStorage
import Primitives
import Records
import StorageTestKit
import Testing

/// The latest certified header, as seen by a verifier that trusts only the genesis.
@Suite struct CertifiedHeaderTests {
  /// A ledger that a test fills, and a verifier's trust anchor.
  private struct Fixture {
    let directory: TemporaryDirectory
    let ledger: LedgerDatabase
    var builder = ChainBuilder()
    let trust: LedgerTrust

    init() throws {
      directory = try TemporaryDirectory()
      ledger = try LedgerDatabase.open(directory)
      builder.epoch = LedgerTrust.firstEpoch
      trust = LedgerTrust(chain: builder.chain, validators: builder.committee.set)
      var first = LedgerTransaction()
      first.epochs = [builder.firstEpoch]
      try ledger.commit(first, durable: false)
    }

    mutating func add(_ isCertified: Bool...) throws {
      for isCertified in isCertified {
        try ledger.commit(.executing(builder.next(isCertified: isCertified)), durable: false)
      }
    }

    /// Ends the epoch, with or without a handover certificate.
    mutating func handOver(seed: UInt64, isSigned: Bool = true) throws {
      let next = builder.handOver(to: Committee(4, seed: seed))
      var transaction = LedgerTransaction()
      transaction.epochs = [
        LedgerEpoch(
          epoch: next.epoch, parent: next.parent, validators: next.validators,
          handover: isSigned ? next.handover : nil)
      ]
      try ledger.commit(transaction, durable: false)
    }

    /// Verifies the latest certified header as a client would, and returns its height.
    func certifiedHeight(_ links: HandoverLinks = .epochs) throws -> UInt64? {
      let reads = ledger.reads
      var history = HandoverHistory()
      try history.update(from: reads)
      guard let certified = try reads.latestCertifiedHeader(history, links) else { return nil }
      var chain = EpochChain(trust, links: links)
      for handover in certified.handovers { try chain.advance(handover) }
      let signers = try chain.checkFinality(of: certified.header, certified.certificate)
      #expect(signers.count == 3)
      return certified.header.height
    }
  }

  @Test func `the latest certified header is that of the last block with a certificate`() throws {
    var fixture = try Fixture()
    #expect(try fixture.certifiedHeight() == nil)
    try fixture.add(false)
    #expect(try fixture.certifiedHeight() == nil)
    try fixture.add(true, true, false)
    #expect(try fixture.certifiedHeight() == 3)
  }

  @Test func `a handover certifies the last block of its epoch`() throws {
    var fixture = try Fixture()
    try fixture.add(true, false, false)
    #expect(try fixture.certifiedHeight() == 1)
    try fixture.handOver(seed: 2)
    #expect(try fixture.certifiedHeight() == 3)
    try fixture.add(false)
    #expect(try fixture.certifiedHeight() == 3)
    try fixture.add(true)
    #expect(try fixture.certifiedHeight() == 5)
    try fixture.handOver(seed: 3)
    #expect(try fixture.certifiedHeight() == 5)
    try fixture.add(true)
    #expect(try fixture.certifiedHeight() == 6)
  }

  @Test func `blocks after an uncertified handover are not served to a verifier`() throws {
    var fixture = try Fixture()
    try fixture.add(true, true, false)
    try fixture.handOver(seed: 2, isSigned: false)
    try fixture.add(true)
    #expect(try fixture.certifiedHeight() == 2)
    try fixture.handOver(seed: 3)
    try fixture.add(true)
    #expect(try fixture.certifiedHeight() == 2)
  }

  @Test func `links by validator change skip epochs with an unchanged validator set`() throws {
    var fixture = try Fixture()
    try fixture.add(true)
    try fixture.handOver(seed: 1, isSigned: false)
    try fixture.add(true)
    #expect(try fixture.certifiedHeight() == 1 && fixture.certifiedHeight(.changes) == 2)
    try fixture.handOver(seed: 1)
    try fixture.add(true, false)
    #expect(try fixture.certifiedHeight(.changes) == 3)
    // A handover certifies the last block of an epoch even if the validators do not change.
    try fixture.handOver(seed: 1)
    #expect(try fixture.certifiedHeight(.changes) == 4)
    try fixture.handOver(seed: 2)
    try fixture.add(true)
    #expect(try fixture.certifiedHeight(.changes) == 5 && fixture.certifiedHeight() == 1)
  }
}
