import Platform
import Configuration
import Testing

@Suite struct `Files that appear together` {
  private struct Interruption: Error {}

  private let directory: TemporaryDirectory

  init() throws { directory = try TemporaryDirectory() }

  private func write(_ names: [String], in place: String) throws {
    for name in names { try Files.replace("\(place)/\(name)", with: Array(name.utf8)) }
  }

  private var names: [String] {
    get throws { try Files.names(in: directory.path) }
  }

  @Test func `are all there, or none`() throws {
    let files = try StagedFiles(in: directory.path, last: "z")
    #expect(throws: Interruption.self) {
      try files.make { place in
        try write(["a", "z"], in: place)
        throw Interruption()
      }
    }
    #expect(try names.isEmpty)
    try files.make { try write(["a", "b", "z"], in: $0) }
    #expect(try names == ["a", "b", "z"])
  }

  @Test func `are made anew when their making was interrupted`() throws {
    let place = directory.file(StagedFiles.name)
    try Files.makeDirectory("\(place)/folder")
    try write(["a", "folder/b"], in: place)
    let files = try StagedFiles(in: directory.path, last: "z")
    #expect(!files.wentOn)
    #expect(try names.isEmpty)
  }

  @Test(arguments: 0...3)
  func `are gone on with when their move was interrupted`(moved: Int) throws {
    let all = ["a", "b", "z"]
    try Files.makeDirectory(directory.file(StagedFiles.name))
    try write(Array(all.dropFirst(moved)), in: directory.file(StagedFiles.name))
    try write(Array(all.prefix(moved)), in: directory.path)
    let files = try StagedFiles(in: directory.path, last: "z")
    #expect(files.wentOn == (moved < 3))
    #expect(try names == all)
  }

  @Test func `take nobody's place`() throws {
    try write(["a"], in: directory.path)
    let files = try StagedFiles(in: directory.path, last: "z")
    let refusal = Examples.refusal { try files.make { try write(["a", "b", "z"], in: $0) } }
    #expect(refusal.hasPrefix("\(directory.file("a")): this already exists"), "\(refusal)")
    #expect(try names == ["a"])
  }
}

@Suite struct `A word for a shell` {
  @Test(arguments: [
    ("/srv/swarm-1", "/srv/swarm-1"), ("Bücher", "Bücher"), ("", "''"), ("a b", "'a b'"),
    ("it's", #"'it'\''s'"#), ("$HOME", "'$HOME'"), ("a\nb", "'a\nb'"), ("~", "'~'"),
  ])
  func `is in quotes when it needs them`(word: String, quoted: String) {
    #expect(ShellText.quoted(word) == quoted)
  }
}
