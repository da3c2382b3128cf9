import Platform
import Archives
import CommandLineTool
import Configuration
import Foundation
import JSONText
import ProgramTestKit
import Testing

/// The backup commands, run on the golden files of `ArchivesTests`.
@Suite struct BackupCommandTests {
  private let tool = Tool.standard { _ in 0 }
  private static let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appending(path: "..").standardizedFileURL.path
  private static let plaintext = "\(tests)/ArchivesTests/Golden/clear.soar"
  private static let encrypted = "\(tests)/ArchivesTests/Golden/sealed.soar"
  /// The secret key that decrypts the encrypted archive.
  private static let secret = "sos1_aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypql3za"

  @Test func `key creates a secret once and prints its recipient`() throws {
    let directory = try TestDirectory()
    let path = directory.file("secret")
    let first = tool.transcript("backup", "key", path)
    #expect(first.status == 0, "\(first.errors)")
    #expect(try ArchiveSecret(contentsOf: path).recipient.text + "\n" == first.output)
    #expect(tool.transcript("backup", "key", path).output == first.output)
    #expect(try Files.status(of: path).mode == 0o600)
  }

  @Test func `list shows the backups and the height that they reach`() throws {
    let directory = try TestDirectory()
    let empty = tool.transcript("backup", "list", directory.path)
    #expect(empty.status == 1)
    #expect(empty.output.contains("no backups found"))
    try Files.create(directory.file("a.soar"), try Files.read(Self.encrypted))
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
    let unanchored = tool.transcript("backup", "verify", Self.plaintext)
    #expect(unanchored.status == 0, "\(unanchored.errors)")
    #expect(unanchored.output.contains("valid, but only against its own genesis"))
    let other = "\(Self.tests)/ProofFilesTests/Golden/genesis.json"
    let foreign = tool.transcript("backup", "verify", Self.plaintext, "--genesis", other)
    #expect(foreign.status == 1)
    #expect(foreign.errors.contains("it belongs to another cluster"))
    let withoutSecret = tool.transcript("backup", "verify", Self.encrypted, "-o", "json")
    #expect(withoutSecret.status == 1)
    #expect(withoutSecret.output.contains("no secret key was given"))
    let secret = directory.file("secret")
    try Files.create(secret, Array(Self.secret.utf8), mode: 0o600)
    let withSecret = tool.transcript("backup", "verify", Self.encrypted, "--secret", secret)
    #expect(withSecret.status == 0, "\(withSecret.errors)")
  }
}
