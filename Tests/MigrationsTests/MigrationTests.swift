import Database
import Migrations
import Platform
import StorageTestKit
import Testing

@Suite struct MigrationTests {
  @Test func `versions count from 1 without gaps`() {
    for steps in [
      LaneMigrations.log { _ in }, LaneMigrations.state, LaneMigrations.rescued,
      LedgerMigrations.steps, MemoryMigrations.texts, MemoryMigrations.keys,
    ] {
      #expect(steps.map(\.version) == Array(1...Int64(steps.count)))
    }
  }

  @Test(arguments: [MemoryMigrations.texts, MemoryMigrations.keys])
  func `each version of a memory database has the tables that are listed for it`(
    steps: [Migration]
  ) throws {
    func tables(version: Int) throws -> [String] {
      try SQLiteFile(path: "", migrations: Array(steps.prefix(version))).open(.memory)
        .rows("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name") { $0.text(0) }
    }
    let current = try tables(version: steps.count)
    for version in 1...steps.count {
      let listed = current.filter { MemoryMigrations.hasTable($0, in: Int64(version)) }
      #expect(try tables(version: version) == listed)
    }
  }

  @Test func `only a sink that release 0.8 filled with the same options is backfilled`() {
    func incomplete(_ query: String, omitsText: Bool = false) -> [String]? {
      SinkMigrations.incompleteTables(
        among: ["agents", "questions", "erasures"], omitsText: omitsText, filledWith: query)
    }
    #expect(incomplete("tables=agents,questions") == ["questions", "erasures"])
    #expect(
      incomplete("tables=agents,questions&noText=true", omitsText: true)
        == ["questions", "erasures"])
    #expect(incomplete("tables=agents,questions", omitsText: true) == nil)
    #expect(incomplete("tables=agents") == nil)
    #expect(incomplete("tables=agents,questions,erasures&version=2") == nil)
  }

  @Test func `the peers in a data directory stay until another file lists them`() throws {
    let data = try TemporaryDirectory()
    let node = try TemporaryDirectory()
    try Files.create("\(data.path)/peers", [1])
    try PeersMigration.removeSuperseded(node: node.path, data: data.path)
    try PeersMigration.removeSuperseded(node: data.path, data: data.path)
    #expect(PeersMigration.contents(inData: data.path) == [1])
    try Files.create("\(node.path)/peers", [2])
    try PeersMigration.removeSuperseded(node: node.path, data: data.path)
    #expect(PeersMigration.contents(inData: data.path) == nil)
  }
}
