import CommandLineTool
import Configuration
import JSONText
import Platform
import ProgramTestKit
import Testing

/// The renewal of the certificate in the values of `cluster plan --helm`.
@Suite struct HelmValuesTests {
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory
  private var plan: String { directory.file("plan") }
  private var file: String { "\(plan)/values.json" }

  init() throws {
    directory = try TestDirectory()
    let result = tool.transcript(
      "cluster", "plan", "--helm", "db", "--tls-name", "db.example", "--dir", plan)
    try #require(result.status == 0, "\(result.errors)")
  }

  @Test func `a renewal keeps every name and every other value`() throws {
    let before = try JSONValue.parse(Files.read(file))
    let first = tool.transcript("cluster", "credentials", "--helm", "192.0.2.7", "--dir", plan)
    let second = tool.transcript("cluster", "credentials", "--helm", "--dir", plan)
    #expect(second.status == 0 && second.output == first.output)
    for name in ["*.db-peers.default.svc.cluster.local", "db.default", "db.example", "192.0.2.7"] {
      #expect(second.output.contains(" \(name)"))
    }
    let after = try JSONValue.parse(Files.read(file))
    #expect(after.merging(["tls": nil]) == before.merging(["tls": nil]))
    #expect(after["tls"]?["authority"] == before["tls"]?["authority"])
    #expect(after["tls"]?["privateKey"] != before["tls"]?["privateKey"])
    #expect(try Files.status(of: file).mode & 0o777 == 0o600)
  }

  @Test(arguments: ["", "{}", #"{"tls": {"certificate": "none"}}"#])
  func `values without a certificate are left as they are`(text: String) throws {
    try Files.replace(file, with: Array(text.utf8))
    let result = tool.transcript("cluster", "credentials", "--helm", "--dir", plan)
    #expect(result.status != 0 && result.errors.contains("helm get values"))
    #expect(try Files.read(file) == Array(text.utf8))
  }
}
