import Archives
import Configuration
import LedgerStorage
import Primitives
import Records
import SnapshotCore
import Testing

/// Offline verification of archives, and tamper detection.
struct ArchiveCheckTests {
  private static func check(
    _ records: [ArchiveRecord], trust chain: FixedChain? = nil
  ) throws -> ArchiveReport {
    var check = ArchiveVerifier(trust: chain?.genesis)
    for record in records { try check.verify(record) }
    return try check.finish()
  }

  @Test(arguments: [false, true])
  func `a chain is accepted from genesis and from a snapshot`(startsAtSnapshot: Bool) throws {
    let folder = try Folder()
    let chain = try FixedChain()
    let first = try folder.write(
      chain.preamble + (startsAtSnapshot ? chain.snapshotRecords() : chain.records(1...4)),
      chain.header())
    _ = try folder.write(
      chain.preamble + chain.records(5...8), chain.header(after: first, seconds: 1))
    let report = try ArchiveVerifier.check(try ArchiveSet([folder.path]), trust: chain.genesis)
    let last = chain.blocks[7].final.block
    #expect(report.name == "fixed")
    #expect(report.cluster == chain.genesis.cluster)
    #expect(report.height == 8)
    #expect(report.hash == last.hash)
    #expect(report.epoch == 2)
    #expect(report.executedHeight == 7)
    #expect(report.executedRoot == last.header.executedRoot)
    #expect(report.snapshotHeight == (startsAtSnapshot ? 4 : 0))
    #expect(report.blocks == (startsAtSnapshot ? 4 : 8))
    #expect(report.bundles == (startsAtSnapshot ? 6 : 12))
    #expect(report.controlIndex == 0)
  }

  @Test func `a snapshot without blocks proves its own root`() throws {
    let chain = try FixedChain()
    let report = try Self.check(chain.preamble + chain.snapshotRecords(), trust: chain)
    #expect(report.height == 4)
    #expect(report.executedHeight == 4)
    #expect(report.executedRoot == chain.blocks[4].final.block.header.executedRoot)
    #expect(report.rows > 8)
  }

  @Test func `an archive of a cluster other than the trusted one is rejected`() throws {
    let chain = try FixedChain()
    let other = try FixedChain(name: "other")
    let records = chain.preamble + chain.records(1...8)
    #expect(try Self.check(records).cluster == chain.genesis.cluster)
    #expect(
      errorMessage { _ = try Self.check(records, trust: other) }?.contains(
        "it belongs to another cluster")
        == true)
    #expect(errorMessage { _ = try Self.check(chain.preamble + other.records(1...8)) } != nil)
    #expect(errorMessage { _ = try Self.check(chain.preamble + other.snapshotRecords()) } != nil)
  }

  /// Returns chains with one defect each, named by the defect.
  private static func altered(_ chain: FixedChain) -> [(name: String, records: [ArchiveRecord])] {
    let start = chain.preamble + chain.records(1...4)
    let rest = chain.records(6...8)
    let (final, bundles) = chain.blocks[4]
    let later = chain.blocks[5]
    func fifth(_ bundles: [SignedBundle], _ block: FinalBlock? = nil) -> [ArchiveRecord] {
      start + [.block(block ?? final, bundles)] + rest
    }
    let resigned = SignedBundle(
      signedHeader: SignedHeader(
        header: bundles[0].header, signature: bundles[1].signature),
      operations: bundles[0].operations)
    let tampered = SignedBundle(
      signedHeader: bundles[0].signedHeader,
      operations: bundles[0].operations.map { $0.reversed() })
    let certificate = chain.certificate(.finalize, final.block.header)
    let incomplete = Certificate(
      statement: certificate.statement, signers: Array(certificate.signers.dropLast()),
      signatures: certificate.signatures.dropLast())
    let forged = Certificate(
      statement: certificate.statement, signers: certificate.signers,
      signatures: certificate.signatures.reversed())
    return [
      ("a bundle is missing", fifth([bundles[1]])),
      ("all bundles are missing", fifth([])),
      ("a bundle stands there twice", fifth(bundles + [bundles[0]])),
      ("a bundle of the next block", fifth(bundles + later.bundles)),
      ("the signature of another bundle", fifth([resigned, bundles[1]])),
      ("other operations", fifth([tampered, bundles[1]])),
      (
        "too few signatures",
        fifth(bundles, FinalBlock(block: final.block, certificate: incomplete))
      ),
      ("wrong signatures", fifth(bundles, FinalBlock(block: final.block, certificate: forged))),
      ("a block is missing", start + rest),
      (
        "no handover",
        chain.preamble + chain.records(1...3)
          + [.block(chain.blocks[3].final, chain.blocks[3].bundles)] + chain.records(5...8)
      ),
      ("nobody vouches for the end", start + [.block(final, bundles)]),
      ("a control state that is none", start + [.control([1, 2, 3])] + chain.records(5...8)),
      ("no genesis", Array((start + chain.records(5...8)).dropFirst())),
    ]
  }

  @Test func `tampering with blocks is detected`() throws {
    let chain = try FixedChain()
    let (final, bundles) = chain.blocks[4]
    // Bundles may come in any order, and a block may have its own certificate.
    let certified = FinalBlock(
      block: final.block, certificate: chain.certificate(.finalize, final.block.header))
    _ = try Self.check(
      chain.preamble + chain.records(1...4) + [.block(certified, bundles.reversed())]
        + chain.records(6...8), trust: chain)
    for (name, records) in Self.altered(chain) {
      #expect(errorMessage { _ = try Self.check(records, trust: chain) } != nil, "\(name)")
    }
  }

  @Test func `tampering with a snapshot is detected`() throws {
    let chain = try FixedChain()
    let records = try chain.snapshotRecords()
    for (index, record) in records.enumerated() {
      guard case .part(let part, var rows) = record else { continue }
      for altered in [records.count - 1, 1] where altered != index {
        guard case .part(_, let others) = records[altered] else { continue }
        var changed = records
        changed[index] = .part(index: part, rows: others)
        #expect(errorMessage { _ = try Self.check(chain.preamble + changed, trust: chain) } != nil)
      }
      rows[rows.count / 2] ^= 1
      var changed = records
      changed[index] = .part(index: part, rows: rows)
      #expect(errorMessage { _ = try Self.check(chain.preamble + changed, trust: chain) } != nil)
    }
    guard case .manifest(let manifest) = records[0] else {
      Issue.record("a snapshot begins with its manifest")
      return
    }
    let incomplete = SnapshotManifest(
      block: manifest.block, lanesRoot: manifest.lanesRoot, links: manifest.links,
      certificate: manifest.certificate, epochs: [], parts: manifest.parts)
    #expect(
      errorMessage {
        _ = try Self.check(chain.preamble + [.manifest(incomplete)] + records.dropFirst())
      }
        != nil)
    // The blocks must continue from the snapshot's height.
    #expect(
      errorMessage { _ = try Self.check(chain.preamble + records + chain.records(6...8)) } != nil)
  }
}
