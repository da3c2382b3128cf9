import Glibc
import Platform
import StorageTestKit
import Testing

struct FileTests {
  private let temporary: TemporaryDirectory
  private var path: String { "\(temporary.path)/file" }

  init() throws { temporary = try TemporaryDirectory() }

  @Test func `a read beyond the end is short, or nil when it must be exact`() throws {
    let file = try DiskFile(path: path, isNew: true)
    try file.write([1, 2, 3], at: 2)
    #expect(try file.byteCount() == 5)
    #expect(try file.read(at: 1, upTo: 9) == [0, 1, 2, 3])
    #expect(file.read(at: 1, count: 9) == nil)
    #expect(try DiskFile(path: path, isNew: false).byteCount() == 5)
    #expect(try DiskFile(path: path, isNew: true).byteCount() == 0)
  }

  @Test func `an error names the operation, the file and the cause`() {
    let error = #expect(throws: IOError.self) { try DiskFile(reading: path) }
    #expect(error?.description == "could not open \(path): No such file or directory")
  }

  @Test func `replacing a file overwrites a temporary file left by a crash`() throws {
    try TestFiles.write([9, 9, 9], to: "\(path).new")
    try Files.replacePrivate(path, with: [1])
    #expect(Files.contents(of: path) == [1])
    #expect(Files.namesIfReadable(in: temporary.path) == ["file"])
  }

  @Test func `a torn write leaves its first bytes`() throws {
    let interception = FileInterception { operation in
      if case .write = operation { .tear(byteCount: 2, code: ENOSPC) } else { .proceed }
    }
    let directory = Directory(temporary.path, interception: interception)
    let buffer = AlignedBuffer(byteCount: DiskBlock.byteCount)
    buffer.fill([1, 2, 3])
    let error = #expect(throws: IOError.self) {
      try directory.open("file", .durable).write(buffer, count: buffer.byteCount, at: 0)
    }
    #expect(error?.isDiskFull == true)
    #expect(try directory.read("file") == [1, 2])
  }

  @Test func `a rename syncs its directory`() throws {
    let seen = Monitor<[FileOperation]>([])
    let interception = FileInterception { operation in
      seen.update { $0.append(operation) }
      return .proceed
    }
    try TestFiles.write([], to: path)
    try Directory(temporary.path, interception: interception).rename("file", to: "new")
    #expect(seen.update { $0 } == [.rename(from: "file", to: "new"), .syncDirectory])
  }

  @Test(arguments: [("a/b/", "a"), ("/a", "/"), ("/", "/"), ("a", ".")])
  func `a path has a parent`(path: String, parent: String) {
    #expect(Files.parent(of: path) == parent)
  }
}
