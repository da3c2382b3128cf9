import Platform
import Archives
import Configuration
import Foundation
import Testing

/// Selection of the archives to read among the available files.
struct ArchiveSetTests {
  /// Writes a full archive followed by incremental ones, a minute apart.
  private static func write(
    _ chain: FixedChain, in folder: Folder, from minute: UInt64 = 0,
    _ parts: [ClosedRange<UInt64>] = [1...3, 4...4, 5...6, 7...8]
  ) throws -> [ArchiveSummary] {
    var summaries: [ArchiveSummary] = []
    for (index, heights) in parts.enumerated() {
      summaries.append(
        try folder.write(
          chain.preamble + chain.records(heights),
          chain.header(after: summaries.last, seconds: (minute + UInt64(index)) * 60)))
    }
    return summaries
  }

  @Test func `incremental archives follow their full archive, whatever the order of paths`() throws
  {
    let folder = try Folder()
    let chain = try FixedChain()
    let summaries = try Self.write(chain, in: folder)
    for paths in [
      [folder.path], summaries.reversed().map(\.path), summaries.map(\.path) + [folder.path],
    ] {
      let set = try ArchiveSet(paths)
      #expect(set.chain.map(\.link) == summaries.map(\.link))
      #expect(set.height == 8)
      #expect(
        try set.records
          == summaries.indices.flatMap { index in
            chain.preamble + chain.records([1...3, 4...4, 5...6, 7...8][index])
          })
    }
    #expect(try ArchiveSet([summaries[1].path, summaries[0].path]).height == 4)
  }

  @Test func `macOS attribute files are ignored`() throws {
    let folder = try Folder()
    let summaries = try Self.write(try FixedChain(), in: folder)
    try Files.create("\(folder.path)/._a-full.soar", [0, 5, 22, 7])
    #expect(try ArchiveSet([folder.path]).chain == summaries)
  }

  @Test func `copies count once`() throws {
    let folder = try Folder()
    let summaries = try Self.write(try FixedChain(), in: folder)
    for summary in summaries {
      try FileManager.default.copyItem(atPath: summary.path, toPath: "\(summary.path)-copy.soar")
    }
    #expect(try ArchiveSet([folder.path]).chain.count == 4)
  }

  @Test func `the chain that reaches the greater height wins, then the newer one`() throws {
    let folder = try Folder()
    let chain = try FixedChain()
    let old = try Self.write(chain, in: folder)
    let short = try Self.write(chain, in: folder, from: 60, [1...6])
    #expect(try ArchiveSet([folder.path]).chain == old)
    let new = try Self.write(chain, in: folder, from: 120, [1...6, 7...8])
    #expect(try ArchiveSet([folder.path]).chain == new)
    // Orphaned incremental archives are ignored once there is a newer chain.
    try FileManager.default.removeItem(atPath: old[0].path)
    #expect(try ArchiveSet([folder.path]).chain == new)
    #expect(try ArchiveSet([short[0].path]).chain == short)
  }

  @Test func `a missing archive is reported with a workaround`() throws {
    let folder = try Folder()
    let summaries = try Self.write(try FixedChain(), in: folder)
    try FileManager.default.removeItem(atPath: summaries[1].path)
    #expect(
      errorMessage { _ = try ArchiveSet([folder.path]) }
        == "\(summaries[2].path): it follows a missing backup that ends at height 4; to skip "
        + "the newer backups, specify the files up to \(summaries[0].path)")
    #expect(
      errorMessage { _ = try ArchiveSet([summaries[3].path]) }
        == "\(summaries[3].path): it follows a missing backup that ends at height 6; start "
        + "with a full backup")
    let catalog = try ArchiveCatalog([folder.path])
    #expect(catalog.archives.indices.filter(catalog.isRestorable) == [0])
    #expect(catalog.archive(before: 2) == summaries[2])
  }

  @Test func `clusters are not mixed`() throws {
    let folder = try Folder()
    _ = try Self.write(try FixedChain(), in: folder)
    _ = try Self.write(try FixedChain(name: "other"), in: folder)
    let reason = errorMessage { _ = try ArchiveSet([folder.path]) }
    #expect(reason?.contains("specify files of one cluster") == true)
  }

  @Test func `paths without an archive and corrupt archives are rejected`() throws {
    let folder = try Folder()
    #expect(
      errorMessage { _ = try ArchiveSet([folder.path]) }?.contains("no backups found") == true)
    #expect(
      errorMessage { _ = try ArchiveSet([folder.file("none")]) }?.contains("No such file") == true)
    let summaries = try Self.write(try FixedChain(), in: folder)
    let last = URL(filePath: summaries[3].path)
    try Data(contentsOf: last).dropLast(100).write(to: last)
    #expect(errorMessage { _ = try ArchiveSet([folder.path]) }?.hasPrefix(last.path) == true)
  }

  @Test func `an unreadable file does not hide the others`() throws {
    let folder = try Folder()
    let summaries = try Self.write(try FixedChain(), in: folder)
    let danglingLink = folder.file("lost.soar")
    try FileManager.default.createSymbolicLink(
      atPath: danglingLink, withDestinationPath: folder.file("none"))
    let catalog = try ArchiveCatalog([folder.path])
    #expect(catalog.archives == summaries)
    #expect(catalog.errors.map(\.path) == [danglingLink])
    #expect(catalog.hasUnreadable)
    // An `ArchiveSet` needs every file, so it reports the error.
    #expect(errorMessage { _ = try ArchiveSet([folder.path]) }?.contains("No such file") == true)
  }

  @Test func `typos in keys are detected`() throws {
    let secret = ArchiveSecret.generate()
    let recipient = secret.recipient.text
    #expect(try ArchiveRecipient(text: " \(recipient)\r\n") == secret.recipient)
    #expect(try ArchiveSecret(text: secret.text).recipient == secret.recipient)
    for index in recipient.indices {
      var changed = recipient
      changed.replaceSubrange(index...index, with: recipient[index] == "a" ? "b" : "a")
      #expect(errorMessage { _ = try ArchiveRecipient(text: changed) } != nil)
    }
    for text in ["", "sor1_", String(recipient.dropLast()), recipient + "a"] {
      #expect(errorMessage { _ = try ArchiveRecipient(text: text) } != nil)
    }
    let mixUpError = errorMessage {
      _ = try ArchiveRecipient(text: secret.text, source: "node.json")
    }
    #expect(mixUpError?.hasPrefix("node.json: this is a secret") == true)
    #expect(mixUpError?.contains(secret.text) == false)
    #expect(
      errorMessage { _ = try ArchiveSecret(text: recipient) }?.contains("this is a public key")
        == true)
  }

  @Test func `a secret key file must be readable only by its owner`() throws {
    let folder = try Folder()
    let secret = ArchiveSecret.generate()
    let path = folder.file("secret")
    try secret.create(at: path)
    #expect(try ArchiveSecret(contentsOf: path).recipient == secret.recipient)
    #expect(errorMessage { try secret.create(at: path) } != nil)
    try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: path)
    #expect(errorMessage { _ = try ArchiveSecret(contentsOf: path) }?.contains("chmod 600") == true)
  }
}
