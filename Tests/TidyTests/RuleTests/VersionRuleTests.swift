import Testing

@Suite struct VersionRuleTests {
  private func rules(latest: Int = 10, floorRelease: String = "0.10") throws -> VersionRules {
    let declaration = """
      package static let latest: UInt16 = \(latest)
      package static let floor: UInt16 = latest - 1
      package static let floorRelease = "\(floorRelease)"
      """
    let earlier = """
      extension ProtocolVersion {
        package static let initial: UInt16 = 1
      }
      extension Tick {
        static let watermarkVersion: UInt16 = 8
      }
      """
    let files = [
      SourceFile(path: VersionRules.declarationPath, text: declaration),
      SourceFile(path: "Sources/Cores/Planted/Earlier/Planted.swift", text: earlier),
    ]
    return try #require(VersionRules(SourceTree(files)))
  }

  @Test(arguments: [
    "let a = ProtocolVersion.initial", "if active >= Self.watermarkVersion {}",
    "static let strictVersion: UInt16 = 9", "static let protocolVersion = 7",
    "if settings.protocolVersion >= 2 {}", "if protocolVersion.current < 7 {}",
    "if 7 <= node.protocolVersion {}", "if UInt64(protocolVersion) == 1 {}",
    "func f(under version: UInt16) -> Bool { version < 3 }", "Header(protocolVersion: 8)",
    "let a = genesis.protocolVersion ?? 1", "form.lenient(under: 7)",
    "propose(.setSetting(.rules, value: 8))", "versions.isActive(4, at: time)",
    "/// From protocol version 7, it is so.", "/// It needs protocol\n  /// version 8.",
    "// Protocol versions 2 to 5 lack it.", "// Absent before version 9.",
    "let a = \"needs release 0.9\"", "// Since version 0.9.1, it is so.",
    "// Releases before 0.10 lack it.", "// Nodes of 0.7 send none.",
  ])
  func `an earlier version is rejected`(text: String) throws {
    #expect(try rules().earlierVersions(SampleFile.core(text)).count == 1)
  }

  @Test(arguments: [
    "if protocolVersion >= ProtocolVersion.floor {}", "if protocolVersion >= 10 {}",
    "var protocolVersion: UInt16 = 0", "/// From protocol version 10, it is so.",
    "// Release 0.10 sends it.", "// HTTP version 1.1, TLS version 1.3 and IP version 4.",
    "let protocolVersion = \"2025-06-18\"", "// MCP protocol version 2025-06-18.",
    "if key.version == 1 {}", "static let formatVersion: UInt8 = 2", "Proof(version: 1)",
    "/// version 1 | node 32 | epoch 16", "// It ends before 0.5 s, with a share of 0.9.",
    "static let version: UInt16 = 1\ninit(version: UInt16) {}",
    "let state = State.initial", "let a = list.map { $1 < protocolVersion }",
  ])
  func `a current or unrelated version passes`(text: String) throws {
    #expect(try rules().earlierVersions(SampleFile.core(text)).isEmpty)
  }

  @Test(arguments: [
    ("Sources/Cores/Planted/Earlier/Planted.swift", 0), ("Tests/PlantedTests/Planted.swift", 0),
    ("Sources/Adapters/Migrations/Planted.swift", 0), ("Simulations/Planted/Planted.swift", 1),
    ("Sources/Cores/Planted/Planted+Earlier.swift", 1), ("Sources/WebUI/planted.js", 1),
    ("Sources/Clients/Python/planted.py", 1),
  ])
  func `only Earlier, Migrations and tests are exempt`(path: String, count: Int) throws {
    let file = SourceFile(path: path, text: "a\nb = c[\"protocolVersion\"] < 8\n")
    #expect(try rules().earlierVersions(file).map(\.line) == Array(repeating: 2, count: count))
  }

  @Test(arguments: ["if protocolVersion >= 10 {}", "// Release 0.10 sends it."])
  func `the rule tightens with the latest version`(text: String) throws {
    let next = try rules(latest: 11, floorRelease: "0.11")
    #expect(next.earlierVersions(SampleFile.core(text)).count == 1)
  }
}
