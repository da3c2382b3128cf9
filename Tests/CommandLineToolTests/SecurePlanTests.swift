import Platform
import CommandLineTool
import Configuration
import Primitives
import ProgramTestKit
import Testing

@Suite struct `A secure plan` {
  private let tool = Tool.standard { _ in 0 }
  private let directory: TestDirectory
  private var place: String { directory.file("plan") }

  init() throws { directory = try TestDirectory() }

  private func text(_ path: String) throws -> String {
    String(decoding: try Files.read(path), as: UTF8.self)
  }

  private func expectSecure(_ node: String) throws {
    let token = try OperatorToken(contentsOf: "\(place)/operator.token")
    let loaded = try NodeConfiguration(loading: node)
    #expect(loaded.settings.access == .closed && loaded.settings.apiURL.hasPrefix("https://"))
    #expect(loaded.operatorTokenDigest == token.digest)
    #expect(try text("\(node)/ca.crt") == text("\(place)/ca.crt"))
    let key = try text("\(place)/ca.key")
    for name in try Files.names(in: node) {
      let content = try text("\(node)/\(name)")
      #expect(!content.contains(token.text) && !content.contains(key), "\(name)")
    }
  }

  @Test func `gives each founder its own key and none the operator's token`() throws {
    let result = tool.transcript(
      "cluster", "plan", "--secure", "--dir", place, "192.0.2.1", "192.0.2.2")
    #expect(result.status == 0 && !result.errors.contains("--secure"), "\(result.errors)")
    #expect(result.output.contains("export SSL_CERT_FILE=\(place)/ca.crt\n"))
    for index in 1...2 { try expectSecure("\(place)/node-\(index)") }
    #expect(try text("\(place)/node-1/api.key") != text("\(place)/node-2/api.key"))
    #expect(try Files.status(of: "\(place)/ca.key").mode == 0o600)
  }

  @Test func `has credentials for a further node`() throws {
    #expect(tool.transcript("cluster", "plan", "--secure", "--dir", place, "192.0.2.1").status == 0)
    let (issued, node) = (directory.file("issued"), directory.file("n2"))
    func issue(_ host: String) -> Int32 {
      tool.transcript("cluster", "credentials", host, "--dir", place, "--to", issued).status
    }
    #expect(issue("no host") == 64 && issue("node-2.example") == 0 && issue("192.0.2.2") == 1)
    let made = tool.transcript("node", "init", "--dir", node, "--secure", "--credentials", issued)
    #expect(made.status == 0, "\(made.errors)")
    try expectSecure(node)
  }

  @Test func `makes no CA beside a given certificate`() throws {
    let (certificate, key) = (directory.file("given.crt"), directory.file("given.key"))
    try SecretText.write("-----BEGIN CERTIFICATE-----\n", to: certificate)
    try SecretText.write("-----BEGIN PRIVATE KEY-----\n", to: key)
    let result = tool.transcript(
      "cluster", "plan", "--secure", "--dir", place, "192.0.2.1", "--certificate", certificate,
      "--private-key", key)
    #expect(result.status == 0 && !result.output.contains("SSL_CERT_FILE"))
    #expect(!Files.exists("\(place)/ca.key") && Files.exists("\(place)/operator.hash"))
    #expect(try text("\(place)/node-1/api.crt") == text(certificate))
  }

  @Test(arguments: [(["127.0.0.1"], false), (["127.0.0.1", "--listen", "0.0.0.0"], true)])
  func `is advised where other hosts can connect`(arguments: [String], warns: Bool) {
    let transcript = Transcript()
    let all = ["cluster", "plan", "--dir", place] + arguments
    #expect(tool.run(all, console: transcript.console()) == 0)
    #expect(transcript.errors.contains("plan with --secure") == warns)
  }
}
