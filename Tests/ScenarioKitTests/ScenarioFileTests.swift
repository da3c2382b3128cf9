import Platform
import Assets
import Configuration
import Foundation
import ProgramKit
import ProgramTestKit
import ScenarioKit
import ScenarioLanguage
import Testing

@Suite struct ScenarioFileTests {
  @Test func `that are built in are found by name from any directory`() throws {
    let emptyDirectory = try TestDirectory()
    for builtIn in ScenarioText.all {
      let found = try ScenarioFile(builtIn.name, in: emptyDirectory.path)
      #expect(found.path == builtIn.name && found.scenario.name == builtIn.name)
    }
    #expect(
      try ScenarioFile.all(in: emptyDirectory.path).map(\.path) == ScenarioText.all.map(\.name))
  }

  @Test func `in files take precedence over built-in ones`() throws {
    let directory = try TestDirectory()
    let path = directory.file("chaos.txt")
    try Files.create(path, Array("# Two nodes.\nnodes 2\nduration 1s\n".utf8))
    for name in ["chaos", path] {
      let found = try ScenarioFile(name, in: directory.path)
      #expect(found.path == path && found.scenario.nodeCount == 2)
    }
    #expect(try ScenarioFile.all(in: directory.path).map(\.path) == [path])
  }

  @Test func `are listed in the error for an unknown name`() throws {
    let directory = try TestDirectory()
    let error = #expect(throws: ConfigurationError.self) {
      try ScenarioFile(directory.path, in: directory.path)
    }
    #expect(
      error?.reason.hasPrefix("not a file or a built-in scenario: asymmetric-control, ") == true)
  }
}
