import Platform
import Archives
import CommandLineTool
import Configuration
import Foundation
import JSONText
import ProgramTestKit
import Testing

/// The verbs of archives, on the files of `ArchivesTests`.
@Suite struct `Backup verbs` {
  private let tool = Tool.standard { _ in 0 }
  private static let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appending(path: "..").standardizedFileURL.path
  private static let clear = "\(tests)/ArchivesTests/Golden/clear.soar"
  private static let sealed = "\(tests)/ArchivesTests/Golden/sealed.soar"
  /// What the sealed one was sealed for.
  private static let secret = "sos1_aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypql3za"

  @Test func `key makes a secret once and prints its recipient`() throws {
    let directory = try TestDirectory()
    let path = directory.file("secret")
    let first = tool.transcript("backup", "key", path)
    #expect(first.status == 0, "\(first.errors)")
    #expect(try ArchiveSecret(contentsOf: path).recipient.text + "\n" == first.output)
    #expect(tool.transcript("backup", "key", path).output == first.output)
    #expect(try Files.status(of: path).mode == 0o600)
  }

  @Test func `list says what is there and how far it leads`() throws {
    let directory = try TestDirectory()
    let empty = tool.transcript("backup", "list", directory.path)
    #expect(empty.status == 1)
    #expect(empty.output.contains("no backups found"))
    try Files.create(directory.file("a.soar"), try Files.read(Self.sealed))
    try Files.create(directory.file("b.soar.part"), [1])
    let found = tool.transcript("backup", "list", directory.path)
    #expect(found.status == 0, "\(found.errors)")
    #expect(found.output.contains("a.soar reaches height 1"))
    #expect(found.output.contains("b.soar.part is still being written, or is incomplete"))
    let json = try JSONValue.parse(
      Array(tool.transcript("backup", "list", directory.path, "-o", "json").output.utf8))
    #expect(json["height"]?.integer == 1)
    #expect(json["archives"]?.array?.first?["isSealed"]?.bool == true)
  }

  @Test func `verify needs the right secret and trusts the genesis that it is given`() throws {
    let directory = try TestDirectory()
    let own = tool.transcript("backup", "verify", Self.clear)
    #expect(own.status == 0, "\(own.errors)")
    #expect(own.output.contains("valid, but only against its own genesis"))
    let other = "\(Self.tests)/ProofFilesTests/Golden/genesis.json"
    let foreign = tool.transcript("backup", "verify", Self.clear, "--genesis", other)
    #expect(foreign.status == 1)
    #expect(foreign.errors.contains("it belongs to another cluster"))
    let closed = tool.transcript("backup", "verify", Self.sealed, "-o", "json")
    #expect(closed.status == 1)
    #expect(closed.output.contains("no secret key was given"))
    let secret = directory.file("secret")
    try Files.create(secret, Array(Self.secret.utf8), mode: 0o600)
    let opened = tool.transcript("backup", "verify", Self.sealed, "--secret", secret)
    #expect(opened.status == 0, "\(opened.errors)")
  }
}
