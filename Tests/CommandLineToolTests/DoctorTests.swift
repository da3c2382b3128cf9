import Platform
import CommandLineTool
import Configuration
import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct `The doctor` {
  private let tool = Tool.standard { _ in 0 }

  /// The directory of a node that has never run.
  private func makeNode(in directory: TestDirectory) throws -> (index: String, api: UInt16) {
    let launcher = NodeLauncher(program: "/bin/false") { _ in [] }
    let cluster = try LocalCluster(
      creating: directory.file("swarm"), count: 1, launcher: launcher)
    let node = cluster.file.nodes[0]
    return (node.dir, try #require(node.api.split(separator: ":").last.flatMap { UInt16($0) }))
  }

  /// What was found in one respect.
  private func findings(_ name: String, in place: String) throws -> [String] {
    let answer = try JSONValue.parse(
      Array(tool.transcript("doctor", place, "-o", "json").output.utf8))
    let checks = answer["nodes"]?.array?.first?["checks"]?.array ?? []
    let check = try #require(checks.first { $0["name"]?.string == name })
    return check["findings"]?.array?.compactMap(\.string) ?? []
  }

  @Test func `finds nothing wrong with a node that has not run yet`() throws {
    let directory = try TestDirectory()
    let (place, _) = try makeNode(in: directory)
    let report = tool.transcript("doctor", place)
    #expect(report.status == 0, "\(report.output)")
    #expect(report.output.hasSuffix("the files are valid, but node-1 is down\n"))
    // Other tests write to the same disk between the two reports.
    let outputs = [report, tool.transcript("doctor", directory.file("swarm"))].map {
      $0.output.replacing(/\d+ MiB free/, with: "N MiB free")
    }
    #expect(outputs[0] == outputs[1])
    #expect(tool.transcript("doctor", directory.path).errors.contains("not a node directory"))
  }

  @Test func `finds open secrets, broken settings and taken ports`() throws {
    let directory = try TestDirectory()
    let (place, port) = try makeNode(in: directory)
    let other = try FakeServer(port: port) { _ in (200, "{}") }
    #expect(try findings("ports", in: place).first?.contains("uses TCP 127.0.0.1:\(port)") == true)
    other.stop()
    let key = "\(place)/node.key"
    let secret = try Files.read(key)
    try Files.remove(key)
    try Files.create(key, secret, mode: 0o644)
    #expect(try findings("configuration", in: place).first?.contains("chmod 600") == true)
    try Files.replace("\(place)/node.json", with: Array("{".utf8))
    #expect(try findings("configuration", in: place).count == 1)
    #expect(tool.transcript("doctor", place).status == 1)
  }

  @Test func `reads until when the certificate holds`() throws {
    let directory = try TestDirectory()
    let (place, _) = try makeNode(in: directory)
    var settings = try NodeSettings(contentsOf: "\(place)/node.json")
    settings.apiTLS = NodeSettings.TLSFiles(certificate: "api.pem", privateKey: "api.key")
    try Files.replace("\(place)/node.json", with: settings.json)
    try Files.create("\(place)/api.key", Array("secret".utf8), mode: 0o600)
    try Files.create("\(place)/api.pem", Array("no certificate".utf8))
    #expect(try findings("certificate", in: place) == ["not a valid PEM certificate"])
    try Files.replace("\(place)/api.pem", with: Array(Self.certificate.utf8))
    let report = tool.transcript("doctor", place)
    #expect(report.output.contains("valid until 2120-01-01T00:00:00.000Z"), "\(report.output)")
    #expect(try findings("certificate", in: place) == ["api.key does not match the certificate"])
  }

  @Test func `writes a report without secrets`() throws {
    let directory = try TestDirectory()
    let (place, _) = try makeNode(in: directory)
    var settings = try NodeSettings(contentsOf: "\(place)/node.json")
    settings.genesisFile = String(repeating: "g", count: 120)
    try Files.create("\(place)/\(settings.genesisFile)", try Files.read("\(place)/genesis.json"))
    try Files.replace("\(place)/node.json", with: settings.json)
    let secrets = [
      try SecretFile.read("\(place)/node.key"), try SecretFile.read("\(place)/operator.token"),
      "so_0123456789abcdef", "sot1_abcdefghijkl", "eyJhbGciOiJFZERTQSJ9.e30.c2ln",
      "whsec_Mf/KQ9r+GKYqrTwjU==",
    ]
    let log = secrets.map { "2030-01-01T00:00:00.000Z ERROR it happened word=\($0) id=\"\($0)\"" }
    try Files.create("\(place)/node.log", Array(log.joined(separator: "\n").utf8))
    let file = directory.file("report.tar")
    let report = tool.transcript("doctor", place, "--bundle", file)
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

  /// Holds from 2020 to 2120.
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
