import Foundation
import HTTPClient
import Testing

@Suite(.waitsForNodes)
struct MetricsTests {
  private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
  private static let file = folder.appending(path: "Golden/metrics.txt")

  private static func read(_ path: String) throws -> String {
    let root = folder.deletingLastPathComponent().deletingLastPathComponent()
    return try String(contentsOf: root.appending(path: path), encoding: .utf8)
  }

  @Test func `metrics keep their names, types and help strings`() throws {
    let swarm = try TestSwarm(voters: 1)
    let node = try swarm.start(1)
    defer { node.crash() }
    let exposition = String(decoding: try swarm.send("GET", "/metrics").body, as: UTF8.self)
    let families = exposition.split(separator: "\n").filter { $0.hasPrefix("# ") }.sorted()
    let text = families.map { $0 + "\n" }.joined()
    if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] == "1" {
      try Data(text.utf8).write(to: MetricsTests.file)
    }
    let stored = try String(contentsOf: MetricsTests.file, encoding: .utf8)
    #expect(text == stored, "run the tests with UPDATE_GOLDEN=1 to write them anew")
  }

  /// Returns the name and type of each metric family in the golden file.
  private static func families() throws -> [String: String] {
    let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
    return Dictionary(
      uniqueKeysWithValues: lines.filter { $0.hasPrefix("# TYPE ") }.map {
        let words = $0.split(separator: " ")
        return (String(words[2]), String(words[3]))
      })
  }

  @Test func `the reference has every metric with its type`() throws {
    let page = try MetricsTests.read("docs/reference/metrics.md")
    for (name, type) in try MetricsTests.families() {
      #expect(page.contains("| `\(name)` | \(type) |"), "\(name)")
    }
  }

  @Test(arguments: ["alerts.yml", "grafana-dashboard.json"])
  func `every metric that alerts and dashboards query is exported`(file: String) throws {
    let families = try MetricsTests.families()
    let text = try MetricsTests.read("configs/monitoring/\(file)")
    let names = text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }
      .filter { $0.hasPrefix("swarmoracle_") || $0.hasPrefix("process_") }
    #expect(names.count > 10)
    let exporter = try MetricsTests.read("Sources/Programs/Export/ExportStatus.swift")
    for name in names {
      let family = name.hasSuffix("_bucket") ? name.dropLast(7) : name
      #expect(
        families[String(family)] != nil || exporter.contains("\"\(name)\": Metric"), "\(name)")
    }
  }
}
