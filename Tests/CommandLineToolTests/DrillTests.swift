import Platform
import CommandLineTool
import Configuration
import ProgramTestKit
import Testing

@Suite struct DrillTests {
  @Test func `with an unsupported action is a usage error`() throws {
    let directory = try TestDirectory()
    let path = directory.file("hostile.txt")
    try Files.create(path, Array("nodes 3\nat 1s forge 2\n".utf8))
    let (status, _, errors) = Tool.standard { _ in 0 }.transcript("drill", path)
    #expect(status == 64)
    #expect(errors.contains("forge"), "\(errors)")
  }

  @Test func `that does not exist is an error that names its path`() {
    let (status, _, errors) = Tool.standard { _ in 0 }.transcript("drill", "/nonexistent/x.txt")
    #expect(status == 1)
    #expect(errors.contains("/nonexistent/x.txt"), "\(errors)")
  }
}
