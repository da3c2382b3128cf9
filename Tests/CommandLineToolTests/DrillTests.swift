import Platform
import CommandLineTool
import Configuration
import ProgramTestKit
import Testing

@Suite struct `A scenario for a drill` {
  @Test func `is refused as a wrong command line`() throws {
    let directory = try TestDirectory()
    let path = directory.file("hostile.txt")
    try Files.create(path, Array("nodes 3\nat 1s forge 2\n".utf8))
    let (status, _, errors) = Tool.standard { _ in 0 }.transcript("drill", path)
    #expect(status == 64)
    #expect(errors.contains("forge"), "\(errors)")
  }

  @Test func `that is not there is an error with its path`() {
    let (status, _, errors) = Tool.standard { _ in 0 }.transcript("drill", "/nonexistent/x.txt")
    #expect(status == 1)
    #expect(errors.contains("/nonexistent/x.txt"), "\(errors)")
  }
}
