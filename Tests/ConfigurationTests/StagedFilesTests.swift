import Platform
import Configuration
import Testing

@Suite struct StagedFilesTests {
  private struct Interruption: Error {}

  private let directory: TemporaryDirectory

  init() throws { directory = try TemporaryDirectory() }

  private func write(_ names: [String], in folder: String) throws {
    for name in names { try Files.replace("\(folder)/\(name)", with: Array(name.utf8)) }
  }

  private var names: [String] {
    get throws { try Files.names(in: directory.path) }
  }

  @Test func `are created atomically`() throws {
    let files = try StagedFiles(in: directory.path, marker: "z")
    #expect(throws: Interruption.self) {
      try files.make { folder in
        try write(["a", "z"], in: folder)
        throw Interruption()
      }
    }
    #expect(try names.isEmpty)
    try files.make { try write(["a", "b", "z"], in: $0) }
    #expect(try names == ["a", "b", "z"])
  }

  @Test func `are discarded when staging was interrupted`() throws {
    let folder = directory.file(StagedFiles.name)
    try Files.makeDirectory("\(folder)/folder")
    try write(["a", "folder/b"], in: folder)
    let files = try StagedFiles(in: directory.path, marker: "z")
    #expect(!files.didResume)
    #expect(try names.isEmpty)
  }

  @Test(arguments: 0...3)
  func `resume an interrupted move`(moved: Int) throws {
    let all = ["a", "b", "z"]
    try Files.makeDirectory(directory.file(StagedFiles.name))
    try write(Array(all.dropFirst(moved)), in: directory.file(StagedFiles.name))
    try write(Array(all.prefix(moved)), in: directory.path)
    let files = try StagedFiles(in: directory.path, marker: "z")
    #expect(files.didResume == (moved < 3))
    #expect(try names == all)
  }

  @Test func `never overwrite an existing file`() throws {
    try write(["a"], in: directory.path)
    let files = try StagedFiles(in: directory.path, marker: "z")
    let message = Examples.errorMessage { try files.make { try write(["a", "b", "z"], in: $0) } }
    #expect(message.hasPrefix("\(directory.file("a")): this already exists"), "\(message)")
    #expect(try names == ["a"])
  }
}

@Suite struct ShellQuotingTests {
  @Test(arguments: [
    ("/srv/swarm-1", "/srv/swarm-1"), ("Bücher", "Bücher"), ("", "''"), ("a b", "'a b'"),
    ("it's", #"'it'\''s'"#), ("$HOME", "'$HOME'"), ("a\nb", "'a\nb'"), ("~", "'~'"),
  ])
  func `is quoted only when necessary`(word: String, quoted: String) {
    #expect(ShellText.quoted(word) == quoted)
  }
}
