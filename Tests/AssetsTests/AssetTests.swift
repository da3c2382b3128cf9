import Assets
import Platform
import Testing

struct AssetTests {
  private func files(in folder: String) throws -> [String: [UInt8]] {
    let directory = Directory(
      #filePath.replacing("Tests/AssetsTests/AssetTests.swift", with: folder))
    let names = try directory.names().filter { !$0.hasPrefix(".") }
    return try Dictionary(uniqueKeysWithValues: names.map { ($0, try directory.read($0)) })
  }

  @Test func `every file of the web UI is embedded unchanged`() throws {
    let files = try files(in: "Sources/WebUI")
    #expect(Asset.all.count == files.count)
    let different = files.keys.filter { Asset.all[$0]?.bytes != files[$0] }
    #expect(different == [])
  }

  @Test func `every scenario is embedded unchanged`() throws {
    let files = try files(in: "Simulations/Scenarios")
    #expect(files.count > 50)
    #expect(Set(ScenarioText.all.map { "\($0.name).txt" }) == Set(files.keys))
    #expect(ScenarioText.all.count == files.count)
    let different = ScenarioText.all.filter { Array($0.text.utf8) != files["\($0.name).txt"] }
    #expect(different.map(\.name) == [])
    #expect(ScenarioText.all.filter(\.summary.isEmpty).map(\.name) == [])
  }
}
