internal import Glibc
package import Platform
internal import Primitives

/// The data keys of a directory and of everything below it that has no key file of its own.
///
/// `Encryption` is encryption at rest under `Database` and `Journal`
/// (docs/protocol/encryption.md). As in fscrypt, a file's location decides whether it is encrypted,
/// so no store can forget to pass a key, and a missing master key is an error, never plaintext.
///
/// Invariants:
/// - K1: a key is durable before anything is encrypted with it.
/// - K2: a writer chooses its key and writes under the file's lock. So once `KeyRotation` has held
///   that lock, nothing more arrives under the previous key.
/// - K3: a key is retired only when no crash can bring back a unit that needs it.
package final class Keyring: Sendable {
  private struct State {
    var keys: KeyFile
    var master: MasterKey
    /// Earlier keys, for files that were unlinked and are still read.
    var retiredKeys: [UInt32: Digest] = [:]

    mutating func adopt(_ next: KeyFile) {
      retiredKeys[keys.number] = keys.key
      if let previous = keys.previous { retiredKeys[keys.number - 1] = previous }
      retiredKeys = retiredKeys.filter { next.number - $0.key <= Keyring.retiredKeysMax }
      keys = next
    }
  }

  private static let retiredKeysMax: UInt32 = 1_024
  private static let shared = SharedObjects<Keyring>()

  /// A test hook on the file operations of databases and rotations.
  package let interception: FileInterception?
  let locks = SharedObjects<FileLock>()
  private let handle: DiskFile
  private let state: Lock<State>

  private init(_ handle: DiskFile, _ interception: FileInterception?) throws {
    let found = try KeyFile.read(handle.stablePath, source: "\(handle.path)/\(KeyFile.name)")
    self.handle = handle
    self.interception = interception
    state = Lock(State(keys: found.keys, master: found.master))
  }

  /// Opens the key file of a directory. All users in a process share one keyring.
  package static func open(_ directory: String, interception: FileInterception? = nil) throws
    -> Keyring
  {
    let handle = try DiskFile(reading: directory)
    return try shared.object(for: handle.status()) { try Keyring(handle, interception) }
  }

  /// Creates a directory and its first key, unless they exist.
  package static func create(in directory: String, under master: MasterKey) throws {
    try Files.makeDirectory(directory, mode: 0o700)
    let lock = try Directory(directory).lock()
    defer { lock.unlock() }
    guard !Files.exists("\(directory)/\(KeyFile.name)") else { return }
    try KeyFile(after: nil).write(to: Directory(directory), under: master)
  }

  /// The keyring of the nearest directory above a file that has one; `nil` for a plaintext file.
  package static func covering(_ path: String) throws(IOError) -> Keyring? {
    var directory = Files.parent(of: path)
    while true {
      // The file's own directory may not exist yet. An open keyring outlives its key file.
      if let keyring = (try? Files.status(of: directory)).flatMap(shared.existing) {
        return keyring
      }
      if try KeyFile.exists(in: directory) {
        do { return try open(directory) } catch {
          throw error as? IOError ?? IOError("open", "\(path) (\(error))", code: ENOKEY)
        }
      }
      let isRelative = [".", ".."].contains(Files.name(of: directory))
      let parent = isRelative ? "\(directory)/.." : Files.parent(of: directory)
      if directory == "/"
        || isRelative && (!Files.exists(parent) || Files.areSame(parent, directory))
      {
        return nil
      }
      directory = parent
    }
  }

  /// The current keys.
  package var keys: KeyFile { state.withLock { $0.keys } }

  /// The ID of the master key that wraps them.
  package var masterID: String { state.withLock { $0.master.id } }

  /// Whether both copies in the key file are authentic and current.
  package var isIntact: Bool {
    storedFile.map { $0.isIntact && $0.keys.number >= keys.number } ?? false
  }

  /// Whether the key file is stale: a data file starts with blocks encrypted under a newer key. Two
  /// blocks must agree, so that one corrupt trailer causes no false positive.
  package func isOutdated(for path: String) -> Bool {
    // The file's store reports an unreadable file.
    guard let file = try? DiskFile(reading: path) else { return false }
    let layout = UnitCoder(path: path, self).layout
    let numbers = (0..<2).map {
      file.read(at: layout.offset(of: $0), count: layout.unitBytes)?.withUnsafeBytes(Cipher.number)
        ?? 0
    }
    let newest = storedFile?.keys.number ?? keys.number
    return numbers[0] == numbers[1] && numbers[0] > newest && numbers[0] - newest < 1 << 16
  }

  /// Writes the key file again, optionally under another master key.
  package func rewrite(under master: MasterKey? = nil) throws(IOError) {
    if let master { state.withLock { $0.master = master } }
    try store(keys)
  }

  /// The directory, even if it has been moved.
  var directory: Directory { Directory(handle.stablePath, interception: interception) }

  /// Makes keys durable, and then uses them (K1). For one thread of one process at a time.
  func store(_ keys: KeyFile) throws(IOError) {
    try keys.write(to: directory, under: state.withLock { $0.master })
    state.withLock { $0.adopt(keys) }
  }

  /// The key with a number; `nil` if it is retired or unknown.
  func key(_ number: UInt32) -> Digest? {
    let cachedKey = state.withLock { state -> Digest? in
      if number == state.keys.number { return state.keys.key }
      if let key = state.retiredKeys[number] { return key }
      return number == state.keys.number - 1 ? state.keys.previous : nil
    }
    // A running node may have rotated since this process read the file. The newer key is not
    // adopted for writes, because it may not be durable yet.
    guard cachedKey == nil, number > keys.number, let storedKeys = storedFile?.keys else {
      return cachedKey
    }
    if number == storedKeys.number { return storedKeys.key }
    return number == storedKeys.number - 1 ? storedKeys.previous : nil
  }

  private var storedFile: (keys: KeyFile, master: MasterKey, isIntact: Bool)? {
    // Callers treat an unreadable file as a corrupt one.
    try? KeyFile.read(handle.stablePath, source: KeyFile.name)
  }
}

/// The lock that all writers of one file share.
final class FileLock: Sendable {
  let mutex = Lock(())
}

/// A weak cache of one object per file.
final class SharedObjects<Object: AnyObject & Sendable>: Sendable {
  private struct Entry { weak var object: Object? }
  private let entries = ProcessGlobal<[[UInt]: Entry]>([:])

  func existing(for file: FileStatus) -> Object? { entries.withLock { $0[file.identity]?.object } }

  func object<Failure>(for file: FileStatus, make: () throws(Failure) -> Object) throws(Failure)
    -> Object
  {
    try entries.withLock { (entries) throws(Failure) in
      if let found = entries[file.identity]?.object { return found }
      let created = try make()
      entries = entries.filter { $0.value.object != nil }
      entries[file.identity] = Entry(object: created)
      return created
    }
  }
}
