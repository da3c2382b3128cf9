internal import Glibc
internal import Platform

/// A temporary directory that is removed on deinit. It uses tmpfs if available: no test can observe
/// whether an fsync reached a disk, and hundreds of real fsyncs are slow.
package final class TemporaryDirectory: Sendable {
  package let path: String

  /// Creates an empty directory.
  package init() throws {
    let parent = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp"
    var template = Array("\(parent)/swarm-storage-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else {
      throw IOError("create a directory in", parent, code: errno)
    }
    path = template.withUnsafeBufferPointer { buffer in
      buffer.baseAddress.map { String(cString: $0) } ?? ""
    }
  }

  deinit {
    TestFiles.removeTree(path)
    // A journal opened here keeps its marker file next to the directory.
    unlink(path + ".mark")
  }
}

/// Helpers to inspect and corrupt files.
package enum TestFiles {
  /// Returns a file's bytes, or an empty array if it is missing.
  package static func read(_ path: String) -> [UInt8] {
    guard let file = fopen(path, "r") else { return [] }
    defer { fclose(file) }
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while true {
      let count = fread(&buffer, 1, buffer.count, file)
      guard count > 0 else { return bytes }
      bytes.append(contentsOf: buffer[0..<count])
    }
  }

  /// Replaces the content of a file.
  package static func write(_ bytes: [UInt8], to path: String) throws {
    try DiskFile(path: path, isNew: true).write(bytes, at: 0)
  }

  /// Changes some bytes of a file in place.
  package static func patch(_ path: String, at offset: Int, _ bytes: [UInt8]) throws {
    try DiskFile(path: path, isNew: false).write(bytes, at: offset)
  }

  /// Returns whether the path exists.
  package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

  /// Returns the sorted names in a directory.
  package static func names(in directory: String) -> [String] {
    Files.namesIfReadable(in: directory)
  }

  /// Returns the files under a directory that this process has open.
  package static func openFiles(below directory: String) -> [String] {
    names(in: "/proc/self/fd").compactMap { descriptor in
      var target = [CChar](repeating: 0, count: 4_096)
      let count = readlink("/proc/self/fd/\(descriptor)", &target, target.count)
      let path = String(
        decoding: target.prefix(max(count, 0)).map(UInt8.init(bitPattern:)), as: UTF8.self)
      return path.hasPrefix(directory + "/") ? path : nil
    }
  }

  /// Removes a directory recursively.
  package static func removeTree(_ path: String) {
    for name in names(in: path) {
      let child = "\(path)/\(name)"
      if unlink(child) != 0 { removeTree(child) }
    }
    rmdir(path)
  }
}
