import Platform
import Assets
import Configuration
import Foundation
import ProgramKit
import ProgramTestKit
import ScenarioKit
import Simulator
import Testing

@Suite struct `Scenarios` {
  @Test func `are found by their names in any directory`() throws {
    let elsewhere = try TestDirectory()
    for known in ScenarioText.all {
      let found = try ScenarioFile(known.name, in: elsewhere.path)
      #expect(found.path == known.name && found.scenario.name == known.name)
    }
    #expect(try ScenarioFile.all(in: elsewhere.path).map(\.path) == ScenarioText.all.map(\.name))
  }

  @Test func `may be files, which count first`() throws {
    let directory = try TestDirectory()
    let path = directory.file("chaos.txt")
    try Files.create(path, Array("# Two nodes.\nnodes 2\nduration 1s\n".utf8))
    for name in ["chaos", path] {
      let found = try ScenarioFile(name, in: directory.path)
      #expect(found.path == path && found.scenario.nodeCount == 2)
    }
    #expect(try ScenarioFile.all(in: directory.path).map(\.path) == [path])
  }

  @Test func `are listed when a name is wrong`() throws {
    let directory = try TestDirectory()
    let error = #expect(throws: ConfigurationError.self) {
      try ScenarioFile(directory.path, in: directory.path)
    }
    #expect(
      error?.reason.hasPrefix("not a file or a built-in scenario: asymmetric-control, ") == true)
  }
}
