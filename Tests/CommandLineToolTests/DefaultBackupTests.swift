import CommandLineTool
import Configuration
import JSONText
import Platform
import ProgramTestKit
import Testing

/// The backup key and schedule that a plan has without any option.
@Suite struct DefaultBackupTests {
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory
  private let plan: String
  private let instructions: String

  init() throws {
    directory = try TestDirectory()
    plan = directory.file("plan")
    instructions =
      tool.transcript("cluster", "plan", "192.0.2.1", "192.0.2.2", "--dir", plan).output
  }

  private func findings(in node: String) throws -> [String] {
    let report = try JSONValue.parse(
      Array(tool.transcript("doctor", node, "-o", "json").output.utf8))
    let checks = report["nodes"]?.array?.first?["checks"]?.array ?? []
    let check = try #require(checks.first { $0["name"]?.string == "backups" })
    return check["findings"]?.array?.compactMap(\.string) ?? []
  }

  @Test(arguments: [1, 2])
  func `a planned node has the schedule and the recipient, but not the secret`(number: Int) throws {
    let secret = try ArchiveSecret(contentsOf: "\(plan)/backup.secret")
    let node = try NodeConfiguration(loading: "\(plan)/node-\(number)")
    #expect(node.plannedRecipient == secret.recipient)
    #expect(node.settings.backup == .standard)
    for name in try Files.names(in: node.directory) {
      #expect(
        !String(decoding: try Files.read(node.path(name)), as: UTF8.self).contains(secret.text))
    }
    #expect(
      instructions.contains("root@192.0.2.\(number):/var/lib/swarmoracle/node-\(number)/backups/"))
  }

  @Test func `doctor reports a network node without backups`() throws {
    let path = "\(plan)/node-1/\(NodeSettings.fileName)"
    #expect(try findings(in: "\(plan)/node-1").isEmpty)
    var settings = try NodeSettings(contentsOf: path)
    settings.backup = nil
    try Files.replace(path, with: settings.json)
    let finding = try #require(try findings(in: "\(plan)/node-1").first)
    #expect(finding.contains(#""backup": {"directory": "backups"}"#))
  }
}
