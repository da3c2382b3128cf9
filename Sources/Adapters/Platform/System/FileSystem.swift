/// An error number of a `FileSystem`.
package struct Errno: Error {
  package let code: Int32

  package init(_ code: Int32) { self.code = code }
}

/// The one interface under all file I/O, with the semantics of POSIX: a write is durable after a
/// sync of its file, and a name after a sync of its directory. Stores use it through `Files`,
/// `Directory` and `DiskFile`, and a `Volume` selects it by path.
package protocol FileSystem: Sendable {
  /// Opens a file or directory with the flags of `open(2)`.
  func open(_ path: String, flags: Int32, mode: UInt32) throws(Errno) -> any OpenFile
  /// Returns the metadata of a file.
  func status(of path: String, followsLinks: Bool) throws(Errno) -> FileStatus
  /// Lists a directory, in any order.
  func names(in directory: String) throws(Errno) -> [String]
  /// Changes a directory entry.
  func apply(_ change: NameChange, to path: String) throws(Errno)
  /// Throws if a path exists to which the process may not write.
  func checkWritable(_ path: String) throws(Errno)
  /// Returns the free space.
  func space(at path: String) throws(Errno) -> DiskSpace
}

/// An operation on a directory entry.
package enum NameChange: Sendable {
  /// `mkdir(2)`.
  case makeDirectory(mode: UInt32)
  /// `rename(2)`.
  case rename(to: String)
  /// `link(2)`.
  case link(to: String)
  case unlink
  case removeDirectory
}

/// An open file description of a `FileSystem`, closed on release.
package protocol OpenFile: AnyObject, Sendable {
  /// A path that stays valid while the file is open, even if it is renamed.
  var stablePath: String { get }
  /// Returns the file's metadata.
  func status() throws(Errno) -> FileStatus
  /// Reads at `offset`, or at the file position if it is `nil`; returns the byte count.
  func read(into bytes: UnsafeMutableRawBufferPointer, at offset: Int?) throws(Errno) -> Int
  /// Writes at `offset`, or at the file position if it is `nil`; returns the byte count.
  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int?) throws(Errno) -> Int
  /// Sets the size.
  func truncate(to byteCount: Int) throws(Errno)
  /// Allocates the first bytes.
  func reserve(_ byteCount: Int) throws(Errno)
  /// Makes the content and size of a file durable, or the names of a directory.
  func sync() throws(Errno)
  /// Sets the lock on one byte, or the `flock` if `byte` is `nil`; false if it is held elsewhere.
  func lock(byte: Int?, _ kind: DiskFile.ByteLock, waiting: Bool) throws(Errno) -> Bool
}

/// The metadata of a file.
package struct FileStatus: Sendable {
  /// The type of a file; `other` is a pipe or device.
  package enum Kind: Sendable {
    case regular, directory, link, socket, other
  }

  package let kind: Kind
  package let byteCount: Int
  /// The permission bits.
  package let mode: UInt32
  package let inode: UInt
  package var owner: (user: UInt32, group: UInt32) = (0, 0)
  private let device: UInt

  package init(_ kind: Kind, byteCount: Int, mode: UInt32, device: UInt, inode: UInt) {
    self.kind = kind
    self.byteCount = byteCount
    self.mode = mode
    self.device = device
    self.inode = inode
  }

  /// The device and the inode, which identify the file for as long as it is open.
  package var identity: [UInt] { [device, inode] }
  package var isRegular: Bool { kind == .regular }
}
