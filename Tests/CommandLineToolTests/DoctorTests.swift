import Platform
import CommandLineTool
import Configuration
import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct DoctorTests {
  private let tool = Tool.standard { _ in 0 }

  /// Creates the directory of a node that has never run.
  private func makeNode(in directory: TestDirectory) throws -> (index: String, api: UInt16) {
    let launcher = NodeLauncher(program: "/bin/false") { _ in [] }
    let cluster = try LocalCluster(
      creating: directory.file("swarm"), count: 1, launcher: launcher)
    let node = cluster.file.nodes[0]
    return (node.dir, try #require(node.api.split(separator: ":").last.flatMap { UInt16($0) }))
  }

  /// Returns the findings of the named check.
  private func findings(_ name: String, in path: String) throws -> [String] {
    let report = try JSONValue.parse(
      Array(tool.transcript("doctor", path, "-o", "json").output.utf8))
    let checks = report["nodes"]?.array?.first?["checks"]?.array ?? []
    let check = try #require(checks.first { $0["name"]?.string == name })
    return check["findings"]?.array?.compactMap(\.string) ?? []
  }

  @Test func `finds nothing wrong with a node that has not run yet`() throws {
    let directory = try TestDirectory()
    let (path, _) = try makeNode(in: directory)
    let report = tool.transcript("doctor", path)
    #expect(report.status == 0, "\(report.output)")
    #expect(report.output.hasSuffix("the files are valid, but node-1 is down\n"))
    // Other tests write to the same disk between the two reports.
    let outputs = [report, tool.transcript("doctor", directory.file("swarm"))].map {
      $0.output.replacing(/\d+ MiB free/, with: "N MiB free")
    }
    #expect(outputs[0] == outputs[1])
    #expect(tool.transcript("doctor", directory.path).errors.contains("not a node directory"))
  }

  @Test func `finds world-readable secrets, invalid settings and ports in use`() throws {
    let directory = try TestDirectory()
    let (path, port) = try makeNode(in: directory)
    let other = try FakeServer(port: port) { _ in (200, "{}") }
    #expect(try findings("ports", in: path).first?.contains("uses TCP 127.0.0.1:\(port)") == true)
    other.stop()
    let key = "\(path)/node.key"
    let secret = try Files.read(key)
    try Files.remove(key)
    try Files.create(key, secret, mode: 0o644)
    #expect(try findings("configuration", in: path).first?.contains("chmod 600") == true)
    try Files.replace("\(path)/node.json", with: Array("{".utf8))
    #expect(try findings("configuration", in: path).count == 1)
    #expect(tool.transcript("doctor", path).status == 1)
  }

  @Test func `reports when the certificate expires`() throws {
    let directory = try TestDirectory()
    let (path, _) = try makeNode(in: directory)
    var settings = try NodeSettings(contentsOf: "\(path)/node.json")
    settings.apiTLS = NodeSettings.TLSFiles(certificate: "api.pem", privateKey: "api.key")
    try Files.replace("\(path)/node.json", with: settings.json)
    try Files.create("\(path)/api.key", Array("secret".utf8), mode: 0o600)
    try Files.create("\(path)/api.pem", Array("no certificate".utf8))
    #expect(try findings("certificate", in: path) == ["not a valid PEM certificate"])
    try Files.replace("\(path)/api.pem", with: Array(Self.certificate.utf8))
    let report = tool.transcript("doctor", path)
    #expect(report.output.contains("valid until 2120-01-01T00:00:00.000Z"), "\(report.output)")
    #expect(try findings("certificate", in: path) == ["api.key does not match the certificate"])
  }

  @Test func `writes a report without secrets`() throws {
    let directory = try TestDirectory()
    let (path, _) = try makeNode(in: directory)
    var settings = try NodeSettings(contentsOf: "\(path)/node.json")
    settings.genesisFile = String(repeating: "g", count: 120)
    try Files.create("\(path)/\(settings.genesisFile)", try Files.read("\(path)/genesis.json"))
    try Files.replace("\(path)/node.json", with: settings.json)
    let secrets = [
      try SecretFile.read("\(path)/node.key"), try SecretFile.read("\(path)/operator.token"),
      "so_0123456789abcdef", "sot1_abcdefghijkl", "eyJhbGciOiJFZERTQSJ9.e30.c2ln",
      "whsec_Mf/KQ9r+GKYqrTwjU==",
    ]
    let log = secrets.map { "2030-01-01T00:00:00.000Z ERROR it happened word=\($0) id=\"\($0)\"" }
    try Files.create("\(path)/node.log", Array(log.joined(separator: "\n").utf8))
    let file = directory.file("report.tar")
    let report = tool.transcript("doctor", path, "--bundle", file)
    #expect(report.status == 0, "\(report.output)")
    let bytes = try Files.read(file)
    #expect(bytes.count.isMultiple(of: 512))
    #expect(try Files.status(of: file).mode == 0o600)
    let text = String(decoding: bytes, as: UTF8.self)
    for secret in secrets { #expect(!text.contains(secret)) }
    #expect(text.contains("it happened word=[secret] id=\"[secret]\""))
    for name in ["versions.txt", "node-1/doctor.json", "node-1/node.json", "node-1/genesis.json"] {
      #expect(text.contains("\(name)\0"))
    }
  }

  /// Valid from 2020 to 2120.
  private static let certificate = """
    -----BEGIN CERTIFICATE-----
    MIIBZjCCAQ2gAwIBAgIBATAKBggqhkjOPQQDAjAUMRIwEAYDVQQDDAlsb2NhbGhv
    c3QwIBcNMjAwMTAxMDAwMDAwWhgPMjEyMDAxMDEwMDAwMDBaMBQxEjAQBgNVBAMM
    CWxvY2FsaG9zdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDAqNZS91Yj1r8ub
    6abi5leACiOWxe/1Fr4lXGASse2LsAE/hhOgaJzJpXTaJpRqj/X9xOHSb6MAw5C3
    SyIBaUKjTjBMMBoGA1UdEQQTMBGCCWxvY2FsaG9zdIcEfwAAATAPBgNVHRMBAf8E
    BTADAQH/MB0GA1UdDgQWBBQZqVekaMBtMlbqVm9GAil1U9iR2jAKBggqhkjOPQQD
    AgNHADBEAiAp62WTPe5IXci+nq9hPb8ljYvMHYzQbwbhxJPOkDSCmwIgZLDgWSq5
    nX3kgjQxHl+fFuAp7TCxDMfPKjfgkm8KLGc=
    -----END CERTIFICATE-----

    """
}
