import Platform
import Archives
import Configuration
import Foundation
import Testing

/// Which archives are read, of those that lie about.
struct ArchiveSetTests {
  /// A full archive and increments after it, each a minute later.
  private static func write(
    _ chain: FixedChain, in folder: Folder, from minute: UInt64 = 0,
    _ parts: [ClosedRange<UInt64>] = [1...3, 4...4, 5...6, 7...8]
  ) throws -> [ArchiveMark] {
    var marks: [ArchiveMark] = []
    for (index, heights) in parts.enumerated() {
      marks.append(
        try folder.write(
          chain.beginning + chain.records(heights),
          chain.heading(after: marks.last, seconds: (minute + UInt64(index)) * 60)))
    }
    return marks
  }

  @Test func `increments follow their full archive, in whatever order they are named`() throws {
    let folder = try Folder()
    let chain = try FixedChain()
    let marks = try Self.write(chain, in: folder)
    for paths in [[folder.path], marks.reversed().map(\.path), marks.map(\.path) + [folder.path]] {
      let set = try ArchiveSet(paths)
      #expect(set.marks.map(\.link) == marks.map(\.link))
      #expect(set.height == 8)
      #expect(
        try set.records
          == marks.indices.flatMap { index in
            chain.beginning + chain.records([1...3, 4...4, 5...6, 7...8][index])
          })
    }
    #expect(try ArchiveSet([marks[1].path, marks[0].path]).height == 4)
  }

  @Test func `the attribute files of macOS are not taken for archives`() throws {
    let folder = try Folder()
    let marks = try Self.write(try FixedChain(), in: folder)
    try Files.create("\(folder.path)/._a-full.soar", [0, 5, 22, 7])
    #expect(try ArchiveSet([folder.path]).marks == marks)
  }

  @Test func `copies count once`() throws {
    let folder = try Folder()
    let marks = try Self.write(try FixedChain(), in: folder)
    for mark in marks {
      try FileManager.default.copyItem(atPath: mark.path, toPath: "\(mark.path)-copy.soar")
    }
    #expect(try ArchiveSet([folder.path]).marks.count == 4)
  }

  @Test func `of two full archives it is the one that leads further, then the newer`() throws {
    let folder = try Folder()
    let chain = try FixedChain()
    let old = try Self.write(chain, in: folder)
    let short = try Self.write(chain, in: folder, from: 60, [1...6])
    #expect(try ArchiveSet([folder.path]).marks == old)
    let new = try Self.write(chain, in: folder, from: 120, [1...6, 7...8])
    #expect(try ArchiveSet([folder.path]).marks == new)
    // What nothing leads to any more does not matter once there is something newer.
    try FileManager.default.removeItem(atPath: old[0].path)
    #expect(try ArchiveSet([folder.path]).marks == new)
    #expect(try ArchiveSet([short[0].path]).marks == short)
  }

  @Test func `a gap is named, with what can be done without it`() throws {
    let folder = try Folder()
    let marks = try Self.write(try FixedChain(), in: folder)
    try FileManager.default.removeItem(atPath: marks[1].path)
    #expect(
      refusal { _ = try ArchiveSet([folder.path]) }
        == "\(marks[2].path): it follows a missing backup that ends at height 4; to skip "
        + "the newer backups, specify the files up to \(marks[0].path)")
    #expect(
      refusal { _ = try ArchiveSet([marks[3].path]) }
        == "\(marks[3].path): it follows a missing backup that ends at height 6; start "
        + "with a full backup")
    let catalog = try ArchiveCatalog([folder.path])
    #expect(catalog.marks.indices.filter(catalog.isReached) == [0])
    #expect(catalog.mark(before: 2) == marks[2])
  }

  @Test func `clusters are not mixed`() throws {
    let folder = try Folder()
    _ = try Self.write(try FixedChain(), in: folder)
    _ = try Self.write(try FixedChain(name: "other"), in: folder)
    let reason = refusal { _ = try ArchiveSet([folder.path]) }
    #expect(reason?.contains("specify files of one cluster") == true)
  }

  @Test func `places without an archive are refused, and so is a damaged one`() throws {
    let folder = try Folder()
    #expect(refusal { _ = try ArchiveSet([folder.path]) }?.contains("no backups found") == true)
    #expect(refusal { _ = try ArchiveSet([folder.file("none")]) }?.contains("No such file") == true)
    let marks = try Self.write(try FixedChain(), in: folder)
    let last = URL(filePath: marks[3].path)
    try Data(contentsOf: last).dropLast(100).write(to: last)
    #expect(refusal { _ = try ArchiveSet([folder.path]) }?.hasPrefix(last.path) == true)
  }

  @Test func `one file that cannot be opened hides no other`() throws {
    let folder = try Folder()
    let marks = try Self.write(try FixedChain(), in: folder)
    let lost = folder.file("lost.soar")
    try FileManager.default.createSymbolicLink(
      atPath: lost, withDestinationPath: folder.file("none"))
    let catalog = try ArchiveCatalog([folder.path])
    #expect(catalog.marks == marks)
    #expect(catalog.refused.map(\.path) == [lost])
    #expect(catalog.hasUnread)
    // Whoever wants all of them hears of it.
    #expect(refusal { _ = try ArchiveSet([folder.path]) }?.contains("No such file") == true)
  }

  @Test func `slips in keys are noticed`() throws {
    let secret = ArchiveSecret.make()
    let recipient = secret.recipient.text
    #expect(try ArchiveRecipient(text: " \(recipient)\r\n") == secret.recipient)
    #expect(try ArchiveSecret(text: secret.text).recipient == secret.recipient)
    for index in recipient.indices {
      var changed = recipient
      changed.replaceSubrange(index...index, with: recipient[index] == "a" ? "b" : "a")
      #expect(refusal { _ = try ArchiveRecipient(text: changed) } != nil)
    }
    for text in ["", "sor1_", String(recipient.dropLast()), recipient + "a"] {
      #expect(refusal { _ = try ArchiveRecipient(text: text) } != nil)
    }
    let mixed = refusal { _ = try ArchiveRecipient(text: secret.text, source: "node.json") }
    #expect(mixed?.hasPrefix("node.json: this is a secret") == true)
    #expect(mixed?.contains(secret.text) == false)
    #expect(
      refusal { _ = try ArchiveSecret(text: recipient) }?.contains("this is a public key") == true)
  }

  @Test func `a secret is its owner's alone`() throws {
    let folder = try Folder()
    let secret = ArchiveSecret.make()
    let path = folder.file("secret")
    try secret.create(at: path)
    #expect(try ArchiveSecret(contentsOf: path).recipient == secret.recipient)
    #expect(refusal { try secret.create(at: path) } != nil)
    try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: path)
    #expect(refusal { _ = try ArchiveSecret(contentsOf: path) }?.contains("chmod 600") == true)
  }
}
