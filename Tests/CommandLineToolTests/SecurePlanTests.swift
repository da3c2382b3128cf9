import Platform
import CommandLineTool
import Configuration
import Primitives
import ProgramTestKit
import Testing

@Suite struct SecurePlanTests {
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory
  private var planDirectory: String { directory.file("plan") }

  init() throws { directory = try TestDirectory() }

  private func text(_ path: String) throws -> String {
    String(decoding: try Files.read(path), as: UTF8.self)
  }

  private func expectSecure(_ node: String) throws {
    let token = try OperatorToken(contentsOf: "\(planDirectory)/operator.token")
    let loaded = try NodeConfiguration(loading: node)
    #expect(loaded.settings.access == .closed && loaded.settings.apiURL.hasPrefix("https://"))
    #expect(loaded.operatorTokenDigest == token.digest)
    #expect(try text("\(node)/ca.crt") == text("\(planDirectory)/ca.crt"))
    let key = try text("\(planDirectory)/ca.key")
    for name in try Files.names(in: node) {
      let content = try text("\(node)/\(name)")
      #expect(!content.contains(token.text) && !content.contains(key), "\(name)")
    }
  }

  @Test func `gives each initial member its own key and none the operator token`() throws {
    let result = tool.transcript(
      "cluster", "plan", "--secure", "--dir", planDirectory, "192.0.2.1", "192.0.2.2")
    #expect(result.status == 0 && !result.errors.contains("--secure"), "\(result.errors)")
    #expect(result.output.contains("export SSL_CERT_FILE=\(planDirectory)/ca.crt\n"))
    for index in 1...2 { try expectSecure("\(planDirectory)/node-\(index)") }
    #expect(try text("\(planDirectory)/node-1/api.key") != text("\(planDirectory)/node-2/api.key"))
    #expect(try Files.status(of: "\(planDirectory)/ca.key").mode == 0o600)
  }

  @Test func `issues credentials for an additional node`() throws {
    #expect(
      tool.transcript("cluster", "plan", "--secure", "--dir", planDirectory, "192.0.2.1").status
        == 0)
    let issued = directory.file("issued")
    func issue(_ host: String) -> Int32 {
      tool.transcript("cluster", "credentials", host, "--dir", planDirectory, "--to", issued).status
    }
    #expect(issue("no host") == 64 && issue("node-2.example") == 0 && issue("192.0.2.2") == 1)
    #expect(
      try Files.names(in: issued).sorted() == ["api.crt", "api.key", "ca.crt", "operator.hash"])
    #expect(try text("\(issued)/ca.crt") == text("\(planDirectory)/ca.crt"))
    #expect(try text("\(issued)/api.key") != text("\(planDirectory)/node-1/api.key"))
    #expect(
      try OperatorToken.digest(contentsOf: "\(issued)/operator.hash")
        == OperatorToken(contentsOf: "\(planDirectory)/operator.token").digest)
  }

  @Test func `creates no CA when a certificate is supplied`() throws {
    let (certificate, key) = (directory.file("given.crt"), directory.file("given.key"))
    try SecretText.write("-----BEGIN CERTIFICATE-----\n", to: certificate)
    try SecretText.write("-----BEGIN PRIVATE KEY-----\n", to: key)
    let result = tool.transcript(
      "cluster", "plan", "--secure", "--dir", planDirectory, "192.0.2.1", "--certificate",
      certificate,
      "--private-key", key)
    #expect(result.status == 0 && !result.output.contains("SSL_CERT_FILE"))
    #expect(
      !Files.exists("\(planDirectory)/ca.key") && Files.exists("\(planDirectory)/operator.hash"))
    #expect(try text("\(planDirectory)/node-1/api.crt") == text(certificate))
  }
}
