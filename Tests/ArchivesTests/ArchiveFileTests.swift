import Archives
import Configuration
import Foundation
import Primitives
import Testing

/// The archive file format: round trips and corruption detection.
struct ArchiveFileTests {
  /// The secret key that decrypts the encrypted golden file.
  private static let secret = "sos1_aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypql3za"

  private static func randomBytes(
    _ random: inout Xoshiro256, words count: Int, _ mask: UInt64 = .max
  ) -> [UInt8] {
    var words = [UInt64](repeating: 0, count: count)
    for index in words.indices { words[index] = random.next() & mask }
    return words.withUnsafeBytes { Array($0) }
  }

  /// Returns records of all kinds, many of them incompressible or larger than a chunk.
  private static func records(_ chain: FixedChain, seed: UInt64) throws -> [ArchiveRecord] {
    var random = Xoshiro256(seed: seed)
    func opaqueRecords() -> [ArchiveRecord] {
      (0..<random.next(below: 4)).map { _ in
        let count = [5, 700, 60_000][random.next(below: 3)]
        let mask: UInt64 = random.next(below: 2) == 0 ? 0x0101_0101_0101_0101 : .max
        return .other(
          kind: UInt8(100 + random.next(below: 100)), Self.randomBytes(&random, words: count, mask))
      }
    }
    return try chain.preamble + opaqueRecords() + chain.snapshotRecords() + opaqueRecords()
      + chain.records(5...6) + opaqueRecords() + chain.records(7...8) + opaqueRecords()
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `records round-trip with and without encryption`(seed: UInt64) throws {
    let folder = try Folder()
    let chain = try FixedChain()
    let records = try Self.records(chain, seed: seed)
    let secret = ArchiveSecret.generate()
    let others = [ArchiveSecret.generate().recipient, secret.recipient, secret.recipient]
    for recipients in [[], others] {
      let summary = try folder.write(records, chain.header(), to: recipients)
      #expect(try ArchiveSummary(path: summary.path) == summary)
      #expect(summary.link.height == 8)
      #expect(summary.isEncrypted == !recipients.isEmpty)
      let set = try ArchiveSet([summary.path], secret: recipients.isEmpty ? nil : secret)
      #expect(try set.records == records)
    }
    // Both archives were started in the same second.
    #expect(
      try folder.names == [
        "fixed-20300317T174640Z-full.soar", "fixed-20300317T174641Z-full.soar",
      ])
  }

  private static func writeSmallArchive(_ folder: Folder, encrypted: Bool) throws -> ArchiveSummary
  {
    let chain = try FixedChain()
    return try folder.write(
      chain.preamble + chain.records(1...1), chain.header(),
      to: encrypted ? [ArchiveSecret(text: secret).recipient] : [])
  }

  @Test(arguments: [false, true])
  func `any truncation or changed byte is rejected`(isEncrypted: Bool) throws {
    let folder = try Folder()
    let summary = try Self.writeSmallArchive(folder, encrypted: isEncrypted)
    let secret = try ArchiveSecret(text: Self.secret)
    let path = summary.path
    let original = try Data(contentsOf: URL(filePath: path))
    let file = try FileHandle(forUpdating: URL(filePath: path))
    func isRejected(_ byte: UInt8, at offset: Int) throws -> Bool {
      try file.seek(toOffset: UInt64(offset))
      try file.write(contentsOf: [byte])
      return errorMessage { _ = try ArchiveSet([path], secret: secret).records } != nil
    }
    // Encrypted files are only sampled: unwrapping the key is slow, and the digests cover the same
    // ranges.
    let offsets = stride(from: 0, to: original.count, by: isEncrypted ? 9 : 1)
    for offset in offsets {
      #expect(try isRejected(original[offset] ^ 1 << (offset % 8), at: offset), "byte \(offset)")
      try file.seek(toOffset: UInt64(offset))
      try file.write(contentsOf: [original[offset]])
    }
    #expect(try isRejected(original[0], at: 0) == false)
    #expect(try isRejected(0, at: original.count))
    for count in offsets.reversed() {
      try file.truncate(atOffset: UInt64(count))
      let reason = errorMessage { _ = try ArchiveSet([path], secret: secret).records }
      #expect(reason?.hasPrefix(path) == true, "\(count) bytes")
    }
  }

  @Test func `the format matches the golden files`() throws {
    let folder = try Folder()
    let golden = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Golden")
    let plaintext = golden.appending(path: "clear.soar")
    let encrypted = golden.appending(path: "sealed.soar")
    let summary = try Self.writeSmallArchive(folder, encrypted: false)
    if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] == "1" {
      try Data(contentsOf: URL(filePath: summary.path)).write(to: plaintext)
      try Data(contentsOf: URL(filePath: try Self.writeSmallArchive(folder, encrypted: true).path))
        .write(to: encrypted)
    }
    #expect(try Data(contentsOf: plaintext) == Data(contentsOf: URL(filePath: summary.path)))
    let secret = try ArchiveSecret(text: Self.secret)
    let records = try ArchiveSet([encrypted.path], secret: secret).records
    #expect(try records == ArchiveSet([plaintext.path]).records)
  }

  @Test func `an error names the file and the cause`() throws {
    let folder = try Folder()
    let path = try Self.writeSmallArchive(folder, encrypted: true).path
    #expect(
      errorMessage { _ = try ArchiveSet([path]).records }?.hasPrefix(
        "\(path): it is encrypted, and no secret key was given: pass --secret with the file "
          + "backup.secret of the cluster's plan or directory; its recipients are sor1_") == true)
    let other = ArchiveSecret.generate()
    let reason = errorMessage { _ = try ArchiveSet([path], secret: other).records }
    #expect(reason?.hasPrefix("\(path): it is encrypted to other recipients") == true)
    #expect(reason?.hasSuffix(other.recipient.text) == true)
    let original = try Data(contentsOf: URL(filePath: path))
    for (bytes, expected) in [
      (Data(), "the file is empty"), (Data("PK".utf8), "not a backup file"),
      (Data("SOARCH03".utf8) + original.dropFirst(8), "it was written by a newer release"),
      (original.dropLast(9), "it is truncated"),
    ] {
      let file = folder.file("wrong.soar")
      try bytes.write(to: URL(filePath: file))
      let reason = errorMessage { _ = try ArchiveSet([file]) }
      #expect(reason?.hasPrefix("\(file): \(expected)") == true, "\(reason ?? "")")
    }
  }

  @Test func `the writer rejects missing or misordered records and leaves no file`() throws {
    let chain = try FixedChain()
    let snapshot = try chain.snapshotRecords()
    let start = chain.preamble
    let invalid: [[ArchiveRecord]] = [
      [], start, chain.records(1...3), start + start + chain.records(1...3),
      start + chain.records(2...3), start + chain.records(1...1) + chain.records(3...3),
      // Block 2 has no certificate of its own.
      start + chain.records(1...2), start + snapshot + chain.records(6...6),
      start + snapshot.dropLast() + chain.records(5...6), start + snapshot.dropLast(),
      start + snapshot.dropFirst(), start + chain.records(1...4) + snapshot,
      start + [snapshot[0], snapshot[2]],
    ]
    for (index, records) in invalid.enumerated() {
      let folder = try Folder()
      #expect(errorMessage { _ = try folder.write(records, chain.header()) } != nil, "\(index)")
      #expect(try folder.names.isEmpty)
    }
  }

  @Test func `partial files from a crash are removed, and those of active writers are kept`() throws
  {
    let folder = try Folder()
    let chain = try FixedChain()
    try Data("half".utf8).write(to: URL(filePath: folder.file("a.soar.part")))
    try Data("mine".utf8).write(to: URL(filePath: folder.file("notes.part")))
    let first = try ArchiveWriter(directory: folder.path, header: chain.header())
    let second = try ArchiveWriter(directory: folder.path, header: chain.header())
    #expect(
      try folder.names == [
        "fixed-20300317T174640Z-full.soar.part", "fixed-20300317T174641Z-full.soar.part",
        "notes.part",
      ])
    second.abandon()
    first.abandon()
    #expect(try folder.names == ["notes.part"])
  }

  @Test func `the callback between chunks can cancel a write`() throws {
    struct Cancelled: Error {}
    let folder = try Folder()
    let chain = try FixedChain()
    var syncs = 0
    let writer = try ArchiveWriter(directory: folder.path, header: chain.header()) {
      syncs += 1
      if syncs == 2 { throw Cancelled() }
    }
    try writer.append(.genesis(chain.genesis.json))
    var random = Xoshiro256(seed: 1)
    let randomBytes = Self.randomBytes(&random, words: 1 << 17)
    #expect(throws: Cancelled.self) {
      for _ in 0..<32 { try writer.append(.other(kind: 200, randomBytes)) }
    }
    #expect(syncs == 2)
  }
}
